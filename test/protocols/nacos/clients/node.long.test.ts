/** The `nacos` package, unmodified. `npm run verify -- nacos` has the full scenario. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import nacos from 'nacos';
import { expect, it, onTestFinished, vi } from 'vitest';
import { connect } from '../../../../src/client/index.js';
import { stop } from '../../../compat/processes.js';
import { startMember } from '../member.js';
import { Driver } from './driver.js';
import { node } from './toolchains.js';

// By default, the configuration client sends its requests through whichever process listens on port 7777.
vi.hoisted(() => {
  process.env.NODE_CLUSTER_CLIENT_PORT = '0';
});

const patiently = { timeout: 60_000 };

async function temporaryDirectory(): Promise<string> {
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-nacos-'));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  return directory;
}

it("Nacos' Node.js SDK reads, writes and follows documents, and registers and discovers instances", async () => {
  const { address, endpoints, native } = await startMember();
  const password = 'not-a-secret';
  await native.auth.addRole('app', ['config write default/web*', 'service register default/web']);
  await native.auth.addUser('app', { password, roles: ['app'] });
  await native.auth.enable('root', password);
  const root = connect({ endpoints, user: 'root', password });
  const home = await temporaryDirectory();
  const driver = new Driver(node, { home, env: { SERVERS: address, APP: 'web', USERNAME: 'app', PASSWORD: password } });
  onTestFinished(async () => {
    await Promise.all([stop(driver.child, 'SIGKILL'), root.close()]);
  });

  const content = 'greeting=你好 & 100% = a+b\n';
  expect(await driver.call('get', 'web')).toBe('');
  await driver.call('publish', 'web', { content });
  expect(await driver.call('get', 'web')).toBe(content);
  expect((await root.config.get('default/web'))?.text()).toBe(content);

  await driver.call('listen', 'web');
  await expect.poll(() => root.config.consumers('default/web'), patiently).toMatchObject({ total: 1, current: 1 });
  const release = await root.config.release('default/web', 'canary', { steps: [{ count: 1 }], manual: true });
  await expect.poll(() => driver.received('web'), patiently).toEqual([content, 'canary']);
  await root.config.releases.abort(release);
  await expect.poll(() => driver.received('web'), patiently).toEqual([content, 'canary', content]);
  await driver.call('remove', 'web');
  await expect.poll(() => driver.received('web').at(-1), patiently).toBe('');

  await driver.call('register', 'web', { port: 1 });
  expect(await root.registry.listInstances('default', 'web')).toMatchObject([{ port: 1, metadata: { app: 'web' } }]);
  const instance = { namespace: 'default', service: 'web', id: 'native', address: '127.0.0.1', port: 2 };
  await root.registry.grant(instance, { ttlMs: 3_600_000 });
  await driver.call('subscribe', 'web');
  const ports = () => driver.pushed('web').map((hosts) => hosts.map(({ port }) => port).sort());
  await expect.poll(ports, patiently).toEqual([[1, 2]]);
  await driver.call('deregister', 'web', { port: 1 });
  expect(await driver.call('instances', 'web')).toMatchObject([{ port: 2, healthy: true }]);

  await expect(driver.call('register', 'db', { port: 1 })).rejects.toThrow();
  expect(await root.registry.listInstances('default', 'db')).toEqual([]);
});

it("Nacos' Node.js SDK follows a document and discovers instances without credentials", async () => {
  const { address, native } = await startMember();
  // In a process of its own, because a closed client throws an uncaught error when its last long poll ends.
  const driver = new Driver(node, { home: await temporaryDirectory(), env: { SERVERS: address, APP: 'web' } });
  onTestFinished(async () => {
    await stop(driver.child, 'SIGKILL');
  });

  await driver.call('publish', 'web', { content: 'first' });
  await driver.call('listen', 'web');
  await expect.poll(() => driver.received('web'), patiently).toEqual(['first']);
  await native.config.put('default/web', '\ufeffsecond\r\n');
  await expect.poll(() => driver.received('web'), patiently).toEqual(['first', '\ufeffsecond\r\n']);

  await driver.call('register', 'web', { port: 1 });
  await native.registry.grant({ namespace: 'default', service: 'web', id: 'native', address: '127.0.0.1', port: 2 });
  expect(await driver.call('instances', 'web')).toMatchObject([{ port: 1 }, { port: 2 }]);
  await driver.call('deregister', 'web', { port: 1 });
  expect(await native.registry.listInstances('default', 'web')).toMatchObject([{ id: 'native' }]);
});

it("Nacos' Node.js SDK does not spin on a request that fails", async () => {
  const { address, native } = await startMember();
  await native.config.put('default/binary', Uint8Array.of(0xff));
  const onRequest = vi.fn();
  subscribe('http.server.request.start', onRequest);
  onTestFinished(() => void unsubscribe('http.server.request.start', onRequest));
  const cacheDir = await temporaryDirectory();
  const client = new nacos.NacosConfigClient({ serverAddr: address, requestTimeout: 1_000, cacheDir });
  onTestFinished(() => client.close());

  await expect(client.getConfig('binary', 'DEFAULT_GROUP')).rejects.toThrow();
  expect(onRequest.mock.calls.length).toBeOneOf([1, 2, 3]);
});
