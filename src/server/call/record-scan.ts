/**
 * Finds stored records that this version would not accept. An older version may have stored anything; readers work
 * around such records, and this scan tells the operator about them.
 */

import { SharedWork } from '../../base/async/shared-work.js';
import { QuorateError } from '../../base/errors.js';
import type { Boundary } from '../../base/faults.js';
import type { Key, Revision } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { Alarms } from '../../replica/monitor/alarms.js';
import { type InTurns, keysBelow, walkKeys } from '../paging/walk.js';
import { type Calls, stoppingError } from './calls.js';
import type { RecordTxn } from './record-txn.js';

/** A protocol's validation rules for its stored records. */
export interface RecordRules {
  readonly prefixes: readonly string[];
  /** Returns why the record is invalid, or undefined if it is valid. Never throws. */
  problemOf(version: KeyVersion): string | undefined;
  /**
   * Returns true if an invalid record cannot be used at all, and false if readers can convert or ignore its invalid
   * field. Never throws.
   */
  isUnusable(version: KeyVersion): boolean;
  /** Deletes the record and the records that belong to it. */
  remove(txn: RecordTxn, key: Key): void;
}

export interface InvalidRecord {
  readonly key: Key;
  readonly problem: string;
  readonly unusable: boolean;
}

/** Interval between checks of whether invalid records have been replaced or deleted. */
const recheckMs = 1_000;
/** Records checked per step. Each may require a disk read. */
const recordsPerStep = 50;

export class RecordScan {
  readonly waitsUntilCurrent = true;
  readonly periodic = { everyMs: recheckMs, run: () => this.tick() };
  private readonly invalid = new Map<Key, InvalidRecord & { readonly revision: Revision }>();
  private readonly scans = new SharedWork(() => this.scan());
  private readonly boundary: Boundary;
  /** Records that have not changed since this revision have been checked. */
  private checkedUpTo = 0;
  private hasScanned = false;
  private alarmSince: number | undefined;

  constructor(
    private readonly calls: Calls,
    private readonly rules: RecordRules,
    private readonly log: Log,
    private readonly alarms: Pick<Alarms, 'set'> | undefined,
  ) {
    this.boundary = calls.replica.faults.boundary('record-scan', log);
  }

  /** The invalid records in this member's current state: the unusable ones first, then in key order. */
  async list(): Promise<InvalidRecord[]> {
    await this.scans.result();
    return [...this.invalid.values()].sort(
      (a, b) => Number(b.unusable) - Number(a.unusable) || (a.key < b.key ? -1 : 1),
    );
  }

  /** Deletes a record if it is invalid. Returns false if it is valid or does not exist. */
  remove(txn: RecordTxn, key: Key): boolean {
    const version = this.rules.prefixes.some((prefix) => key.startsWith(prefix)) ? txn.get(key) : undefined;
    if (!version || this.rules.problemOf(version) === undefined) return false;
    this.rules.remove(txn, key);
    return true;
  }

  /** One scan is enough, because no supported version stores invalid records. */
  private async tick(): Promise<void> {
    if (this.hasScanned && this.invalid.size === 0) return;
    await this.boundary.round('stored records', () =>
      (this.hasScanned ? this.recheck() : this.scanOnce()).catch(ignoreExpected),
    );
  }

  private async scanOnce(): Promise<void> {
    await this.scans.result();
    this.hasScanned = true;
  }

  private async scan(): Promise<void> {
    const { revision } = this.calls.replica.machine;
    for (const prefix of this.rules.prefixes) await this.checkAll(await this.changedKeys(prefix));
    this.checkedUpTo = revision;
    await this.recheck();
  }

  private async recheck(): Promise<void> {
    const { machine } = this.calls.replica;
    const changed = [...this.invalid.values()].filter(
      ({ key, revision }) => machine.lastChange({ key, end: undefined }) !== revision,
    );
    await this.checkAll(changed.map(({ key }) => key));
    this.updateAlarm();
  }

  private changedKeys(prefix: string): Promise<Key[]> {
    const changed: Key[] = [];
    return new Promise((resolve, reject) =>
      walkKeys(
        this.inTurns(reject),
        keysBelow(prefix),
        (key, machine) => {
          if (machine.lastChange({ key, end: undefined }) > this.checkedUpTo) changed.push(key);
          return true;
        },
        () => resolve(changed),
      ),
    );
  }

  private checkAll(keys: Key[]): Promise<void> {
    return new Promise((resolve, reject) =>
      this.inTurns(reject).inTurns((machine) => {
        for (const key of keys.splice(-recordsPerStep)) this.check(key, currentVersion(machine, key));
        if (keys.length === 0) resolve();
        return keys.length === 0;
      }),
    );
  }

  private check(key: Key, version: KeyVersion | undefined): void {
    const problem = version && this.rules.problemOf(version);
    if (!version || problem === undefined) {
      this.invalid.delete(key);
      return;
    }
    if (!this.invalid.has(key)) this.log.warn({ key, problem }, 'found an invalid stored record');
    this.invalid.set(key, { key, problem, unusable: this.rules.isUnusable(version), revision: version.modRevision });
  }

  private inTurns(onError: (error: unknown) => void): InTurns {
    const { longWork, replica } = this.calls;
    return {
      inTurns: (step) =>
        longWork.add(() => {
          try {
            // End the scan at shutdown, because the store is about to close.
            if (this.calls.stopping) throw stoppingError();
            return step(replica.machine);
          } catch (error) {
            onError(error);
            return true;
          }
        }),
    };
  }

  private updateAlarm(): void {
    const hasUnusable = [...this.invalid.values()].some(({ unusable }) => unusable);
    this.alarmSince = hasUnusable ? (this.alarmSince ?? Date.now()) : undefined;
    const { alarmSince: since } = this;
    const message =
      'the cluster contains unusable records stored by an older version. An administrator can list them with ' +
      '"quorate doctor", then register them again correctly or delete them with ' +
      '"quorate cluster invalid-records --delete"';
    const member = this.calls.replica.memberId;
    this.alarms?.set('record', since === undefined ? [] : [{ kind: 'record', member, since, message }]);
  }
}

/** A member that is stopping has no need to finish the scan. */
function ignoreExpected(error: unknown): void {
  if (!(error instanceof QuorateError)) throw error;
}
