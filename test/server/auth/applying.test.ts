/** How the state machine authorizes commands by principal, after a round trip through the log encoding. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ANONYMOUS, type Key, type LeaseId, type Principal } from '../../../src/base/ids.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import type { Result } from '../../../src/core/machine/types.js';
import { Permissions } from '../../../src/core/model/permissions.js';
import { encodeCommand } from '../../../src/replica/codec/command-codec.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { Users } from '../../support/users.js';

let replica: FakeReplica;
let users: Users;
beforeEach(() => {
  replica = new FakeReplica();
  users = new Users(replica).enable();
});
afterEach(() => {
  replica.hub.close();
  vi.restoreAllMocks();
});

const lease = '7' as LeaseId;
const userWith = (...grants: string[]) => replica.machine.auth.users.get(users.with(...grants).name)?.id ?? ANONYMOUS;
const put = (key: string, on = '') =>
  ({
    kind: 'put',
    key: key as Key,
    value: Buffer.from('1'),
    lease: on as LeaseId,
    prevKv: false,
    ignoreValue: false,
    ignoreLease: false,
  }) as const;
const apply = (principal: Principal, command: Command, requestId = '') =>
  new Promise<Result | undefined>((resolve) =>
    replica.submitPacked(encodeCommand(command, requestId, principal), performance.now() + 60_000, (_error, outcome) =>
      resolve(outcome?.result),
    ),
  );
const denied = { reason: 'PERMISSION_DENIED' };

it('rejects commands sent before authentication was enabled', async () => {
  expect(await apply(ANONYMOUS, put('a'))).toMatchObject({ reason: 'LOGIN_REQUIRED' });
});

it('does not deduplicate a denial, but deduplicates a write whose permission was later revoked', async () => {
  const ann = userWith();
  expect(await apply(ann, put('a'), 'id')).toMatchObject(denied);
  users.grant('user1', 'key write a');
  expect(await apply(ann, put('a'), 'id')).toMatchObject({ kind: 'put' });
  users.revoke('user1', 'key write a');
  expect(await apply(ann, put('a'), 'id')).toMatchObject({ kind: 'put' });
  expect(await apply(ANONYMOUS, put('a'), `${ann}:id`)).toMatchObject({ reason: 'LOGIN_REQUIRED' });
});

it('authorizes each bulk operation, and keeps the streams of different users apart', async () => {
  const packet: Command = { kind: 'bulk', stream: 's', first: 1, acknowledged: 0, operations: [put('a'), put('b')] };
  expect(await apply(userWith('key write a'), packet)).toMatchObject({ refusals: [{ position: 1, error: denied }] });
  expect(await apply(userWith('key write b'), packet)).toMatchObject({ refusals: [{ position: 0, error: denied }] });
});

it('allows using a lease only to callers who may write all its keys', async () => {
  const [ann, both] = [userWith('key write a*'), userWith('key write a c')];
  await apply(ann, { kind: 'leaseGrant', id: lease, ttlMs: 9_000 });
  for (const key of ['a1', 'a2', 'a3']) expect(await apply(ann, put(key, lease))).toMatchObject({ kind: 'put' });
  await apply(both, put('b', lease));
  expect(await apply(ann, put('a4', lease))).toMatchObject(denied);
  expect(await apply(ann, { kind: 'leaseRevoke', id: lease })).toMatchObject(denied);
  const renewals: Command = { kind: 'leaseKeepAlive', ids: [lease, lease, lease], principals: [ann, both, ANONYMOUS] };
  expect(await apply(ANONYMOUS, renewals)).toMatchObject({ ttlsMs: [-1, 9_000, -1] });
});

it('does not check every key of a lease on each put', async () => {
  const ann = userWith('key write *');
  await apply(ann, { kind: 'leaseGrant', id: lease, ttlMs: 9_000 });
  const allows = vi.spyOn(Permissions.prototype, 'allows');
  for (let n = 0; n < 200; n++) await apply(ann, put(`k${n}`, lease));
  expect(allows.mock.calls.length).toBeLessThan(3 * 200);
});

it('does not leak a document through a range compare', async () => {
  const content = { value: Buffer.from('secret'), contentType: '', sha256: '' };
  const changes = [{ namespace: 'prod', key: 'a', content, ifVersion: undefined }];
  replica.apply({ kind: 'configPublish', changes, preconditions: [], author: '', comment: '', publishedAtMs: 0 });
  const isEmpty = {
    operator: 'equal',
    key: '/' as Key,
    end: '0' as Key,
    target: { kind: 'version', value: 0 },
  } as const;
  const txn: Command = { kind: 'txn', compares: [isEmpty], success: [put('a')], failure: [] };
  expect(await apply(userWith('key readwrite *'), txn)).toMatchObject({ succeeded: true });
  expect(await apply(userWith('admin'), txn)).toMatchObject({ succeeded: false });
});
