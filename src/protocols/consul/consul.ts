/**
 * Serves Consul's HTTP API under /v1/ (docs/compatibility/consul.md), backed by the registry and key space that all
 * protocols share.
 */
import type { Log } from '../../base/log.js';

import type { Calls } from '../../server/call/calls.js';
import { KeepAliveBatcher } from '../../server/grpc/keep-alive.js';
import type { HttpServer } from '../../server/http/http-server.js';
import { agentEndpoints } from './agent.js';
import { agentReadEndpoints } from './agent-reads.js';
import { catalogEndpoints } from './catalog.js';
import { catalogWriteEndpoints } from './catalog-writes.js';
import { ReportedChecks } from './checks.js';
import { eventEndpoints } from './events.js';
import { agentHealthEndpoints, healthEndpoints } from './health.js';
import { type AgentDns, hostEndpoints } from './host-endpoints.js';
import { IgnoredInput } from './ignored-input.js';
import { importEndpoints } from './import-endpoint.js';
import { infoEndpoints } from './info.js';
import { kvEndpoints } from './kv.js';
import { operatorEndpoints, type Survey } from './operator.js';
import type { ConsulSettings } from './request.js';
import { Router } from './router.js';
import { sessionEndpoints } from './session.js';
import { txnEndpoints } from './txn.js';

export function serveConsul(
  sides: readonly HttpServer[],
  calls: Calls,
  settings: ConsulSettings,
  survey: Survey,
  dns: AgentDns,
  log: Log,
): void {
  const router = new Router(calls, settings, new IgnoredInput(log));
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
