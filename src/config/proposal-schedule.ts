/**
 * The leader says when the time of a proposal has come, by the wall clocks of most voters. Not by its own: one wrong clock would publish. Nor by the cluster
 * clock, which stands still without writes or a quorum.
 */

import { actionsOf } from '../audit/actions.js';
import type { Audit } from '../audit/audit.js';
import type { Boundary } from '../base/faults.js';
import { MEMBER } from '../base/ids.js';
import { limits } from '../base/limits.js';
import type { Log } from '../base/log.js';
import type { ProposalMoveCommand } from '../machine/commands/proposal-move.js';
import type { Outcome } from '../machine/types.js';
import { fullName } from '../model/config-keys.js';
import type { Proposal } from '../model/proposal.js';
import type { Replica } from '../replica/types.js';

export interface ProposalScheduleOptions {
  readonly replica: Pick<Replica, 'machine' | 'members' | 'submit' | 'leadsSinceMs' | 'faults'>;
  readonly audit: Pick<Audit, 'note'>;
  readonly log: Log;
  /** What each member that answers has on its wall clock, by name. */
  askClocks(): Promise<ReadonlyMap<string, number>>;
}

const pauseMs = 250;
/** While nothing is due; somebody may set the clocks. */
const askEveryMs = 10_000;
const duePerRound = 100;

export class ProposalSchedule {
  private reading = { wallMs: 0, takenAt: Number.NEGATIVE_INFINITY };
  private dueAt = 0;
  private readonly boundary: Boundary;

  constructor(private readonly options: ProposalScheduleOptions) {
    this.boundary = options.replica.faults.boundary('scheduled-proposals');
  }

  get isDue(): boolean {
    const { machine, leadsSinceMs } = this.options.replica;
    return machine.proposals.hasTimed && leadsSinceMs !== undefined && performance.now() >= this.dueAt;
  }

  /** Never rejects. Whatever fails is retried in a later round. */
  async round(): Promise<void> {
    this.dueAt = Number.POSITIVE_INFINITY;
    await this.boundary.round('finding due proposals', () => this.needsClocks() && this.announceAll());
    this.dueAt = performance.now() + pauseMs;
  }

  private needsClocks(): boolean {
    const ageMs = performance.now() - this.reading.takenAt;
    return ageMs >= askEveryMs || this.options.replica.machine.proposals.dueAt(this.reading.wallMs + ageMs).length > 0;
  }

  private async announceAll(): Promise<void> {
    const takenAt = performance.now();
    const wallMs = await this.timeOfMost();
    if (wallMs === undefined) return;
    this.reading = { wallMs, takenAt };
    const { proposals } = this.options.replica.machine;
    const due = proposals.dueAt(wallMs).slice(0, duePerRound);
    // One by one: each may write as much as a publication.
    for (const proposal of due.flatMap(({ id }) => proposals.get(id) ?? [])) {
      let isApplied = true;
      await this.boundary.round(`proposal ${proposal.id}`, async () => {
        isApplied = await this.announce(proposal, wallMs);
      });
      if (!isApplied) return;
    }
  }

  /** The latest time that the clocks of more than half of the voters have reached; undefined: too few answer. */
  private async timeOfMost(): Promise<number | undefined> {
    const clocks = await this.options.askClocks();
    const voters = this.options.replica.members.filter(({ learner }) => !learner);
    const times = voters.flatMap(({ name }) => clocks.get(name) ?? []);
    return times.sort((a, b) => b - a)[Math.floor(voters.length / 2)];
  }

  /** False: it may not have been applied. */
  private async announce({ id, changes }: Proposal, nowMs: number): Promise<boolean> {
    const command = { kind: 'proposalMove', move: 'due', id, nowMs, names: changes.map(fullName) } as const;
    const deadline = performance.now() + limits.defaultDeadlineMs;
    const outcome = await new Promise<Outcome | undefined>((resolve) => {
      this.options.replica.submit(command, '', deadline, (_error, found) => resolve(found), undefined, MEMBER);
    });
    if (outcome) this.tell(command, outcome);
    return outcome !== undefined;
  }

  private tell(command: ProposalMoveCommand, { result, revision }: Outcome): void {
    const { replica, audit, log } = this.options;
    const proposal = replica.machine.proposals.get(command.id);
    if (result.kind !== 'configPublish' || !proposal) return;
    const { id, state, why } = proposal;
    if (result.versions.length === 0) {
      log.warn({ proposal: id, state }, `the time of proposal ${id} has come, but ${why || 'it lacks approvals'}`);
      return;
    }
    log.info({ proposal: id, state, revision }, `the time of proposal ${id} has come`);
    for (const action of actionsOf(command)) audit.note({ via: 'member' }, action, 'ok', revision);
  }
}
