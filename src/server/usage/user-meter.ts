import type { Principal } from '../../base/ids.js';
import { Rate } from './rate.js';
import { TokenBucket } from './token-bucket.js';

/** The usage of this member by one user, or by all anonymous callers together. */
export class UserMeter {
  watches = 0;
  /** The connections that count toward the quota. */
  connections = 0;
  /** The open connections on which the user has sent a request. */
  readonly usedConnections = new Set<{ forget(meter: UserMeter): void }>();
  readonly requests = new Rate();
  readonly writes = new Rate();
  readonly bucket = new TokenBucket();
  /** When a quota last rejected one of the user's requests. */
  rejectedAtMs = Number.NEGATIVE_INFINITY;
  /** Rejections are delayed until this time, and `delayedBytes` is the memory that they hold (see RejectionDelays). */
  nextRejectionAtMs = Number.NEGATIVE_INFINITY;
  delayedBytes = 0;

  /** @param user a user's ID, or ANONYMOUS */
  constructor(readonly user: Principal) {}
}
