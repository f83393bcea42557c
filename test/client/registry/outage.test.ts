/** Discovery and registration while the cluster has no quorum, or no member at all. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { reasonOf } from '../../../src/client/errors.js';
import { type RegistrationState, type RegistryView, ServicePicker } from '../../../src/client/index.js';
import {
  type InstanceIn,
  registryService,
  type WatchRegistryRequest,
  type WatchRegistryResponseIn,
} from '../../../src/wire/proto/gen/quorate.js';
import { until } from '../../support/until.js';
import { FakeCluster, type FakeStream } from '../fake-server.js';

const web = { namespace: 'prod', service: 'web' };
const instance = (id: string): InstanceIn => ({
  ...web,
  id,
  address: id,
  port: 80,
  weight: 100,
  status: 1,
  health: 1,
  revision: 1,
});
const snapshot = (revision: number, staleMs: number, ...ids: string[]): WatchRegistryResponseIn => ({
  header: { revision, staleMs },
  snapshot: { instances: ids.map(instance) },
});
const idsOf = ({ current }: RegistryView) => [...current.keys()].join();
const tuning = { startMs: 50, watchQuietMs: 60_000 };

let cluster: FakeCluster;
let cacheDir: string;
let watches: { member: number; request: WatchRegistryRequest; stream: FakeStream<WatchRegistryResponseIn> }[];
const watch = (number: number) => until(`watch ${number} opens`, () => watches[number - 1]);

async function start(size: number): Promise<void> {
  cluster = await FakeCluster.start(size);
  for (const [member, each] of cluster.members.entries())
    each.onStream(registryService.watch, (request, stream) => watches.push({ member, request, stream }));
}

beforeEach(async () => {
  cacheDir = await mkdtemp(path.join(tmpdir(), 'quorate-outage-'));
  watches = [];
});
afterEach(async () => {
  await cluster.stop();
  await rm(cacheDir, { recursive: true, force: true, maxRetries: 10, retryDelay: 20 });
});

test("a view starts from a stale member's list, and continues on a fresher member", async () => {
  await start(2);
  const view = cluster.client({}, tuning).registry.view('prod', 'web');
  const first = await watch(1);
  expect(first.request.allowStale).toBe(true);
  first.stream.send(snapshot(5, 9_000, 'a'));
  await view.ready();
  expect(view.staleMs).toBeGreaterThanOrEqual(9_000);
  const second = await watch(2);
  expect(second).toMatchObject({ member: 1, request: { afterRevision: 5 } });
  second.stream.send({ header: { revision: 6 }, changes: { updated: [instance('b')] } });
  await until('the view has the change', () => idsOf(view) === 'a,b');
  expect(view.staleMs).toBe(0);
});

test.each([
  ['a change', { changes: { updated: [instance('b')] } }],
  ['a progress message that makes it leave', { progress: { leaderContactAgeMs: 10_000 } }],
])('a view has the true age once its member reports one with %s', async (_, message) => {
  await start(2);
  const view = cluster.client({}, tuning).registry.view('prod', 'web');
  const { stream } = await watch(1);
  stream.send(snapshot(5, 0, 'a'));
  await view.ready();
  stream.send({ header: { revision: 6, staleMs: 10_000 }, ...message });
  await until('the message has arrived', () => view.revision === 6 || watches.length === 2);
  expect(view.staleMs).toBeGreaterThanOrEqual(10_000);
});

test("a view does not take another member's age for its own", async () => {
  await start(2);
  const view = cluster.client({}, tuning).registry.view('prod', 'web');
  const { stream } = await watch(1);
  stream.send(snapshot(5, 0, 'a'));
  await view.ready();
  stream.cut();
  (await watch(2)).stream.send({ header: { revision: 5, staleMs: 3_600_000 }, progress: {} });
  await until('the view is stale', () => view.staleMs > 0);
  expect(view.staleMs).toBeLessThan(3_600_000);
});

test('a view does not take the start of a replay for the current list', async () => {
  cluster = await FakeCluster.start(2);
  cluster.member(0).onStream(registryService.watch, (_, stream) => stream.send(snapshot(5, 9_000, 'old')));
  cluster
    .member(1)
    .onStream(registryService.watch, ({ afterRevision }, stream) =>
      stream.send(afterRevision ? { header: { revision: 5 }, progress: {} } : snapshot(7, 0, 'new')),
    );
  const view = cluster.client({}, tuning).registry.view('prod', 'web');
  await view.ready();
  expect([idsOf(view), view.staleMs]).toEqual(['new', 0]);
});

test('a view ignores a stale member of another era', async () => {
  await start(2);
  const view = cluster.client({}, tuning).registry.view('prod', 'web');
  const { stream } = await watch(1);
  stream.send({ ...snapshot(5, 0, 'a'), header: { revision: 5, timelineId: 2 } });
  await view.ready();
  stream.cut();
  (await watch(2)).stream.send({ header: { revision: 9, timelineId: 1, staleMs: 1 }, progress: {} });
  expect(await watch(3)).toMatchObject({ member: 0, request: { afterRevision: 5 } });
});

describe('the cache directory', () => {
  const file = () => path.join(cacheDir, 'prod%2Fweb.instances.json');
  const holds = (text: string) =>
    until(`the file has ${text}`, async () => (await readFile(file(), 'utf8').catch(() => '')).includes(text));

  beforeEach(async () => {
    await start(1);
    const view = cluster.client({ cacheDir }, tuning).registry.view('prod', 'web');
    (await watch(1)).stream.send(snapshot(5, 0, 'cached'));
    await holds('cached');
    view.close();
  });

  test('serves a picker until a member has a fresher list', async () => {
    const { registry } = cluster.client({ cacheDir }, tuning);
    const picker = new ServicePicker(registry, { namespace: 'prod' });
    const picked = async () => (await picker.pick('web')).instance.id;
    expect(await picked()).toBe('cached');
    const { stream } = await watch(2);
    stream.send(snapshot(3, 3_600_000, 'older'));
    stream.send({ header: { revision: 8 }, changes: { updated: [instance('newer')], removed: [instance('older')] } });
    await until('it has the new list', async () => (await picked()) === 'newer');
    await holds('newer');
  });

  test('is preferred to a member whose list is older', async () => {
    const view = cluster.client({ cacheDir }, { ...tuning, startMs: 60_000 }).registry.view('prod', 'web');
    (await watch(2)).stream.send(snapshot(3, 3_600_000, 'older'));
    await view.ready();
    expect([idsOf(view), view.staleMs > 0]).toEqual(['cached', true]);
  });

  test('does not stand in for a denied service', async () => {
    const view = cluster.client({ cacheDir }, { ...tuning, startMs: 60_000 }).registry.view('prod', 'web');
    (await watch(2)).stream.reject('PERMISSION_DENIED');
    await expect(view.ready()).rejects.toMatchObject({ reason: 'PERMISSION_DENIED' });
  });

  test('is ignored if its file is damaged', async () => {
    await writeFile(file(), (await readFile(file(), 'utf8')).replace('"port":80', '"port":null'));
    const picker = new ServicePicker(cluster.client({ cacheDir }, tuning).registry, { namespace: 'prod' });
    await expect(picker.pick('web', undefined, { timeoutMs: 200 })).rejects.toThrow('no instance list');
  });
});

test('a picker keeps the last instances of a service for a while after an outage', async () => {
  await start(1);
  const { registry } = cluster.client({}, { ...tuning, healingMs: 1_000 });
  const picker = new ServicePicker(registry, { namespace: 'prod' });
  const picked = () => picker.pick('web').then(({ instance }) => instance.id, reasonOf);
  const view = registry.view('prod', 'web', { subscriber: false });
  const first = picked();
  await watch(2);
  const send = (response: WatchRegistryResponseIn) => {
    for (const { stream } of watches) stream.send(response);
  };
  send(snapshot(5, 20_000, 'a'));
  expect(await first).toBe('a');
  send({ header: { revision: 6 }, changes: { removed: [instance('a')] } });
  await until('the instance is gone', () => view.revision === 6);
  expect([idsOf(view), await picked()]).toEqual(['', 'a']);
  await until('the picker gives up on it', async () => (await picked()) === 'NO_INSTANCE');
});

describe('register with retryInBackground', () => {
  const data = { ...web, id: 'a', address: '127.0.0.1', port: 80 };
  let failure: string | undefined;
  let deregistered: string[];

  beforeEach(async () => {
    await start(1);
    failure = 'NO_QUORUM';
    deregistered = [];
    cluster.member(0).onUnary(registryService.register, (_, call) => {
      if (failure) call.reject(failure);
      else call.respond({ lease: 'ab', ttlMs: 60_000 });
    });
    cluster.member(0).onUnary(registryService.deregister, ({ lease }, call) => {
      deregistered.push(lease);
      call.respond({});
    });
  });

  const register = (onStateChange: (state: RegistrationState) => void = () => {}, startMs = 50) =>
    cluster.client({ timeoutMs: 200 }, { startMs }).registry.register(data, { retryInBackground: true, onStateChange });

  test('resolves during an outage, and registers afterward', async () => {
    const states: RegistrationState[] = [];
    const registration = await register((state) => states.push(state));
    expect([registration.state, registration.lease]).toEqual(['lost', '']);
    failure = undefined;
    await until('it is registered', () => registration.state === 'registered');
    await registration.close({ timeoutMs: 60_000 });
    expect([states, deregistered]).toEqual([['lost', 'registered', 'closed'], ['ab']]);
  });

  test('removes no instance if it is closed first', async () => {
    await (await register()).close({ timeoutMs: 10_000 });
    expect(deregistered).toEqual([]);
  });

  test('still fails if the cluster rejects the instance', async () => {
    failure = 'INVALID_NAME';
    await expect(register(undefined, 60_000)).rejects.toMatchObject({ reason: 'INVALID_NAME' });
  });
});
