/** `quorate xds bootstrap`, and the TLS settings of the xDS port. */

import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { credentials, status } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { findXdsServers } from '../../../src/cli/xds/servers.js';
import { runCli } from '../../cli/run-cli.js';
import { TestCluster } from '../../support/cluster.js';
import { until } from '../../support/until.js';
import { AdsClient, channelTo } from './ads-client.js';

let cluster: TestCluster;
const file = (name: string) => path.join(cluster.directory, name);

beforeAll(async () => {
  cluster = await TestCluster.start({ members: 2, xds: true, tls: { xds: { clients: 'optional', plain: [] } } });
});
afterAll(() => cluster.stop());

const quorate = (on: TestCluster, ...line: string[]) => runCli(['--settings', on.settingsPath, ...line]);

async function bootstrap(...options: string[]) {
  const { code, output, errors } = await quorate(cluster, 'xds', 'bootstrap', ...options);
  expect(code, errors).toBe(0);
  const { xds_servers: servers, node } = JSON.parse(output);
  const uris: string[] = servers.map((server: { server_uri: string }) => server.server_uri);
  return { uris, credentials: servers[0].channel_creds, node, errors };
}

// A TLS client could not verify a certificate against a list of addresses.
it.each(['--zone a', '--client go --plaintext', '--client python'])(
  'writes no file that would not fail over, unless it is for one named member (%s)',
  async (line) => {
    const options = line.split(' ');
    const { code, output, errors } = await quorate(cluster, 'xds', 'bootstrap', ...options);
    expect([code, output, errors]).toEqual([4, '', expect.stringContaining('would not fail over')]);
    const [, server = ''] = /pass --server (\S+)$/m.exec(errors) ?? [];
    expect(cluster.members.map(({ xds }) => xds)).toContain(server);
    expect((await bootstrap(...options, '--server', server)).uris).toEqual([`dns:///${server}`]);
  },
);

it("names the CA and the client's ID and zone", async () => {
  const { credentials, node } = await bootstrap('--server', 'q.example:7501', '--id', 'shop', '--zone', 'a');
  expect(credentials).toEqual([{ type: 'tls', config: { ca_certificate_file: file('certs/ca.crt') } }]);
  expect(node).toEqual({ id: 'shop', locality: { zone: 'a' } });
});

it('gives one target to clients that can fail over within it', async () => {
  expect(await bootstrap('--server', 'q.example:7501')).toMatchObject({ uris: ['dns:///q.example:7501'], errors: '' });
  const both = [expect.stringMatching(/^ipv4:127\.0\.0\.1:\d+,127\.0\.0\.1:\d+$/)];
  expect(await bootstrap('--client', 'python', '--plaintext')).toMatchObject({ uris: both, errors: '' });
  expect(await bootstrap('--client', 'node')).toMatchObject({
    uris: both,
    credentials: [{ type: 'insecure' }],
    errors: expect.stringContaining('tls.xds.plain'),
  });
});

it('includes the token only on request', async () => {
  await writeFile(file('token'), 'qt_secret\n', { mode: 0o600 });
  const options = ['--server', 'q.example:7501', '--token-file', file('token')];
  const without = await bootstrap(...options);
  expect([without.node.metadata, without.errors]).toEqual([undefined, expect.stringContaining('--with-token')]);
  expect((await bootstrap(...options, '--with-token')).node.metadata).toEqual({ token: 'qt_secret' });
  expect((await quorate(cluster, 'xds', 'bootstrap', '--with-token')).code).toBe(2);
});

it('uses xds.advertise, and explains a cluster without xDS', async () => {
  const settings = 'xds: { advertise: "q.example:7501" }';
  const outcomes = await Promise.all(
    [true, false].map(async (xds) => {
      const other = await TestCluster.start({ members: 1, xds, settings });
      onTestFinished(() => other.stop());
      return quorate(other, 'xds', 'bootstrap');
    }),
  );
  expect(outcomes).toMatchObject([
    { code: 0, output: expect.stringContaining('dns:///q.example:7501') },
    { code: 1, errors: expect.stringContaining('no member serves xDS') },
  ]);
});

it('needs no name for a cluster of one member', async () => {
  const other = await TestCluster.start({ members: 1, xds: true });
  onTestFinished(() => other.stop());
  const output = expect.stringContaining(`dns:///${other.member('n1').xds}`);
  expect(await quorate(other, 'xds', 'bootstrap')).toMatchObject({ code: 0, output, errors: '' });
});

it('writes no list of one address because the other members are down', async () => {
  const other = await TestCluster.prepare({ members: 2, xds: true });
  onTestFinished(() => other.stop());
  other.boot('n1');
  const client = other.pinned('n1');
  await until('n1 responds', () => client.cluster.status().catch(() => undefined));
  const errors = expect.stringContaining('n2 did not respond');
  expect(await quorate(other, 'xds', 'bootstrap', '--client', 'python')).toMatchObject({ code: 4, errors });
});

it('does not conclude that xDS is off while a member is down', async () => {
  const other = await TestCluster.prepare({ members: 2 });
  onTestFinished(() => other.stop());
  other.boot('n1');
  const client = other.pinned('n1');
  await until('n1 responds', () => client.cluster.status().catch(() => undefined));
  await expect(findXdsServers({ endpoints: other.endpoints, tls: undefined })).rejects.toMatchObject({
    reason: 'UNREACHABLE',
    message: expect.stringContaining('the other members do not serve xDS'),
  });
});

it('the port applies tls.xds, and takes the user from a client certificate', async () => {
  const { xds = '' } = cluster.member('n1');
  const pem = (name: string) => readFileSync(file(`certs/${name}`));
  const request = (security = credentials.createInsecure()) => {
    const channel = channelTo(xds, security);
    onTestFinished(() => channel.close());
    return new AdsClient(xds, { channel }).request('listener', 'web.prod');
  };
  expect((await request().ended).details).toContain('tls.xds.plain');
  const issued = await quorate(cluster, 'certs', 'client', 'shop', '--dir', file('certs'));
  expect(issued.code, issued.errors).toBe(0);
  const { auth } = cluster.client();
  await auth.addRole('reader', ['service read prod/web']);
  await auth.addUser('shop', { roles: ['reader'] });
  await auth.enable('root', 'the password of root');
  expect(
    (await request(credentials.createSsl(pem('ca.crt'), pem('client-shop.key'), pem('client-shop.crt'))).next())
      .resources,
  ).toHaveLength(1);
  expect((await request(credentials.createSsl(pem('ca.crt'))).ended).code).toBe(status.UNAUTHENTICATED);
});
