import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { certifyMember } from '../../../../src/cli/pki/authority.js';
import { authority, clientTexts } from '../../../support/certificates.js';
import { ImportFixture } from './fixture.js';

const ca = await authority();
const server = await certifyMember(ca, ca.cluster, 'n1', ['127.0.0.1', 'server.dc1.consul']);
const client = await clientTexts(ca);
let test: ImportFixture;
const file = (name: string) => path.join(test.directory, name);

beforeEach(async () => {
  test = await ImportFixture.start({ ...server, ca: ca.cert, requestCert: true, rejectUnauthorized: true });
  test.consul.setKey('a', '1');
  await mkdir(file('cas'));
  const files = { 'cas/ca.pem': ca.cert, 'cert.pem': client.cert, 'key.pem': client.key, token: 'reader\r\n' };
  for (const [name, content] of Object.entries(files)) await writeFile(file(name), content);
});

const clientVariables = () => ({ CONSUL_CLIENT_CERT: file('cert.pem'), CONSUL_CLIENT_KEY: file('key.pem') });

it('presents the client certificate given by the flags', async () => {
  const flags = [
    '--consul-cacert',
    file('cas/ca.pem'),
    '--consul-cert',
    file('cert.pem'),
    '--consul-key',
    file('key.pem'),
  ];
  expect((await test.run(...flags)).code).toBe(0);
  expect(await test.keys()).toEqual(['a']);
});

it.each([
  ['CONSUL_CACERT', () => file('cas/ca.pem')],
  ['CONSUL_CAPATH', () => file('cas')],
  ['CONSUL_HTTP_SSL_VERIFY', () => 'false'],
])("reads Consul's environment variables, with %s", async (variable, value) => {
  test.consul.acls = { reader: () => true };
  Object.assign(test.environment, clientVariables(), {
    [variable]: value(),
    CONSUL_HTTP_ADDR: test.consul.address,
    CONSUL_HTTP_SSL: 'true',
    CONSUL_HTTP_TOKEN_FILE: file('token'),
    CONSUL_TLS_SERVER_NAME: 'server.dc1.consul',
  });
  expect((await test.command(['--from-consul', '--state', test.stateFile])).code).toBe(0);
  expect(await test.keys()).toEqual(['a']);
});

it.each([
  ['no client certificate', () => ({ CONSUL_CACERT: file('cas/ca.pem') })],
  ['an unknown CA', clientVariables],
  [
    'another server name',
    () => ({ ...clientVariables(), CONSUL_CAPATH: file('cas'), CONSUL_TLS_SERVER_NAME: 'other' }),
  ],
])('names the flags if it cannot connect with %s', async (_name, variables) => {
  Object.assign(test.environment, variables(), { CONSUL_HTTP_SSL: '1' });
  expect(await test.run('--timeout', '100ms')).toEqual({ code: 5, text: expect.stringContaining('--consul-cert') });
});

it('rejects a certificate without its key', async () => {
  expect(await test.run('--consul-cert', file('cert.pem'))).toEqual({
    code: 2,
    text: expect.stringContaining('needs both'),
  });
});
