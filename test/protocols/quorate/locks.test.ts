/** `quorate.v1.LockService`, as a plain gRPC client uses it. */
import { once } from 'node:events';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { type Key, keyOfText, type LeaseId } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { seededRandom } from '../../../src/base/random.js';
import { int64OfLease } from '../../../src/protocols/etcd/int64.js';
import { lockService as etcdLockService, leaseService } from '../../../src/wire/proto/gen/etcd.js';
import { LockState } from '../../../src/wire/proto/gen/quorate/v1/LockState.js';
import { keyService, lockService, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { put } from '../../core/machine/builders.js';
import { type Api, collect, startApi } from '../../server/api-client.js';
import { until } from '../../support/until.js';

const { LOCK_STATE_WAITING: WAITING, LOCK_STATE_HELD: HELD, LOCK_STATE_ENDED: ENDED } = LockState;
const name = 'prod/cron';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const acquire = (request: { name?: string; ttlMs?: number; requestId?: string } = {}) =>
  api.client.call(lockService.acquire, { name, ...request });
const release = ({ lease }: { lease: string }) => api.client.call(lockService.release, { name, lease });
const keyOf = ({ lease }: { lease: string }) => Buffer.from(`${name}/${lease}`);
const hasLease = ({ lease }: { lease: string }) => api.replica.machine.lease(lease as LeaseId) !== undefined;

/** Resolves after the first message. `states` omits heartbeats. */
async function watch({ lease }: { lease: string }) {
  const stream = api.client.serverStream(lockService.watch, { name, lease });
  const states: LockState[] = [];
  stream.on('data', ({ state, progress }) => progress || states.push(state));
  const ended = collect(stream);
  await once(stream, 'data');
  return { states, ended, cancel: () => stream.cancel() };
}

it("stores etcd's key on a lease of its own, and releases both", async () => {
  const held = await acquire();
  expect(held).toMatchObject({ state: HELD, ttlMs: 15_000 });
  const { key } = await api.client.call(keyService.get, { key: keyOf(held) });
  expect(key).toMatchObject({ createRevision: held.token, lease: held.lease });
  await release(held);
  await release(held);
  expect(hasLease(held)).toBe(false);
  expect(api.replica.machine.leaseOf(keyOf(held).toString() as Key)).toBeUndefined();
});

it.each([1, 2, 3])(
  'gives the lock to the oldest acquisition that is left, however others end (seed %i)',
  async (seed) => {
    const random = seededRandom(seed);
    const queue: (Awaited<ReturnType<typeof watch>> & { lease: string })[] = [];
    const ends = [
      release,
      (entry: { lease: string }) => api.client.call(keyService.delete, { key: keyOf(entry) }),
      ({ lease }: { lease: string }) => api.replica.apply({ kind: 'leaseRevoke', id: lease as LeaseId }),
    ];
    let lastToken = 0;
    for (let step = 0; step < 30; step++) {
      const [leaving] = random() < 0.45 ? queue.splice(Math.floor(random() ** 2 * queue.length), 1) : [];
      if (leaving) {
        await ends[Math.floor(random() * ends.length)]?.(leaving);
        expect((await leaving.ended).error).toBeUndefined();
        expect(leaving.states.at(-1)).toBe(ENDED);
      } else {
        const granted = await acquire();
        expect(granted.state).toBe(queue.length === 0 ? HELD : WAITING);
        expect(granted.token).toBeGreaterThan(lastToken);
        lastToken = granted.token;
        queue.push({ lease: granted.lease, ...(await watch(granted)) });
      }
      await until('the oldest holds the lock', () => queue.length === 0 || queue[0]?.states.at(-1) === HELD);
      for (const { states } of queue.slice(1)) expect(states).toEqual([WAITING]);
    }
  },
);

it('keeps the keys of a holder and a waiter that disconnect', async () => {
  const [first, second] = [await acquire(), await acquire()];
  for (const each of [first, second]) (await watch(each)).cancel();
  await until('the member has dropped the watches', () => api.replica.hub.size === 0);
  expect((await watch(first)).states).toEqual([HELD]);
  await release(first);
  expect((await watch(second)).states).toEqual([HELD]);
});

it("never reports HELD to a waiter whose lease expires together with the holder's", async () => {
  await acquire({ ttlMs: 1_000 });
  const expiring = await watch(await acquire({ ttlMs: 1_001 }));
  const last = await watch(await acquire({ ttlMs: 60_000 }));
  api.replica.advance(2_000);
  await expiring.ended;
  expect(expiring.states).toEqual([WAITING, ENDED]);
  await until('the last waiter holds the lock', () => last.states.at(-1) === HELD);
});

it('gives a retry the first lease, with its current state', async () => {
  const holder = await acquire();
  const first = await acquire({ requestId: 'a' });
  const same = { lease: first.lease, token: first.token };
  expect(await acquire({ requestId: 'a' })).toMatchObject({ ...same, state: WAITING, ttlMs: 15_000 });
  await release(holder);
  expect(await acquire({ requestId: 'a' })).toMatchObject({ ...same, state: HELD });
  await release(first);
  expect(await acquire({ requestId: 'a' })).toMatchObject({ ...same, state: ENDED, ttlMs: 0 });
  expect((await acquire()).state).toBe(HELD);
});

it.each(['255', '-2'])("excludes etcd's lock API both ways, with the lease %s", async (lease) => {
  await api.client.call(leaseService.leaseGrant, { ID: lease, TTL: 60 });
  const first = await acquire();
  let isLocked = false;
  const locking = api.client.call(etcdLockService.lock, { name: Buffer.from(name), lease }).finally(() => {
    isLocked = true;
  });
  await until("etcd's client waits", () => api.replica.hub.size === 1);
  const third = await watch(await acquire());
  expect(isLocked).toBe(false);
  await release(first);
  const { key } = await locking;
  expect(third.states).toEqual([WAITING]);
  await api.client.call(etcdLockService.unlock, { key });
  await until('the lock passes on', () => third.states.at(-1) === HELD);
});

it('waits neither for locks with longer names nor for data under its name', async () => {
  await acquire({ name: `${name}/a` });
  api.replica.apply(put(`${name}/last-run`, '1'));
  expect((await acquire()).state).toBe(HELD);
});

it('revokes no lease that is not in the queue', async () => {
  const { ID } = await api.client.call(leaseService.leaseGrant, { ID: int64OfLease('ab' as LeaseId), TTL: 60 });
  await release({ lease: 'ab' });
  expect([ID, hasLease({ lease: 'ab' })]).toEqual(['171', true]);
});

it("acknowledges a lock's keep-alive only while its key exists", async () => {
  const held = await acquire();
  const renew = async (lock: string) => {
    const stream = api.client.bidi(registryService.keepAlive);
    stream.end({ lease: held.lease, lock });
    const { messages, error } = await collect(stream);
    return error?.reason ?? messages[0]?.ttlMs;
  };
  expect([await renew(name), await renew('other'), await renew('/quorate')]).toEqual([15_000, 0, 'RESERVED_KEY']);
  await api.client.call(keyService.delete, { key: keyOf(held) });
  expect(await renew(name)).toBe(0);
});

it.each([
  [{ name: '' }, 'INVALID_FIELD'],
  [{ name: 'é'.repeat(513) }, 'INVALID_FIELD'],
  [{ name: '/quorate' }, 'RESERVED_KEY'],
  [{ name: '/quorate/config' }, 'RESERVED_KEY'],
  [{ name, ttlMs: 999 }, 'INVALID_TTL'],
  [{ name, ttlMs: -1 }, 'INVALID_TTL'],
  [{ name, requestId: 'r'.repeat(129) }, 'INVALID_FIELD'],
])('rejects invalid request %#', async (request, reason) => {
  const { revision } = api.replica.machine;
  expect(await api.client.failure(lockService.acquire, request)).toMatchObject({ reason });
  expect(api.replica.machine.revision).toBe(revision);
});

it('rejects an acquisition when the queue is full, but not the retry of one that is in it', async () => {
  const { lease } = await acquire({ requestId: 'a' });
  for (let from = 1; from < limits.keysPerLock; from += 101) {
    const success = Array.from({ length: 101 }, (_, n) => put(keyOfText(`${name}/${from + n}`), ''));
    api.replica.apply({ kind: 'txn', compares: [], success, failure: [] });
  }
  expect(await api.client.failure(lockService.acquire, { name })).toMatchObject({ reason: 'LOCK_QUEUE_FULL' });
  expect(await acquire({ requestId: 'a' })).toMatchObject({ lease, state: HELD });
});
