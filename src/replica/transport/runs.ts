/**
 * What members remember of each other's runs, so that one that is started from an old copy of its data directory finds out. Such a directory is whole, but its
 * member has forgotten votes and acknowledgements: it could help elect a leader that lacks committed entries.
 */
import type { MemberId } from '../../base/ids.js';
import type { PeerMessage, Standing } from './transport.js';

/** A run of a member, and how far its disk had come by the end of it, at least. */
export interface Run {
  incarnation: number;
  term: number;
  index: number;
}

/** Whether a data directory is older than what a peer has seen. Only a later term takes acknowledged entries away. */
export function isOutdated(stored: Run, seen: Run): boolean {
  return (stored.incarnation - seen.incarnation || stored.term - seen.term || stored.index - seen.index) < 0;
}

interface Caller extends Pick<Standing, 'founded' | 'recovering'> {
  readonly incarnation: number;
  /** What it was started from. */
  readonly lastRun?: Run | undefined;
}

interface Noted {
  readonly incarnation: number;
  /** A directory that is older than this lacks something of that run. */
  least: Run;
}

export class PeerRuns {
  private readonly latest = new Map<MemberId, Noted>();
  private readonly earlier = new Map<MemberId, Noted>();

  /** A new directory takes its incarnation from the clock. Where that was set back, all runs on it would seem older than the last one before. */
  onCall(peer: MemberId, { founded, recovering, incarnation }: Caller): void {
    const isEarlier = incarnation < (this.latest.get(peer)?.incarnation ?? 0);
    if (!isEarlier || (founded && !recovering)) return;
    this.latest.delete(peer);
    this.earlier.delete(peer);
  }

  /** Runs that were refused, or only waited to be made whole, have promised nothing: the directory from before them may be put back. */
  onMessage(message: PeerMessage, sender: Caller): void {
    if (message.kind === 'appendReply' && !message.rejected) {
      const { least } = this.notePromise(message.from, sender);
      least.term = message.term;
      least.index = message.index;
    } else if (message.kind === 'heartbeat') this.notePromise(message.from, sender);
    else if (!sender.founded || sender.recovering) return;
    else if (message.kind === 'voteRequest' || (message.kind === 'voteReply' && message.granted))
      this.notePromise(message.from, sender);
    else this.note(message.from, sender);
  }

  private notePromise(peer: MemberId, sender: Caller): Noted {
    const noted = this.note(peer, sender);
    const { incarnation } = sender;
    if (noted.least.incarnation !== incarnation) noted.least = { incarnation, term: 0, index: 0 };
    return noted;
  }

  /**
   * A run that has promised nothing here may have done so elsewhere: what it was started from is outdated. No more than that, for it may itself be an old
   * copy that another peer is about to stop.
   */
  private note(peer: MemberId, { incarnation, lastRun }: Caller): Noted {
    const latest = this.latest.get(peer);
    if (latest?.incarnation === incarnation) return latest;
    if (latest) this.earlier.set(peer, latest);
    const least = lastRun ? { ...lastRun, index: lastRun.index + 1 } : { incarnation, term: 0, index: 0 };
    const noted = { incarnation, least };
    this.latest.set(peer, noted);
    return noted;
  }

  /** What a directory must have come to, by the last run that took part before this one. */
  before(peer: MemberId, incarnation: number): Run | undefined {
    const latest = this.latest.get(peer);
    return (latest?.incarnation === incarnation ? this.earlier.get(peer) : latest)?.least;
  }
}
