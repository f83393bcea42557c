import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { present } from '../../../../src/base/assert.js';
import { MEMBER, type Principal } from '../../../../src/base/ids.js';
import type { QuotaLimits, QuotaScope } from '../../../../src/base/quotas/quotas.js';
import type { Command } from '../../../../src/core/machine/commands/all.js';
import type { AuthChange } from '../../../../src/core/machine/commands/change-auth.js';
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import type { Result } from '../../../../src/core/machine/types.js';
import { parseGrant } from '../../../../src/core/model/grant-text.js';
import { ZnodeCode, type ZnodeOperation } from '../../../../src/core/model/znode.js';
import { type Acl, OPEN_ACL } from '../../../../src/core/model/znode-acl.js';
import { QuotaCompaction } from '../../../../src/replica/quota-compaction.js';
import {
  bulk,
  compact,
  del,
  deregister,
  document,
  grant,
  keepAlive,
  key,
  leaseId,
  publish,
  put,
  putService,
  register,
  revoke,
  rollback,
  setHealth,
  setStatus,
  txn,
} from '../builders.js';
import { begin, move, ReleaseDriver } from '../release-builders.js';
import { miscounts } from './recount.js';

let driver: ReleaseDriver;
beforeEach(() => {
  driver = new ReleaseDriver();
});
afterEach(() => {
  expect(miscounts(driver.machine, driver.storage)).toEqual([]);
  expect(miscounts(driver.rebuilt(), driver.storage)).toEqual([]);
});

const kB = (count: number): string => 'x'.repeat(count * 1_000);
const putDocument = (name: string, value: string) => {
  const change = document(name, value);
  return publish([
    value === 'delete' ? change : { ...change, content: { value: Buffer.from(value), contentType: '', sha256: '' } },
  ]);
};
const propose = (name: string, value = 'x', replaces = 0): Command => ({
  ...putDocument(name, value),
  kind: 'propose',
  terms: { atMs: 5, untilMs: 0, approvals: 0, override: '' },
  replaces,
});
const quota = (scope: QuotaScope, name: string, limits?: QuotaLimits): Command => ({
  kind: 'putQuota',
  scope,
  name,
  limits,
  unset: [],
});

function as(principal: Principal | undefined, command: Command): Result {
  return present(driver.requests([{ command, requestId: '', principal }])[0], 'an outcome').result;
}

function accepted(command: Command, principal?: Principal): void {
  expect(as(principal, command)).not.toMatchObject({ kind: 'error' });
}

/** Returns the error's metadata, after checking that the command wrote nothing. */
function exceeded(command: Command, principal?: Principal) {
  const result = as(principal, command);
  expect(result).toMatchObject({ reason: 'QUOTA_EXCEEDED' });
  expect(driver.last?.writes.filter(({ kind }) => kind !== 'origin')).toEqual([]);
  return result.kind === 'error' ? result.metadata : {};
}

const setQuota = (...given: Parameters<typeof quota>) => accepted(quota(...given), MEMBER);
const changeAuth = (change: AuthChange) => accepted({ kind: 'changeAuth', change }, MEMBER);

/** Enables authentication and adds a user. */
function user(name: string, ...grants: string[]): Principal {
  changeAuth({ action: 'enable', signingKey: 'k', admin: { user: 'root' } });
  changeAuth({ action: 'addRole', role: name, grants: grants.map(parseGrant) });
  changeAuth({ action: 'addUser', user: name, roles: [name] });
  return present(driver.machine.auth.users.get(name), 'the user exists').id;
}

describe('bytes', () => {
  it('stop a loop that overwrites one key, until its history is compacted', () => {
    setQuota('prefix', '/a/', { bytes: 2_000_000 });
    for (let i = 0; i < 3; i++) accepted(put('/a/k', kB(500)));
    expect(exceeded(put('/a/k', kB(500)))).toMatchObject({ scope: 'prefix', name: '/a/', resource: 'bytes' });
    exceeded(put('/a/k', '', { ignoreValue: true }));
    accepted(put('/b/k', kB(500)));

    const early = new QuotaCompaction();
    expect(early.sample(driver.machine, 0)).toBeUndefined();
    expect(early.sample(driver.machine, 59_000)).toBeUndefined();
    accepted(compact(present(early.sample(driver.machine, 60_000), 'a compaction is due')));
    accepted(put('/a/small', kB(1)));
    expect([early.sample(driver.machine, 70_000), early.sample(driver.machine, 200_000)]).toEqual([
      undefined,
      undefined,
    ]);
    accepted(put('/a/k', kB(500)));
  });

  it('include the data and history from before the quota, under every overlapping prefix', () => {
    for (const name of ['/é/x/1', '/é/x/1', '/é/x/2', '/é/y']) accepted(put(name, kB(1)));
    accepted(del('/é/x/2'));
    setQuota('prefix', '/é/x/', { bytes: 1_000_000 });
    setQuota('prefix', '/é/', { bytes: 5_000 });
    expect(exceeded(put('/é/x/3', kB(1))).name).toBe('/é/');
    accepted(del('/é/', '/é0'));
    setQuota('prefix', '/é/');
    accepted(put('/é/x/3', kB(1)));
  });

  it('reject a txn as a whole, and only for the branch that runs', () => {
    setQuota('prefix', 'a/', { bytes: 3_000 });
    exceeded(txn([], [put('b', ''), put('a/1', kB(2)), txn([], [put('a/2', kB(2))])]));
    accepted(txn([], [put('a/1', kB(2))], [put('a/2', kB(9))]));
  });

  it('reject the operations of a bulk write one by one', () => {
    setQuota('prefix', 'a/', { bytes: 3_000 });
    const { refusals } = driver.ok(bulk('s', 1, [put('a/1', kB(2)), put('a/2', kB(2)), del('a/1')]), 'bulk');
    expect(refusals).toMatchObject([{ position: 1, error: { reason: 'QUOTA_EXCEEDED' } }]);
  });

  it('include the ACLs of znodes', () => {
    const session = leaseId('1');
    accepted({ kind: 'znodeSession', id: session, epoch: 0, ttlMs: 5_000, passwordHash: '' });
    const write = (operation: ZnodeOperation) =>
      driver.ok({ kind: 'znodeWrite', session, epoch: 1, identities: [], transactions: [[operation]] }, 'znodeWrite')
        .outcomes[0]?.code;
    const large = [...OPEN_ACL, { permissions: 1, scheme: 'digest', id: kB(1) }];
    const create = (path: string, acl: Acl) =>
      write({ kind: 'create', path: key(path), data: null, acl, flags: 0, ttlMs: 0 });
    expect([create('/a', OPEN_ACL), create('/a/1', large), create('/a/2', OPEN_ACL)]).toEqual([0, 0, 0]);
    setQuota('prefix', '/a/', { bytes: 2_500 });
    const setAcl = () => write({ kind: 'setAcl', path: key('/a/2'), acl: large, version: -1 });
    expect([create('/a/3', large), setAcl()]).toEqual([ZnodeCode.quotaExceeded, ZnodeCode.quotaExceeded]);
    expect([write({ kind: 'delete', path: key('/a/1'), version: -1 }), setAcl()]).toEqual([0, 0]);
  });

  it('apply to everything that adds to a namespace, but to nothing that removes or maintains', () => {
    accepted(putDocument('prod/a', '1'));
    accepted(putDocument('prod/b', '1'));
    const [aborted, promoted] = [driver.begin({ a: '2' }), driver.begin({ b: '2' })];
    const { lease } = driver.ok(register('i1', {}, ''), 'register');
    setQuota('namespace', 'prod', { bytes: 0 });
    const schema: Command = { kind: 'putSchema', namespace: 'prod', pattern: 'c', text: '{}' };
    for (const command of [putDocument('prod/c', ''), begin({ c: '' }), propose('prod/c'), schema, putService({})])
      exceeded(command);
    exceeded(register('i2', {}, ''));
    for (const command of [keepAlive(lease), setHealth('i1', 'FAILING', lease), setStatus('i1', 'DRAINING')])
      accepted(command);
    for (const command of [register('i1', {}, ''), deregister('i1'), move(aborted, 'BACK'), move(promoted, 'FINISH')])
      accepted(command);
    accepted(putDocument('prod/a', 'delete'));
    accepted(putDocument('production/a', kB(1)));
  });

  it('shorten the history of a document instead of locking its publisher out', () => {
    for (let i = 0; i < 60; i++) accepted(putDocument('prod/a', kB(10)));
    accepted(compact(0));
    setQuota('namespace', 'prod', { bytes: 300_000 });
    for (let i = 0; i < 100; i++) {
      accepted(putDocument('prod/a', kB(10)));
      accepted(compact(0));
    }
    expect(driver.machine.documents.keptVersions('prod', 'a').length).toBeGreaterThanOrEqual(10);
    expect(driver.machine.usage.namespaces.get('prod')?.bytes).toBeLessThan(300_000);
  });

  it('let rollbacks through up to twice the quota', () => {
    accepted(putDocument('prod/a', kB(10)));
    setQuota('namespace', 'prod', { bytes: 25_000 });
    exceeded(putDocument('prod/a', kB(10)));
    accepted(rollback('prod/a', 1));
    exceeded(rollback('prod/a', 1));
  });

  it("do not let a full namespace block another one's layer", () => {
    setQuota('namespace', 'full', { bytes: 0 });
    accepted(publish([document('base/a', '1'), { ...document('full/a', '1'), derived: true }]));
  });
});

describe('documents and instances', () => {
  it('are limited by namespace, by a prefix in it, and by the default', () => {
    setQuota('default-namespace', '', { documents: 1, instances: 1 });
    setQuota('namespace', 'prod', { documents: 3 });
    setQuota('namespace', 'prod/web/', { documents: 1 });
    for (const name of ['dev/a', 'dev/a', 'prod/web/a', 'prod/web', 'prod/b']) accepted(putDocument(name, '1'));
    expect(exceeded(putDocument('dev/b', '1'))).toMatchObject({ name: 'dev', resource: 'documents', max: '1' });
    accepted(putDocument('prod/b', 'delete'));
    expect(exceeded(putDocument('prod/web/b', '1')).name).toBe('prod/web/');
    accepted(publish([document('prod/web/b', '1'), document('prod/web/a', 'delete')]));
    accepted(register('i1', {}, ''));
    expect(exceeded(register('i2', {}, '')).resource).toBe('instances');
  });

  it('are checked again when a release of new documents is promoted', () => {
    setQuota('namespace', 'prod', { documents: 1 });
    const [first, second] = [driver.begin({ a: '1' }), driver.begin({ b: '1' })];
    accepted(move(first, 'FINISH'));
    exceeded(move(second, 'FINISH'));
    accepted(move(second, 'BACK'));
  });

  it('make a scheduled proposal outdated if it no longer fits', () => {
    const { revision: id } = driver.outcome(propose('prod/a'));
    setQuota('namespace', 'prod', { documents: 0 });
    accepted({ kind: 'proposalMove', move: 'due', nowMs: 5, id, names: [] }, MEMBER);
    expect(driver.machine.proposals.get(id)).toMatchObject({
      state: 'OUTDATED',
      why: expect.stringContaining('quota'),
    });
  });
});

describe('users', () => {
  it('cannot take all leases, with a password or a token', () => {
    const [ann, bob] = [user('ann', 'key read *'), user('bob', 'service register prod/*')];
    accepted(grant('1', 5_000), ann);
    setQuota('default-user', '', { leases: 2 });
    changeAuth({ action: 'addToken', user: 'ann', name: 't', sha256: 't', grants: [], expiresAtMs: 2 ** 50 });
    accepted(grant('2', 5_000), driver.machine.auth.tokens.get('t')?.id);
    expect(exceeded(grant('3', 5_000), ann)).toEqual({
      scope: 'user',
      name: 'ann',
      resource: 'leases',
      max: '2',
      used: '2',
    });
    for (const id of ['i1', 'i2']) accepted(register(id, {}, ''), bob);
    exceeded(register('i3', {}, ''), bob);
    accepted(revoke('1'), ann);
    accepted(grant('3', 5_000), ann);
    driver.advance(6_000);
    accepted(grant('4', 5_000), ann);
  });

  it('can always register again, without piling up leases', () => {
    setQuota('anonymous', '', { leases: 1 });
    for (let i = 0; i < 30; i++) accepted(register('i1', {}, ''));
    expect(driver.machine.leaseIds()).toHaveLength(2);
  });

  it('cannot take all proposals of a namespace', () => {
    const [ann, bob] = [user('ann', 'config write prod/a*'), user('bob', 'config write prod/b*')];
    setQuota('default-user', '', { proposals: 2 });
    for (const name of ['prod/a1', 'prod/a2']) accepted(propose(name), ann);
    const id = driver.machine.revision;
    expect(exceeded(propose('prod/a3'), ann).resource).toBe('proposals');
    accepted(propose('prod/a2', 'y', id), ann);
    accepted(propose('prod/b1'), bob);
  });

  it('are charged for a ZooKeeper session from their login on, and can always reconnect', () => {
    const ann = user('ann');
    setQuota('user', 'ann', { sessions: 1 });
    const session = (id: string, epoch: number, owner?: Principal): Command => ({
      kind: 'znodeSession',
      id: leaseId(id),
      epoch,
      ttlMs: 5_000,
      passwordHash: '',
      owner,
    });
    for (const command of [session('1', 0, ann), session('2', 0), session('1', 1), session('1', 2, ann)])
      accepted(command, MEMBER);
    exceeded(session('2', 1, ann), MEMBER);
    exceeded(session('3', 0, ann), MEMBER);
  });

  it('are exempt only as administrators, and only while authentication is enabled', () => {
    setQuota('default-user', '', { leases: 0 });
    setQuota('prefix', '', { bytes: 0 });
    accepted(grant('1', 5_000));
    exceeded(put('a', ''));
    const admin = user('ada', 'admin');
    for (const command of [grant('2', 5_000), put('a', '')]) accepted(command, admin);
    expect(as(user('ann'), quota('default-user', ''))).toMatchObject({ reason: 'PERMISSION_DENIED' });
  });

  it('lose their quota when they are deleted', () => {
    user('ann');
    setQuota('user', 'ann', { leases: 1 });
    changeAuth({ action: 'deleteUser', user: 'ann' });
    expect(driver.machine.quotas.all()).toEqual([]);
    expect(as(MEMBER, quota('user', 'ann', { leases: 1 }))).toMatchObject({ reason: 'USER_NOT_FOUND' });
  });
});

it('stores nothing new below its feature level', () => {
  driver.level = replaySince.quotas - 1;
  accepted(grant('1', 5_000), user('ann'));
  expect(driver.storage.leases.get(leaseId('1'))).not.toHaveProperty('creator');
  expect(as(MEMBER, quota('anonymous', '', { leases: 1 }))).toMatchObject({ reason: 'LEVEL_NOT_KNOWN' });
});

it('lists a large key prefix even behind more small ones than it can list', () => {
  driver.requests(Array.from({ length: 1_100 }, (_, i) => ({ command: put(`s${i}/k`, ''), requestId: '' })));
  for (let i = 0; i < 3; i++) accepted(put('/large/k', kB(100)));
  const { listed } = driver.machine.usage.segments;
  expect(listed.size).toBe(1_000);
  expect(new Map<string, object>(listed).get('/large/')).toMatchObject({ keys: 1, compactableBytes: 2 * 100_136 });
});
