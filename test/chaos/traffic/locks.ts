/** Holders of `quorate.lock()`. Nobody revokes their leases or deletes their keys, so they may never overlap. */
import { pause } from '../../../src/base/async/timers.js';
import { reasonOf } from '../../../src/client/errors.js';
import { type Lock, type QuorateClient, QuorateError } from '../../../src/client/index.js';
import { repeat, type TrafficOptions } from './caller.js';

/** Shorter than most faults. */
const ttlMs = 2_000;
const briefMs = 100;
const termMs = 15_000;

export class LockHolders {
  private readonly held = new Set<Lock>();

  /**
   * Runs one member's holders. The pinned client holds the member's own lock for long terms, and so loses it to the other
   * client when a fault hits the member. Both also contend with all others for one busy lock.
   */
  async run(member: string, pinned: QuorateClient, moving: QuorateClient, options: TrafficOptions): Promise<void> {
    await Promise.all([
      this.contend(`locks/${member}`, `${member}.pinned`, pinned, termMs, options),
      this.contend(`locks/${member}`, `${member}.moving`, moving, briefMs, options),
      this.contend('locks/busy', `${member}.pinned`, pinned, briefMs, options),
      this.contend('locks/busy', `${member}.moving`, moving, briefMs, options),
    ]);
  }

  private contend(name: string, holder: string, client: QuorateClient, holdMs: number, options: TrafficOptions) {
    const { signal, random, recorder } = options;
    return repeat(options, briefMs, async () => {
      const lock = await client.lock(name, { ttlMs, signal }).catch((error: unknown) => {
        if (!(error instanceof QuorateError)) throw error;
      });
      if (!lock) return;
      // If this process was blocked, the timers of other holders are late, but reading a signal aborts it when it is due.
      for (const other of this.held) if (other.signal.aborted) this.held.delete(other);
      this.held.add(lock);
      const hold = { lock: name, holder, token: lock.token, begin: performance.now() };
      lock.signal.addEventListener('abort', () => {
        const isLost = reasonOf(lock.signal.reason) === 'LOCK_LOST';
        recorder.add('fencedHolds', { ...hold, end: performance.now(), isLost });
      });
      await pause(random() * holdMs, AbortSignal.any([signal, lock.signal]));
      await lock.release();
    });
  }
}
