import type { Log } from '../../base/log.js';
import type { ThrottledLog } from '../../base/throttled-log.js';
import type { Calls } from '../../server/call/calls.js';
import type { KeepAliveBatcher } from '../../server/grpc/keep-alive.js';
import type { BatchWindow } from './batch-window.js';
import type { Directory } from './directory.js';
import type { Lists } from './lists.js';
import type { VipPolicy } from './vip-policy.js';

/** State shared by a member's Eureka handlers and its peer replication links. */
export interface Context {
  readonly namespace: string;
  /**
   * This cluster's marker in the `sid` field of instances (see ownSid). Undefined if no Eureka peers are configured.
   */
  readonly sid: string | undefined;
  readonly calls: Calls;
  readonly directory: Directory;
  readonly vips: VipPolicy;
  readonly lists: Lists;
  readonly pace: BatchWindow;
  readonly batcher: KeepAliveBatcher;
  readonly log: Log;
  readonly throttledLog: ThrottledLog;
}
