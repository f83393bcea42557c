import type { StalledClient } from './clients.js';
import type { Member } from './member.js';

/** One way in which a client leaves data unread. */
export interface Scenario {
  /** An entry of servedStreams(). */
  readonly stream: string;
  readonly what: string;
  /** The most unread output that the member may hold, if it is more than a full queue and one message. */
  readonly maxBytes?: number | undefined;
  /** Opens the stream, and gives the member much more to send than it may hold. */
  stall(member: Member): Promise<StalledClient>;
}
