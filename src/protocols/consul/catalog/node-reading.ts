/** Serves the queries for one node. They read only that node's instances, and no other node's change wakes them. */
import { StepMeter, type Steps } from '../../../base/async/steps.js';
import type { Key, Revision } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import { currentVersion, rangeQuery } from '../../../core/machine/kv/range-query.js';
import { nodeKey } from '../../../core/model/agent-record.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { namespacePrefix } from '../../../core/model/registry-keys.js';
import { scan } from '../../../server/paging/scan.js';
import type { ConsulRequest } from '../http/request.js';
import { allNodes } from '../names.js';
import { serveBlockingQuery } from '../queries/blocking.js';
import { indexOf } from '../queries/blocking-index.js';
import { filteredQuery } from '../queries/filtered.js';
import type { ChangeFilter } from '../queries/shared-watches.js';
import { nodeNameOf } from './node-index.js';
import { encodeResult, type Instances, type Located, ownNodeOf, readServices, toList } from './reading.js';
import { entireCatalog } from './service-permissions.js';
import { type NodeView, nodeOfVersion } from './views.js';

/**
 * Serves a blocking query for the node in the request's path. Its index is that of the whole catalog: a node's own
 * would fall back when an instance leaves it, since a deleted record no longer says where it was.
 * @param render gets no node if it does not exist, or if the caller may not see it
 */
export function serveNode(
  request: ConsulRequest,
  render: (node: NodeView | undefined, services: readonly Located[]) => Iterable<string>,
): void {
  const name = request.nameOf('node');
  const prefix = namespacePrefix(request.namespace);
  const record = nodeKey(name);
  const isOwn = request.clientHost.node === name;
  const empty = { body: [...render(undefined, [])].join('') };
  const query = filteredQuery(request, toList(request), empty, (machine, found, readable) => {
    const stored = currentVersion(machine, record);
    const nodesIndex = indexOf(machine, allNodes);
    const keys = new Set([record]);
    readServices(request, machine, prefix, readable, instancesOn(request, name, keys), (located, index) => {
      const services = located.filter(({ service }) => service.agent.node === name);
      const isShown = stored && (services.length > 0 || readable.shows(entireCatalog(request, 'read')));
      const node = isShown
        ? nodeOfVersion(stored)
        : (services.at(-1)?.node ?? (isOwn ? ownNodeOf(request) : undefined));
      const result = { index: Math.max(index, nodesIndex), dependsOn: changesOn(name, keys) };
      encodeResult(request, result, render(node, services), found);
    });
  });
  const ranges = [prefixRange(prefix), { key: record, end: undefined }];
  serveBlockingQuery(request, ranges, query, `${request.queryKey} ${isOwn}`);
}

/** @param visited receives the keys of all the node's instances, including those that the caller may not read */
function instancesOn({ call, namespace, nodes }: ConsulRequest, name: string, visited: Set<Key>): Instances {
  function* readEach(keys: readonly Key[], revision: Revision, visit: (version: KeyVersion) => void): Steps<Revision> {
    const meter = new StepMeter();
    for (const key of keys) {
      const query = rangeQuery(key, `${key}\0` as Key, { revision, limit: 1, keysOnly: false });
      const [version] = call.machine.range(query).items;
      if (version) visit(version);
      if (meter.add(version?.value.length ?? 0)) yield;
    }
    return revision;
  }
  return (visit, done) => {
    const visitOwn = (version: KeyVersion): true => {
      if (nodeNameOf(version) !== name) return true;
      visited.add(version.key);
      return visit(version);
    };
    const keys = nodes.instancesOn(namespace, name, call.revision);
    if (keys) call.inSteps(readEach(keys, call.revision, visitOwn), done);
    else scan(call, namespacePrefix(namespace), visitOwn, done);
  };
}

/** Selects the changes to a node's records, and the instances that arrive on it. */
function changesOn(name: string, keys: ReadonlySet<Key>): ChangeFilter {
  return (version) => keys.has(version.key) || (!version.deleted && nodeNameOf(version) === name);
}
