/** A member that learns that authentication is enabled only while a request is pending, as after joining. */
import { Metadata } from '@grpc/grpc-js';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { tokenHash } from '../../../src/base/auth/token-secret.js';
import { type Key, NO_LEASE } from '../../../src/base/ids.js';
import { putOf } from '../../../src/protocols/etcd/lock-steps.js';
import { Consistency } from '../../../src/wire/proto/gen/quorate/v1/Consistency.js';
import { clusterService, configService, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { Users } from '../../support/users.js';
import { type Api, collect, startApi } from '../api-client.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

it.each([
  ['good', 'prod', 'ok'],
  ['good', 'other', 'PERMISSION_DENIED'],
  ['wrong', 'prod', 'INVALID_TOKEN'],
])('handles a %s token in %s like an up-to-date member: %s', async (secret, namespace, expected) => {
  const { replica, client } = api;
  const metadata = new Metadata();
  metadata.set('authorization', `Bearer ${secret}`);
  replica.quorum = false;
  const responses = Promise.allSettled([
    client.call(configService.put, { namespace, key: 'a', value: Buffer.from('1') }, {}, metadata),
    client.call(configService.list, { namespace }, {}, metadata),
  ]);
  await vi.waitFor(() => expect(replica.waiting).toBe(2), 60_000);
  const users = new Users(replica).enable();
  const token = { user: users.with('config write prod').name, name: 'ci', sha256: tokenHash('good'), grants: [] };
  users.change({ action: 'addToken', ...token, expiresAtMs: Date.now() + 60_000 });
  replica.quorum = true;
  const outcomes = (await responses).map((each) => (each.status === 'fulfilled' ? 'ok' : each.reason.reason));
  expect(outcomes).toEqual([expected, expected]);
  expect(replica.machine.config(namespace, 'a')?.version).toBe(expected === 'ok' ? 1 : undefined);
});

it.each([
  ['a token', 'Bearer new', 'INVALID_TOKEN'],
  ['a password', `Basic ${btoa('newcomer:a new password')}`, 'LOGIN_FAILED'],
  ['a grant', 'Bearer old', 'PERMISSION_DENIED'],
])(
  'does not reject %s that it may only have yet to replay, unless it has no leader',
  async (_, authorization, denial) => {
    const { replica, client } = api;
    const users = new Users(replica).enable();
    const token = { user: users.with('config read other').name, name: 'ci', sha256: tokenHash('old'), grants: [] };
    users.change({ action: 'addToken', ...token, expiresAtMs: Date.now() + 60_000 });
    const outcome = () =>
      client
        .call(configService.list, { namespace: 'prod' }, {}, Metadata.fromHttp2Headers({ authorization }))
        .catch(({ reason }) => reason);
    Object.assign(replica, { quorum: false, leader: 99 });
    replica.recency.markStale();
    expect(await outcome()).toBe('MEMBER_STARTING');
    // A member that has fallen behind is cut off as well, although it hears from the leader.
    const lag = { isDisconnected: false, missesCommits: true };
    const trailing = vi.spyOn(replica, 'status').mockReturnValue({ ...replica.status(), lag });
    expect(await outcome()).toBe(denial);
    trailing.mockRestore();
    replica.loseLeader();
    expect(await outcome()).toBe(denial);
  },
);

it('rejects an anonymous membership change that was already pending', async () => {
  const { replica, client } = api;
  replica.loseLeader();
  replica.quorum = false;
  const outcome = client.call(clusterService.removeMember, { name: 'n3' }).catch(({ reason }) => reason);
  await vi.waitFor(() => expect(replica.waiting + replica.changes.length).toBe(1), 60_000);
  new Users(replica).enable();
  replica.quorum = true;
  expect([await outcome, replica.changes]).toEqual(['LOGIN_REQUIRED', []]);
});

it.each([
  [{ token: 'not known yet' }, 'MEMBER_STARTING'],
  [{}, 'LOGIN_REQUIRED'],
])('ends a stream opened with %j with %s', async (headers, reason) => {
  const ended = collect(api.client.bidi(registryService.keepAlive, Metadata.fromHttp2Headers(headers)));
  await vi.waitFor(() => expect(api.server.calls.open.size).toBe(1), 60_000);
  new Users(api.replica).enable();
  expect((await ended).error?.reason).toBe(reason);
});

it.each([
  ['config read prod', 'ok'],
  ['config read other', 'PERMISSION_DENIED'],
])('catches up before denying a serializable read, with %s: %s', async (grant, expected) => {
  const { replica, client } = api;
  const metadata = Metadata.fromHttp2Headers({ authorization: 'Bearer good' });
  const read = { consistency: Consistency.SERIALIZABLE, minRevision: replica.machine.revision + 1 };
  const outcome = client.call(configService.list, { namespace: 'prod', read }, {}, metadata).then(
    () => 'ok',
    ({ reason }) => reason,
  );
  await vi.waitFor(() => expect(replica.waiting).toBe(1), 60_000);
  const users = new Users(replica).enable();
  // The member learns of the token only through a read barrier.
  vi.spyOn(replica, 'readBarrier').mockImplementationOnce((_, done) => {
    const token = { user: users.with(grant).name, name: 'ci', sha256: tokenHash('good'), grants: [] };
    users.change({ action: 'addToken', ...token, expiresAtMs: Date.now() + 60_000 });
    return replica.readBarrier(performance.now() + 60_000, done);
  });
  replica.apply(putOf('a' as Key, Buffer.from('1'), NO_LEASE));
  expect(await outcome).toBe(expected);
});
