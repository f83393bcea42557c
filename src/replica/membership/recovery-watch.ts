/**
 * What surrounds a member that recovers (src/core/raft/recovery.ts): whether its state may be shown, what it waits for, and that it waits in vain because too many
 * others have lost data, too.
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
/** How often it is said what is waited for. */
const wordsEveryMs = 30_000;

export interface Surroundings {
  readonly log: Log;
  /** How long no leader must be there before it counts as vain; the others have to hear of this member meanwhile. */
  readonly patienceMs: number;
  /** A leader that is silent for so long leads no more. */
  readonly silenceTicks: number;
  nameOf(id: MemberId): string;
  isConnected(id: MemberId): boolean;
  /** No majority is left that lost nothing; `others` have lost data, too. */
  onHopeless(others: readonly string[]): void;
}

export class RecoveryWatch {
  /** Other members that said they recover when they were last met, and have done nothing since that only whole ones do. */
  private readonly lost = new Set<MemberId>();
  private hopelessSince: number | undefined;
  private nextWords: number | undefined;
  /** The state is older than what this member may have shown before: until it has applied up to here. */
  private behindUntil: Index | undefined;

  constructor(private readonly around: Surroundings) {}

  /** Reads from the applied state would go back in time. */
  isBehind({ recovering }: RaftStatus, applied: Index): boolean {
    return recovering || (this.behindUntil !== undefined && applied < this.behindUntil);
  }

  onConnected(peer: MemberId, { recovering }: Standing): void {
    if (recovering) this.lost.add(peer);
    else this.lost.delete(peer);
  }

  /** Who campaigns or leads has recovered. */
  onMessage({ kind, from }: RaftMessage): void {
    if (doneByWholeOnes.has(kind)) this.lost.delete(from);
  }

  onStatus(before: RaftStatus, status: RaftStatus): void {
    if (!before.recovering || status.recovering) return;
    this.behindUntil = status.commit;
    this.around.log.info({ index: status.commit }, 'this member is whole again, and votes');
  }

  /** Time passes while this member recovers. */
  tick(now: number, status: RaftStatus): void {
    const { id, membership } = status;
    // It does not campaign, so it keeps the leader that it heard last, also when that leads no more.
    const led = status.leader !== undefined && status.leaderSilenceTicks < this.around.silenceTicks;
    const { voters, outgoing } = membership;
    const others = allVoters(membership).filter((voter) => voter !== id);
    const mayBeWhole = (voter: MemberId): boolean => voter !== id && !this.lost.has(voter);
    // An only voter listens, too: others may have joined in what it has lost.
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
        '. Members that joined later cannot elect a leader: start those that are down. If none is, they need this one: stop it, run quorate data accept-loss on its directory and start it again';
    else if (away.length > 0) whom = `: ${away.join(', ')} cannot be reached`;
    this.around.log.warn(
      { away, lost },
      `this member has lost data, and neither votes nor answers before a majority that lost nothing has made it whole; it waits for that${whom}`,
    );
  }
}

/** For callers that want data of a member that is behind. */
export function behind(): QuorateError {
  return new QuorateError('MEMBER_STARTING', 'this member catches up with the others; ask another one');
}
