import { QuorateError } from '../../../base/errors.js';
import type { Boundary } from '../../../base/faults.js';
import type { LeaseId } from '../../../base/ids.js';
import { MEMBER } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import type { Log } from '../../../base/log.js';
import type { Clock } from '../../../health/clock.js';
import type { CheckRecord, CheckStatus } from '../../../model/agent-record.js';
import type { CommandQueue } from '../../../replica/command-queue.js';
import type { Replica } from '../../../replica/types.js';
import { type RecordTxn, transactAlone } from '../../../server/record-txn.js';
import { outputEveryMs, type Place, placeOn, replaceCheck, reported } from '../checks.js';
import { ttlKey } from '../names.js';
import { removeService } from '../registrations.js';
import { endSessionsOn, leaseGrant } from '../sessions.js';

/** Writes what this member finds of checks, as far as it is still true when it is written. */
export class CheckWriter {
  constructor(
    private readonly replica: Replica,
    private readonly queue: CommandQueue,
    private readonly clock: Clock,
    private readonly log: Log,
    private readonly boundary: Boundary,
  ) {}

  report(node: string, id: string, status: CheckStatus, output: string, done: () => void): void {
    this.change(node, id, done, (txn, place) => {
      const { check } = place;
      const { reportedAtMs } = check;
      const isKnown =
        reportedAtMs !== undefined && (check.output === output || this.clock.wallMs() - reportedAtMs < outputEveryMs);
      if (check.status !== status || !isKnown) this.write(txn, place, status, output);
    });
  }

  /** A service did not tell it in time. */
  lapsed(node: string, id: string): void {
    this.change(node, id, nothing, (txn, place) => {
      const { status, output = '' } = place.check;
      if (status === 'critical' || txn.get(ttlKey(node, id))) return;
      const last = output.replace(/^TTL expired.*?follows\): /s, '');
      this.write(txn, place, 'critical', `TTL expired (last output before timeout follows): ${last}`);
    });
  }

  /** The check was critical for too long: its service goes. */
  removeCritical(node: string, id: string, afterMs: number): void {
    this.change(node, id, nothing, (txn, place) => {
      const { status, changedAtMs } = place.check;
      if (!('registration' in place) || status !== 'critical' || this.clock.wallMs() - changedAtMs < afterMs) return;
      removeService(txn, place.registration);
      this.log.info(
        { node, service: place.registration.json.agent.id, check: id },
        'a service was critical for too long and is deregistered',
      );
    });
  }

  private write(txn: RecordTxn, place: Place, status: CheckRecord['status'], output: string): void {
    const now = this.clock.wallMs();
    replaceCheck(txn, place, reported(place, { status, output }, now), now);
    if (status === 'critical') endSessionsOn(txn, place.node, [place.check.id], (ms) => this.newLease(ms));
  }

  private newLease(ms: number): LeaseId {
    const grant = leaseGrant(ms);
    this.replica.submit(grant, '', performance.now() + limits.healthReportMs, nothing, this.queue, MEMBER);
    return grant.id;
  }

  private change(node: string, id: string, done: () => void, act: (txn: RecordTxn, place: Place) => void): void {
    transactAlone(
      this.replica,
      this.queue,
      (txn) => {
        const place = placeOn(txn, node, id);
        if (place) act(txn, place);
      },
      (error) => {
        // It is found again with the next look.
        if (error instanceof QuorateError)
          this.log.debug({ node, check: id, err: error }, 'the state of a check was not written');
        else if (error) this.boundary.report(`writing check ${id} of node ${node}`, error);
        done();
      },
    );
  }
}

const nothing = (): void => {};
