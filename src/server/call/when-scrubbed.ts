import type { Call } from './call.js';
import { staleRead } from './stale-read.js';

const pollMs = 10;

/**
 * Waits until this member has deleted the versions that a compaction has made unreadable, but not beyond `end`.
 * @param done `isScrubbing` is true if it has not finished
 */
export function whenScrubbed<Res>(call: Call<Res>, end: number, done: (isScrubbing: boolean) => void): void {
  if (call.over) return;
  call.readAt(staleRead, ({ compacting }) => {
    if (!compacting || performance.now() > end) done(compacting);
    else setTimeout(() => whenScrubbed(call, end, done), pollMs);
  });
}
