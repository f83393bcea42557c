import { BufferBudget } from '../../base/collections/buffer-budget.js';
import type { CallerLimits } from '../../base/quotas/caller-limits.js';
import { CallMemory } from '../../net/connections/call-memory.js';
import { StreamRoom } from './stream-room.js';

/** A request that is still incomplete after this long may be evicted to make room for another. */
const stalledRequestMs = 1_000;
/** A response that the client has not read from for this long may be evicted to make room for another. */
const stalledResponseMs = 5_000;

/** Memory budgets shared by the clients of all protocols. */
export class Budgets {
  readonly requests: BufferBudget;
  readonly responses: BufferBudget;
  /** Separate from `responses`, because a stream message cannot be rejected: the only remedy is to close the stream. */
  readonly streams: BufferBudget;
  readonly streamRoom: StreamRoom;
  readonly calls: CallMemory;

  constructor(private readonly limits: CallerLimits) {
    this.requests = new BufferBudget(limits.requestBufferBytes, { stalledMs: stalledRequestMs, favorsSmall: true });
    this.responses = new BufferBudget(limits.responseBufferBytes, { stalledMs: stalledResponseMs });
    this.streams = new BufferBudget(limits.responseBufferBytes, {
      stalledMs: stalledResponseMs,
      ceiling: 2,
    });
    this.streamRoom = new StreamRoom(this.streams);
    this.calls = new CallMemory(limits.watchMemoryBytes);
  }

  /**
   * Follows changes of the limits, and evicts the buffers of stalled clients while a budget is exceeded. Call it
   * periodically, because buffers that were added in one burst are too new to count as stalled at the time.
   */
  evictStalled(): void {
    const { requestBufferBytes, responseBufferBytes } = this.limits;
    this.requests.maxBytes = requestBufferBytes;
    this.responses.maxBytes = responseBufferBytes;
    this.streams.maxBytes = responseBufferBytes;
    this.responses.makeRoom();
    this.streams.makeRoom();
  }
}
