/** Binds a handler to each route in the route table. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { QuorateError } from '../../../base/errors.js';
import type { Access } from '../../../server/call/access.js';
import type { Calls } from '../../../server/call/calls.js';
import { UnaryCall } from '../../../server/call/unary-call.js';
import { type HttpCall, HttpHandlers } from '../../../server/http/http-call.js';
import type { HttpServer } from '../../../server/http/http-server.js';
import type { PathParams } from '../../../server/http/routes.js';
import { encodeJson } from '../../../server/peer-query/queries.js';
import type { Input } from '../../../wire/http/routes.js';
import { type Output, partsOf, type RouteName, routeNames } from '../../../wire/http/routes.js';
import type { Method } from '../../../wire/proto/schema.js';
import { readInput } from './input.js';
import { errorResponse, JsonTransport, jsonDialect } from './json-transport.js';

/** The context of one request. */
export interface Exchange<In> {
  readonly calls: Calls;
  readonly transport: JsonTransport;
  /** The route's path pattern. */
  readonly path: string;
  readonly input: In;
}

export type Handler<In, Out> = (exchange: Exchange<In>, encode: (output: Out) => Buffer) => void;

/** A `plain` handler parses the query and writes the response itself. */
export type RouteHandlers = {
  readonly [Name in RouteName]: Handler<Input<Name>, Output<Name>> | { readonly plain: (call: HttpCall) => void };
};

/** Creates a handler for a route that has no gRPC equivalent. */
export function json<In, Out extends object>(
  onCall: (input: In, call: UnaryCall<Out>, transport: JsonTransport) => void,
): Handler<In, Out> {
  return ({ calls, transport, path, input }, encode) => {
    const call = new UnaryCall<Out>(calls, jsonDialect, transport, path, { encode });
    call.serve(() => onCall(input, call, transport));
  };
}

/**
 * Creates a handler that delegates to a native RPC handler. The request and response are round-tripped through their
 * protobuf codecs to fill in defaults.
 */
export function native<In, Out, Req extends object, ReqOut extends object, Res extends object, ResOut extends object>(
  { path, request, response }: Method<Req, ReqOut, Res, ResOut>,
  onCall: NoInfer<(request: ReqOut, call: UnaryCall<Res>) => void>,
  requestOf: (input: In, call: Access) => NoInfer<Req>,
  outputOf: (response: ResOut, transport: JsonTransport) => NoInfer<Out>,
): Handler<In, Out> {
  return (exchange, encode) =>
    json<In, Res>((input, call) => call.handle(path, request.decode(request.encode(requestOf(input, call))), onCall))(
      exchange,
      (message) => encode(outputOf(response.decode(response.encode(message)), exchange.transport)),
    );
}

export function bindRoutes(side: HttpServer, calls: Calls, handlers: RouteHandlers): void {
  for (const name of routeNames) bind(side, calls, name, handlers[name]);
}

function bind<Name extends RouteName>(side: HttpServer, calls: Calls, name: Name, handler: RouteHandlers[Name]): void {
  const { method, path } = partsOf(name);
  if (typeof handler !== 'function') {
    new HttpHandlers(side, calls, errorResponse).get(path, handler.plain);
    return;
  }
  const serve = async (request: IncomingMessage, response: ServerResponse, values: PathParams): Promise<void> => {
    const transport = new JsonTransport(request, response, calls);
    try {
      if (side.originCheck.isLinkedFromElsewhere(request))
        throw new QuorateError('PERMISSION_DENIED', 'cross-site links may point to the console, but not to its API');
      transport.checkCsrf();
      handler(
        { calls, transport, path, input: await readInput(name, request, values, calls.budgets.requests) },
        encodeJson,
      );
    } catch (thrown) {
      transport.reject(calls.errorOf(thrown, path));
    }
  };
  side.route(method, path, serve);
}
