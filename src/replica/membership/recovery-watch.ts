/**
 * Monitors a member that is recovering from data loss (src/core/raft/recovery.ts). It decides whether reads may be
 * served, logs what the member is waiting for, and detects when too many members have lost data for recovery to
 * succeed.
 */
import { QuorateError } from '../../base/errors.js';
import type { Index, MemberId } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import { allVoters } from '../../core/raft/membership.js';
import { isQuorum } from '../../core/raft/quorum.js';
import type { RaftMessage, RaftStatus } from '../../core/raft/types.js';
import type { Standing } from '../transport/transport.js';

const doneByWholeOnes: ReadonlySet<RaftMessage['kind']> = new Set([
  'preVoteRequest',
  'voteRequest',
  'heartbeat',
  'appendRequest',
]);
/** Interval between log lines about what recovery is waiting for. */
const wordsEveryMs = 30_000;

export interface Surroundings {
  readonly log: Log;
  /** How long to wait without a leader before giving up. The peers need this time to learn of this member's state. */
  readonly patienceMs: number;
  /** A leader that has been silent for this many ticks is considered gone. */
  readonly silenceTicks: number;
  nameOf(id: MemberId): string;
  isConnected(id: MemberId): boolean;
  /** Called when no intact majority remains. `others` are the peers that have also lost data. */
  onHopeless(others: readonly string[]): void;
}

export class RecoveryWatch {
  /** Peers that reported recovering in their last handshake and have shown no sign of having recovered since. */
  private readonly lost = new Set<MemberId>();
  private hopelessSince: number | undefined;
  private nextWords: number | undefined;
  /** Until this index is applied, the state may be older than what this member served before it lost data. */
  private behindUntil: Index | undefined;

  constructor(private readonly around: Surroundings) {}

  /** True if a read from the applied state could go back in time. */
  isBehind({ recovering }: RaftStatus, applied: Index): boolean {
    return recovering || (this.behindUntil !== undefined && applied < this.behindUntil);
  }

  onConnected(peer: MemberId, { recovering }: Standing): void {
    if (recovering) this.lost.add(peer);
    else this.lost.delete(peer);
  }

  /** A peer that campaigns or acts as leader has recovered. */
  onMessage({ kind, from }: RaftMessage): void {
    if (doneByWholeOnes.has(kind)) this.lost.delete(from);
  }

  onStatus(before: RaftStatus, status: RaftStatus): void {
    if (!before.recovering || status.recovering) return;
    this.behindUntil = status.commit;
    this.around.log.info({ index: status.commit }, 'this member has recovered and is voting again');
  }

  /** Called on each tick while this member is recovering. */
  tick(now: number, status: RaftStatus): void {
    const { id, membership } = status;
    // A recovering member never campaigns, so `status.leader` can name a leader that is long gone.
    const led = status.leader !== undefined && status.leaderSilenceTicks < this.around.silenceTicks;
    const { voters, outgoing } = membership;
    const others = allVoters(membership).filter((voter) => voter !== id);
    const mayBeWhole = (voter: MemberId): boolean => voter !== id && !this.lost.has(voter);
    // Even a sole voter waits, because other members may have joined in the part of the log that it lost.
    if (led || status.lacksVoters || isQuorum(voters, outgoing, mayBeWhole)) this.hopelessSince = undefined;
    else {
      this.hopelessSince ??= now;
      if (now - this.hopelessSince >= this.around.patienceMs) {
        this.around.onHopeless(others.filter((voter) => this.lost.has(voter)).map(this.around.nameOf));
        return;
      }
    }
    if (led) this.nextWords = undefined;
    else this.nextWords ??= now + this.around.patienceMs;
    if (this.nextWords !== undefined && now >= this.nextWords) {
      this.nextWords = now + wordsEveryMs;
      this.say(others, status.lacksVoters);
    }
  }

  private say(others: readonly MemberId[], lacksVoters: boolean): void {
    const away = others.filter((voter) => !this.around.isConnected(voter)).map(this.around.nameOf);
    const lost = others.filter((voter) => this.lost.has(voter)).map(this.around.nameOf);
    let whom = '';
    if (lacksVoters)
      whom =
        ". The members that joined later cannot elect a leader: start any that are down. If all are up, they need this member's vote: stop it, run quorate data accept-loss on its data directory and restart it";
    else if (away.length > 0) whom = `: ${away.join(', ')} cannot be reached`;
    this.around.log.warn(
      { away, lost },
      `this member has lost data and will not vote or serve requests until it has recovered from an intact majority; it is waiting for that majority${whom}`,
    );
  }
}

/** The error for a read from a member that is still catching up. */
export function behind(): QuorateError {
  return new QuorateError('MEMBER_STARTING', 'this member is catching up with the cluster; try another member');
}
