import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { connect as connectTls } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import type { Finding } from '../../src/cli/doctor/findings.js';
import { CertificateFolder } from '../../src/cli/pki/folder.js';
import type { CredentialTexts } from '../../src/net/tls/credentials.js';
import { authority, clientTexts } from '../support/certificates.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { until } from '../support/until.js';

const dayMs = 86_400_000;

async function warnings(cluster: TestCluster, ...flags: string[]): Promise<string[]> {
  const { findings }: { findings: Finding[] } = JSON.parse(
    (await quorate(cluster, 'doctor', '--json', ...flags)).output,
  );
  return findings.flatMap(({ check, state, found }) =>
    /tokens|certificates/.test(check) && state !== 'ok' ? found : [],
  );
}

it('warns of the client certificates in use on every port, until they are renewed', async () => {
  const cluster = await TestCluster.start({ members: 2, xds: true, tls: { clients: 'optional' } });
  onTestFinished(() => cluster.stop());
  const ca = new CertificateFolder(path.join(cluster.directory, 'certs')).authority;
  const open = async (address: string | undefined, texts: CredentialTexts) => {
    const socket = connectTls({ ...texts, ca: ca.cert, host: '127.0.0.1', port: Number(address?.split(':')[1]) });
    onTestFinished(() => void socket.destroy());
    await once(socket, 'secureConnect');
    return socket.on('error', () => {}).resume();
  };
  const [n1, n2] = [cluster.member('n1'), cluster.member('n2')];
  const inMetrics = async () => {
    const page = await (await fetch(`http://${n1.client}/metrics`)).text();
    return [...page.matchAll(/^quorate_certificate_expiry\w+\{certificate="client",name="(.+)"/gm)].map(
      ([, name]) => name,
    );
  };
  await open(n1.client, await clientTexts(await authority(), 'forged', -1));
  await open(n1.client, await clientTexts(await authority(), 'stranger', 5));
  await open(n1.client, await clientTexts(ca, 'fresh'));
  await open(n1.client, await clientTexts(ca, 'short-lived', 0.45));
  await open(n1.client, await clientTexts(ca, 'late', -1));
  await open(n1.xds, await clientTexts(ca, 'envoy', 4));
  const web = await open(n1.client, await clientTexts(ca, 'web', 5));
  await expect.poll(inMetrics).toEqual(['envoy', 'late', 'web']);
  await until('it is logged', () => cluster.output('n1').includes('the client certificate of web is in use'));
  expect(await warnings(cluster, '--cacert', 'certs/ca.crt')).toEqual([
    expect.stringMatching(/^the client certificate of envoy is in use and expires .* from 127.0.0.1/),
    expect.stringMatching(/^the client certificate of late expired .* and is still in use/),
    expect.stringMatching(/^the client certificate of web is in use/),
  ]);

  // Another program named envoy has a new certificate, but the old one is still connected.
  await open(n1.client, await clientTexts(ca, 'envoy'));
  web.end();
  await open(n2.client, await clientTexts(ca, 'web'));
  await expect.poll(inMetrics).toEqual(['envoy', 'late']);
});

it('names the tokens that are still denied a month after their expiry, until they are revoked', async () => {
  const cluster = await TestCluster.prepare({ members: 1 });
  onTestFinished(() => cluster.stop());
  cluster.boot('n1', { clockAheadMs: 0 });
  await cluster.leader();
  writeFileSync(path.join(cluster.directory, 'password'), 'correct horse', { mode: 0o600 });
  const root = ['--user', 'root', '--password-file', 'password'];
  const { auth } = cluster.client();
  await auth.addUser('api');
  const create = async (name: string) => (await auth.createToken(name, { user: 'api', ttlMs: 2 * dayMs })).secret;
  const [bearer, basic] = [`Bearer ${await create('bearer')}`, `Basic ${btoa(`any:${await create('basic')}`)}`];
  await create('unused');
  await auth.enable('root', 'correct horse');
  const statusWith = async (authorization: string) =>
    (await fetch(`http://${cluster.member('n1').client}/api/v1/cluster`, { headers: { authorization } })).status;
  expect([await statusWith(bearer), await statusWith(basic)]).toEqual([200, 200]);
  await until('both are announced', async () => (await warnings(cluster, ...root)).length === 2);

  await cluster.signal('n1', 'SIGTERM');
  cluster.boot('n1', { clockAheadMs: 32 * dayMs });
  // Creating a token deletes expired ones.
  const createNext = () => quorate(cluster, 'token', 'create', 'next', '--for', 'api', ...root);
  await until('it is created', async () => (await createNext()).code === 0);
  for (const credential of [bearer, basic, 'Bearer guessed']) expect(await statusWith(credential)).toBe(401);
  await expect
    .poll(() => warnings(cluster, ...root))
    .toEqual([
      expect.stringMatching(/^token basic of api expired .* still in use: denied from 127.0.0.1/),
      expect.stringMatching(/^token bearer of api expired/),
    ]);
  const { output } = await quorate(cluster, 'audit', ...root);
  for (const who of ['api (expired token bearer)', 'api (expired token basic)', '(invalid)'])
    expect(output).toContain(who);
  await until('it is logged', () => /token bearer of api expired \S+ and is still in use/.test(cluster.output('n1')));

  await quorate(cluster, 'token', 'revoke', 'bearer', '--for', 'api', ...root);
  await expect.poll(() => warnings(cluster, ...root)).toEqual([expect.stringContaining('token basic')]);
  await cluster.setClockAhead('n1', 32 * dayMs + 2 * 3_600_000);
  await expect.poll(() => warnings(cluster, ...root)).toEqual([]);
});
