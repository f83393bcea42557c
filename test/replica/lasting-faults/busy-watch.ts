/** A watch that gets every change, and so is never idle while its member applies any. Its client sees progress messages. */
import { limits } from '../../../src/base/limits.js';
import type { Freshness } from '../../../src/server/call/freshness.js';
import { type IdleListener, ProgressClock } from '../../../src/server/grpc/watch-progress.js';

/** The age at which our clients leave a member. */
export const leaveMs = 5_000;

export class BusyWatch implements IdleListener {
  readonly connection = {};
  readonly progressMs = limits.watchProgressMs;
  private readonly clock = new ProgressClock();
  private revision = -1;
  /** When the client last had no reason to leave, or was told to. */
  private informedAt = performance.now();

  constructor(private readonly freshness: Freshness) {}

  get leaderContactAgeMs(): number {
    return this.freshness.staleMs;
  }

  /** How long the client has stayed on an old member without a progress message that says so. */
  get uninformedMs(): number {
    return performance.now() - this.informedAt;
  }

  onIdle(ageMs: number): void {
    if (ageMs > leaveMs) this.informedAt = performance.now();
  }

  tick(revision: number): void {
    if (revision !== this.revision) this.clock.touch(this);
    this.revision = revision;
    if (this.leaderContactAgeMs <= leaveMs) this.informedAt = performance.now();
  }
}
