/** The test service's methods, and a record of the calls they received. */
import type { SingleCall, StreamCall } from '../../../src/net/grpc/call.js';
import type { GrpcServer } from '../../../src/net/grpc/server.js';
import { OK } from '../../../src/net/grpc/status.js';

export class TestMethods {
  /** Pending calls of /test/Wait, which the test responds to. */
  readonly waiting: { readonly request: Buffer; readonly call: SingleCall }[] = [];
  /** Calls of /test/Open and /test/Stream, which the test drives. */
  readonly streams: StreamCall[] = [];
  /** The messages that /test/Stream received, in order. */
  readonly received: string[] = [];
  /** The number of onClose notifications. */
  closed = 0;

  constructor(server: GrpcServer) {
    // Echoes the request.
    server.register('/test/Echo', { kind: 'unary', onCall: (request, call) => call.respond(null, request) });
    // Responds with the number of bytes given in the request.
    server.register('/test/Bytes', {
      kind: 'unary',
      onCall: (request, call) => call.respond(null, Buffer.alloc(Number(request.toString()), 1)),
    });
    server.register('/test/Wait', {
      kind: 'unary',
      onCall: (request, call) => {
        call.onClose(this);
        this.waiting.push({ request, call });
      },
    });
    server.register('/test/Fail', {
      kind: 'unary',
      onCall: (request, call) => call.respond({ code: 9, details: request.toString() }),
    });
    server.register('/test/Throw', {
      kind: 'unary',
      onCall: () => {
        throw new Error('a slip');
      },
    });
    server.register('/test/Open', {
      kind: 'serverStream',
      onCall: (_request, call) => {
        call.onClose(this);
        this.streams.push(call);
      },
    });
    server.register('/test/Stream', {
      kind: 'bidi',
      onCall: (call) => {
        call.onClose(this);
        this.streams.push(call);
        return {
          onMessage: (message) => void this.received.push(message.toString()),
          onEnd: () => void this.received.push('end'),
        };
      },
    });
    // Echoes each message and ends when the client does.
    server.register('/test/Mirror', {
      kind: 'bidi',
      onCall: (call) => ({
        onMessage: (message) => call.send(message),
        onEnd: () => call.end({ code: OK, details: '' }),
      }),
    });
  }

  onClose(): void {
    this.closed++;
  }
}
