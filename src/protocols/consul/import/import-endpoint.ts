/**
 * The endpoint that `quorate import --from-consul` uses to write the catalog. Unlike `catalog/register`, it replaces
 * all checks of an entry, marks the entry as a copy, and never modifies an entry that was registered directly with
 * Quorate.
 */
import type * as z from 'zod';
import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { wallNow } from '../../../base/wall-clock.js';
import { type CheckRecord, textOfKeyPart } from '../../../core/model/agent-record.js';
import { expiryCheck, expiryCheckId } from '../../../core/model/copy-expiry.js';
import { hostsOf } from '../../../core/model/same-instance.js';
import { consulError } from '../../../foreign/consul/error.js';
import { flag, listOf, struct, text, textMap } from '../../../foreign/consul/json-body.js';
import { checkCheckCount } from '../../../foreign/consul/record-limits.js';
import { type RecordTxn, transact } from '../../../server/call/record-txn.js';
import { scan } from '../../../server/paging/scan.js';
import { type CatalogService, CatalogWriter, catalogCheck, catalogService } from '../catalog/catalog-records.js';
import { indexedAgents } from '../catalog/index-records.js';
import { nodeIn, registrationOf } from '../catalog/registrations.js';
import { entireCatalog, toChangeNodes } from '../catalog/service-permissions.js';
import { instancesOn } from '../catalog/service-writes.js';
import { restartTtl, setChecks } from '../checks/check-writes.js';
import type { ConsulRequest, Json } from '../http/request.js';
import { nodeAndId, servicesOf } from '../names.js';
import type { Endpoints } from '../router.js';
import {
  markerOf,
  markNode,
  markServiceCopied,
  markServiceMoved,
  nodeMarkerKey,
  nodeMarkerRoot,
  serviceMarkerKey,
  serviceMarkerRoot,
  unmarkService,
} from './import-markers.js';
import { retireCopy } from './import-takeover.js';

export const importEndpoints: Endpoints = { 'internal/import': { GET: onList, PUT: onWrite } };

/** An import request. If it has a service, the verb and checks apply to that service, otherwise to the node. */
const writeBody = struct({
  Verb: text,
  ID: text,
  Node: text,
  Address: text,
  NodeMeta: textMap,
  TaggedAddresses: textMap,
  Service: catalogService,
  Checks: listOf(catalogCheck, checkCheckCount),
  /** Whether the service turns critical unless it is renewed. */
  Expires: flag,
});
type WriteBody = z.output<typeof writeBody>;

function onList(request: ConsulRequest): void {
  const { call } = request;
  call.require(entireCatalog(request, 'read'));
  const list = (root: Key, fieldsOf: (key: Key) => object, done: (items: Json) => void) => {
    const items: Json[] = [];
    scan(
      call,
      root,
      (version) => void items.push({ ...fieldsOf(version.key), Moved: markerOf(version) === 'moved' }),
      () => done(items),
    );
  };
  call.readAt(undefined, () =>
    list(nodeMarkerRoot, nodeFields, (Nodes) =>
      list(serviceMarkerRoot, serviceFields, (Services) => request.reply({ Nodes, Services })),
    ),
  );
}

function nodeFields(key: Key): object {
  return { Node: textOfKeyPart(key.slice(nodeMarkerRoot.length)) };
}

function serviceFields(key: Key): object {
  const [Node, ID] = nodeAndId(key);
  return { Node, ID };
}

function onWrite(request: ConsulRequest): void {
  request.call.require(toChangeNodes);
  const body = request.json(writeBody);
  const { Verb: verb, Node: node = '', Service: service } = body;
  const id = service?.ID ?? '';
  if (node === '') throw consulError(400, 'Missing node name');
  if (service && id === '') throw consulError(400, 'Missing service ID');
  transact(
    request.call,
    (txn) => {
      const writer = new CopyWriter(request, txn, node);
      if (verb === 'set') return service ? writer.setService(id, service, body) : writer.setNode(body);
      if (verb === 'delete') return service ? writer.deleteService(id) : writer.deleteNode();
      if (verb === 'move' && service) return writer.moveService(id);
      if (verb === 'renew' && service) return writer.renewService(id, body);
      throw consulError(400, 'Verb must be "set" or "delete", or "move" or "renew" for a service');
    },
    (isChanged) => request.reply({ Changed: isChanged }),
  );
}

/**
 * Writes the catalog entries that are imported from a Consul cluster. Each method returns true if it wrote or deleted
 * an imported copy.
 */
class CopyWriter {
  private readonly catalog: CatalogWriter;

  constructor(
    private readonly request: ConsulRequest,
    private readonly txn: RecordTxn,
    private readonly node: string,
  ) {
    this.catalog = new CatalogWriter(request, txn);
  }

  setNode({ Address: address = '', ID: id, NodeMeta: meta, TaggedAddresses, Checks = [] }: WriteBody): boolean {
    const { txn, node, catalog } = this;
    if (address === '') throw consulError(400, 'Missing node address');
    const isLive = this.isLiveNode();
    markNode(txn, node, isLive ? 'moved' : 'copy');
    if (isLive) return false;
    const record = catalog.setNode({ name: node, address, id, meta, taggedAddresses: TaggedAddresses });
    catalog.setCopiedNodeChecks(record, Checks);
    return true;
  }

  deleteNode(): boolean {
    const { txn, node } = this;
    const isCopy = markerOf(txn.get(nodeMarkerKey(node))) === 'copy' && !this.isLiveNode();
    if (isCopy && instancesOn(txn, node).length > 0) throw consulError(409, `Node "${node}" still has services`);
    txn.delete(nodeMarkerKey(node));
    if (isCopy) this.catalog.deleteNode(node);
    return isCopy;
  }

  setService(id: string, service: CatalogService, body: WriteBody): boolean {
    const { txn, node } = this;
    if (this.isLiveService(id)) {
      markServiceMoved(txn, node, id);
      return false;
    }
    const record = nodeIn(txn, node);
    if (!record) throw consulError(409, `Node "${node}" has not been imported`);
    this.catalog.setService(record, service, body.Checks, 'copy', this.expiryChecks(id, body));
    const hosts = hostsOf({ nodeAddress: record.address, address: service.Address || record.address });
    markServiceCopied(txn, node, id, service.Service ?? service.Name ?? '', hosts);
    return true;
  }

  /** Confirms a copy that has not changed at the source. */
  renewService(id: string, body: WriteBody): boolean {
    const { txn, node } = this;
    const registration = registrationOf(txn, node, id);
    if (!registration || markerOf(txn.get(serviceMarkerKey(node, id))) !== 'copy') return false;
    const { checks = [] } = registration.json.agent;
    const known = checks.find((check) => check.id === expiryCheckId(id));
    const wanted = this.expiryChecks(id, body);
    if (known?.status === 'passing' && wanted.length > 0) restartTtl(txn, node, known.id, limits.importedCopyMs);
    else if (known || wanted.length > 0)
      setChecks(txn, { node, registration }, [...checks.filter((check) => check !== known), ...wanted], wallNow());
    return false;
  }

  private expiryChecks(id: string, { Expires }: WriteBody): readonly CheckRecord[] {
    return Expires ? [expiryCheck(id, wallNow())] : [];
  }

  /** Records that a service has migrated to Quorate under a different node or ID. */
  moveService(id: string): boolean {
    if (this.isLiveService(id)) markServiceMoved(this.txn, this.node, id);
    else retireCopy(this.request, this.txn, this.node, id);
    return false;
  }

  deleteService(id: string): boolean {
    const { txn, node } = this;
    const isCopy = markerOf(txn.get(serviceMarkerKey(node, id))) === 'copy' && !this.isLiveService(id);
    unmarkService(txn, node, id);
    if (isCopy) this.catalog.deleteService(node, id);
    return isCopy;
  }

  /**
   * Whether the node was registered directly with Quorate. An unmarked external node may be a copy made by version
   * 0.2.0, so it counts as live only if the cluster runs checks for it.
   */
  private isLiveNode(): boolean {
    const { txn, node } = this;
    const record = nodeIn(txn, node);
    if (!record) return false;
    if (!record.external || runsChecks(record)) return true;
    if (txn.get(nodeMarkerKey(node))) return false;
    return indexedAgents(txn.machine, servicesOf(node)).some(([, agent]) => runsChecks(agent));
  }

  private isLiveService(id: string): boolean {
    const { txn, node } = this;
    const marker = markerOf(txn.get(serviceMarkerKey(node, id)));
    if (marker === 'moved') return true;
    const registration = registrationOf(txn, node, id);
    if (!registration) return false;
    return runsChecks(registration.json.agent) || (marker === undefined && !nodeIn(txn, node)?.external);
  }
}

function runsChecks({
  id = '',
  checks = [],
}: {
  readonly id?: string;
  readonly checks?: readonly CheckRecord[];
}): boolean {
  return checks.some((check) => check.definition !== undefined && check.id !== expiryCheckId(id));
}
