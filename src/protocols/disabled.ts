/**
 * Responses for disabled protocols. The HTTP status is 501, because to Consul's and Eureka's clients a 404 means that a
 * key or an instance is gone.
 */
import type { Socket } from 'node:net';
import { limits } from '../base/limits.js';
import { disabledMessage, exportHeader, type OptionalProtocol } from '../base/optional-protocols.js';
import type { ThrottledLog } from '../base/throttled-log.js';
import type { Method } from '../net/grpc/call.js';
import type { GrpcServer } from '../net/grpc/server.js';
import { UNIMPLEMENTED } from '../net/grpc/status.js';
import type { HttpServer } from '../server/http/http-server.js';
import { sendText } from '../server/http/responses.js';
import { authService, kvService } from '../wire/proto/gen/etcd.js';
import { consolePaths } from './console/console.js';
import { sendFailure } from './etcd/json/failures.js';
import { gatewayPrefixes } from './etcd/json/gateway-paths.js';

const etcdStatus = { code: UNIMPLEMENTED, details: disabledMessage('etcd') };
const exportPaths = [kvService.range.path, authService.authenticate.path];

export function rejectPrefix(side: HttpServer, prefix: string, protocol: OptionalProtocol): void {
  side.routeUnknown(prefix, (response) => sendText(response, 501, `${disabledMessage(protocol)}\n`));
}

export function rejectConsole(side: HttpServer): void {
  for (const path of consolePaths)
    for (const method of ['GET', 'HEAD'] as const)
      side.route(method, path, (_request, response) => sendText(response, 501, `${disabledMessage('console')}\n`));
}

export function rejectEtcdGateway(side: HttpServer): void {
  for (const prefix of gatewayPrefixes) side.routeUnknown(prefix, (response) => sendFailure(response, etcdStatus));
}

/**
 * Wraps a gRPC server so that every etcd method is replaced with a rejection. See exportHeader for the one exception.
 */
export function rejectingEtcd(server: GrpcServer): Pick<GrpcServer, 'register'> {
  return {
    register(path, method) {
      if (method.kind !== 'unary' || !exportPaths.includes(path)) {
        server.register(path, rejection);
        return;
      }
      server.register(path, {
        kind: 'unary',
        onCall: (request, call) =>
          call.metadata.get(exportHeader).length > 0 ? method.onCall(request, call) : call.respond(etcdStatus),
      });
    },
  };
}

/** Registered as a bidirectional method, so that it can respond before the request has arrived. */
const rejection: Method = {
  kind: 'bidi',
  onCall(call) {
    call.end(etcdStatus);
    return { onMessage() {}, onEnd() {} };
  },
};

/**
 * Rejects a ZooKeeper connection. A four-letter word gets the reason as its reply. The handshake has no error response,
 * so the reason is logged.
 */
export function rejectZooKeeper(socket: Socket, throttledLog: ThrottledLog): void {
  const message = disabledMessage('zookeeper');
  const first: unknown = socket.read();
  const isHandshake = Buffer.isBuffer(first) && first[0] === 0;
  if (isHandshake)
    throttledLog.warn('zookeeper', { caller: socket.remoteAddress }, `rejected a connection: ${message}`);
  socket.resume().end(isHandshake ? '' : `${message}\n`);
  const timer = setTimeout(() => socket.destroy(), limits.firstBytesMs).unref();
  socket.on('close', () => clearTimeout(timer));
}
