/**
 * Monitors a member that is recovering from data loss (src/core/raft/recovery.ts). It decides whether reads may be
 * served, logs what the member is waiting for, and detects when too many members have lost data for recovery to
 * succeed.
 */
import { QuorateError } from '../../base/errors.js';
import type { Index, MemberId } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import { allVoters, isVoter } from '../../core/raft/membership.js';
import { isQuorum } from '../../core/raft/quorum.js';
import type { RaftMessage, RaftStatus } from '../../core/raft/types.js';
import type { PeerStatus } from '../transport/transport.js';

const sentOnlyWhenIntact: ReadonlySet<RaftMessage['kind']> = new Set([
  'preVoteRequest',
  'voteRequest',
  'heartbeat',
  'appendRequest',
]);
/** Interval between log lines about what recovery is waiting for. */
const logIntervalMs = 30_000;

export interface RecoveryWatchOptions {
  readonly log: Log;
  /** How long to wait without a leader before giving up. The peers need this time to learn of this member's state. */
  readonly giveUpMs: number;
  /** A leader that has been silent for this many ticks is considered gone. */
  readonly silenceTicks: number;
  nameOf(id: MemberId): string;
  isConnected(id: MemberId): boolean;
  /** Called when no intact majority remains. `others` are the peers that have also lost data. */
  onUnrecoverable(others: readonly string[]): void;
}

export class RecoveryWatch {
  /** Peers that reported recovering in their last handshake and have shown no sign of having recovered since. */
  private readonly lost = new Set<MemberId>();
  private unrecoverableSince: number | undefined;
  private nextLogAt: number | undefined;
  /** Until this index is applied, the state may be older than what this member served before it lost data. */
  private behindUntil: Index | undefined;

  constructor(private readonly options: RecoveryWatchOptions) {}

  /**
   * Returns true while this member is still catching up after data loss, so a read could return older data than it
   * served before.
   */
  isBehind({ recovering }: RaftStatus, applied: Index): boolean {
    return recovering || (this.behindUntil !== undefined && applied < this.behindUntil);
  }

  onConnected(peer: MemberId, { recovering }: PeerStatus): void {
    if (recovering) this.lost.add(peer);
    else this.lost.delete(peer);
  }

  /** A peer that campaigns or acts as leader has recovered. */
  onMessage({ kind, from }: RaftMessage): void {
    if (sentOnlyWhenIntact.has(kind)) this.lost.delete(from);
  }

  onStatus(before: RaftStatus, status: RaftStatus): void {
    if (!before.recovering || status.recovering) return;
    this.behindUntil = status.commit;
    const voting = isVoter(status.membership, status.id) ? ' and is voting again' : '';
    this.options.log.info({ index: status.commit }, `this member has recovered${voting}`);
  }

  /** Called on each tick while this member is recovering. */
  tick(now: number, status: RaftStatus): void {
    const { id, membership } = status;
    // A recovering member never campaigns, so `status.leader` can name a leader that is long gone.
    const hasLeader = status.leader !== undefined && status.leaderSilenceTicks < this.options.silenceTicks;
    const { voters, outgoing } = membership;
    const others = allVoters(membership).filter((voter) => voter !== id);
    const mayBeIntact = (voter: MemberId): boolean => voter !== id && !this.lost.has(voter);
    // Even a sole voter waits, because other members may have joined in the part of the log that it lost.
    if (hasLeader || status.hasUnknownVoters || isQuorum(voters, outgoing, mayBeIntact))
      this.unrecoverableSince = undefined;
    else {
      this.unrecoverableSince ??= now;
      if (now - this.unrecoverableSince >= this.options.giveUpMs) {
        this.options.onUnrecoverable(others.filter((voter) => this.lost.has(voter)).map(this.options.nameOf));
        return;
      }
    }
    if (hasLeader) this.nextLogAt = undefined;
    else this.nextLogAt ??= now + this.options.giveUpMs;
    if (this.nextLogAt !== undefined && now >= this.nextLogAt) {
      this.nextLogAt = now + logIntervalMs;
      this.logWaiting(others, status.hasUnknownVoters);
    }
  }

  private logWaiting(others: readonly MemberId[], hasUnknownVoters: boolean): void {
    const away = others.filter((voter) => !this.options.isConnected(voter)).map(this.options.nameOf);
    const lost = others.filter((voter) => this.lost.has(voter)).map(this.options.nameOf);
    let detail = '';
    if (hasUnknownVoters)
      detail =
        ". The members that joined later cannot elect a leader: start any that are down. If all are up, they need this member's vote: stop it, run quorate data accept-loss on its data directory and restart it";
    else if (away.length > 0) detail = `: ${away.join(', ')} cannot be reached`;
    this.options.log.warn(
      { away, lost },
      `this member has lost data and will not vote or serve requests until it has recovered from an intact majority; it is waiting for that majority${detail}`,
    );
  }
}

/** The error for a read from a member that is still catching up. */
export function catchingUpError(
  message = 'this member is catching up with the cluster; try another member',
): QuorateError {
  return new QuorateError('MEMBER_STARTING', message);
}

export function emptyMemberError(): QuorateError {
  return new QuorateError('NO_QUORUM', 'this member has no data yet, and reaches no quorum; try another member');
}
