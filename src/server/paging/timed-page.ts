import { limits } from '../../base/limits.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { InTurns } from './walk.js';

/** A page whose items may be rare among the records that it has to read. */
export interface TimedPage {
  /** Reads one record. Returns false if there was none left. */
  step(machine: StateMachine): boolean;
  readonly isFull: boolean;
}

/**
 * Fills a page until it is full, the records run out, or `limits.scanPageMs` have passed. Every page reads at least one
 * record, so a client that keeps asking reaches the end even on a busy member.
 * @param done `isLast` is true if the records ran out
 */
export function fillPage(call: InTurns, page: TimedPage, done: (isLast: boolean) => void): void {
  const endMs = performance.now() + limits.scanPageMs;
  let isQueued = false;
  call.inTurns((machine) => {
    // The first step runs outside the shared time slice. It must do nothing, because one read barrier can release
    // thousands of requests in the same event loop turn.
    if (!isQueued) {
      isQueued = true;
      return false;
    }
    const isLast = !page.step(machine);
    if (!isLast && !page.isFull && performance.now() < endMs) return false;
    done(isLast);
    return true;
  });
}
