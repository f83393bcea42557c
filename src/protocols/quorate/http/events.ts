import type { Socket } from 'node:net';
import { QuorateError } from '../../../base/errors.js';
import { need } from '../../../core/model/grant.js';
import { catchingUpError } from '../../../replica/membership/recovery-watch.js';
import type { RetiringCall } from '../../../server/call/retirement.js';
import { StreamingCall } from '../../../server/call/streaming-call.js';
import type { EventFeed } from './event-feed.js';
import { EventStream } from './event-stream.js';
import { jsonDialect } from './json-transport.js';
import type { RouteHandlers } from './router.js';

/** Event stream clients send no data, so there is no input to pause. */
const noInput = { pause() {}, resume() {} };

/** A stream never ends by itself, so behind a balancer its reader would stay with a member that is cut off. */
class EventCall extends StreamingCall implements RetiringCall {
  onRetiring(sockets: ReadonlySet<Socket>): void {
    if (sockets.has(this.transport.socket))
      this.stop(new QuorateError('NO_QUORUM', 'this member is cut off from the cluster; connect again'));
  }
}

export function eventRoutes(feed: EventFeed) {
  return {
    'GET /events': ({ calls, transport, path, input }) => {
      const [lastId] = transport.metadata.get('last-event-id');
      const call = new EventCall(calls, jsonDialect, transport, new EventStream(transport), noInput, path);
      call.run(() => {
        call.require(need.status);
        // Reject the stream while this member is lagging, because it would report old changes as new and filter them by
        // outdated permissions.
        if (call.replica.isBehind) throw catchingUpError();
        call.countAsWatch();
        return feed.add(call, lastId ? Number(lastId) : input.after);
      });
    },
  } satisfies Partial<RouteHandlers>;
}
