/** Whatever order its listener's calls finish in, a program ends on the newest value. */
import { setImmediate } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { z } from 'zod';
import type { BindingChange, BindingProblem, QuorateClient, RegistrationState } from '../../src/client/index.js';
import { configService, registryService, type WatchConfigResponseIn } from '../../src/wire/proto/gen/quorate.js';
import { until } from '../support/until.js';
import { FakeCluster, type FakeStream } from './fake-server.js';

let cluster: FakeCluster;
let client: QuorateClient;
let stream: FakeStream<WatchConfigResponseIn>;
let revision: number;

const documentOf = (key: string, text: string | undefined) => ({
  ...{ namespace: 'p', key, value: Buffer.from(text ?? ''), deleted: text === undefined },
  ...{ version: revision, revision, since: revision },
});

beforeEach(async () => {
  cluster = await FakeCluster.start(1);
  client = cluster.client();
  revision = 1;
  cluster.member(0).onStream(configService.watch, (_, opened) => {
    stream = opened;
    stream.send({ header: { revision }, snapshot: { documents: [documentOf('a', 'first')] } });
  });
});
afterEach(() => cluster.stop());

/** A listener whose calls finish when the test says so. */
function slowListener<Event>(apply: (event: Event) => void = () => {}) {
  const calls: { readonly event: Event; readonly finish: () => void }[] = [];
  return {
    calls,
    listener: (event: Event) => new Promise<void>((finish) => calls.push({ event, finish })).then(() => apply(event)),
    async finish(...indexes: number[]) {
      for (const index of indexes) {
        calls[index]?.finish();
        await setImmediate();
      }
    },
    async publish(key: string, text: string | undefined) {
      const before = calls.length;
      revision++;
      stream.send({ header: { revision }, changes: { documents: [documentOf(key, text)] } });
      await until('the listener is called', () => calls.length > before);
    },
  };
}

async function bound() {
  const binding = client.config.bind('p', { key: 'a' }, z.string());
  const program = { value: await binding.ready() };
  const slow = slowListener<BindingChange<string>>(({ current }) => {
    program.value = current;
  });
  return { ...slow, program, binding, remove: binding.onChange(slow.listener) };
}

const orders = ['012', '021', '102', '120', '201', '210'].map((order) => [...order].map(Number));

test.each(orders)('a binding whose calls finish in the order %i %i %i', async (...order) => {
  const { calls, publish, finish, program } = await bound();
  for (const value of ['x', 'y', 'z']) await publish('a', value);
  await finish(...order);
  for (let index = 3; index < calls.length; index++) await finish(index);
  expect(program.value).toBe('z');
  expect(calls.slice(3).filter(({ event }) => event.current !== 'z')).toEqual([]);
  expect(calls.length).toBeLessThanOrEqual(order.join('') === '012' ? 3 : 5);
});

test.each(orders)('a view whose calls finish in the order %i %i %i loses no removal', async (...order) => {
  const view = client.config.view({ namespace: 'p' });
  await view.ready();
  const copy = new Map([['a', 'first']]);
  const { calls, listener, publish, finish } = slowListener<Parameters<Parameters<typeof view.onChange>[0]>[0]>(
    ({ updated, removed }) => {
      for (const document of updated) copy.set(document.key, document.text());
      for (const { key } of removed) copy.delete(key);
    },
  );
  view.onChange(listener);
  await publish('b', 'new');
  await publish('b', undefined);
  await publish('a', undefined);
  await finish(...order);
  for (let index = 3; index < calls.length; index++) await finish(index);
  expect(copy).toEqual(new Map());
});

test("a view's repeat leaves out the items that are still as they were delivered", async () => {
  const view = client.config.view({ namespace: 'p' });
  await view.ready();
  const { calls, listener, publish, finish } = slowListener<Parameters<Parameters<typeof view.onChange>[0]>[0]>();
  view.onChange(listener);
  for (const key of ['slow', 'other']) await publish(key, 'x');
  await finish(1, 0, 2);
  expect(calls.map(({ event }) => event.updated.map(({ key }) => key))).toEqual([['slow'], ['other'], []]);
});

test.each(orders)(
  "a listener that reads a view's `current` ends on the newest, in the order %i %i %i",
  async (...order) => {
    const view = client.config.view({ namespace: 'p' });
    await view.ready();
    const { calls, listener, publish, finish } = slowListener<string[]>((keys) => {
      applied = keys;
    });
    let applied: string[] = [];
    const opened: string[] = [];
    view.onChange(({ updated }) => {
      opened.push(...updated.map(({ key }) => key));
      return listener([...view.current.keys()]);
    });
    await publish('a', undefined);
    for (const key of ['b', 'c']) await publish(key, 'x');
    await finish(...order);
    for (let index = 3; index < calls.length; index++) await finish(index);
    expect({ applied, opened }).toEqual({ applied: ['b', 'c'], opened: ['b', 'c'] });
  },
);

test('a repeat leads from the overtaken value to the current one, although another call never settles', async () => {
  const { calls, publish, finish } = await bound();
  for (const value of ['hangs', 'bad', 'first']) await publish('a', value);
  await finish(2, 1, 3);
  expect(calls.slice(3).map(({ event }) => event)).toEqual([
    {
      current: 'first',
      previous: 'bad',
      revision,
      differences: [{ kind: 'changed', path: [], before: 'bad', after: 'first' }],
    },
  ]);
});

test('calls that were overtaken during a repeat share one more', async () => {
  const { calls, publish, finish } = await bound();
  for (let i = 0; i < 10; i++) await publish('a', String(i));
  await finish(9, 8, 7, 6, 5, 4, 3, 2, 1, 0, 10, 11);
  expect(calls).toHaveLength(12);
});

test.each(['removed', 'closed', 'equal'])('there is no repeat if the listener or its value is %s', async (how) => {
  const { calls, publish, finish, remove, binding } = await bound();
  for (const value of ['x', 'y', how === 'equal' ? 'x' : 'z']) await publish('a', value);
  await finish(1, 2);
  if (how === 'removed') remove();
  if (how === 'closed') binding.close();
  await finish(0);
  expect(calls).toHaveLength(3);
});

test('onProblem ends on the resolution', async () => {
  const binding = client.config.bind('p', { key: 'a' }, z.string().min(2));
  await binding.ready();
  const { calls, listener, publish, finish } = slowListener<BindingProblem | undefined>();
  binding.onProblem(listener);
  for (const value of ['x', 'valid']) await publish('a', value);
  await finish(1, 0);
  expect(calls.map(({ event }) => event?.heldBack)).toEqual([['p/a'], undefined, undefined]);
});

test('onStateChange ends on the current state', async () => {
  cluster.member(0).onUnary(registryService.register, (_, call) => call.respond({ lease: '1', ttlMs: 60_000 }));
  cluster.member(0).onUnary(registryService.deregister, (_, call) => call.respond({}));
  const { calls, listener, finish } = slowListener<RegistrationState>();
  const instance = { namespace: 'p', service: 's', id: 'i', address: '127.0.0.1', port: 1 };
  await (await client.registry.register(instance, { onStateChange: listener })).close();
  await finish(1, 0);
  expect(calls.map(({ event }) => event)).toEqual(['registered', 'closed', 'closed']);
});
