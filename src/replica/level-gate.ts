/**
 * Keeps reads, writes and background work away from a state below the minimum feature level (base/levels.ts). A member
 * has such a state when its cluster is new, and when it starts on the data of an earlier release.
 *
 * A leader of this version raises the level as it takes office, so the wait is short. A leader of the previous release
 * does not, and requests are then rejected, so that their clients try another member.
 */
import { QuorateError } from '../base/errors.js';
import { MIN_LEVEL } from '../base/levels.js';
import { type Command, levelOfCommand } from '../core/machine/commands/all.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import { featureLevelError } from '../core/model/level-error.js';
import type { Consensus } from './consensus.js';
import { emptyMemberError } from './membership/recovery-watch.js';
import type { Recency } from './monitor/recency.js';
import { electionMsOf, type ReplicaOptions } from './options.js';

interface Dependencies {
  readonly consensus: Pick<Consensus, 'raft'>;
  readonly recency: Pick<Recency, 'isCurrent'>;
  machine(): StateMachine;
}

export class LevelGate {
  /** Set while waiting is pointless, because the leader does not raise the level. */
  rejection: QuorateError | undefined;
  private readonly minLevel: number;
  private stuckSince: number | undefined;

  constructor(
    private readonly options: Pick<ReplicaOptions, 'minLevel' | 'log' | 'electionTicks' | 'tickMs'>,
    private readonly deps: Dependencies,
  ) {
    this.minLevel = options.minLevel ?? MIN_LEVEL;
  }

  get isOpen(): boolean {
    return this.deps.machine().level >= this.minLevel;
  }

  /** The error for a read that waits at the gate of a member that reaches no quorum. */
  get aloneError(): QuorateError {
    if (this.deps.machine().appliedIndex === 0) return emptyMemberError();
    return new QuorateError(
      'NO_QUORUM',
      `this member serves requests only from feature level ${this.minLevel} on, and reaches no quorum that could raise the level; start the other members with this version`,
    );
  }

  tick(now: number): void {
    this.stuckSince = this.isStuck ? (this.stuckSince ?? now) : undefined;
    if (now - (this.stuckSince ?? now) < electionMsOf(this.options)) this.rejection = undefined;
    else this.rejection ??= this.report();
  }

  /** True if this member has caught up with a leader whose log does not raise the level. */
  private get isStuck(): boolean {
    const { consensus, recency, machine } = this.deps;
    if (this.isOpen || !recency.isCurrent) return false;
    return !consensus.raft.tailAfter(machine().appliedIndex).some(({ kind }) => kind === 'level');
  }

  private report(): QuorateError {
    const message = `the cluster is at feature level ${this.deps.machine().level}, but this member serves requests only from level ${this.minLevel} on: run "quorate cluster upgrade"`;
    this.options.log.warn({}, message);
    return new QuorateError('MEMBER_STARTING', message);
  }
}

/**
 * Returns LEVEL_NOT_KNOWN for a command of a level that the cluster has not reached. A member of the previous release
 * would skip such a command, or ignore some of its fields, and so diverge from the others.
 */
export function levelRejection(command: Command, appliedLevel: number): QuorateError | undefined {
  return (levelOfCommand(command) ?? 0) > appliedLevel ? featureLevelError() : undefined;
}
