/** Compact over gRPC. The expected behavior was observed on etcd 3.4.23 or comes from its API documentation. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { type CompactionRequestIn, kvService } from '../../../src/wire/proto/gen/etcd.js';
import { type Api, startApi } from '../../server/api-client.js';
import { b, fill } from './shorthands.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const compacted = '11 etcdserver: mvcc: required revision has been compacted';

async function compact(request: CompactionRequestIn): Promise<string | undefined> {
  try {
    const { header } = await api.client.call(kvService.compact, request);
    return header?.revision;
  } catch (error) {
    const { code, text } = error as { code: number; text: string };
    return `${code} ${text}`;
  }
}

test('does not change the revision, and rejects an already compacted one', async () => {
  await fill(api, 'a=1', 'a=2', 'a=3');
  expect(await compact({ revision: 3 })).toBe('4');
  expect(await compact({ revision: 3 })).toBe(compacted);
  expect(await compact({ revision: 2 })).toBe(compacted);
  expect(await compact({ revision: 4 })).toBe('4');
  expect(api.replica.machine.compactedRevision).toBe(4);
});

test('rejects a future revision', async () => {
  await fill(api, 'a=1');
  expect(await compact({ revision: 3 })).toBe('11 etcdserver: mvcc: required revision is a future revision');
  expect(api.replica.machine.compactedRevision).toBe(0);
});

test('does not treat revision 0 as the current one, and accepts it only before the first compaction', async () => {
  await fill(api, 'a=1', 'a=2');
  expect(await compact({})).toBe('3');
  expect(api.replica.machine.compactedRevision).toBe(0);
  expect(await compact({ revision: -1 })).toBe(compacted);
  await compact({ revision: 2 });
  expect(await compact({})).toBe(compacted);
});

test('a physical compaction returns once this member has removed all old versions', async () => {
  const keys = Array.from({ length: limits.scrubsPerEntry + 1 }, (_, i) => `k${i}`);
  for (const value of ['old', 'new']) {
    for (const key of keys) {
      const put = { key: key as never, value: Buffer.from(value), lease: '' as never } as const;
      api.replica.apply({ kind: 'put', ...put, prevKv: false, ignoreValue: false, ignoreLease: false });
    }
  }
  const { revision } = api.replica.machine;
  expect(await compact({ revision: revision - 1 })).toBe(String(revision));
  expect(api.replica.machine.compacting).toBe(true);

  let responded = false;
  const physical = compact({ revision, physical: true }).then((response) => {
    responded = true;
    return response;
  });
  // This read returns after the compaction is applied but before the entry that finishes it.
  while (api.replica.machine.compactedRevision < revision) await api.client.call(kvService.range, { key: b('k1') });
  await api.client.call(kvService.range, { key: b('k1') });
  expect(responded).toBe(false);
  api.replica.advance(1);
  expect(api.replica.machine.compacting).toBe(false);
  expect(await physical).toBe(String(revision));
});

test('a physical compaction that does not finish in time times out', async () => {
  const { machine } = api.replica;
  await fill(api, 'a=1', 'a=2');
  Object.defineProperty(machine, 'compacting', { get: () => true });
  expect(await api.client.failureWithin(1_500, kvService.compact, { revision: 2, physical: true })).toMatchObject({
    code: 14,
    text: 'etcdserver: request timed out',
  });
});
