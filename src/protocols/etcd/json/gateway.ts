/** etcd's JSON gateway. It serves the etcd API handlers over HTTP/1.1, and streaming methods over WebSocket as well. */
import { INVALID_ARGUMENT, NOT_FOUND } from '../../../net/grpc/status.js';
import type { Calls } from '../../../server/call/calls.js';
import type { Dialect } from '../../../server/call/dialect.js';
import type { BidiHandler, Input, Running } from '../../../server/call/message-stream.js';
import { StreamingCall } from '../../../server/call/streaming-call.js';
import { UnaryCall } from '../../../server/call/unary-call.js';
import type { Handlers } from '../../../server/grpc/handlers.js';
import type { HttpHandler, HttpServer } from '../../../server/http/http-server.js';
import type { Message, Method } from '../../../wire/proto/schema.js';
import { otherEtcdError } from '../errors.js';
import type { Exchange } from './exchange.js';
import { sendFailure } from './failures.js';
import { gatewayPaths, gatewayPrefixes } from './gateway-paths.js';
import { SingleGatewayCall } from './gateway-transport.js';
import { HttpExchange, withBody } from './http-exchange.js';
import { JsonInput } from './json-input.js';
import { readMessage } from './json-read.js';
import { JsonStream } from './json-stream.js';
import { JsonError } from './json-value.js';

export class JsonGateway implements Handlers {
  /** @param origins the CORS origins that may call the gateway */
  constructor(
    private readonly side: HttpServer,
    private readonly calls: Calls,
    private readonly dialect: Dialect,
    origins: readonly string[] = [],
  ) {
    side.cors.allow(origins, [...gatewayPrefixes, '/version', '/health']);
    for (const prefix of gatewayPrefixes)
      side.routeUnknown(prefix, (response) => sendFailure(response, { code: NOT_FOUND, details: 'Not Found' }));
  }

  unary<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
    method: Method<Req, ReqOut, Res, ResOut>,
    onCall: (request: ReqOut, call: UnaryCall<Res>) => void,
  ): void {
    const { calls, dialect } = this;
    const { path, request, response } = method;
    const counts = calls.counts.of(method);
    this.serve(path, (httpRequest, httpResponse) => {
      const httpCall = new SingleGatewayCall(httpRequest, httpResponse, response, calls);
      withBody(httpRequest, httpResponse, calls.budgets, (text) => {
        const call = new UnaryCall<Res>(calls, dialect, httpCall, path, response, counts);
        call.serve(() => onCall(parseRequest(request, text, calls), call));
      });
    });
  }

  serverStream<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
    method: Method<Req, ReqOut, Res, ResOut>,
    onCall: (request: ReqOut, call: StreamingCall) => Running,
  ): void {
    this.serveStream(method.path, (exchange) =>
      exchange.readRequest((text) => {
        const call = this.open(exchange, method, exchange.input);
        call.run(() => {
          call.retain(text.length);
          return onCall(parseRequest(method.request, text, this.calls), call);
        });
      }),
    );
  }

  bidi<Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
    method: Method<Req, ReqOut, Res, ResOut>,
    onCall: (call: StreamingCall) => BidiHandler<ReqOut>,
  ): void {
    this.serveStream(method.path, (exchange) => {
      const { budgets, limits } = this.calls;
      const input = new JsonInput(exchange.input, budgets.requests);
      const call = this.open(exchange, method, input);
      call.run(() => {
        const conversation = onCall(call);
        input.listen({
          call,
          onText: (text) => conversation.onMessage(readMessage(method.request, text, limits.requestElements)),
          onHalfClose: () => conversation.onHalfClose(),
        });
        return conversation;
      });
    });
  }

  private serve(path: string, handler: HttpHandler): void {
    for (const httpPath of gatewayPaths(path)) this.side.route('POST', httpPath, handler);
  }

  private serveStream(path: string, onOpen: (exchange: Exchange) => void): void {
    this.serve(path, (request, response) => onOpen(new HttpExchange(request, response, this.calls.budgets)));
    for (const httpPath of gatewayPaths(path))
      this.side.routeWebSocket(httpPath, async (request, head) => {
        const { acceptWebSocket } = await import('./web-socket-exchange.js');
        acceptWebSocket(request, head, this.calls.budgets, onOpen);
      });
  }

  private open(exchange: Exchange, method: Method<never, object, never, object>, input: Input): StreamingCall {
    const { calls, dialect } = this;
    const stream = new JsonStream(exchange, dialect, method.response, calls.counts.of(method));
    return new StreamingCall(calls, dialect, exchange.transport, stream, input, method.path);
  }
}

/** Parses a request body that holds a single message. */
function parseRequest<Out extends object>(message: Message<never, Out>, text: string, { limits }: Calls): Out {
  try {
    return readMessage(message, text, limits.requestElements);
  } catch (thrown) {
    throw thrown instanceof JsonError ? otherEtcdError(INVALID_ARGUMENT, thrown.message) : thrown;
  }
}
