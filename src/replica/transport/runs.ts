/**
 * Detects a member that was started from an old copy of its data directory, using what its peers remember of its
 * earlier runs. Such a directory is intact but lacks votes and acknowledged entries, so the member could help elect a
 * leader that is missing committed entries.
 */
import type { MemberId } from '../../base/ids.js';
import type { PeerMessage, PeerStatus } from './transport.js';

/** One run of a member's process, and a lower bound for the term and index that it had persisted when it ended. */
export interface Run {
  incarnation: number;
  term: number;
  index: number;
}

/**
 * Whether a data directory is older than what a peer has seen. The term is compared first, because only a later term
 * can truncate acknowledged entries.
 */
export function isOutdated(stored: Run, seen: Run): boolean {
  return (stored.incarnation - seen.incarnation || stored.term - seen.term || stored.index - seen.index) < 0;
}

interface Caller extends Pick<PeerStatus, 'bootstrapped' | 'recovering'> {
  readonly incarnation: number;
  /** The sender's previous incarnation, according to its data directory. */
  readonly lastRun?: Run | undefined;
}

interface RunRecord {
  readonly incarnation: number;
  /** A data directory that is older than this is missing data from the run. */
  least: Run;
}

export class PeerRuns {
  private readonly latest = new Map<MemberId, RunRecord>();
  private readonly earlier = new Map<MemberId, RunRecord>();

  /**
   * A new data directory derives its incarnation from the clock. If the clock was set back, it would look outdated
   * forever, so its earlier runs are forgotten.
   */
  onCall(peer: MemberId, { bootstrapped, recovering, incarnation }: Caller): void {
    const isEarlier = incarnation < (this.latest.get(peer)?.incarnation ?? 0);
    if (!isEarlier || (bootstrapped && !recovering)) return;
    this.latest.delete(peer);
    this.earlier.delete(peer);
  }

  /**
   * Records a peer's progress. A run that was rejected or only waited to recover made no Raft promises, so the data
   * directory from before it stays valid.
   */
  onMessage(message: PeerMessage, sender: Caller): void {
    if (message.kind === 'appendReply' && !message.rejected) {
      const { least } = this.notePromise(message.from, sender);
      least.term = message.term;
      least.index = message.index;
    } else if (message.kind === 'heartbeat') this.notePromise(message.from, sender);
    else if (!sender.bootstrapped || sender.recovering) return;
    else if (message.kind === 'voteRequest' || (message.kind === 'voteReply' && message.granted))
      this.notePromise(message.from, sender);
    else this.note(message.from, sender);
  }

  private notePromise(peer: MemberId, sender: Caller): RunRecord {
    const record = this.note(peer, sender);
    const { incarnation } = sender;
    if (record.least.incarnation !== incarnation) record.least = { incarnation, term: 0, index: 0 };
    return record;
  }

  /**
   * Records a run that has made no promise to this member but may have to others. Only the state it started from is
   * marked outdated, because the run may itself be an old copy that another peer is about to stop.
   */
  private note(peer: MemberId, { incarnation, lastRun }: Caller): RunRecord {
    const latest = this.latest.get(peer);
    if (latest?.incarnation === incarnation) return latest;
    if (latest) this.earlier.set(peer, latest);
    const minimum = lastRun ? { ...lastRun, index: lastRun.index + 1 } : { incarnation, term: 0, index: 0 };
    const record = { incarnation, least: minimum };
    this.latest.set(peer, record);
    return record;
  }

  /**
   * Returns the minimum progress that the peer's data directory must have, based on its last active run before
   * `incarnation`.
   */
  before(peer: MemberId, incarnation: number): Run | undefined {
    const latest = this.latest.get(peer);
    return (latest?.incarnation === incarnation ? this.earlier.get(peer) : latest)?.least;
  }
}
