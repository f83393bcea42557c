/** A line of the table: a method or route, a request to it, and what that needs. */
import { request as httpRequest } from 'node:http';
import { inspect } from 'node:util';
import { Metadata, type ServiceError } from '@grpc/grpc-js';
import type { Method } from '../../../../src/wire/proto/schema.js';
import type { Api } from '../../api-client.js';

/** Grants, all of them; or that any user may, or everybody. */
export type Needs = readonly string[] | 'a name' | 'nothing';

/** What has come of a request so far. */
export interface Exchange {
  /** Undefined: no answer yet. `ok`, `denied`, or another failure. */
  outcome?: string;
  cancel(): void;
}

export interface World {
  readonly api: Api;
  /** Of Consul's API. */
  readonly session: string;
}

export interface Row {
  readonly route: string;
  /** Tells rows of one route apart. */
  readonly variant?: string;
  readonly needs: Needs;
  /** What it is answered when it is allowed, if that is a failure. */
  readonly fails?: RegExp;
  /** It goes on after its first answer. */
  readonly streams?: true;
  /** It lists what the caller may see, so any name of that kind is enough. */
  readonly lists?: true;
  /** Without the permission it returns an empty list with this status and body, and no error. */
  readonly empty?: string;
  send(world: World, secret: string | undefined): Exchange;
}

export type Options = Pick<Row, 'variant' | 'fails' | 'streams' | 'lists' | 'empty'>;

/** As the protocols say it: in statuses, and in messages of streams that go on. */
const denial = /permission.denied|user name is empty|INVALID_TOKEN/i;

export function grpc<Req extends object>(
  method: Method<Req, object, object, object>,
  needs: Needs,
  request: Req,
  options: Options = {},
): Row {
  return {
    route: method.path,
    needs,
    ...options,
    send({ api }, secret) {
      const metadata = new Metadata();
      if (secret) metadata.set('authorization', `Bearer ${secret}`);
      const stream = api.client.bidi(method, metadata);
      const exchange: Exchange = { cancel: () => stream.cancel() };
      stream.on('data', (message) => {
        exchange.outcome = denial.test(inspect(message)) ? 'denied' : 'ok';
      });
      stream.on('error', ({ code, details }: ServiceError) => {
        exchange.outcome = code === 7 || code === 16 || denial.test(details) ? 'denied' : details;
      });
      stream.write(request);
      if (!method.requestStream) stream.end();
      return exchange;
    },
  };
}

export interface HttpOptions extends Options {
  /** Where it differs from the route's. */
  readonly url?: string;
  readonly body?: string;
  readonly header?: string;
}

/** @param route `METHOD path`; `SESSION` in the URL stands for that of the world */
export function http(route: string, needs: Needs, { url, body, header, ...options }: HttpOptions = {}): Row {
  const [method, path = ''] = route.split(' ');
  return {
    route,
    needs,
    ...options,
    send({ api, session }, secret) {
      const headers = secret ? (header ? { [header]: secret } : { authorization: `Bearer ${secret}` }) : {};
      const target = `http://127.0.0.1:${api.server.port}${(url ?? path).replace('SESSION', session)}`;
      const request = httpRequest(target, { method, headers, agent: false }, (response) => {
        const { statusCode: status = 0 } = response;
        let text = '';
        const judge = (chunk = '') => {
          text += chunk;
          const isDenied =
            status === 401 || status === 403 || denial.test(text) || `${status} ${text}` === options.empty;
          exchange.outcome = isDenied ? 'denied' : status === 200 || status === 204 ? 'ok' : `${status} ${text}`;
        };
        response.on('data', judge).on('end', judge);
      });
      const exchange: Exchange = { cancel: () => request.destroy() };
      request.on('error', ({ message }) => {
        exchange.outcome ??= message;
      });
      if (body) request.setHeader('content-length', Buffer.byteLength(body));
      request.end(body);
      return exchange;
    },
  };
}
