/**
 * Logs in virtual time, for the rules of a feature level that the scenario cannot reach, because they need an expiry, an
 * outage or a race. Only record.ts runs them, so a later change here does not affect a recording.
 */
import { present } from '../../../src/base/assert.js';
import { clusterTime, index, term } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import type { Batch } from '../../../src/core/machine/batch.js';
import { LEASE_EXTENSION } from '../../../src/core/machine/bounds.js';
import type { AuthChange } from '../../../src/core/machine/commands/change-auth.js';
import type { Applied } from '../../../src/core/machine/types.js';
import type { Entry } from '../../../src/core/raft/types.js';
import { encodeBatch } from '../../../src/replica/codec/batch-codec.js';
import { encodeCommand } from '../../../src/replica/codec/command-codec.js';
import { Level } from '../../../src/wire/proto/gen/internal.js';
import { deregister, keepAlive, register } from '../../core/machine/builders.js';
import { WALL } from '../../core/machine/driver.js';
import { evidence, move, ReleaseDriver } from '../../core/machine/release-builders.js';

const dayMs = 86_400_000;

class Recorder extends ReleaseDriver {
  readonly log: Entry[] = [];

  constructor(level: number) {
    super();
    this.level = level;
    this.append('level', Level.encode({ level }));
  }

  get wallMs(): number {
    return WALL + this.clock + this.outageMs;
  }

  override apply(batch: Batch): Applied {
    const runs = batch.runs.map(({ requests, ...run }) => ({
      ...run,
      commands: requests.map(({ command, requestId, principal }) => encodeCommand(command, requestId, principal)),
    }));
    this.append('commands', encodeBatch(batch.clock, batch.wallMs, runs, batch.overload, batch.partitioned));
    return super.apply(batch);
  }

  private append(kind: Entry['kind'], data: Uint8Array): void {
    this.log.push({ index: index(this.log.length + 1), term: term(1), kind, data });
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

const scripts: Readonly<Record<number, readonly ((driver: Recorder) => void)[]>> = {
  21: [expiredTokens, lateRewrap, frozenRetry, evacuationFallback, stormRecovery],
};

export function scriptedLog(level: number): Entry[] {
  const driver = new Recorder(level);
  for (const script of present(scripts[level], `level ${level} has scripts`)) script(driver);
  return driver.log;
}
