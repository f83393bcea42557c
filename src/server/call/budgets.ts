import { BufferBudget } from '../../base/buffer-budget.js';
import type { CallerLimits } from '../../base/caller-limits.js';
import { CallMemory } from '../../net/connections/call-memory.js';

/** A request that is still incomplete after this long may be evicted for another. */
const stalledRequestMs = 1_000;
/** The same for a response of which the caller has read nothing. */
const stalledResponseMs = 5_000;

/** The memory that callers of all protocols share. */
export class Budgets {
  readonly requests: BufferBudget;
  readonly responses: BufferBudget;
  /** Apart from responses: a message cannot be rejected, so the only remedy is to drop its stream. */
  readonly streams: BufferBudget;
  readonly calls: CallMemory;

  constructor(limits: CallerLimits) {
    this.requests = new BufferBudget(limits.requestBufferBytes, { stalledMs: stalledRequestMs, favorsSmall: true });
    this.responses = new BufferBudget(limits.responseBufferBytes, { stalledMs: stalledResponseMs });
    this.streams = new BufferBudget(limits.responseBufferBytes, {
      stalledMs: stalledResponseMs,
      ceilingBytes: 2 * limits.responseBufferBytes,
    });
    this.calls = new CallMemory(limits.watchMemoryBytes);
  }

  /** Call it periodically: buffers that were added in one burst only count as stalled later. */
  evictStalled(): void {
    this.responses.makeRoom();
    this.streams.makeRoom();
  }
}
