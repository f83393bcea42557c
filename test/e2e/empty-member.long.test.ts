/** A member with an empty data directory cannot tell a new cluster from one whose data it has lost. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { Metadata } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { packageFile } from '../../src/base/package.js';
import { authService as etcdAuth } from '../../src/wire/proto/gen/etcd.js';
import { auditService, authService } from '../../src/wire/proto/gen/quorate.js';
import { ApiClient, type WireError } from '../server/api-client.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

const statusOf = (url: string, init?: RequestInit) => fetch(url, init).then(({ status }) => status);

it.concurrent('it makes no claim about users until it has reached a quorum', async ({ onTestFinished }) => {
  const cluster = await TestCluster.prepare({ timers: 'quick', nacos: true });
  onTestFinished(() => cluster.stop());
  const { client: address, nacos } = cluster.member('n1');
  cluster.boot('n1');
  await until('it has started', () => statusOf(`http://${address}/livez`).catch(() => undefined));
  const client = new ApiClient(Number(address.split(':')[1]));
  onTestFinished(() => client.close());
  const outcome = (call: Promise<unknown>) =>
    call.then(
      () => 'ok',
      ({ reason, text }: WireError) => reason ?? text,
    );
  const withSession = { headers: { authorization: 'Bearer a-session' } };
  const outcomes = async () => {
    const pending = {
      login: outcome(client.call(authService.login, { user: 'ann', password: 'secret' })),
      etcdLogin: outcome(client.call(etcdAuth.authenticate, { name: 'ann', password: 'secret' })),
      nacosLogin: statusOf(`http://${nacos}/nacos/v1/auth/login?username=ann&password=secret`, { method: 'POST' }),
      singleSignOn: outcome(client.call(authService.startSso, {})),
      exchangeJwt: outcome(client.call(authService.exchangeJwt, { sha256: 'a'.repeat(64) })),
      logout: outcome(client.call(authService.logout, {}, {}, Metadata.fromHttp2Headers(withSession.headers))),
      session: statusOf(`http://${address}/api/v1/session`, withSession),
      auditLog: outcome(client.call(auditService.list, {})),
    };
    return Object.fromEntries(
      await Promise.all(Object.entries(pending).map(async ([name, each]) => [name, await each])),
    );
  };

  const unavailable: unknown[] = ['MEMBER_STARTING', 'etcdserver: no leader', 503];
  expect(Object.entries(await outcomes()).filter(([, each]) => !unavailable.includes(each))).toEqual([]);
  cluster.boot('n2');
  await cluster.pinned('n1').config.put('test/x', '1', { timeoutMs: 60_000 });
  expect(await outcomes()).toEqual({
    login: 'USERS_OFF',
    etcdLogin: 'etcdserver: authentication is not enabled',
    nacosLogin: 200,
    singleSignOn: 'ISSUER_NOT_FOUND',
    exchangeJwt: 'INVALID_FIELD',
    logout: 'ok',
    session: 200,
    auditLog: 'ok',
  });
});

it.concurrent('a sole member does not take a process manager for "quorate up"', async ({ onTestFinished }) => {
  const cluster = await TestCluster.prepare({ members: 1, timers: 'patient' });
  const member = fork(packageFile('dist/cli/main.js'), ['member', '--name', 'n1', '--settings', cluster.settingsPath], {
    execArgv: [],
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  });
  const exited = once(member, 'exit');
  onTestFinished(async () => {
    member.kill('SIGKILL');
    await exited;
    await cluster.stop();
  });
  let output = '';
  for (const stream of [member.stdout, member.stderr]) stream?.on('data', (text) => (output += text));
  await until('it has started', async () => output.includes('member is up'));
  const write = () => cluster.client().config.put('test/x', '1', { timeoutMs: 60_000 });
  await write();
  const timeOf = (message: string) => Date.parse(new RegExp(`"time":"(.+?)".*"${message}"`).exec(output)?.[1] ?? '');
  // It waits for its election timer, so that members that it has forgotten can connect.
  await until('the election is logged', async () => output.includes('leader elected'));
  expect(timeOf('leader elected') - timeOf('member is up')).toBeGreaterThan(1_000);
  member.disconnect();
  await write();
});
