/** Methods that tests call, and what the server has seen of them. */
import type { SingleCall, StreamCall } from '../../../src/net/grpc/call.js';
import type { GrpcServer } from '../../../src/net/grpc/server.js';
import { OK } from '../../../src/net/grpc/status.js';

export class TestMethods {
  /** Calls of /test/Wait, which a test answers. */
  readonly waiting: { readonly request: Buffer; readonly call: SingleCall }[] = [];
  /** Calls of /test/Open and /test/Stream, which a test serves. */
  readonly streams: StreamCall[] = [];
  /** What calls of /test/Stream were told, in order. */
  readonly heard: string[] = [];
  /** How often a call was told that it is over. */
  over = 0;

  constructor(server: GrpcServer) {
    // Answers with the request.
    server.register('/test/Echo', { kind: 'unary', onCall: (request, call) => call.respond(null, request) });
    // Answers with so many bytes as the request says.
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
          onMessage: (message) => void this.heard.push(message.toString()),
          onEnd: () => void this.heard.push('end'),
        };
      },
    });
    // Sends back what comes, and ends with the caller.
    server.register('/test/Mirror', {
      kind: 'bidi',
      onCall: (call) => ({
        onMessage: (message) => call.send(message),
        onEnd: () => call.end({ code: OK, details: '' }),
      }),
    });
  }

  onClose(): void {
    this.over++;
  }
}
