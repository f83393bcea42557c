/** Makes `node:http` and grpc-js servers listen and close in the same way. */
import { once } from 'node:events';
import type { Server as HttpServer } from 'node:http';
import { Server as NetServer } from 'node:net';
import { experimental, Server, ServerCredentials, type ServerInterceptor } from '@grpc/grpc-js';
import { afterUnref } from '../../base/async/timers.js';
import { type Address, formatAddress } from '../../base/settings/address.js';
import type { CallOptions } from '../options.js';
import { idleMs } from './http-traffic.js';

/** The parts of a grpc-js `Server` that `serve` needs. */
export type GrpcServer = Pick<Server, 'bindAsync' | 'tryShutdown' | 'forceShutdown'>;

/** Options for `serve`. */
export interface ServeOptions extends CallOptions {
  /** The credentials of a gRPC server. The default is plain text. */
  readonly credentials?: ServerCredentials | undefined;
}

export interface Listener {
  /** Stops listening, and resolves once the open connections have ended. */
  close(): Promise<void>;
  /** Also ends the open connections. */
  destroy(): void;
}

export function isHttpServer(server: unknown): server is HttpServer {
  return typeof Object(server).closeAllConnections === 'function';
}

export function isGrpcServer(server: unknown): server is GrpcServer {
  return typeof Object(server).bindAsync === 'function';
}

export async function listenHttp(server: HttpServer, { host, port }: Address): Promise<Listener> {
  await once(server.listen({ host, port }), 'listening');
  return {
    close: () =>
      new Promise((resolve) => {
        // In Node.js 26, an HTTP server's own close() also drops a connection whose first request is on its way.
        NetServer.prototype.close.call(server, () => resolve());
        afterUnref(idleMs, () => server.closeIdleConnections());
      }),
    destroy: () => server.close().closeAllConnections(),
  };
}

/** @param interceptor Added to the server's own, if given. */
export async function listenGrpc(
  server: GrpcServer,
  address: Address,
  credentials: ServerCredentials | undefined,
  interceptor: ServerInterceptor | undefined,
): Promise<Listener> {
  // A server accepts only the credentials of its own copy of grpc-js.
  if (!(server instanceof Server) && (!credentials || interceptor))
    throw new Error(
      'this server is from another copy of @grpc/grpc-js than the client uses: run "npm dedupe", or create it with ' +
        '{ interceptors: [service.interceptor] } and pass { credentials } to serve()',
    );
  const plain = credentials ?? ServerCredentials.createInsecure();
  const counting = interceptor ? experimental.createServerCredentialsWithInterceptors(plain, [interceptor]) : plain;
  await new Promise<void>((resolve, reject) =>
    server.bindAsync(formatAddress(address), counting, (error) => (error ? reject(error) : resolve())),
  );
  return {
    close: () => new Promise((resolve) => server.tryShutdown(() => resolve())),
    destroy: () => server.forceShutdown(),
  };
}
