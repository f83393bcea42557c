/**
 * What members remember of each other's runs, so that one that is started from an old copy of its data directory finds out. Such a directory is whole, but its
 * member has forgotten votes and acknowledgements: it could help elect a leader that lacks committed entries.
 */
import type { MemberId } from '../base/ids.js';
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

type Caller = Pick<Standing, 'founded' | 'recovering'> & Pick<Run, 'incarnation'>;

export class PeerRuns {
  private readonly latest = new Map<MemberId, Run>();
  private readonly earlier = new Map<MemberId, Run>();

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
      const run = this.note(message.from, sender.incarnation);
      run.term = message.term;
      run.index = message.index;
    } else if (message.kind === 'heartbeat' || (sender.founded && !sender.recovering))
      this.note(message.from, sender.incarnation);
  }

  private note(peer: MemberId, incarnation: number): Run {
    const latest = this.latest.get(peer);
    if (latest?.incarnation === incarnation) return latest;
    if (latest) this.earlier.set(peer, latest);
    const run = { incarnation, term: 0, index: 0 };
    this.latest.set(peer, run);
    return run;
  }

  /** The last run that took part before this one. */
  before(peer: MemberId, incarnation: number): Run | undefined {
    const latest = this.latest.get(peer);
    return latest?.incarnation === incarnation ? this.earlier.get(peer) : latest;
  }
}
