/** A cluster that never enabled authentication must not delay or reject requests because of it. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { keyOf } from '../../../src/base/ids.js';
import { authService, lockService, maintenanceService } from '../../../src/wire/proto/gen/etcd.js';
import { clusterService } from '../../../src/wire/proto/gen/quorate.js';
import { until } from '../../support/until.js';
import { Users } from '../../support/users.js';
import { type Api, startApi } from '../api-client.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

it('responds without a quorum to etcd auth queries and to requests that a follower rejects anyway', async () => {
  const { client, replica } = api;
  replica.loseLeader();
  replica.quorum = false;
  expect(
    await Promise.all([
      client.call(authService.authStatus, {}),
      client.call(authService.userList, {}),
      client.call(authService.authDisable, {}),
      client.failure(authService.roleDelete, { role: 'a' }),
      client.failure(maintenanceService.moveLeader, { targetID: 2 }),
      client.failure(maintenanceService.downgrade, {}),
    ]),
  ).toMatchObject([
    { enabled: false },
    { users: [] },
    { header: {} },
    { text: 'etcdserver: role name not found' },
    { text: 'etcdserver: not leader' },
    { code: 12 },
  ]);
});

it('holds a membership change on the leader of a new cluster, and denies it once root exists', async () => {
  const { client, replica } = api;
  Object.assign(replica, { isEmpty: true, quorum: false });
  const removed = client.failure(clusterService.removeMember, { name: 'n2' });
  await until('it waits', () => replica.waiting > 0 || replica.changes.length > 0);
  new Users(replica).enable();
  Object.assign(replica, { isEmpty: false, quorum: true });
  expect(await removed).toMatchObject({ reason: 'LOGIN_REQUIRED' });
  expect(replica.changes).toEqual([]);
});

it('serves metrics only for GET, even during shutdown', async () => {
  const statusOf = async (method: string) =>
    (await fetch(`http://127.0.0.1:${api.server.port}/metrics`, { method })).status;
  api.server.calls.stop();
  expect([await statusOf('GET'), await statusOf('HEAD')]).toEqual([200, 405]);
});

it('grants a lock to its waiter during shutdown', async () => {
  const { client, replica, server } = api;
  const lock = () => client.call(lockService.lock, { name: Buffer.from('l') });
  const { key } = await lock();
  const second = lock();
  await until('it waits', () => replica.hub.size === 1);
  void server.stop(5_000);
  replica.apply({ kind: 'deleteRange', key: keyOf(key), end: undefined, prevKv: false });
  expect((await second).key.toString()).toMatch(/^l\//);
});
