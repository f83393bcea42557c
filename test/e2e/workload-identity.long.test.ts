/** `quorate run` and the agent live on a rotating JWT, through a killed leader and a restart without the issuer. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/client/index.js';
import { endingIn, pod, project, sub } from '../server/issuers/workloads.js';
import { TestAgent } from '../support/agent.js';
import { TestCluster } from '../support/cluster.js';
import { quorate, start } from '../support/command.js';
import { audience, TestIssuer } from '../support/issuer.js';
import { restoreInPlace, saveBackup } from '../support/restore.js';
import { until } from '../support/until.js';

/** Reads its token once, as most programs do. */
const program = `
const fs = require('node:fs');
fs.writeFileSync('read.token', fs.readFileSync(process.env.QUORATE_TOKEN_FILE));
require('node:net').createServer().listen(process.env.PORT, '127.0.0.1');`;

it('keeps leases and tokens while JWTs rotate, and audits the pod', async () => {
  const [cluster, issuer] = await Promise.all([TestCluster.start(), TestIssuer.start()]);
  onTestFinished(async () => void (await Promise.all([cluster.stop(), issuer.close()])));
  const at = (name: string) => path.join(cluster.directory, name);
  const { auth, issuers } = cluster.client();
  await auth.addRole('api', ['service register prod/api', 'node write web-1', 'config write prod/*']);
  await auth.addUser('api', { roles: ['api'] });
  await issuers.create('k8s', issuer.url, { audience });
  const grants = ['service register prod/api', 'node write web-1', 'config write prod/*'].flatMap((g) => [
    '--grant',
    g,
  ]);
  const rule = ['pods', '--for', 'api', '--issuer', 'k8s', '--claim', `sub=${sub}`, ...grants];
  expect(await quorate(cluster, 'token', 'create', ...rule)).toMatchObject({ code: 0, errors: '' });
  await auth.enable('root', 'a long password');
  const admin = connect({ endpoints: cluster.endpoints, user: 'root', password: 'a long password' });
  onTestFinished(() => admin.close());

  const jwts: string[] = [];
  const rotate = () => project(at('jwt'), jwts[jwts.push(issuer.sign({ ...pod, ...endingIn(3) })) - 1] ?? '');
  const tokenFile = rotate();
  const kubelet = setInterval(rotate, 1_000);
  onTestFinished(() => clearInterval(kubelet));
  writeFileSync(at('program.cjs'), program);
  const flags = ['--token-file', tokenFile, '--service', 'prod/api', '--address', '127.0.0.1', '--port', 'auto'];
  const run = start(cluster, 'run', ...flags, '--ttl', '6s', '--', process.execPath, 'program.cjs');
  onTestFinished(async () => {
    run.signal('SIGTERM');
    run.signal('SIGINT');
    await run.ended();
  });
  const agent = await TestAgent.prepare(cluster, '--node', 'web-1', '--token-file', tokenFile);
  onTestFinished(async () => void (await agent.stop()));
  await agent.start();
  await until('the program is registered', () => run.errors.includes('registered at') && existsSync(at('read.token')));
  const leases = async () => (await admin.registry.listInstances('prod', 'api')).map(({ lease }) => lease);
  const before = await leases();

  const { members, leaderId } = await admin.cluster.members();
  const leader = members.find(({ id }) => id === leaderId)?.name ?? '';
  await cluster.kill(leader);
  const rotations = jwts.length;
  await until('the lease has outlived the JWT that it started with', () => jwts.length > rotations + 8);
  expect([await leases(), before.length]).toEqual([before, 1]);
  expect(run.errors).not.toMatch(/lost|cannot/);
  expect(agent.output.match(/joined the cluster/g)).toHaveLength(1);
  expect(agent.output).not.toMatch(/credentials/);

  await issuer.close();
  cluster.boot(leader);
  const endpoints = [cluster.member(leader).client];
  for (const token of [readFileSync(at('read.token'), 'utf8'), issuer.sign(pod)]) {
    const client = connect({ endpoints, token, timeoutMs: 30_000 });
    await client.config.put({ namespace: 'prod', key: 'a' }, token.slice(0, 2)).finally(() => client.close());
  }
  const { entries } = await admin.audit.list(cluster.member(leader).client, { what: 'prod/a' });
  const who = { user: 'api', sub, workload: 'pod api-1' };
  expect(entries).toMatchObject([
    { ...who, via: 'token' },
    { ...who, via: 'jwt', token: 'pods' },
  ]);
  const printed = run.errors + agent.output + cluster.members.map(({ name }) => cluster.output(name)).join();
  expect(jwts.filter((jwt) => printed.includes(jwt))).toEqual([]);
});

it('restores issuers, their keys and rules from a backup', async () => {
  const [cluster, issuer] = await Promise.all([TestCluster.start({ members: 1 }), TestIssuer.start()]);
  onTestFinished(async () => void (await Promise.all([cluster.stop(), issuer.close()])));
  const { auth, issuers } = cluster.client();
  await auth.addUser('api');
  await issuers.create('k8s', issuer.url, { audience });
  await issuers.test('k8s');
  await auth.createRule('pods', { issuer: 'k8s', claims: { sub } }, { user: 'api' });
  await saveBackup(cluster, 'backup');
  await issuer.close();

  await restoreInPlace(cluster, 'backup');
  const client = connect({ endpoints: cluster.endpoints, token: issuer.sign(pod) });
  onTestFinished(() => client.close());
  expect(await client.auth.whoAmI()).toMatchObject({ user: 'api', by: 'jwt' });
});
