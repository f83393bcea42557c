/** Behavior that the comments in proto/quorate/v1 describe to the authors of clients. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Code } from '../../../src/base/errors.js';
import { limits } from '../../../src/base/limits.js';
import { MAX_RANK } from '../../../src/core/model/releases/release.js';
import { InstanceStatus } from '../../../src/wire/proto/gen/quorate/v1/InstanceStatus.js';
import {
  configService,
  type KeepAliveRequestIn,
  registryService,
  type WatchConfigRequestIn,
  type WatchConfigResponse,
} from '../../../src/wire/proto/gen/quorate.js';
import { register as registerCommand } from '../../core/machine/builders.js';
import { begin, move } from '../../core/machine/release-builders.js';
import { type Api, collect, startApi } from '../../server/api-client.js';
import { until } from '../../support/until.js';
import { failures, type Opened, openConfig, openRegistry, publish, register as registerIn } from './watch-fixture.js';

let api: Api;
const open: Opened<unknown>[] = [];
beforeEach(async () => {
  api = await startApi();
});
afterEach(async () => {
  for (const watch of open.splice(0)) watch.cancel();
  await api.stop();
  expect(failures.splice(0)).toEqual([]);
});

const document = { namespace: 'prod', key: 'a' };
const put = (text: string, request: object = {}) =>
  api.client.call(configService.put, { ...document, value: Buffer.from(text), ...request });
const stored = async () => (await api.client.call(configService.get, document)).document?.value.toString();

const instance = { namespace: 'prod', service: 'web', id: 'w1' };
const register = (request: object = {}, port = 80) =>
  api.client.call(registryService.register, {
    instance: { ...instance, address: '127.0.0.1', port },
    ttlMs: 5_000,
    ...request,
  });

async function keepAlive(request: KeepAliveRequestIn) {
  const stream = api.client.bidi(registryService.keepAlive);
  const collected = collect(stream);
  stream.end(request);
  return (await collected).messages[0];
}

describe('a repeated request ID', () => {
  test('returns the first result even for another value', async () => {
    const first = await put('1', { requestId: 'r' });
    expect(await put('2', { requestId: 'r' })).toEqual(first);
    expect(await stored()).toBe('1');
  });

  test('returns the first error even if the precondition was corrected', async () => {
    await put('1');
    for (const ifVersion of [7, 1])
      await expect(put('2', { requestId: 'r', ifVersion })).rejects.toMatchObject({ reason: 'VERSION_MISMATCH' });
    expect(await put('2', { requestId: 'new', ifVersion: 1 })).toMatchObject({ version: 2 });
  });

  test('is rejected for another target or method', async () => {
    await put('1', { requestId: 'r' });
    const reused = { code: Code.INVALID_ARGUMENT, reason: 'REQUEST_ID_REUSED' };
    await expect(put('1', { requestId: 'r', key: 'b' })).rejects.toMatchObject(reused);
    expect(await api.client.failure(configService.delete, { ...document, requestId: 'r' })).toMatchObject(reused);
  });

  test('returns an expired lease and registers nothing', async () => {
    const { lease } = await register({ requestId: 'r' });
    api.replica.advance(5_001);
    expect(await register({ requestId: 'r', ttlMs: 9_000 })).toMatchObject({ lease, ttlMs: 5_000 });
    expect(await keepAlive({ lease, instance })).toMatchObject({ ttlMs: 0, replaced: false });
  });
});

test('an unchanged value gets a new version, and a deleted document matches version 0', async () => {
  await put('1');
  expect(await put('1')).toMatchObject({ version: 2 });
  await api.client.call(configService.delete, document);
  expect(await put('1', { ifVersion: 0 })).toMatchObject({ version: 4 });
});

test('a replaced registration learns the shared endpoint, which need not be its own', async () => {
  const { lease } = await register({ shared: true });
  await register({ shared: true }, 81);
  expect(await keepAlive({ lease, instance })).toMatchObject({ replaced: true, sharedEndpoint: '127.0.0.1:81' });
});

describe('a watch', () => {
  /** Returns a function that reads the messages up to the next change or complete snapshot. */
  function watch(request: WatchConfigRequestIn) {
    const opened = openConfig(api.replica, { namespace: 'prod', ...request });
    open.push(opened);
    return async () => {
      const messages: WatchConfigResponse[] = [];
      await until('the watch has sent an update', () => {
        messages.push(...opened.take().filter(({ progress }) => !progress));
        return messages.some(({ snapshot }) => !snapshot?.more);
      });
      return messages;
    };
  }
  const keysOf = (messages: readonly WatchConfigResponse[]) =>
    messages.flatMap(({ snapshot, changes }) => (snapshot ?? changes)?.documents.map(({ key }) => key) ?? []);

  const large = 'x'.repeat(limits.configValueBytes);
  const keys = ['a', 'b', 'c', 'd', 'e'];
  const publishLarge = () => {
    for (const key of keys) publish(api.replica, { [key]: large }, 'prod');
  };

  test('that resumes from an early chunk never gets the rest of the snapshot', async () => {
    publishLarge();
    const chunks = await watch({})();
    expect(keysOf(chunks)).toEqual(keys);
    expect(chunks[0]?.snapshot?.more).toBe(true);
    publish(api.replica, { later: '1' }, 'prod');
    expect(keysOf(await watch({ afterRevision: chunks[0]?.header?.revision })())).toEqual(['later']);
  });

  test('after revision 0 replays the history instead of sending a snapshot', async () => {
    for (const a of ['1', '2']) publish(api.replica, { a }, 'prod');
    const [first] = await watch({ afterRevision: 0 })();
    expect(first?.changes?.documents).toMatchObject([{ key: 'a', version: 1 }]);
  });

  test.each([
    { restored: 3, kind: 'changes' },
    { restored: 5, kind: 'snapshot' },
  ] as const)('gets $kind when an abort restores $restored MiB at once', async ({ restored, kind }) => {
    publishLarge();
    const released = Object.fromEntries(keys.slice(0, restored).map((key) => [key, 'small']));
    const { revision: id } = api.replica.apply(begin(released, { limit: MAX_RANK }));
    const read = watch({ consumer: { name: 'canary' } });
    expect((await read())[0]?.snapshot?.documents[0]).toMatchObject({ key: 'a', release: id });

    api.replica.apply(move(id, 'BACK'));
    const messages = await read();
    const sizes = messages.map((message) => message[kind]?.documents.map(({ value }) => value.length) ?? []);
    expect(sizes.flat()).toEqual(Array(restored).fill(large.length));
    for (const each of sizes) expect(each.length * large.length).toBeLessThan(limits.clientMessageBytes);
  });

  test.each([
    { count: 20, kind: 'changes' },
    { count: 50, kind: 'snapshot' },
  ] as const)('gets $kind when an evacuation changes $count large instances at once', async ({ count, kind }) => {
    // Only the protocol fields can be this large, but the watch treats all fields alike.
    const metadata = { large: 'x'.repeat(100_000) };
    for (let id = 0; id < count; id++) registerIn(api.replica, 'web', `w${id}`, { metadata });
    const json = Buffer.from(
      JSON.stringify({ address: '127.0.0.1', port: 80, origin: { kind: 'region', name: 'eu' } }),
    );
    api.replica.apply({ ...registerCommand('eu.1', {}, '', 60_000), namespace: 'ns', json } as never);
    const afterRevision = api.replica.machine.revision;
    const evacuation = { kind: 'setEvacuation', patterns: ['ns/web'], excluded: [], region: 'eu' } as const;
    for (const step of ['request', 'start'] as const) {
      const revision = api.replica.machine.evacuations.get('ns/web')?.revision ?? 0;
      api.replica.apply({ ...evacuation, step, revision, operatorName: 'ann', reason: '' });
    }
    const opened = openRegistry(api.replica, { namespace: 'ns', afterRevision });
    open.push(opened);
    const counts: number[] = [];
    const kinds = new Set<string>();
    await until('all are draining', () => {
      for (const { changes, snapshot } of opened.take()) {
        const instances = changes?.updated ?? snapshot?.instances ?? [];
        counts.push(instances.filter(({ status }) => status === InstanceStatus.DRAINING).length);
        if (instances.length > 0) kinds.add(changes ? 'changes' : 'snapshot');
      }
      return counts.reduce((sum, each) => sum + each, 0) === count;
    });
    expect([...kinds]).toEqual([kind]);
    expect(Math.max(...counts) * metadata.large.length).toBeLessThan(limits.clientMessageBytes);
  });

  test('can send settings before its snapshot, without a checksum', async () => {
    const opened = openRegistry(api.replica, { namespace: 'prod', services: ['web'], withSettings: true });
    open.push(opened);
    await until('the watch has started', () => opened.stream.messages.length >= 2);
    const messages = opened.take();
    expect(messages.find(({ settings }) => settings)?.checksum).toBeUndefined();
    expect(messages.slice(0, 2)).toMatchObject([{ settings: { name: 'web' } }, { snapshot: {}, checksum: 0 }]);
  });
});
