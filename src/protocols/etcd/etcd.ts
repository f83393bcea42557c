/** Serves the etcd API (docs/compatibility/etcd.md) over gRPC and through the JSON gateway. */
import type { GrpcServer } from '../../net/grpc/server.js';
import type { Calls } from '../../server/call/calls.js';
import { type Handlers, HandlerTable } from '../../server/grpc/handlers.js';
import type { HttpServer } from '../../server/http/http-server.js';
import { serveAuth } from './auth.js';
import { serveEtcdCluster } from './cluster.js';
import { etcdDialect } from './dialect.js';
import { serveElection } from './election.js';
import { JsonGateway } from './json/gateway.js';
import { serveKv } from './kv.js';
import { LeaderRequired } from './leader-required.js';
import { serveLease } from './lease.js';
import { serveLock } from './lock.js';
import { serveMaintenance } from './maintenance.js';
import { serveWatch, type WatchTiming } from './watch.js';

export interface EtcdSettings extends Partial<WatchTiming> {
  /** The CORS origins that may call the gateway. */
  readonly origins?: readonly string[];
  readonly timesCalls?: boolean;
}

export function serveEtcd(server: Pick<GrpcServer, 'register'>, calls: Calls, settings?: EtcdSettings): void {
  addServices(new HandlerTable(server, calls, etcdDialect), calls, settings);
}

export function serveEtcdGateway(http: HttpServer, calls: Calls, settings?: EtcdSettings): void {
  const dialect = { ...etcdDialect, maxResponseBytes: calls.limits.gatewayResponseBytes };
  addServices(new JsonGateway(http, calls, dialect, settings?.origins), calls, settings);
}

function addServices(handlers: Handlers, { replica }: Calls, settings: EtcdSettings | undefined): void {
  const table = new LeaderRequired(handlers);
  serveKv(table);
  serveWatch(table, replica, settings);
  serveLease(table, replica);
  serveLock(table);
  serveElection(table, replica);
  serveEtcdCluster(table);
  serveMaintenance(table);
  serveAuth(table);
}
