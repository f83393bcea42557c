/**
 * Starts watches in bounded slices, so that a reconnect storm delays neither keep-alives nor Raft.
 *
 * Node accepts one connection per event loop turn. The longer the turns, the longer reconnecting clients wait in the
 * listen backlog, and their keep-alives with them. Watches therefore also give way while connections keep arriving.
 */

import { TimeSlice } from '../../base/async/time-slice.js';
import { FairShare } from '../../base/collections/fair-share.js';
import { ANONYMOUS } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { RequestHandle } from '../../replica/types.js';

/** After this many consecutive turns with a new connection, more are probably waiting in the listen backlog. */
const stormTurns = 8;

export class Admission {
  private readonly waiting = new FairShare<() => void>();
  /** When the queue last became non-empty. */
  private waitingSince = 0;
  private startedInTurn = 0;
  private hasAcceptedInTurn = false;
  private acceptingTurns = 0;
  private isScheduled = false;
  /** Lets more watches start in a long turn. */
  private readonly slice = new TimeSlice({ minMs: 0, maxMs: 25, share: 0.25 });

  constructor(private readonly now: () => number = () => performance.now()) {}

  /** Call for each accepted connection. */
  onConnection(): void {
    this.hasAcceptedInTurn = true;
    this.schedule();
  }

  /** Calls `start`, which must not throw, immediately if this turn has room for it. Users take turns otherwise. */
  add(start: () => void, user = ANONYMOUS): RequestHandle | undefined {
    this.schedule();
    if (this.waiting.size === 0) {
      if (this.startedInTurn < limits.watchStartsPerTurn && this.acceptingTurns < stormTurns) {
        this.startedInTurn++;
        start();
        return undefined;
      }
      this.waitingSince = this.now();
    }
    this.waiting.push([user], start);
    return { cancel: () => this.waiting.delete(start) };
  }

  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.slice.yieldAt(this.now());
    setImmediate(this.endTurn);
  }

  private readonly endTurn = (): void => {
    this.isScheduled = false;
    this.acceptingTurns = this.hasAcceptedInTurn ? this.acceptingTurns + 1 : 0;
    this.hasAcceptedInTurn = false;
    const sliceEnd = this.slice.start(this.now());
    const hasRoom = () => this.startedInTurn < limits.watchStartsPerTurn || this.now() < sliceEnd;
    if (!this.givesWay()) for (; this.waiting.size > 0 && hasRoom(); this.startedInTurn++) this.waiting.shift()?.();
    this.startedInTurn = 0;
    if (this.waiting.size > 0 || this.acceptingTurns > 0) this.schedule();
  };

  /** The wait is bounded, because a client fails over from a watch that stays silent. */
  private givesWay(): boolean {
    if (this.acceptingTurns < stormTurns) return false;
    return this.now() - this.waitingSince < limits.watchDeferralMs && this.waiting.size < limits.deferredWatches;
  }
}
