import type { Complaints } from '../../base/complaints.js';
import type { Log } from '../../base/log.js';
import type { Calls } from '../../server/call/calls.js';
import type { KeepAliveBatcher } from '../../server/grpc/keep-alive.js';
import type { Directory } from './directory.js';
import type { Lists } from './lists.js';
import type { Pace } from './pace.js';
import type { VipPolicy } from './vip-policy.js';

/** What the handlers of a member and its links to peers share. */
export interface Context {
  readonly namespace: string;
  /** Undefined: there are no peers. See ownSid. */
  readonly sid: string | undefined;
  readonly calls: Calls;
  readonly directory: Directory;
  readonly vips: VipPolicy;
  readonly lists: Lists;
  readonly pace: Pace;
  readonly batcher: KeepAliveBatcher;
  readonly log: Log;
  readonly complaints: Complaints;
}
