/** Binds typed handlers to the methods of a gRPC server. */

import type { RequiredPermission } from '../../core/model/grant.js';
import type { RequestStreamHandler, StreamCall } from '../../net/grpc/call.js';
import type { GrpcServer } from '../../net/grpc/server.js';
import type { Method } from '../../wire/proto/schema.js';
import type { Calls } from '../call/calls.js';
import { type Dialect, nativeDialect } from '../call/dialect.js';
import { type BidiHandler, GrpcMessageStream, type Running } from '../call/message-stream.js';
import { StreamingCall } from '../call/streaming-call.js';
import { UnaryCall } from '../call/unary-call.js';

/** The interface through which a service registers its handlers. */
export interface Handlers {
  unary<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
    method: Method<Req, ReqOut, Res, ResOut>,
    onCall: (request: ReqOut, call: UnaryCall<Res>) => void,
  ): void;

  serverStream<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
    method: Method<Req, ReqOut, Res, ResOut>,
    onCall: (request: ReqOut, call: StreamingCall) => Running,
  ): void;

  bidi<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
    method: Method<Req, ReqOut, Res, ResOut>,
    onCall: (call: StreamingCall) => BidiHandler<ReqOut>,
  ): void;
}

/** Wraps a handler in a permission check. See Call.ifAllowed. */
export function withPermission<Req, Res extends object>(
  need: RequiredPermission,
  onCall: (request: Req, call: UnaryCall<Res>) => void,
): typeof onCall {
  return (request, call) => call.ifAllowed(need, () => onCall(request, call));
}

/** Registers handlers on a gRPC server. */
export class HandlerTable implements Handlers {
  constructor(
    private readonly server: Pick<GrpcServer, 'register'>,
    private readonly calls: Calls,
    private readonly dialect: Dialect = nativeDialect,
  ) {}

  unary<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
    method: Method<Req, ReqOut, Res, ResOut>,
    onCall: (request: ReqOut, call: UnaryCall<Res>) => void,
  ): void {
    const { calls, dialect } = this;
    const { path, request, response } = method;
    const counts = calls.counts.of(method);
    this.server.register(path, {
      kind: 'unary',
      onCall(bytes, grpcCall) {
        const call = new UnaryCall<Res>(calls, dialect, grpcCall, path, response, counts);
        call.serve(() => call.handle(path, request.decode(bytes, calls.limits.requestElements), onCall));
      },
    });
  }

  serverStream<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
    method: Method<Req, ReqOut, Res, ResOut>,
    onCall: (request: ReqOut, call: StreamingCall) => Running,
  ): void {
    const { path, request } = method;
    this.server.register(path, {
      kind: 'serverStream',
      onCall: (bytes, grpcCall) => {
        const call = this.open(grpcCall, method);
        call.run(() => onCall(request.decode(bytes, this.calls.limits.requestElements), call));
      },
    });
  }

  bidi<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
    method: Method<Req, ReqOut, Res, ResOut>,
    onCall: (call: StreamingCall) => BidiHandler<ReqOut>,
  ): void {
    const { path, request } = method;
    this.server.register(path, {
      kind: 'bidi',
      onCall: (grpcCall) => {
        const call = this.open(grpcCall, method);
        let handler: BidiHandler<ReqOut> | undefined;
        call.run(() => {
          handler = onCall(call);
          return handler;
        });
        return requestsOf(
          call,
          (bytes) => request.decode(bytes, this.calls.limits.requestElements),
          () => handler,
        );
      },
    });
  }

  private open(grpcCall: StreamCall, method: Method<never, object, never, object>): StreamingCall {
    const { calls, dialect } = this;
    const stream = new GrpcMessageStream(grpcCall, dialect, calls.counts.of(method));
    return new StreamingCall(calls, dialect, grpcCall, stream, grpcCall, method.path);
  }
}

/**
 * Decodes a stream's requests and passes them to its handler.
 * @param handler returns undefined if the RPC was rejected and the stream has ended
 */
function requestsOf<ReqOut extends object>(
  call: StreamingCall,
  decode: (bytes: Buffer) => ReqOut,
  handler: () => BidiHandler<ReqOut> | undefined,
): RequestStreamHandler {
  return {
    onMessage: (bytes) => call.attempt(() => handler()?.onMessage(decode(bytes))),
    onEnd: () => call.attempt(() => handler()?.onHalfClose()),
  };
}
