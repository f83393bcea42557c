import { filterIn } from './filter.js';
import { type Located, serveNodes, serveServices } from './reading.js';
import type { ConsulRequest, Json } from './request.js';
import type { Endpoints } from './router.js';
import { byNodeAndId, catalogServiceJson, type NodeView, nodeJson, serviceJson } from './views.js';

export const catalogEndpoints: Endpoints = {
  'catalog/services': { GET: onServices },
  'catalog/service/': { GET: onService },
  'catalog/nodes': { GET: onNodes },
  'catalog/node/': { GET: (request) => serveNode(request, 'null', Object.fromEntries) },
  'catalog/node-services/': {
    GET: (request) =>
      serveNode(request, '{"Node":null,"Services":null}', (services) => services.map(([, service]) => service)),
  },
};

function onServices(request: ConsulRequest): void {
  const { datacenter } = request.settings;
  const filter = filterIn(request);
  const isWanted = nodeFilterIn(request);
  serveServices(request, undefined, (located) => {
    const tags = new Map<string, Set<string>>();
    for (const { node, service } of located) {
      if (!isWanted(node) || !filter(() => catalogServiceJson(node, service, datacenter))) continue;
      const known = tags.get(service.agent.name) ?? new Set();
      for (const tag of service.agent.tags ?? []) known.add(tag);
      tags.set(service.agent.name, known);
    }
    const names = [...tags].sort(([a], [b]) => (a < b ? -1 : 1));
    return JSON.stringify(Object.fromEntries(names.map(([name, each]) => [name, [...each].sort()])));
  });
}

function onService(request: ConsulRequest): void {
  const { datacenter } = request.settings;
  const filter = filterIn(request);
  serveServices(request, request.nameOf('service'), (located) => {
    const items = matchingInstances(request, located).map(({ node, service }) =>
      catalogServiceJson(node, service, datacenter),
    );
    return JSON.stringify(items.filter((item) => filter(() => item)));
  });
}

/** Returns the instances that match all requested tags and node metadata, sorted in Consul's order. */
export function matchingInstances(request: ConsulRequest, located: readonly Located[]): readonly Located[] {
  const tags = request.call.query.getAll('tag').map((tag) => tag.toLowerCase());
  const isWanted = nodeFilterIn(request);
  return located
    .filter(({ node, service }) => {
      const own = (service.agent.tags ?? []).map((tag) => tag.toLowerCase());
      return tags.every((tag) => own.includes(tag)) && isWanted(node);
    })
    .sort((a, b) => byNodeAndId(a.service, b.service));
}

/** Returns a predicate for the request's `node-meta` parameters. */
export function nodeFilterIn(request: ConsulRequest): (node: NodeView) => boolean {
  const wanted = request.call.query.getAll('node-meta').map((pair) => {
    const colon = pair.indexOf(':');
    return colon < 0 ? ([pair, ''] as const) : ([pair.slice(0, colon), pair.slice(colon + 1)] as const);
  });
  return ({ meta = {} }) => wanted.every(([key, value]) => meta[key] === value);
}

function onNodes(request: ConsulRequest): void {
  const { datacenter } = request.settings;
  const filter = filterIn(request);
  const isWanted = nodeFilterIn(request);
  serveNodes(request, (nodes) => {
    const items = nodes.filter(isWanted).map((node) => nodeJson(node, datacenter));
    return JSON.stringify(items.filter((item) => filter(() => item)));
  });
}

/**
 * Serves a query for one node and its services.
 * @param unknown the response body if the node does not exist
 */
function serveNode(
  request: ConsulRequest,
  unknown: string,
  collect: (services: readonly (readonly [id: string, service: Json])[]) => Json,
): void {
  const { datacenter } = request.settings;
  const filter = filterIn(request);
  const wanted = request.nameOf('node');
  serveNodes(request, (nodes, located) => {
    const node = nodes.find(({ name }) => name === wanted);
    if (!node) return unknown;
    const own = located.filter(({ service }) => service.agent.node === wanted);
    const services = own.map(({ service }) => [service.agent.id, serviceJson(service)] as const);
    const listed = services.filter(([, item]) => filter(() => item));
    return JSON.stringify({ Node: nodeJson(node, datacenter), Services: collect(listed) });
  });
}
