import type { UnaryCall } from '../../server/call/unary-call.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import type { Method } from '../../wire/proto/schema.js';
import { checkLeader } from './watch-leader.js';

/**
 * Rejects unary calls that require a leader when there is none. Streams enforce this themselves for their entire
 * lifetime.
 */
export class LeaderRequired implements Handlers {
  readonly serverStream: Handlers['serverStream'];
  readonly bidi: Handlers['bidi'];

  constructor(private readonly table: Handlers) {
    this.serverStream = table.serverStream.bind(table);
    this.bidi = table.bidi.bind(table);
  }

  unary<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
    method: Method<Req, ReqOut, Res, ResOut>,
    onCall: (request: ReqOut, call: UnaryCall<Res>) => void,
  ): void {
    this.table.unary(method, (request, call) => {
      checkLeader(call);
      onCall(request, call);
    });
  }
}
