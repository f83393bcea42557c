import { need } from '../../../core/model/grant.js';
import { behind } from '../../../replica/membership/recovery-watch.js';
import { StreamingCall } from '../../../server/call/streaming-call.js';
import type { EventFeed } from './event-feed.js';
import { EventStream } from './event-stream.js';
import { jsonDialect } from './json-transport.js';
import type { RouteHandlers } from './router.js';

/** The caller of a stream of events sends nothing that could be held up. */
const noInput = { pause() {}, resume() {} };

export function eventRoutes(feed: EventFeed) {
  return {
    'GET /events': ({ calls, transport, path, input }) => {
      const [lastId] = transport.metadata.get('last-event-id');
      const call = new StreamingCall(calls, jsonDialect, transport, new EventStream(transport), noInput, path);
      call.run(() => {
        call.require(need.status);
        // It would tell of old changes as new ones, by the rights of that time.
        if (call.replica.isBehind) throw behind();
        return feed.add(call, lastId ? Number(lastId) : input.after);
      });
    },
  } satisfies Partial<RouteHandlers>;
}
