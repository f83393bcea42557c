/**
 * Logs in virtual time, for the rules of a feature level that the scenario cannot reach, because they need an expiry, an
 * outage or a race. Only record.ts runs them, so a later change here does not affect a recording.
 */
import { assert, present } from '../../../src/base/assert.js';
import { clusterTime, index, type Principal, term } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import type { Batch } from '../../../src/core/machine/batch.js';
import { LEASE_EXTENSION } from '../../../src/core/machine/bounds.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import type { AuthChange } from '../../../src/core/machine/commands/change-auth.js';
import type { ProposalMove } from '../../../src/core/machine/commands/proposal-move.js';
import type { ApplyResult } from '../../../src/core/machine/types.js';
import { agentKey, nodeKey } from '../../../src/core/model/agent-record.js';
import { checkedTargetOf } from '../../../src/core/model/checked-target.js';
import { parseGrant } from '../../../src/core/model/grant-text.js';
import { message, quoting } from '../../../src/core/model/messages/message.js';
import { instanceKey } from '../../../src/core/model/registry-keys.js';
import { isSuspended } from '../../../src/core/model/releases/release.js';
import type { Entry } from '../../../src/core/raft/types.js';
import { decodeBatch, encodeBatch } from '../../../src/replica/codec/batch-codec.js';
import { encodeCommand } from '../../../src/replica/codec/command-codec.js';
import { Level, type LevelIn } from '../../../src/wire/proto/gen/internal.js';
import {
  bulk,
  bytes,
  deregister,
  document,
  grant,
  keepAlive,
  leaseId,
  publish,
  put,
  register,
  setHealth,
  setStatus,
  txn,
} from '../../core/machine/builders.js';
import { WALL } from '../../core/machine/driver.js';
import { begin, changes, decision, evidence, move, ReleaseDriver } from '../../core/machine/release-builders.js';
import { basePath, curatorNode, setBasePaths } from '../../protocols/zookeeper/curator-nodes.js';
import { everyCommand, keyPermissions, webhookReports } from './command-script.js';
import { hashEvery } from './replay.js';

const dayMs = 86_400_000;

/** Applies exactly the entries that it records, because lease IDs are derived from the log index. */
export class Recorder extends ReleaseDriver {
  readonly log: Entry[] = [];

  get wallMs(): number {
    return WALL + this.clock + this.outageMs;
  }

  /** Sets the feature level, and with a `timelineId` also starts an era. */
  setLevel(level: number, era: LevelIn = {}): void {
    this.level = level;
    this.append('level', Level.encode({ ...era, level }));
  }

  /** Applies a command that must succeed. */
  runAs(principal: Principal | undefined, command: Command): void {
    const [outcome] = this.requests([{ command, requestId: '', principal }]);
    assert(outcome?.result.kind !== 'error', `expected success, got ${JSON.stringify(outcome)}`);
  }

  /** Advances the clock in steps of half a second, and renews the leases at each. */
  pass(ms: number, ...leases: string[]): void {
    for (const end = this.clock + ms; this.clock < end; ) {
      this.clock += 500;
      this.run(keepAlive(...leases));
    }
  }

  override apply(batch: Batch): ApplyResult {
    const runs = batch.runs.map(({ requests, ...run }) => ({
      ...run,
      commands: requests.map(({ command, requestId, principal }) => encodeCommand(command, requestId, principal)),
    }));
    return this.append('commands', encodeBatch(batch.clock, batch.wallMs, runs, batch.overload, batch.partitioned));
  }

  private append(kind: Entry['kind'], data: Uint8Array): ApplyResult {
    const entry = { index: index(this.log.length + 1), term: term(1), kind, data };
    this.log.push(entry);
    return super.apply(decodeBatch(entry));
  }
}

function expiredTokens(driver: Recorder): void {
  const change = (change: AuthChange) => driver.ok({ kind: 'changeAuth', change }, 'ok');
  const add = (name: string, sha256 = name) =>
    change({ action: 'addToken', user: 'api', name, sha256, grants: [], expiresAtMs: driver.wallMs + 1_000 });
  change({ action: 'addUser', user: 'api', roles: [] });
  for (const name of ['kept', 'replaced', 'unused']) add(name);
  for (const sha256 of ['kept', 'replaced']) change({ action: 'announceExpiry', sha256 });
  const expiredAt = driver.clock + 1_000;
  driver.advance(expiredAt);
  add('replaced', 'another');
  driver.advance(expiredAt + limits.expiredTokenMs - 1);
  add('just before');
  driver.advance(expiredAt + limits.expiredTokenMs);
  add('just after');
}

/** A rewrap was prepared before the namespace was removed. */
function lateRewrap(driver: Recorder): void {
  const master = { name: 'k1', fingerprint: 'f1' };
  const key = { namespace: 'gone', number: 1, master, wrapped: 'AAAA' };
  driver.ok({ kind: 'secretKeys', action: 'use', master }, 'configPublish');
  driver.ok({ kind: 'secretKeys', action: 'add', key }, 'configPublish');
  const finish = { directories: [], readAt: 0 };
  driver.ok({ kind: 'removeNamespace', namespace: 'gone', documents: [], finish }, 'ok');
  driver.ok({ kind: 'secretKeys', action: 'rewrap', keys: [key] }, 'configPublish');
}

/** Canary analysis decided on a retry just before a freeze. */
function frozenRetry(driver: Recorder): void {
  const id = driver.begin({ a: 'new' });
  const { chosen, rest } = evidence();
  const found = { verdict: 'UNSURE', why: '', chosen, rest, canaries: [], values: [], leastMs: 0 } as const;
  driver.analyze(id, evidence(), { decision: { ...found, action: { kind: 'suspend' } } });
  const freeze = { reason: 'incident', author: 'ann', untilMs: driver.wallMs + dayMs };
  driver.run({ kind: 'putNamespace', namespace: 'prod', change: {}, freeze });
  driver.analyze(id, evidence(), { decision: { ...found, action: { kind: 'resume' } } });
  driver.ok(move(id, 'BACK'), 'configPublish');
}

/** The remote instance expires, and later registers again. */
function evacuationFallback(driver: Recorder): void {
  const remote = register('eu.x', { origin: { kind: 'region', name: 'eu' } }, '');
  const take = (step: 'request' | 'start' | 'end') => {
    const revision = driver.machine.evacuations.get('prod/w*')?.revision ?? 0;
    const fields = { patterns: ['prod/w*'], excluded: [], region: 'eu', operatorName: 'ann', reason: '' };
    driver.ok({ kind: 'setEvacuation', step, revision, ...fields }, 'ok');
  };
  driver.ok(register('local', {}, '', dayMs), 'register');
  driver.ok(remote, 'register');
  take('request');
  take('start');
  for (let second = 0; second < 8; second++) driver.advance(driver.clock + 1_000);
  driver.ok(remote, 'register');
  take('end');
  for (const id of ['eu.x', 'local']) driver.run(deregister(id));
}

/** Four instances are replaced during an outage, which a reconnect storm follows. */
function stormRecovery(driver: Recorder): void {
  const add = (id: string) => driver.ok(register(id, { id }, ''), 'register').lease;
  for (const id of 'abcd') add(id);
  driver.outageMs += 60_000;
  const lease = add('x');
  const stormEnd = driver.clock + 2_000;
  while (driver.clock < stormEnd + LEASE_EXTENSION.reconnectMs) {
    driver.clock += 500;
    driver.overload = { lastAt: clusterTime(Math.min(driver.clock, stormEnd)), steady: [] };
    driver.run(keepAlive(lease));
  }
  driver.overload = undefined;
}

/**
 * The discovery sweep lets a service recover after expiry has run. Below level 22, the service stays in the table's
 * `touched` set, and only the next entry shortens its hold, by that entry's clock.
 */
function sweptRecovery(driver: Recorder): void {
  const path = `/level-${driver.level}`;
  const ids = ['a', 'b', 'c', 'd'];
  for (const id of ids) driver.ok(register(id, { address: '127.0.0.1', port: 1 }, '', 3_000), 'register');
  for (const id of ids) driver.ok(put(`${path}/web/new-${id}`, curatorNode({ id: `new-${id}` })), 'put');
  driver.advance(driver.clock + 3_001);
  driver.ok(setBasePaths(basePath(path)), 'txn');
  assert(driver.machine.service('prod', 'web')?.suspects === ids.length, 'self-preservation keeps the instances');
  driver.pass(2_000);
  driver.ok(setBasePaths(), 'txn');
  settle(driver);
}

/** Lets every instance and hold expire, so that the next script starts with an empty service. */
function settle(driver: Recorder): void {
  for (let i = 0; i < 3; i++) driver.advance(driver.clock + 3_600_000);
  assert(!driver.machine.service('prod', 'web')?.listed, 'no instance is left');
}

/** The result of a check arrives after the check was replaced. */
function replacedCheck(driver: Recorder): void {
  const instance = (path: string) => ({ address: '127.0.0.1', port: 80, checks: [{ http: { path } }] });
  const { lease } = driver.ok(register('a', instance('/old'), ''), 'register');
  driver.ok(register('a', instance('/new'), lease), 'register');
  for (const path of ['/old', '/new']) {
    const target = checkedTargetOf(bytes(JSON.stringify(instance(path))), undefined);
    driver.ok({ ...setHealth('a', 'PASSING', lease, path), target } as Command, 'setHealth');
  }
  settle(driver);
}

/** After an outage and a reconnect storm, one agent renews and one does not. Only the first saves the service. */
function unrenewedHosts(driver: Recorder): void {
  const hosts = { renewed: 'a1', lost: 'a2' };
  for (const [id, lease] of Object.entries(hosts)) {
    driver.ok(grant(lease, 10_000), 'leaseGrant');
    const json = bytes(JSON.stringify({ id, agent: { node: id, id, name: 'web' } }));
    const instances = [{ action: 'register', key: instanceKey('prod', 'web', id), json, atMs: WALL }] as const;
    const node = JSON.stringify({ address: '127.0.0.1', agent: { services: [], checks: [] } });
    const records = txn([], [put(nodeKey(id), node), put(agentKey(id), '{}', { lease: leaseId(lease) })]);
    const registry = { grants: [], renewals: [], releases: [], nodeFaults: [], instances };
    driver.ok({ ...records, ownsRecords: true, registry }, 'txn');
  }
  for (const id of 'abcd') driver.ok(register(id, { id }, ''), 'register');
  driver.outageMs += 60_000;
  driver.overload = { lastAt: clusterTime(driver.clock + 500), steady: [] };
  driver.pass(15_000, hosts.renewed);
  driver.overload = undefined;
  // An agent that returns and then expires has renewed since the outage.
  driver.ok(grant('a3', 1_000), 'leaseGrant');
  driver.ok({ ...txn([], [put(agentKey('lost'), '{}', { lease: leaseId('a3') })]), ownsRecords: true }, 'txn');
  driver.pass(1_500, hosts.renewed);
  for (const id of Object.keys(hosts)) driver.run(deregister(id));
  settle(driver);
}

/** Connections wait at a member from between the deadlines of two leases, so only the later one is extended. */
function backlogWait(driver: Recorder): void {
  driver.ok(register('early', {}, '', 1_000), 'register');
  driver.ok(register('late', {}, '', 2_000), 'register');
  driver.overload = { lastAt: clusterTime(0), waitingSince: clusterTime(driver.clock + 1_500), steady: [] };
  driver.pass(4_000);
  assert(driver.machine.service('prod', 'web')?.listed === 1, 'one lease is extended');
  driver.overload = undefined;
  settle(driver);
}

function revokedTokens(driver: Recorder): void {
  const change = (change: AuthChange) => driver.ok({ kind: 'changeAuth', change }, 'ok');
  const revoke = (name: string) => {
    change({ action: 'addToken', user: 'ci', name, sha256: name, grants: [], expiresAtMs: driver.wallMs + dayMs });
    change({ action: 'revokeToken', user: 'ci', name });
  };
  change({ action: 'addUser', user: 'ci', roles: [] });
  revoke('first');
  const forgottenAt = driver.clock + limits.revokedTokenMs;
  driver.advance(forgottenAt - 1);
  revoke('just before');
  driver.advance(forgottenAt);
  revoke('just after');
}

/** A rollback's error text gets into a release, a proposal that becomes due, and the results of two requests. */
function redactedQuotes(driver: Recorder): void {
  const bad = publish(changes({ quoted: 'bad' }));
  driver.ok(publish(changes({ quoted: 'stable' })), 'configPublish');
  const proposal = propose(driver, 'quoted', 'bad', { atMs: driver.wallMs + 1_000 });
  const id = driver.begin({ quoted: 'bad' });
  const { chosen, rest } = evidence();
  const detail = 'cannot parse "bad"';
  const found = { chosen, rest, canaries: [], values: [], leastMs: 0, memory: { incident: { detail } } };
  const why = quoting(message('finding', 'a canary failed'), detail);
  driver.analyze(id, evidence(), { decision: { ...found, verdict: 'BAD', why, action: { kind: 'rollback' } } });
  driver.run(moveProposal(proposal, { move: 'due', nowMs: driver.wallMs }));
  driver.run(bad, 'request');
  driver.run(bulk('stream', 1, [bad]));
  driver.ok({ kind: 'configForget', namespace: 'prod', key: 'quoted', version: 2 }, 'configPublish');
}

/** Returns the ID of the new proposal. */
function propose(driver: Recorder, key: string, value: string, given: object, by?: Principal): number {
  const terms = { atMs: 0, untilMs: 0, approvals: 0, override: '', ...given };
  driver.runAs(by, { ...publish(changes({ [key]: value })), kind: 'propose', terms, replaces: 0 });
  return driver.machine.revision;
}

function moveProposal(id: number, how: ProposalMove): Command {
  return { kind: 'proposalMove', id, names: [], ...how };
}

/** A fork holds two scheduled changes past their time, and one of them is resumed. */
function heldProposals(driver: Recorder): void {
  driver.setLevel(driver.level, { timelineId: 1, wallMs: driver.wallMs });
  const atMs = driver.wallMs + 1_000;
  const resumed = propose(driver, 'resumed', 'x', { atMs });
  const held = propose(driver, 'held', 'x', { atMs });
  driver.setLevel(driver.level, { timelineId: 2, wallMs: driver.wallMs, followsLoss: true });
  driver.advance(driver.clock + 2_000);
  const due = { move: 'due', nowMs: driver.wallMs } as const;
  for (const id of [resumed, held]) driver.runAs(undefined, moveProposal(id, due));
  for (const how of [{ move: 'resume' } as const, due]) driver.runAs(undefined, moveProposal(resumed, how));
  assert(!!driver.machine.config('prod', 'resumed') && !driver.machine.config('prod', 'held'), 'one is published');
}

/** A write reuses one removed name, and a new user might own another, which only had an instance. */
function namespaceHandover(driver: Recorder): void {
  const finish = { directories: [], readAt: 0 };
  for (const value of ['1', '2']) driver.ok(publish([document('reused/a', value)]), 'configPublish');
  driver.ok({ ...register('a', {}, ''), namespace: 'idle' } as Command, 'register');
  settle(driver);
  driver.ok({ kind: 'removeNamespace', namespace: 'reused', documents: ['a'], finish }, 'ok');
  driver.ok({ kind: 'removeNamespace', namespace: 'idle', documents: [], finish }, 'ok');
  driver.ok(publish([document('reused/b', '1')]), 'configPublish');
  driver.ok({ kind: 'changeAuth', change: { action: 'addUser', user: 'next', roles: [] } }, 'ok');
}

/** One approver is deleted and one loses the permission before the last approval arrives. */
function lapsedApprovals(driver: Recorder): void {
  const idOf = (user: string) => driver.machine.auth.users.get(user)?.id;
  const change = (change: AuthChange) => driver.runAs(idOf('root'), { kind: 'changeAuth', change });
  change({ action: 'enable', signingKey: 'first', admin: { user: 'root', passwordHash: 'hash' } });
  for (const user of ['ann', 'bob', 'cem', 'dan']) change({ action: 'addUser', user, roles: ['root'] });
  const id = propose(driver, 'reviewed', 'x', { approvals: 2 }, idOf('ann'));
  const approve = (user: string) => driver.runAs(idOf(user), moveProposal(id, { move: 'approve' }));
  approve('bob');
  change({ action: 'deleteUser', user: 'bob' });
  approve('cem');
  change({ action: 'revokeRole', user: 'cem', role: 'root' });
  approve('dan');
  assert(!driver.machine.config('prod', 'reviewed'), 'only one approval counts');
  approve('root');
  change({ action: 'rotateSigningKey', signingKey: 'second' });
  change({ action: 'disable' });
}

function enableAuthAndDiscovery(driver: Recorder): void {
  driver.ok(setBasePaths(basePath()), 'txn');
  const admin = { user: 'root', passwordHash: 'hash' };
  driver.runAs(undefined, { kind: 'changeAuth', change: { action: 'enable', signingKey: 'key', admin } });
}

/**
 * Canary analysis suspends two releases, which a user then replaces and undoes. The order of the fields in their records
 * depends on the level.
 * @param meanwhile runs while the releases are suspended
 */
function suspendedReleases(driver: Recorder, meanwhile?: () => void): void {
  const root = driver.machine.auth.users.get('root')?.id;
  const suspend = (key: string) => {
    driver.runAs(root, begin({ [key]: 'bad' }));
    const id = driver.machine.revision;
    driver.analyze(id, evidence(), { decision: decision({ kind: 'suspend' }) });
    assert(isSuspended(driver.release(id)), 'the release is suspended');
    return id;
  };
  const [replaced, undone] = [suspend('replaced'), suspend('undone')];
  meanwhile?.();
  driver.runAs(root, { ...publish(changes({ replaced: `${replaced}` })), replace: true });
  driver.runAs(root, { ...publish(changes({ undone: `${undone}` })), aborts: [{ namespace: 'prod', id: undone }] });
  for (const id of [replaced, undone]) assert(driver.release(id).movedByUser === 'root', 'the user has ended it');
}

/** From level 23, an IPv6 address in brackets has a znode, also if it was registered earlier. */
function bracketedAddresses(driver: Recorder): void {
  const root = driver.machine.auth.users.get('root')?.id;
  const addresses = { plain: '::1', bracketed: '[::1]', invalid: '[web]' };
  for (const [id, address] of Object.entries(addresses))
    driver.runAs(root, register(`${id}-${driver.level}`, { address, port: 1 }, '', dayMs));
}

/**
 * From level 24, maintenance mode outlasts its instance by a year, and any other override still by a day.
 * @param meanwhile runs before some of the overrides are set again
 */
function lastingMaintenance(driver: Recorder, meanwhile?: () => void): void {
  const overrides = [['DOWN'], ['DRAINING'], ['DOWN', 'DOWN'], ['DRAINING', 'DOWN'], ['DOWN', 'DRAINING']] as const;
  const instances = overrides.map(([first, second], at) => ({ id: `i${at}-${driver.log.length}`, first, second }));
  const set = (id: string, status: string) => driver.ok(setStatus(id, status, { operatorName: 'ann' }), 'setStatus');
  for (const { id, first } of instances) {
    driver.ok(register(id, {}, '', dayMs), 'register');
    set(id, first);
  }
  meanwhile?.();
  for (const { id, second } of instances) {
    if (second) set(id, second);
    driver.run(deregister(id));
  }
  const goneAt = driver.clock;
  for (const ms of [dayMs - 1, dayMs, 365 * dayMs - 1]) driver.advance(goneAt + ms);
  assert(driver.machine.status().leases > 0 === driver.level >= 24, 'maintenance mode lasts from level 24');
  driver.advance(goneAt + 365 * dayMs);
}

/** One token loses one of its grants, and another loses all. */
function narrowedTokens(driver: Recorder): void {
  const change = (change: AuthChange) => driver.ok({ kind: 'changeAuth', change }, 'ok');
  const [lab, prod] = [parseGrant('config read lab'), parseGrant('config read prod')];
  change({ action: 'addRole', role: 'reader', grants: [lab, prod] });
  change({ action: 'addUser', user: 'api', roles: ['reader'] });
  for (const [name, grants] of Object.entries({ narrowed: [lab, prod], emptied: [lab] })) {
    change({ action: 'addToken', user: 'api', name, sha256: name, grants, expiresAtMs: driver.wallMs + dayMs });
    change({ action: 'narrowToken', user: 'api', name, grants: [lab] });
  }
}

/** A number sets the feature level. */
type Script = readonly (number | ((driver: Recorder) => void))[];

const scripts: Readonly<Record<number, Script>> = {
  21: [21, expiredTokens, lateRewrap, frozenRetry, evacuationFallback, stormRecovery],
  22: [
    // The rules that level 22 replaced.
    ...[21, sweptRecovery, stormRecovery, settle, unrenewedHosts, replacedCheck],
    ...[22, sweptRecovery, stormRecovery, settle, unrenewedHosts, replacedCheck, backlogWait],
    ...[revokedTokens, redactedQuotes, heldProposals, namespaceHandover, lapsedApprovals],
  ],
  23: [
    // The rules that level 23 replaced.
    ...[22, enableAuthAndDiscovery, bracketedAddresses, suspendedReleases],
    (driver) => suspendedReleases(driver, () => driver.setLevel(23)),
    ...[bracketedAddresses, suspendedReleases],
  ],
  24: [
    // The rule that level 24 replaced.
    ...[23, lastingMaintenance],
    (driver) => lastingMaintenance(driver, () => driver.setLevel(24)),
    ...[lastingMaintenance, narrowedTokens],
  ],
};

export function scriptedLog(level: number): Entry[] {
  return logOf(present(scripts[level], `level ${level} has scripts`));
}

export function commandsLog(level: number): Entry[] {
  return logOf([level, webhookReports, keyPermissions, everyCommand]);
}

function logOf(script: Script): Entry[] {
  const driver = new Recorder();
  for (const step of script)
    if (typeof step === 'number') driver.setLevel(step);
    else step(driver);
  // The last sample of the chain hash then covers every write.
  while (driver.log.length % hashEvery > 0) driver.advance(driver.clock);
  return driver.log;
}
