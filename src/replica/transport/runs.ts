/**
 * Detects a member that was started from an old copy of its data directory, using what its peers remember of its
 * earlier processes (runs). Such a directory is intact but lacks votes and acknowledged entries, so the member could
 * help elect a leader that is missing committed entries.
 */
import type { MemberId } from '../../base/ids.js';
import { areSeparateClusters, type ClusterHistory } from './history.js';
import type { PeerMessage, PeerStatus } from './transport.js';

/** One run of a member's process, and a lower bound for the term and index that it had persisted when it ended. */
export interface ProcessRun {
  incarnation: number;
  term: number;
  index: number;
}

/**
 * Whether a data directory is older than what a peer has seen. The term is compared first, because only a later term
 * can truncate acknowledged entries.
 */
export function isOutdated(stored: ProcessRun, seen: ProcessRun): boolean {
  return (stored.incarnation - seen.incarnation || stored.term - seen.term || stored.index - seen.index) < 0;
}

interface Caller extends Pick<PeerStatus, 'bootstrapped' | 'recovering' | 'history'> {
  readonly incarnation: number;
  /** The term and log index that the sender's previous process reached, according to its data directory. */
  readonly lastRun?: ProcessRun | undefined;
}

interface RunRecord {
  readonly incarnation: number;
  readonly history: ClusterHistory | undefined;
  /**
   * The minimum progress that the peer's data directory must show. An older directory has lost data that this process
   * of the peer wrote.
   */
  least: ProcessRun;
}

export class PeerRuns {
  private readonly latest = new Map<MemberId, RunRecord>();
  private readonly earlier = new Map<MemberId, RunRecord>();

  /**
   * Forgets a peer's earlier processes if it connects with a new data directory and a lower incarnation. A new
   * directory derives its incarnation from the clock, so after the clock was set back it would look outdated forever.
   * The same goes for a peer of another history, which a member without data accepts too.
   */
  onCall(peer: MemberId, { bootstrapped, recovering, incarnation, history }: Caller): void {
    const latest = this.latest.get(peer);
    const isNewDirectory = incarnation < (latest?.incarnation ?? 0) && (!bootstrapped || recovering);
    if (!isNewDirectory && !areSeparateClusters(history, latest?.history)) return;
    this.latest.delete(peer);
    this.earlier.delete(peer);
  }

  /**
   * Records a peer's progress from one of its messages. A process that was rejected or only waited to recover has cast
   * no vote and acknowledged no entry, so the data directory from before it started stays valid.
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
   * Records a peer process that has not voted or acknowledged entries toward this member, but may have toward others.
   * Only the state it started from is marked outdated, because the process may itself be running on an old copy, and
   * another peer may be about to stop it.
   */
  private note(peer: MemberId, { incarnation, lastRun, history }: Caller): RunRecord {
    const latest = this.latest.get(peer);
    if (latest?.incarnation === incarnation) return latest;
    if (latest) this.earlier.set(peer, latest);
    const minimum = lastRun ? { ...lastRun, index: lastRun.index + 1 } : { incarnation, term: 0, index: 0 };
    const record = { incarnation, history, least: minimum };
    this.latest.set(peer, record);
    return record;
  }

  /**
   * Returns the minimum progress that the peer's data directory must have, based on the peer's last active process
   * before `incarnation`.
   */
  before(peer: MemberId, incarnation: number): ProcessRun | undefined {
    const latest = this.latest.get(peer);
    return (latest?.incarnation === incarnation ? this.earlier.get(peer) : latest)?.least;
  }
}
