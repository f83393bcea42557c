/**
 * Permission cases that cannot be compared with etcd: reserved keys, permissions revoked mid-call, and a lagging
 * member.
 */
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { tokenHash } from '../../../src/base/auth/token-secret.js';
import { type Key, NO_LEASE } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { leaseIdOf } from '../../../src/protocols/etcd/int64.js';
import { putOf } from '../../../src/protocols/etcd/lock-steps.js';
import { WatchedRange } from '../../../src/protocols/etcd/watched-range.js';
import { electionService, kvService, type RangeRequestIn } from '../../../src/wire/proto/gen/etcd.js';
import { type Api, startApi } from '../../server/api-client.js';
import { until } from '../../support/until.js';
import { Users } from '../../support/users.js';
import { Caller } from './auth/caller.js';
import { pairOf, rangeOf } from './auth/calls.js';
import { Wire } from './wire.js';

const hidden = '/quorate/hidden';
const denied = 'etcdserver: permission denied';
let api: Api;
let users: Users;
beforeEach(async () => {
  api = await startApi();
  users = new Users(api.replica).enable();
});
afterEach(() => {
  vi.restoreAllMocks();
  return api.stop();
});

function connect({ name = '', secret = '' } = {}) {
  const wire = new Wire(`127.0.0.1:${api.server.port}`);
  const caller = new Caller(wire);
  wire.metadata.set('token', secret);
  onTestFinished(() => caller.close());
  return { name, wire, act: (verb: string, ...words: string[]) => caller.act(verb, words) };
}

function put(keys: readonly string[], lease = NO_LEASE): void {
  const success = keys.map((key) => putOf(key as Key, Buffer.from('1'), lease));
  const { result } = api.replica.apply({ kind: 'txn', compares: [], success, failure: [], ownsRecords: true });
  expect(result.kind).toBe('txn');
}

/** Applies `change` when the member next catches up. */
function onNextCatchUp(change: () => void): void {
  const barrier = api.replica.readBarrier.bind(api.replica);
  vi.spyOn(api.replica, 'readBarrier').mockImplementationOnce((deadline, done) =>
    barrier(deadline, (error) => {
      change();
      done(error);
    }),
  );
}

test('a request for all keys excludes reserved keys from pages, counts, sorts and txns', async () => {
  for (let i = 0; i < limits.pageItems; i++) put([`/a${i}`]);
  put(['z']);
  put([hidden]);
  const { wire, act } = connect(users.with('key readwrite *'));
  const count = String(limits.pageItems + 1);
  const ways: [RangeRequestIn, string | undefined][] = [
    [{}, 'z=1'],
    [{ count_only: true }, undefined],
    [{ limit: 1 }, '/a0=1'],
    [{ sort_target: 3, sort_order: 2, limit: 1 }, 'z=1'],
    [{ min_mod_revision: api.replica.machine.revision }, undefined],
  ];
  for (const [way, last] of ways) {
    const request_range = { ...rangeOf('*'), ...way };
    const response = await api.client.call(kvService.range, request_range, {}, wire.metadata);
    const { responses } = await api.client.call(kvService.txn, { success: [{ request_range }] }, {}, wire.metadata);
    for (const each of [response, responses[0]?.response_range])
      expect([each?.count, each?.kvs.map(pairOf).at(-1)]).toEqual([count, last]);
  }
  expect(await act('txn', '/q*')).toBe('ok true');
  expect(await act('get', hidden)).toBe(`7 ${denied}`);
});

test('leases and elections do not reveal reserved keys', async () => {
  const { act } = connect(users.with('key readwrite *'));
  for (const id of ['1', '2']) await act('lease-grant', id);
  put([hidden, 'a'], leaseIdOf('1'));
  expect([await act('leases'), await act('lease-keys', '1')]).toEqual(['ok 2', 'ok a']);
  expect(await act('leader', '')).toBe('2 election: no leader');
  const observed = act('observe', '');
  await until('it watches', () => api.replica.hub.size === 1);
  put([hidden, '/z']);
  expect(await observed).toBe('ok /z=1');
});

test('a watch opened before authentication was enabled continues with anonymous permissions', async () => {
  users.change({ action: 'disable' });
  users.grant('anonymous', 'key read /*');
  const [stays, goes] = [connect(), connect()];
  await stays.act('watch', '/*');
  await goes.act('watch', '*');
  users.enable();
  put(['/a', hidden, '/z']);
  expect(await stays.act('next')).toBe('#0 /a=1 /z=1');
  expect(await goes.act('next')).toBe('14 etcdserver: user name is empty');
});

test('history buffered for an administrator is reread after the admin permission is revoked', async () => {
  for (const key of ['a', 'b', 'c']) put([hidden, key]);
  const { name, act } = connect(users.with('key read *', 'admin'));
  const { onChanges } = WatchedRange.prototype;
  vi.spyOn(WatchedRange.prototype, 'onChanges').mockImplementationOnce(function (this: WatchedRange, ...what) {
    onChanges.apply(this, what);
    queueMicrotask(() => users.revoke(name, 'admin'));
    return false;
  });
  await act('watch', '*', '1');
  const events: string[] = [];
  while (!events.includes('c=1')) events.push(...(await act('next')).split(' ').slice(1));
  expect(events).toEqual(['a=1', 'b=1', 'c=1']);
});

test('a watch from a future revision keeps its start when its range narrows', async () => {
  const { name, act } = connect(users.with('key read *', 'admin'));
  await act('watch', '*', String(api.replica.machine.revision + 2));
  users.revoke(name, 'admin');
  for (const key of ['early', 'due']) put([hidden, key]);
  expect(await act('next')).toBe('#0 due=1');
});

test('revoking a grant cancels only the affected watch', async () => {
  const { name, act } = connect(users.with('key read a', 'key read b'));
  for (const key of ['a', 'b']) await act('watch', key);
  users.revoke(name, 'key read a');
  put(['a', 'b']);
  expect(await act('next')).toMatch(/^#0 canceled .*permission denied$/);
  expect(await act('next')).toBe('#1 b=1');
});

test('a watch waits for a grant that is still replicating, and later requests keep their order', async () => {
  const { name, secret } = users.with('key read b');
  onNextCatchUp(() => users.grant(name, 'key read a'));
  const body = ['a', 'c', 'b'].map((key) => JSON.stringify({ create_request: { key: btoa(key) } })).join('');
  const response = await fetch(`http://127.0.0.1:${api.server.port}/v3/watch`, {
    method: 'POST',
    headers: { authorization: secret },
    body,
  });
  let text = '';
  for await (const chunk of response.body ?? []) {
    text += Buffer.from(chunk);
    if (text.split('\n').length > 3) break;
  }
  expect(
    text
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line).result.watch_id ?? '0'),
  ).toEqual(['0', '-1', '1']);
});

test('a watch stream waits for a token that is still replicating', async () => {
  const { name } = users.with('key read a');
  const token = { user: name, name: 't', sha256: tokenHash('new'), grants: [], expiresAtMs: Date.now() + 60_000 };
  onNextCatchUp(() => users.change({ action: 'addToken', ...token }));
  expect(await connect({ secret: 'new' }).act('watch', 'a')).toBe('#0 created');
});

test('lock waiters, candidates and observers are denied when their grant is revoked', async () => {
  const { name, wire, act } = connect(users.with('key read l/*', 'key write l/*'));
  for (const id of ['1', '2', '3']) await act('lease-grant', id);
  await act('lock', 'l', '1');
  const waiting = [act('lock', 'l', '2'), act('campaign', 'l', '3')];
  const observer = wire.stream(electionService.observe, () => {});
  observer.send({ name: Buffer.from('l') });
  observer.halfClose();
  await until('all wait', () => api.replica.hub.size === 3);
  users.revoke(name, 'key read l/*');
  expect(await Promise.all(waiting)).toEqual([`7 ${denied}`, `7 ${denied}`]);
  expect(await until('the observer is notified', () => observer.ended)).toEqual({ code: 7, text: denied });
  expect(api.replica.hub.size).toBe(0);
});

test('an oversized password or permission does not reach the log', async () => {
  const { name, act } = connect(users.with('admin'));
  expect(await act('user-add', 'bob', 'x'.repeat(1_025))).toBe(
    '3 etcdserver: password must have at most 1024 characters',
  );
  expect(await act('grant', name, 'read', 'x'.repeat(5_000))).toMatch(/^3 .* at most 4096 characters$/);
  expect(await act('role-add', 'a\nb')).toMatch(/^3 /);
  expect(api.replica.submitted).toEqual([]);
});
