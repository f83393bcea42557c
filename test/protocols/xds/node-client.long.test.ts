/** The real Node client (@grpc/grpc-js-xds) against real members. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFailed, onTestFinished } from 'vitest';
import { connect, type QuorateClient } from '../../../src/client/index.js';
import { TestCluster } from '../../support/cluster.js';
import { quorate, start } from '../../support/command.js';
import { TestGrpcServer } from '../../support/grpc-server.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';

const program = fileURLToPath(new URL('node-program.mjs', import.meta.url));
const web = { namespace: 'prod', service: 'web' };

async function startCluster(tls: boolean): Promise<TestCluster> {
  // With TLS, the xDS port accepts no plaintext, not even from loopback.
  const cluster = await TestCluster.start({ xds: true, tls: tls && { xds: { plain: [] } } });
  onTestFinished(() => cluster.stop());
  onTestFailed(() => console.error(cluster.started.map((name) => cluster.output(name)).join('')));
  return cluster;
}

/** Starts two instances and a program that calls them and serves its counts on `port`. Returns the checks to run. */
async function startCalling(
  cluster: TestCluster,
  { registry }: QuorateClient,
  startProgram: (port: number) => unknown,
) {
  const backends = new Map<string, TestGrpcServer>();
  const add = async (id: string, more = {}) => {
    const backend = await TestGrpcServer.start();
    onTestFinished(() => backend.stop());
    backend.server.register('/test.Web/Name', {
      kind: 'unary',
      onCall: (_, call) => call.respond(null, Buffer.from(id)),
    });
    backends.set(id, backend);
    await registry.grant({ ...web, id, address: '127.0.0.1', port: backend.port, ...more }, { ttlMs: 600_000 });
  };
  const port = await freePort();
  const take = async (): Promise<string[]> => {
    const text = await fetch(`http://127.0.0.1:${port}`).then(
      (response) => response.text(),
      () => '[]',
    );
    const outcomes: string[] = JSON.parse(text);
    expect(outcomes.find((each) => each.startsWith('failed'))).toBeUndefined();
    return outcomes;
  };
  /** Returns the instances that served the calls that start from now on, once there are enough. */
  const served = async (isEnough: (ids: readonly string[]) => boolean) => {
    await take();
    let ids: string[] = [];
    await until('enough calls are made', async () => {
      ids = ids.concat(await take());
      return isEnough(ids);
    });
    return ids;
  };
  const called = (...wanted: string[]) => served((ids) => wanted.every((id) => ids.includes(id)));
  const percentOf = async (id: string) => {
    const ids = await served(({ length }) => length >= 2_500);
    return (100 * ids.filter((each) => each === id).length) / ids.length;
  };

  await add('a', { weight: 100 });
  await add('b', { weight: 300 });
  await startProgram(port);
  await called('a', 'b');
  return {
    async checkShares() {
      // The standard deviations are 0.9 and 0.4 points.
      expect(Math.abs((await percentOf('a')) - 25)).toBeLessThan(4.5);
      await registry.putService('prod', 'web', { routing: { split: [{ version: 'v2', percent: 5 }] } });
      await add('c', { version: 'v2' });
      await called('c');
      expect(Math.abs((await percentOf('c')) - 5)).toBeLessThan(2.5);
      await registry.putService('prod', 'web', { routing: {} });
    },
    async checkReplacement(ids: readonly string[]) {
      for (const id of ids) if (!backends.has(id)) await add(id);
      for (const id of ids) {
        await add(`${id}2`);
        expect(await registry.drain({ ...web, id })).toMatchObject({ subscribers: 1, acknowledged: 1 });
        expect(await served(({ length }) => length >= 50)).not.toContain(id);
        backends.get(id)?.stop();
        await registry.deregister({ ...web, id });
      }
      await called(...ids.map((id) => `${id}2`));
    },
    async checkFailover() {
      const { subscribers } = await registry.listSubscribers('prod', 'web');
      expect(subscribers).toMatchObject([{ name: expect.stringMatching(/^xds:/), refusal: '' }]);
      await cluster.kill(subscribers[0]?.member ?? '');
      await add('late');
      await called('late');
    },
  };
}

it('balances, drains and fails over with a bootstrap file', async () => {
  const cluster = await startCluster(false);
  const { output, errors } = await quorate(cluster, 'xds', 'bootstrap', '--client', 'node');
  expect(errors).toBe('');
  const calls = await startCalling(cluster, cluster.client(), (port) => {
    const env = { GRPC_XDS_BOOTSTRAP_CONFIG: output, PORT: String(port) };
    const child = spawn(process.execPath, [program], { env, stdio: 'inherit' });
    const exited = once(child, 'exit');
    onTestFinished(async () => {
      child.kill('SIGKILL');
      await exited;
    });
  });
  await calls.checkShares();
  await calls.checkReplacement(['a', 'b', 'c', 'd', 'e']);
  await calls.checkFailover();
});

it('drains and fails over under quorate run, with authentication and TLS', async () => {
  const cluster = await startCluster(true);
  const { endpoints, tls, directory } = cluster;
  const root = { user: 'root', password: 'the password of root' };
  await cluster.client().auth.enable(root.user, root.password);
  const admin = connect({ endpoints, tls, ...root });
  onTestFinished(() => admin.close());
  await admin.auth.addRole('shop', ['service read prod/web', 'service register prod/shop']);
  await admin.auth.addUser('shop', { roles: ['shop'] });
  const tokenFile = path.join(directory, 'shop.token');
  await writeFile(tokenFile, (await admin.auth.createToken('xds', { user: 'shop' })).secret, { mode: 0o600 });
  const calls = await startCalling(cluster, admin, (port) => {
    const line = ['--cacert', 'certs/ca.crt', '--token-file', tokenFile, '--service', 'prod/shop', '--port', `${port}`];
    const running = start(cluster, 'run', '--xds', '--drain-wait', '1ms', ...line, '--', process.execPath, program);
    onTestFailed(() => console.error(running.errors));
    onTestFinished(async () => {
      running.signal('SIGTERM');
      await running.ended();
    });
  });
  await calls.checkReplacement(['a']);
  await calls.checkFailover();
});

it('calls from a program that registers no service, under quorate run --job', async () => {
  const cluster = await startCluster(false);
  const calls = await startCalling(cluster, cluster.client(), (port) => {
    const line = ['--job', 'caller', '--', 'env', `PORT=${port}`, process.execPath, program];
    const running = start(cluster, 'run', '--xds', ...line);
    onTestFailed(() => console.error(running.errors));
    onTestFinished(async () => {
      running.signal('SIGTERM');
      await running.ended();
    });
  });
  await calls.checkReplacement(['a']);
});
