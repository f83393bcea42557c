import { jsonList } from '../../../base/json/json-pieces.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import { type AgentRecord, nodeKey, nodeMaintenance } from '../../../core/model/agent-record.js';
import { instancePermission } from '../../../core/model/instance-permission.js';
import { consulError } from '../../../foreign/consul/error.js';
import { ownServices } from '../agent/agent-reads.js';
import type { ConsulRequest } from '../http/request.js';
import { filterIn } from '../queries/filter.js';
import type { Endpoints } from '../router.js';
import { jsonIfSelected, listInstances, matchingInstances, nodeFilterIn } from './catalog.js';
import { serveNode } from './node-reading.js';
import { type Located, serveNodes, serveServices } from './reading.js';
import { serviceNamed, someService } from './service-permissions.js';
import {
  agentServiceJson,
  byNodeAndCheck,
  type CheckView,
  checkJson,
  checksFor,
  checkText,
  isPassing,
  type NodeView,
  nodeJson,
  nodeOfVersion,
  serviceJson,
  serviceMaintenance,
} from './views.js';

export const healthEndpoints: Endpoints = {
  'health/service/': { GET: onService },
  'health/checks/': { GET: onChecks },
  'health/node/': { GET: onNode },
  'health/state/': { GET: onState },
};

/** Agent health endpoints, for load balancers that only check the HTTP status code. */
export const agentHealthEndpoints: Endpoints = {
  'agent/health/service/name/': {
    GET: (request) => onAgentHealth(request, ({ name }) => name === request.name, false),
  },
  'agent/health/service/id/': { GET: (request) => onAgentHealth(request, ({ id }) => id === request.name, true) },
};

const bySeverity = ['passing', 'warning', 'critical', 'maintenance'] as const;
const statusCodes = { passing: 200, warning: 429, critical: 503, maintenance: 503 } as const;
const unknownService = { AggregatedStatus: 'critical', Service: null, Checks: null };
type Aggregated = (typeof bySeverity)[number];

function onAgentHealth(request: ConsulRequest, matches: (agent: AgentRecord) => boolean, isOne: boolean): void {
  const { call } = request;
  call.caller.requireAtLeast(someService('read'));
  call.readAt(undefined, (machine) => {
    const version = currentVersion(machine, nodeKey(request.clientHost.node));
    const ofNode = version ? nodeOfVersion(version).checks : [];
    // Services in several namespaces may have this name.
    const found = ownServices(request).filter(
      ({ agent, key }) => matches(agent) && (isOne || call.permissions.allows(instancePermission('read', key))),
    );
    call.require(...found.map(({ key }) => instancePermission('read', key)));
    if (!isOne && found.length === 0) call.require(serviceNamed(request, 'read', request.name));
    const items = found.map((service) => {
      const checks = [...ofNode.filter(({ id }) => id !== 'serfHealth'), ...service.checks];
      const { datacenter } = request.settings;
      return {
        AggregatedStatus: aggregated(checks),
        Service: agentServiceJson(service, datacenter),
        // Agent endpoints report no catalog indexes, as in Consul.
        Checks: checks.map((check) => checkJson({ ...check, createIndex: 0, modifyIndex: 0 })),
      };
    });
    const worst = items.reduce<Aggregated>(
      (a, { AggregatedStatus: b }) => (bySeverity.indexOf(b) > bySeverity.indexOf(a) ? b : a),
      'passing',
    );
    const status = items.length === 0 ? 404 : statusCodes[worst];
    if (request.text('format') === 'text' || request.call.metadata.get('accept')[0] === 'text/plain') {
      const headers = { 'content-type': 'text/plain' };
      request.call.reply({ status, headers, body: items.length === 0 ? 'critical' : worst });
    } else request.replyText(JSON.stringify(isOne ? (items[0] ?? unknownService) : items), {}, status);
  });
}

function aggregated(checks: readonly CheckView[]): Aggregated {
  if (checks.some(({ id }) => id === nodeMaintenance || id.startsWith(`${serviceMaintenance}:`))) return 'maintenance';
  return bySeverity.findLast((status) => checks.some((check) => check.status === status)) ?? 'passing';
}

function onService(request: ConsulRequest): void {
  const name = request.nameOf('service');
  const { datacenter } = request.settings;
  const onlyPassing = request.isTrue('passing');
  const filter = filterIn(request);
  serveServices(request, name, (located) =>
    listInstances(request, located, ({ node, service }) => {
      // Spring Cloud Consul calls every listed instance by default, so its caches would outlast the drain.
      if (service.isDraining) return undefined;
      const checks = checksFor(node, service);
      if (onlyPassing && !isPassing(checks)) return undefined;
      const item = { Node: nodeJson(node, datacenter), Service: serviceJson(service), Checks: checks.map(checkJson) };
      return jsonIfSelected(item, filter);
    }),
  );
}

function onChecks(request: ConsulRequest): void {
  const filter = filterIn(request);
  serveServices(request, request.nameOf('service'), (located) => {
    const checks = matchingInstances(request, located).flatMap(({ service }) => service.checks);
    return checkList(checks, filter);
  });
}

function onNode(request: ConsulRequest): void {
  const list = checksOfNodes(request, () => true);
  serveNode(request, (node, located) => list(node ? [node] : [], located));
}

function onState(request: ConsulRequest): void {
  const { name: state } = request;
  if (state === '') throw consulError(400, 'Missing check state');
  serveNodes(
    request,
    checksOfNodes(request, ({ status }) => state === 'any' || status === state),
  );
}

/** Returns a function that lists the matching node checks and service checks. */
function checksOfNodes(request: ConsulRequest, matches: (check: CheckView) => boolean) {
  const filter = filterIn(request);
  const isWanted = nodeFilterIn(request);
  return (nodes: readonly NodeView[], located: readonly Located[]): Iterable<string> => {
    const ofNodes = nodes.filter(isWanted).flatMap(({ checks }) => checks);
    const ofServices = located.filter(({ node }) => isWanted(node)).flatMap(({ service }) => service.checks);
    return checkList([...ofNodes, ...ofServices].filter(matches), filter);
  };
}

function checkList(checks: CheckView[], filter: ReturnType<typeof filterIn>): Iterable<string> {
  const toJson = (check: CheckView) => (filter(() => checkJson(check)) ? checkText(check) : undefined);
  return jsonList(checks.sort(byNodeAndCheck), toJson);
}
