/**
 * Serves Consul's HTTP API under /v1/ (docs/compatibility/consul.md), backed by the registry and key space that all
 * protocols share.
 */
import type { Log } from '../../base/log.js';

import type { Calls } from '../../server/call/calls.js';
import { KeepAliveBatcher } from '../../server/grpc/keep-alive.js';
import type { HttpServer } from '../../server/http/http-server.js';
import { agentEndpoints } from './agent/agent.js';
import { agentReadEndpoints } from './agent/agent-reads.js';
import { type AgentDns, hostEndpoints } from './agent/host-endpoints.js';
import { catalogEndpoints } from './catalog/catalog.js';
import { catalogWriteEndpoints } from './catalog/catalog-writes.js';
import { agentHealthEndpoints, healthEndpoints } from './catalog/health.js';
import type { NodeIndex } from './catalog/node-index.js';
import { ReportedChecks } from './checks/checks.js';
import { infoEndpoints } from './cluster/info.js';
import { operatorEndpoints, type Survey } from './cluster/operator.js';
import { eventEndpoints } from './events/events.js';
import { IgnoredInput } from './http/ignored-input.js';
import type { ConsulSettings } from './http/request.js';
import { importEndpoints } from './import/import-endpoint.js';
import { kvEndpoints } from './kv/kv.js';
import { Router } from './router.js';
import { sessionEndpoints } from './sessions/session.js';
import { txnEndpoints } from './txn/txn.js';

export function serveConsul(
  sides: readonly HttpServer[],
  calls: Calls,
  settings: ConsulSettings,
  survey: Survey,
  dns: AgentDns,
  nodes: NodeIndex,
  log: Log,
): void {
  const router = new Router(calls, settings, nodes, new IgnoredInput(log));
  router.add(infoEndpoints);
  const renewals = new KeepAliveBatcher(calls.replica);
  router.add(agentEndpoints(new ReportedChecks(renewals)));
  router.add(hostEndpoints(renewals, dns));
  router.add(agentReadEndpoints);
  router.add(catalogEndpoints);
  router.add(catalogWriteEndpoints);
  router.add(healthEndpoints);
  router.add(agentHealthEndpoints);
  router.add(importEndpoints);
  router.add(kvEndpoints);
  router.add(sessionEndpoints);
  router.add(txnEndpoints);
  router.add(eventEndpoints);
  router.add(operatorEndpoints(survey));
  for (const side of sides) router.serve(side);
}

export type { ConsulSettings };
