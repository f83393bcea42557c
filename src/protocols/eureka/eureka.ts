/** Serves Eureka's REST API under /eureka (docs/compatibility/eureka.md), backed by one namespace of the registry. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Key } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { prefixRange } from '../../base/ranges.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import { SERVICE_ROOT } from '../../core/model/registry-keys.js';
import { targetOf } from '../../net/http/target.js';
import type { Calls } from '../../server/call/calls.js';
import { KeepAliveBatcher } from '../../server/grpc/keep-alive.js';
import { HttpCall } from '../../server/http/http-call.js';
import type { HttpMethod, HttpServer } from '../../server/http/http-server.js';
import { sendText } from '../../server/http/responses.js';
import { Routes } from '../../server/http/routes.js';
import type { ServiceIndex } from '../../server/registry/service-index.js';
import { BatchWindow } from './batch-window.js';
import type { Context } from './context.js';
import { Directory } from './directory.js';
import { ownSid } from './instance-info.js';
import { Lists } from './lists.js';
import { onBatch } from './peers/batch.js';
import { PeerLink } from './peers/peer-link.js';
import { onInstance, onInstanceById, onList } from './reads.js';
import { dialect, EurekaRequest, heartbeatDialect, tooLarge } from './request.js';
import { VipPolicy } from './vip-policy.js';
import { onCancel, onEndStatusOverride, onHeartbeat, onMetadata, onRegister, onStatusOverride } from './writes.js';

export interface EurekaSettings {
  readonly namespace: string;
  /** Service URLs of the Eureka servers to replicate with. They may contain passwords. */
  readonly peers: readonly string[];
}

type Endpoint = readonly [
  method: HttpMethod,
  path: string,
  handler: (request: EurekaRequest, context: Context) => void,
  bodyBytes?: number,
];

export const eurekaEndpoints: readonly Endpoint[] = [
  ['PUT', '/eureka/apps/{app}/{id}', onHeartbeat],
  ['GET', '/eureka/apps/{app}/{id}', onInstance],
  ['DELETE', '/eureka/apps/{app}/{id}', onCancel],
  ['POST', '/eureka/apps/{app}', onRegister, limits.eurekaBodyBytes],
  ['PUT', '/eureka/apps/{app}/{id}/status', onStatusOverride],
  ['DELETE', '/eureka/apps/{app}/{id}/status', onEndStatusOverride],
  ['PUT', '/eureka/apps/{app}/{id}/metadata', onMetadata],
  ['GET', '/eureka/apps', (request, context) => onList('all', request, context)],
  // `/eureka/apps/delta` is served by this route too, because a dedicated route would prevent an application named
  // "delta" from registering.
  [
    'GET',
    '/eureka/apps/{app}',
    (request, context) => onList(request.call.values.app === 'delta' ? 'delta' : 'app', request, context),
  ],
  ['GET', '/eureka/vips/{address}', (request, context) => onList('vipAddress', request, context)],
  ['GET', '/eureka/svips/{address}', (request, context) => onList('secureVipAddress', request, context)],
  ['GET', '/eureka/instances/{id}', onInstanceById],
  ['POST', '/eureka/peerreplication/batch', onBatch, limits.httpBodyBytes],
];

export class Eureka {
  private readonly routes = new Routes<Endpoint>();
  private readonly context: Context;
  private readonly links: readonly PeerLink[];

  constructor(calls: Calls, instances: ServiceIndex, log: Log, { namespace, peers }: EurekaSettings) {
    const { replica } = calls;
    const sid = peers.length > 0 ? ownSid(replica.clusterId) : undefined;
    const vips = new VipPolicy(replica, namespace);
    const directory = new Directory(instances, namespace, vips);
    // A traffic split in the settings changes the delta too.
    const sources = [directory.prefix, `${SERVICE_ROOT}${namespace}/` as Key].map(prefixRange);
    const lists = new Lists(directory, sid, () =>
      Math.max(...sources.map((range) => replica.machine.lastChange(range))),
    );
    const batcher = new KeepAliveBatcher(replica);
    this.context = {
      namespace,
      sid,
      calls,
      directory,
      vips,
      lists,
      batcher,
      pace: new BatchWindow(),
      log,
      throttledLog: new ThrottledLog(log),
    };
    this.links = peers.map((url) => new PeerLink(url, this.context));
    for (const endpoint of eurekaEndpoints) this.routes.add(endpoint[0], endpoint[1], endpoint);
  }

  start(side: HttpServer): void {
    for (const method of new Set(eurekaEndpoints.map(([method]) => method)))
      side.route(method, '/eureka/{path...}', (request, response) => this.onRequest(method, request, response));
    for (const link of this.links) link.start();
  }

  stop(): void {
    for (const link of this.links) link.stop();
    this.context.directory.feed.stop();
  }

  private onRequest(method: HttpMethod, request: IncomingMessage, response: ServerResponse): void {
    const found = this.routes.find(method, normalizePath(targetOf(request).path));
    if (found.kind === 'handler') {
      const [, path, handler, bodyBytes] = found.handler;
      const { context } = this;
      const ownDialect = handler === onHeartbeat ? heartbeatDialect : dialect;
      const call = new HttpCall(context.calls, request, response, path, found.values, ownDialect);
      const serve = (body?: Buffer) => handler(new EurekaRequest(call, body, bodyBytes), context);
      if (bodyBytes === undefined) call.serve(serve);
      else call.serveWithBody(bodyBytes, () => tooLarge(bodyBytes), serve);
    } else if (found.kind === 'otherMethods') {
      response.setHeader('allow', found.methods.join(', '));
      sendText(response, 405, 'Method Not Allowed\n');
    } else sendText(response, 404, '');
  }
}

/**
 * Normalizes a request path. Netflix uses the base /eureka/v2/ and Spring uses /eureka/, and clients add extra or
 * trailing slashes.
 */
function normalizePath(path: string): string {
  return path
    .replace(/\/{2,}/g, '/')
    .replace(/^\/eureka\/v2\//, '/eureka/')
    .replace(/\/$/, '');
}
