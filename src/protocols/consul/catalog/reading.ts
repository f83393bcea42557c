/** Reads the instances and nodes behind a catalog or health response, and computes its blocking index. */

import { QuorateError } from '../../../base/errors.js';
import type { Key, Revision } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import type { VersionShare } from '../../../base/registry/traffic.js';
import { withheldVersions } from '../../../base/registry/withheld.js';
import { parseAddress } from '../../../base/settings/address.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { membersService, nodeKey, nodeRoot } from '../../../core/model/agent-record.js';
import { need, type RequiredPermission } from '../../../core/model/grant.js';
import { instancePermission } from '../../../core/model/instance-permission.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import type { ReadFilter } from '../../../core/model/read-filter.js';
import { namespacePrefix, servicePrefix, settingsKey } from '../../../core/model/registry-keys.js';
import { isSanitized, sanitizeName } from '../../../core/model/sanitize-name.js';
import { splitOf } from '../../../core/model/service-settings.js';
import { scan } from '../../../server/paging/scan.js';
import { noteReader } from '../../../server/registry/note-reader.js';
import { encodeJson } from '../http/json-text.js';
import type { ConsulRequest } from '../http/request.js';
import { allNodes } from '../names.js';
import { type QueryResult, serveBlockingQuery } from '../queries/blocking.js';
import { indexOf } from '../queries/blocking-index.js';
import { filteredQuery } from '../queries/filtered.js';
import type { ChangeFilter } from '../queries/shared-watches.js';
import { entireCatalog, serviceNamed } from './service-permissions.js';
import { type NodeView, nodeOf, nodeOfRecord, nodeOfVersion, type ServiceView, serviceOf } from './views.js';

export interface Located {
  readonly node: NodeView;
  readonly service: ServiceView;
  /** True if the traffic split gives the instance no traffic. Set only in a query for one service. */
  readonly isWithheld?: boolean;
}

/** Visits instances in key order, and then passes the revision that it has read. */
export type Instances = (visit: (version: KeyVersion) => true, done: (revision: Revision) => void) => void;

function instancesUnder({ call }: ConsulRequest, prefix: Key): Instances {
  return (visit, done) => scan(call, prefix, visit, done);
}

/** Returns the key prefix of a service's instances. */
function rangeOfService({ namespace }: ConsulRequest, service: string): Key {
  return servicePrefix(namespace, sanitizeName(service));
}

/**
 * Returns the registry's name of a service. The catalog lists the services of other protocols under their sanitized
 * names, so such a name stands for itself, unless a Consul client has registered it literally.
 */
function storedName({ namespace, call }: ConsulRequest, name: string): string {
  const sanitized = sanitizeName(name);
  return isSanitized(name) && !call.machine.service(namespace, sanitized)?.listed ? name : sanitized;
}

function membersOf({ call }: ConsulRequest): readonly Located[] {
  // Skip members that have never started, because they have no name yet.
  return call.replica.members
    .filter(({ name }) => name !== '')
    .map(({ name, clientAddress, peerAddress }) => {
      const [host = '', port = 0] = [parseAddress(clientAddress)?.host, parseAddress(peerAddress)?.port];
      const node = nodeOfRecord({ name, address: host, meta: { 'quorate-member': 'true' } }, 1, 1);
      const agent = { node: name, id: membersService, name: membersService };
      const own = { agent, weights: undefined, port, meta: {}, checks: [], createIndex: 1, modifyIndex: 1 };
      return { node, service: { key: '' as Key, nodeAddress: host, isDraining: false, ...own } };
    });
}

function rangeOfAll({ namespace }: ConsulRequest): Key {
  return namespacePrefix(namespace);
}

/**
 * Serves a blocking query over the instances of a service. `render` yields the pieces of the response body from the
 * unsorted instances.
 * @param name the service, or undefined for all services that the caller may read
 */
export function serveServices(
  request: ConsulRequest,
  name: string | undefined,
  render: (services: readonly Located[]) => Iterable<string>,
): void {
  const { namespace } = request;
  const service = name === undefined ? undefined : storedName(request, name);
  const toRead = service === undefined ? toList(request) : need.service('read', namespace, service);
  const refresh = { protocol: 'Consul', pollMs: 'observed', waits: Number(request.text('index')) > 0 } as const;
  if (service !== undefined) noteReader(request.call.caller, { namespace, service }, refresh);
  const prefix = service === undefined ? rangeOfAll(request) : servicePrefix(namespace, service);
  const settings = service === undefined ? undefined : { key: settingsKey(namespace, service), end: undefined };
  const query = filteredQuery(request, toRead, { body: [...render([])].join('') }, (machine, found, readable) => {
    const split = splitOf(settings && currentVersion(machine, settings.key));
    const settingsIndex = settings ? machine.lastChange(settings) : 0;
    readServices(request, machine, prefix, readable, instancesUnder(request, prefix), (services, index) => {
      const result = {
        index: Math.max(index, settingsIndex),
        ...(service !== undefined && service !== membersService && { dependsOn: withoutOtherNodes(services) }),
      };
      encodeResult(request, result, render(markWithheld(services, split)), found);
    });
  });
  const ranges = [prefixRange(prefix), allNodes, ...(settings ? [settings] : [])];
  serveBlockingQuery(request, ranges, query, `${request.queryKey} ${prefix}`);
}

/** Selects every change, except to the nodes that have none of these instances. */
function withoutOtherNodes(located: readonly Located[]): ChangeFilter {
  const nodes = new Set(located.map(({ service }) => nodeKey(service.agent.node)));
  return ({ key }) => !key.startsWith(nodeRoot) || nodes.has(key);
}

function markWithheld(located: readonly Located[], split: readonly VersionShare[]): readonly Located[] {
  if (split.length === 0) return located;
  const withheld = withheldVersions(
    located.flatMap(({ service }) => service.row ?? []),
    split,
  );
  return located.map((each) => {
    const { row } = each.service;
    return row && withheld.has(row.version) ? { ...each, isWithheld: true } : each;
  });
}

/**
 * Like serveServices, but also passes all nodes, sorted by name. They include nodes without services and the caller's
 * own node, even if it is not registered yet.
 */
export function serveNodes(
  request: ConsulRequest,
  render: (nodes: readonly NodeView[], services: readonly Located[]) => Iterable<string>,
): void {
  const toReadAll = entireCatalog(request, 'read');
  const prefix = rangeOfAll(request);
  const { node: name } = request.clientHost;
  const empty = { body: [...render([], [])].join('') };
  const query = filteredQuery(request, toList(request), empty, (machine, found, readable) =>
    readServices(request, machine, prefix, readable, instancesUnder(request, prefix), (services, index) => {
      const nodes = new Map(services.map(({ node }) => [node.name, node]));
      scan(
        request.call,
        allNodes.key,
        (version) => {
          const node = nodeOfVersion(version);
          if (nodes.has(node.name) || readable.shows(toReadAll)) nodes.set(node.name, node);
          return true;
        },
        () => {
          if (!nodes.has(name)) nodes.set(name, ownNodeOf(request));
          const sorted = [...nodes.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
          encodeResult(
            request,
            { index: Math.max(index, indexOf(machine, allNodes)) },
            render(sorted, services),
            found,
          );
        },
      );
    }),
  );
  // All hosts that are in the list anyway get the same result.
  const variantOf = (machine: StateMachine): string =>
    request.call.permissions.allows(toReadAll) && currentVersion(machine, nodeKey(name)) ? '' : name;
  serveBlockingQuery(request, [prefixRange(prefix), allNodes], query, request.queryKey, variantOf);
}

/** Returns the calling host's node, for when it is not registered. */
export function ownNodeOf({ clientHost: { node: name, address } }: ConsulRequest): NodeView {
  return nodeOfRecord({ name, address }, 1, 1);
}

export function encodeResult(
  request: ConsulRequest,
  result: Pick<QueryResult, 'index' | 'dependsOn'>,
  pieces: Iterable<string>,
  found: (result: QueryResult) => void,
): void {
  request.call.inSteps(encodeJson(request, pieces), (body) => found({ ...result, body, isJson: true }));
}

export function toList({ namespace }: ConsulRequest): RequiredPermission {
  return need.some(need.services('read', namespace));
}

/**
 * The error for a catalog listing that exceeds its memory limit. The memory quota normally prevents this, but version
 * 0.2.0 could store very large records.
 */
function tooManyInstances(): QuorateError {
  return new QuorateError(
    'ANSWER_TOO_LARGE',
    'listing these services needs more memory than limits.watchMemory allows for one request: ' +
      "query one service at a time, deregister large ones, or increase the member's heap",
  );
}

export function readServices(
  request: ConsulRequest,
  machine: StateMachine,
  prefix: Key,
  readable: ReadFilter,
  instances: Instances,
  done: (services: readonly Located[], index: number) => void,
): void {
  const nodes = new Map<string, NodeView>();
  const located: Located[] = [];
  const changed = indexOf(machine, prefixRange(prefix));
  const showsAll = readable.permissions.allows(need.services('read', request.namespace));
  let bytes = 0;
  instances(
    (version) => {
      if (!showsAll && !readable.shows(instancePermission('read', version.key))) return true;
      bytes += version.value.length;
      if (bytes > request.call.limits.watchMemoryBytes) throw tooManyInstances();
      const service = serviceOf(version);
      const { node: name } = service.agent;
      const node = nodes.get(name) ?? nodeOf(request.call.machine, service);
      nodes.set(name, node);
      located.push({ node, service });
      return true;
    },
    (revision) => {
      const ofNodes = [...nodes.values()].reduce((last, { modifyIndex }) => Math.max(last, modifyIndex), 0);
      const isMembers = prefix === rangeOfService(request, membersService);
      // A membership change has no revision, so the members' service can only follow the current one.
      const index = isMembers ? revision : Math.max(changed, ofNodes);
      const ofMembers = isMembers || prefix === rangeOfAll(request);
      const showsMembers = ofMembers && readable.shows(serviceNamed(request, 'read', membersService));
      done(showsMembers ? [...located, ...membersOf(request)] : located, index);
    },
  );
}
