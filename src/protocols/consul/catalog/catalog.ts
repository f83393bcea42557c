import { jsonList, jsonObject } from '../../../base/json/json-pieces.js';
import { omitWithheld } from '../../../base/registry/withheld.js';
import { cachedPer } from '../../../server/registry/derived-cache.js';
import { ignoreSplitParameter } from '../../../wire/agent.js';
import type { ConsulRequest, Json } from '../http/request.js';
import { filterIn } from '../queries/filter.js';
import type { Endpoints } from '../router.js';
import { serveNode } from './node-reading.js';
import { type Located, serveNodes, serveServices } from './reading.js';
import {
  byNodeAndId,
  catalogServiceJson,
  checksFor,
  type NodeView,
  nodeJson,
  type ServiceView,
  serviceJson,
} from './views.js';

export const catalogEndpoints: Endpoints = {
  'catalog/services': { GET: onServices },
  'catalog/service/': { GET: onService },
  'catalog/nodes': { GET: onNodes },
  'catalog/node/': { GET: (request) => onNode(request, 'null', '{}') },
  'catalog/node-services/': {
    GET: (request) => onNode(request, '{"Node":null,"Services":null}', '[]'),
  },
};

function onServices(request: ConsulRequest): void {
  const { datacenter } = request.settings;
  const filter = filterIn(request);
  const isWanted = nodeFilterIn(request);
  serveServices(request, undefined, function* (located) {
    // A service with one instance needs no set of its tags.
    const byName = new Map<string, ServiceView | Set<string>>();
    for (const { node, service } of located) {
      // Lets the loop be sliced.
      yield '';
      if (!isWanted(node) || !filter(() => catalogServiceJson(node, service, datacenter))) continue;
      const { name, tags = [] } = service.agent;
      const known = byName.get(name);
      if (known instanceof Set) for (const tag of tags) known.add(tag);
      else byName.set(name, known ? new Set([...(known.agent.tags ?? []), ...tags]) : service);
    }
    const toJson = (name: string): string | undefined => {
      const known = byName.get(name);
      return known instanceof Set ? tagsEntry(name, known) : known && soleTagsEntry(known);
    };
    yield* jsonList([...byName.keys()].sort(), toJson, '{}');
  });
}

function tagsEntry(name: string, tags: ReadonlySet<string>): string {
  return `${JSON.stringify(name)}:${JSON.stringify([...tags].sort())}`;
}

const soleTagsEntry = cachedPer(
  ({ agent }: ServiceView) => tagsEntry(agent.name, new Set(agent.tags)),
  ({ length }) => 2 * length,
);

function onService(request: ConsulRequest): void {
  const { datacenter } = request.settings;
  const filter = filterIn(request);
  serveServices(request, request.nameOf('service'), (located) =>
    listInstances(request, located, ({ node, service }) =>
      jsonIfSelected(catalogServiceJson(node, service, datacenter), filter),
    ),
  );
}

/**
 * Yields the list from which a client picks an instance to call.
 * @param toJson returns undefined for an instance that the query does not select
 */
export function* listInstances(
  request: ConsulRequest,
  located: readonly Located[],
  toJson: (located: Located) => string | undefined,
): Generator<string> {
  const isWithheld = (each: Located) => each.isWithheld === true;
  let listed = matchingInstances(request, located);
  if (listed.some(isWithheld) && !request.has(ignoreSplitParameter)) {
    const selected: Located[] = [];
    for (const each of listed) {
      if (toJson(each) !== undefined) selected.push(each);
      // Lets the loop be sliced.
      yield '';
    }
    listed = omitWithheld(selected, isWithheld, ({ node, service }) =>
      checksFor(node, service).every(({ status }) => status !== 'critical'),
    );
  }
  yield* jsonList(listed, toJson);
}

export function jsonIfSelected(item: Json, filter: ReturnType<typeof filterIn>): string | undefined {
  return filter(() => item) ? JSON.stringify(item) : undefined;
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
  serveNodes(request, (nodes) =>
    jsonList(nodes.filter(isWanted), (node) => jsonIfSelected(nodeJson(node, datacenter), filter)),
  );
}

/**
 * Serves a query for one node and its services.
 * @param unknown the response body if the node does not exist
 * @param shape whether the services are a list, or an object by their IDs
 */
function onNode(request: ConsulRequest, unknown: string, shape: '[]' | '{}'): void {
  const { datacenter } = request.settings;
  const filter = filterIn(request);
  serveNode(request, (node, own) => {
    if (!node) return [unknown];
    const toJson = ({ service }: Located): string | undefined => {
      const json = jsonIfSelected(serviceJson(service), filter);
      return json && shape === '{}' ? `${JSON.stringify(service.agent.id)}:${json}` : json;
    };
    const listed = shape === '{}' ? new Map(own.map((each) => [each.service.agent.id, each])).values() : own;
    return jsonObject({ Node: nodeJson(node, datacenter) }, 'Services', jsonList(listed, toJson, shape));
  });
}
