/**
 * The leader decides when a scheduled proposal is due, using the wall clocks of a majority of voters. Its own clock
 * alone could be wrong and publish early. The cluster clock is unsuitable because it stops without writes or quorum.
 */

import { QuorateError } from '../../base/errors.js';
import type { Boundary } from '../../base/faults.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import type { ProposalMoveCommand } from '../../core/machine/commands/proposal-move.js';
import { freezeError } from '../../core/machine/gate.js';
import type { Outcome } from '../../core/machine/types.js';
import { fullName } from '../../core/model/config-keys.js';
import { displayText } from '../../core/model/messages/display.js';
import type { Proposal } from '../../core/model/proposal.js';
import type { Alarms } from '../../replica/monitor/alarms.js';
import type { Replica } from '../../replica/types.js';
import { submitAsMember } from '../../replica/writes/submit.js';
import { actionsOf } from '../audit/actions.js';
import type { Audit } from '../audit/audit.js';
import { majorityTime, type QueryClocks } from './majority-time.js';
import type { mergeAndCheck } from './merge-and-check.js';
import { remerge } from './remerge.js';

export interface ProposalScheduleOptions {
  readonly replica: Pick<Replica, 'machine' | 'memberId' | 'members' | 'submit' | 'leadsSinceMs' | 'faults'>;
  readonly audit: Pick<Audit, 'note'>;
  /** Throws a QuorateError to postpone a proposal. */
  readonly checkDue?: (proposal: Proposal) => Promise<void>;
  readonly log: Log;
  readonly queryClocks: QueryClocks;
  readonly alarms?: Pick<Alarms, 'set'>;
  /** The simulator replaces the monotonic clock and the merge function, which normally runs in a worker thread. */
  readonly now?: () => number;
  readonly merge?: typeof mergeAndCheck;
}

const pauseMs = 250;
/** Interval between clock queries while nothing is due, in case the clocks are adjusted. */
const clockQueryIntervalMs = 10_000;
const duePerRound = 100;
/**
 * Delay between attempts to revert a temporary change whose revert is blocked. Each attempt costs a merge and a log
 * entry.
 */
const retryMs = 2_000;
/** Delay between checks whether a document is still in use. Each one queries all members. */
const postponeMs = 10_000;
/** A revert that has been due for this long raises the alarm, even if no attempt has found an obstacle. */
const overdueMs = 5_000;

export class ProposalSchedule {
  private reading = { wallMs: 0, takenAt: Number.NEGATIVE_INFINITY };
  private dueAt = 0;
  /** The retry time of each proposal whose revert is blocked, by proposal ID. */
  private readonly blocked = new Map<number, number>();
  /** The retry time of each proposal that would delete a document in use, that a freeze holds, or that has failed. */
  private readonly postponed = new Map<number, number>();
  /** When this leader first saw each revert to be due. */
  private dueReverts = new Map<number, number>();
  private isAnnouncing = false;
  private alarmMessage = '';
  private readonly boundary: Boundary;
  private readonly now: () => number;

  constructor(private readonly options: ProposalScheduleOptions) {
    this.boundary = options.replica.faults.boundary('scheduled-proposals');
    this.now = options.now ?? (() => performance.now());
  }

  get isDue(): boolean {
    return (this.hasWork || this.blocked.size + this.dueReverts.size > 0) && this.now() >= this.dueAt;
  }

  private get hasWork(): boolean {
    const { machine, leadsSinceMs } = this.options.replica;
    return machine.proposals.hasTimed && leadsSinceMs !== undefined;
  }

  /** Handles the scheduled proposals that are due. Never rejects; failures are retried on a later call. */
  async round(): Promise<void> {
    this.dueAt = this.now() + pauseMs;
    // An attempt may hang until its deadline, and the alarm must not wait for it.
    if (!this.isAnnouncing) {
      this.isAnnouncing = true;
      await this.boundary.round('finding due proposals', async () => {
        // Forget blocked reverts if this member no longer has to handle them. After a leader change, the new leader
        // takes over the retries and the alarm.
        if (!this.hasWork && this.blocked.size + this.dueReverts.size > 0) this.blocked.clear();
        else if (this.needsClocks()) await this.announceAll();
      });
      this.isAnnouncing = false;
      this.dueAt = this.now() + pauseMs;
    }
    await this.boundary.round('finding overdue reverts', async () => this.updateAlarm());
  }

  private needsClocks(): boolean {
    const ageMs = this.now() - this.reading.takenAt;
    return ageMs >= clockQueryIntervalMs || this.dueIds(this.reading.wallMs + ageMs).length > 0;
  }

  private dueIds(wallMs: number): number[] {
    const ids = this.options.replica.machine.proposals.dueAt(wallMs).map(({ id }) => id);
    const retryAt = (id: number) => this.blocked.get(id) ?? this.postponed.get(id);
    const due = ids.filter((id) => (retryAt(id) ?? Number.NEGATIVE_INFINITY) <= this.now());
    // Retries come last, so that they never delay another proposal.
    return [...due.filter((id) => retryAt(id) === undefined), ...due.filter((id) => retryAt(id) !== undefined)];
  }

  private async announceAll(): Promise<void> {
    const takenAt = this.now();
    const wallMs = await majorityTime(this.options.replica, this.options.queryClocks);
    if (wallMs === undefined) return;
    this.reading = { wallMs, takenAt };
    // Sequentially, because each proposal may write as much as a full publication.
    for (const id of this.dueIds(wallMs).slice(0, duePerRound)) {
      let isApplied = true;
      await this.boundary.round(`proposal ${id}`, async () => {
        isApplied = await this.announce(id, wallMs);
      });
      if (!isApplied) return;
    }
  }

  /**
   * Submits the command that marks a proposal as due. Returns false if the outcome is unknown. If its layer merge was
   * stale, the proposal stays due and is tried again later.
   */
  private async announce(id: number, nowMs: number): Promise<boolean> {
    const { replica, merge } = this.options;
    const proposal = replica.machine.proposals.get(id);
    if (!proposal) return true;
    // Once the proposal says that it waits for a freeze, further commands would only fill the log.
    if (waitsForFreeze(proposal) && freezeError({ rules: replica.machine.rules, wallMs: nowMs }, proposal.changes)) {
      this.postpone(id, displayText(proposal.why), retryMs);
      return true;
    }
    const move = { move: 'due', nowMs } as const;
    const deadline = this.now() + limits.defaultDeadlineMs;
    let command: ProposalMoveCommand;
    try {
      await this.options.checkDue?.(proposal);
      const remerged = await remerge(replica.machine, proposal, move, deadline, merge);
      command = { kind: 'proposalMove', ...move, id, names: proposal.changes.map(fullName), remerged };
    } catch (error) {
      // The content worker is busy or a document is in use, so leave the proposal for the next check of due proposals.
      if (!(error instanceof QuorateError)) throw error;
      this.postpone(id, error.message, error.reason === 'DOCUMENT_IN_USE' ? postponeMs : 0);
      return true;
    }
    const { outcome } = await submitAsMember(replica, command, { deadlineMs: deadline });
    if (outcome) this.report(proposal, command, outcome);
    return outcome !== undefined;
  }

  private postpone(id: number, reason: string, delayMs: number): void {
    const { replica, log } = this.options;
    if (!this.postponed.has(id)) {
      log.warn({ proposal: id }, `proposal ${id} is due, but ${reason}`);
      for (const each of this.postponed.keys())
        if (!replica.machine.proposals.isOpen(each)) this.postponed.delete(each);
    }
    this.postponed.set(id, this.now() + delayMs);
  }

  private report(before: Proposal, command: ProposalMoveCommand, { result, revision }: Outcome): void {
    const { replica, audit, log } = this.options;
    const proposal = replica.machine.proposals.get(command.id);
    if (result.kind !== 'configPublish' || !proposal) return;
    const { id, state, why } = proposal;
    if (result.versions.length > 0) {
      log.info({ proposal: id, state, revision }, `applied the scheduled change of proposal ${id}`);
      for (const action of actionsOf(command)) audit.note({ via: 'member' }, action, 'ok', revision);
      return;
    }
    if (waitsForFreeze(proposal)) {
      this.postpone(id, displayText(why), retryMs);
      return;
    }
    if (state === 'TEMPORARY' && why !== '') this.blocked.set(id, this.now() + retryMs);
    if (state === 'TEMPORARY' && why === before.why) return;
    const level = before.state === 'TEMPORARY' ? 'error' : 'warn';
    log[level](
      { proposal: id, state },
      `proposal ${id} is due, but ${displayText(why) || 'it does not have enough approvals'}`,
    );
  }

  /** Returns the reverts that have been due for too long, whatever has kept them. */
  private overdueIds(): number[] {
    const now = this.now();
    const { wallMs, takenAt } = this.reading;
    // This member's clock is good enough for an alarm, if the majority's is unknown.
    const nowMs = Number.isFinite(takenAt) ? wallMs + now - takenAt : Date.now();
    const due = this.hasWork ? this.options.replica.machine.proposals.dueAt(nowMs) : [];
    const reverts = due.filter(({ temporaryAt }) => temporaryAt > 0);
    this.dueReverts = new Map(reverts.map(({ id }) => [id, this.dueReverts.get(id) ?? now]));
    return [...this.dueReverts].flatMap(([id, since]) => (now - since >= overdueMs ? id : []));
  }

  /** The alarm names no documents, because anyone who can read the cluster status sees alarms. */
  private updateAlarm(): void {
    const { replica, alarms } = this.options;
    for (const id of this.blocked.keys()) if (!replica.machine.proposals.isOpen(id)) this.blocked.delete(id);
    const [id, ...rest] = new Set([...this.blocked.keys(), ...this.overdueIds()]);
    const others = rest.length > 0 ? ` and ${rest.length} more` : '';
    const advice =
      this.blocked.size > 0
        ? `run "quorate config proposal ${id}" to see what blocks it`
        : `run "quorate doctor", and see the leader's log`;
    const message = id === undefined ? '' : `the revert of temporary proposal ${id}${others} is overdue; ${advice}`;
    if (message === this.alarmMessage) return;
    this.alarmMessage = message;
    alarms?.set(
      'undo',
      message ? [{ kind: 'undo', member: replica.memberId, since: this.reading.wallMs || Date.now(), message }] : [],
    );
  }
}

/** Only a freeze gives a due proposal that is still waiting an explanation. */
function waitsForFreeze({ state, why }: Proposal): boolean {
  return state === 'WAITING' && why !== '';
}
