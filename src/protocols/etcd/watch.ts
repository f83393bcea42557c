import { limits } from '../../base/limits.js';
import { catchingUpError } from '../../replica/membership/recovery-watch.js';
import type { Member } from '../../server/call/access.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import { watchService } from '../../wire/proto/gen/etcd.js';
import { LeaderMonitor, leaderGraceMs } from './watch-leader.js';
import { EtcdWatchStream } from './watch-stream.js';

export interface WatchTiming {
  /** How long a watch with progress_notify is idle before it gets a progress notification. */
  readonly progressMs: number;
  /** How long a member may be without a leader before it ends the streams that require one. */
  readonly leaderGraceMs: number;
}

/** etcd's defaults. */
const defaultTiming: WatchTiming = { progressMs: limits.etcdProgressMs, leaderGraceMs };

/** Implements the `etcdserverpb.Watch` service. */
export function serveWatch(table: Handlers, replica: Member, chosen: Partial<WatchTiming> = {}): void {
  const timing = { ...defaultTiming, ...chosen };
  const leaders = new LeaderMonitor(replica, timing.leaderGraceMs);
  table.bidi(watchService.watch, (call) => {
    call.caller.requireByParts();
    // Reject watches while this member is lagging, because it would report old changes as new. etcd clients retry on
    // another member.
    if (call.replica.isBehind) throw catchingUpError();
    return new EtcdWatchStream(call, timing.progressMs, leaders.watch(call));
  });
}
