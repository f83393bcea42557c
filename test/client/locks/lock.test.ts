/** `quorate.lock()` against a member in this process. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { present } from '../../../src/base/assert.js';
import type { Key } from '../../../src/base/ids.js';
import { connectWith, type QuorateClient } from '../../../src/client/client.js';
import { type Api, startApi } from '../../server/api-client.js';
import { until } from '../../support/until.js';

const name = 'prod/cron';
/** No keep-alive is due during a test. */
const ttlMs = 3_600_000;

let api: Api;
let clients: QuorateClient[];
beforeEach(async () => {
  [api, clients] = [await startApi(), []];
});
afterEach(async () => {
  await Promise.all(clients.map((each) => each.close()));
  await api.stop();
});

function client(): QuorateClient {
  const made = connectWith({ endpoints: `127.0.0.1:${api.server.port}` }, { membersMs: Infinity, closeMs: 60_000 });
  clients.push(made);
  return made;
}

function keys(): readonly Key[] {
  const { machine } = api.replica;
  return machine.keysAt({ key: `${name}/` as Key, end: `${name}0` as Key, revision: machine.revision, limit: 99 }).keys;
}
const queued = (count: number) => until(`the queue has ${count} keys`, () => keys().length === count);

it('passes the lock on in order of arrival, with rising tokens, also within one client', async () => {
  const quorate = client();
  const first = await quorate.lock(name, { ttlMs });
  const turns: [number, number][] = [];
  const waiters: Promise<void>[] = [];
  for (let n = 0; n < 4; n++) {
    const take = async () => {
      await using lock = await quorate.lock(name, { ttlMs });
      turns.push([n, lock.token]);
    };
    waiters.push(take());
    await queued(n + 2);
  }
  expect([turns, first.signal.aborted]).toEqual([[], false]);
  const releasing = first.release();
  expect(first.signal.reason).toMatchObject({ reason: 'CANCELLED' });
  await Promise.all([releasing, ...waiters]);
  expect(turns).toEqual([0, 1, 2, 3].map((n) => [n, first.token + n + 1]));
  expect(keys()).toEqual([]);
});

it('leaves the queue after a timeout or an abort, and tries once with a timeout of 0', async () => {
  const quorate = client();
  const controller = new AbortController();
  const { signal } = controller;
  const held = await quorate.lock(name, { ttlMs, timeoutMs: 0, signal });
  for (const timeoutMs of [0, 1, 50])
    await expect(quorate.lock(name, { ttlMs, timeoutMs })).rejects.toMatchObject({ reason: 'DEADLINE_EXCEEDED' });
  await expect(quorate.lock(name, { ttlMs, timeoutMs: 0 })).rejects.toMatchObject({ metadata: { held: 'true' } });
  const waiting = quorate.lock(name, { ttlMs, signal });
  controller.abort('stop');
  await expect(waiting).rejects.toMatchObject({ reason: 'CANCELLED', cause: 'stop' });
  expect(held.signal.aborted).toBe(false);
  await held.release();
  await quorate.lock(name, { ttlMs });
  await queued(1);
});

it('releases its locks and ends its waits when the client closes', async () => {
  const quorate = client();
  const held = await quorate.lock(name, { ttlMs });
  const waiting = quorate.lock(name, { ttlMs }).catch((error: unknown) => error);
  await queued(2);
  const joining = quorate.lock(name, { ttlMs }).catch((error: unknown) => error);
  await quorate.close();
  expect(keys()).toEqual([]);
  for (const error of [held.signal.reason, await waiting, await joining])
    expect(error).toMatchObject({ reason: 'CANCELLED', message: 'the client was closed' });
  await expect(quorate.lock(name)).rejects.toMatchObject({ reason: 'CANCELLED' });
});

it('leaves the queue before it fails a wait of a closing client', async () => {
  await client().lock(name, { ttlMs });
  const quorate = client();
  const keysAtFailure = quorate.lock(name, { ttlMs }).catch(() => keys().length);
  await queued(2);
  await quorate.close();
  expect(await keysAtFailure).toBe(1);
});

it.each(['revoke', 'deletion'])('tells a holder and a waiter of a %s without waiting for a keep-alive', async (how) => {
  const held = await client().lock(name, { ttlMs });
  const [holder] = keys();
  const waiting = client().lock(name, { ttlMs });
  await queued(2);
  const remove = (key: Key) =>
    api.replica.apply(
      how === 'revoke'
        ? { kind: 'leaseRevoke', id: present(api.replica.machine.leaseOf(key), 'the key has a lease') }
        : { kind: 'deleteRange', key, end: undefined, prevKv: false },
    );
  remove(
    present(
      keys().find((key) => key !== holder),
      'the waiter has a key',
    ),
  );
  await expect(waiting).rejects.toMatchObject({ reason: 'LOCK_LOST' });
  expect(held.signal.aborted).toBe(false);
  remove(present(holder, 'the holder has a key'));
  await until('the signal aborts', () => held.signal.aborted);
  expect(held.signal.reason).toMatchObject({ reason: 'LOCK_LOST' });
});

it('rejects invalid arguments', async () => {
  const quorate = client();
  await expect(quorate.lock(undefined as never)).rejects.toThrow('name must be a string');
  await expect(quorate.lock(name, { timeoutMs: 'soon' as never })).rejects.toThrow('timeoutMs must be');
  await expect(quorate.lock(name, { ttlMs: '15s' as never })).rejects.toThrow('ttlMs must be');
  await expect(quorate.lock(name, { ttlMs: 15 })).rejects.toMatchObject({ reason: 'INVALID_TTL' });
  expect(keys()).toEqual([]);
});
