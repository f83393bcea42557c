import { QuorateError } from '../../../base/errors.js';
import type { Boundary } from '../../../base/faults.js';
import type { Key } from '../../../base/ids.js';
import type { Log } from '../../../base/log.js';
import { currentVersion, previousVersion } from '../../../core/machine/kv/range-query.js';
import type { CheckRecord } from '../../../core/model/agent-record.js';
import type { Clock } from '../../../probes/clock.js';
import type { Replica } from '../../../replica/types.js';
import type { CommandQueue } from '../../../replica/writes/command-queue.js';
import { type RecordTxn, transactAsMember } from '../../../server/call/record-txn.js';
import { indexKeysOf, indexTarget } from '../catalog/index-records.js';
import { findAnyCheck, type OwnedCheck, parseRegistration } from '../catalog/registrations.js';
import { deregisterService } from '../catalog/service-writes.js';
import { mayBeConsulInstance, serviceKey, ttlKey } from '../names.js';
import { type Report, replaceCheck, storeResults, withResult } from './check-writes.js';

/** Stores the check results from this member, unless they are outdated by the time they are written. */
export class ResultWriter {
  constructor(
    private readonly replica: Replica,
    private readonly queue: CommandQueue,
    private readonly clock: Clock,
    private readonly log: Log,
    private readonly boundary: Boundary,
  ) {}

  /** Stores results of checks of one service or node, by check ID, in one write. */
  report(node: string, results: ReadonlyMap<string, Report>, done: () => void): void {
    const [first = ''] = results.keys();
    this.change(node, first, done, (txn, owned) => {
      storeResults(txn, owned, results, this.clock.wallMs());
    });
  }

  /** Marks a TTL check as critical because it was not updated in time. */
  expireTtl(node: string, id: string): void {
    this.change(node, id, noop, (txn, owned) => {
      const { status, output = '', definition } = owned.check;
      if (status === 'critical' || definition?.ttlMs === undefined || txn.get(ttlKey(node, id))) return;
      // The service cannot report while its host is cut off, so expiring the check would defeat self-preservation.
      if ('registration' in owned && owned.registration.json.agent.heldUntilMs) return;
      const last = output.replace(/^TTL expired.*?follows\): /s, '');
      this.write(txn, owned, 'critical', `TTL expired (last output before timeout follows): ${last}`);
    });
  }

  /** Deregisters the service of a check that has been critical for at least `afterMs`. */
  removeCritical(node: string, id: string, afterMs: number): void {
    this.change(node, id, noop, (txn, owned) => {
      const { status, changedAtMs } = owned.check;
      if (!('registration' in owned) || status !== 'critical' || this.clock.wallMs() - changedAtMs < afterMs) return;
      deregisterService(txn, owned.registration);
      this.log.info(
        { node, service: owned.registration.json.agent.id, check: id },
        'deregistering a service that has been critical for too long',
      );
    });
  }

  /**
   * Removes the index records and dependent sessions of a Consul service that was deleted through another protocol.
   * Every member attempts this, so it happens even if one of them fails.
   */
  cleanUpAfter(key: Key): void {
    const { machine } = this.replica;
    if (!mayBeConsulInstance(key)) return;
    const version = previousVersion(machine, key, machine.lastDeletion(key));
    const registration = version && parseRegistration(version);
    if (!registration) return;
    const { node, id } = registration.json.agent;
    const index = currentVersion(machine, serviceKey(node, id));
    const isIndexed = registration.isValid ? index && indexTarget(index) === key : indexKeysOf(machine, key).length > 0;
    if (!isIndexed) return;
    this.transact(`cleaning up after ${key}`, noop, (txn) => {
      if (!txn.get(key)) deregisterService(txn, registration);
    });
  }

  private write(txn: RecordTxn, owned: OwnedCheck, status: CheckRecord['status'], output: string): void {
    const now = this.clock.wallMs();
    replaceCheck(txn, owned, withResult(owned, { status, output }, now, txn.machine), now);
  }

  private change(node: string, id: string, done: () => void, act: (txn: RecordTxn, owned: OwnedCheck) => void): void {
    this.transact(`writing check ${id} of node ${node}`, done, (txn) => {
      const owned = findAnyCheck(txn, node, id);
      if (owned) act(txn, owned);
    });
  }

  private transact(subject: string, done: () => void, plan: (txn: RecordTxn) => void): void {
    transactAsMember(this.replica, this.queue, plan, (error) => {
      // A failed write is not retried, because the check's next probe produces the result again.
      if (error instanceof QuorateError) this.log.debug({ subject, err: error }, 'failed to write a check update');
      else if (error) this.boundary.report(subject, error);
      done();
    });
  }
}

const noop = (): void => {};
