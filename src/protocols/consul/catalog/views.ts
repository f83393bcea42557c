/** Presents registry instances as Consul services, nodes and checks, whichever protocol registered them. */
import type { Key } from '../../../base/ids.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import {
  type AgentRecord,
  agentOfVersion,
  type CheckRecord,
  consulWeights,
  type NodeRecord,
  nodeKey,
  nodeMaintenance,
  nodeRecordOf,
  type ServicePort,
} from '../../../core/model/agent-record.js';
import { problemOutput } from '../../../core/model/agent-record-reader.js';
import { isUsable } from '../../../core/model/instance.js';
import { healthName, statusName } from '../../../core/model/instance-status.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { fieldsFrom } from '../../../core/model/protocol-fields.js';
import { intervalOf, timeoutOf, typeOf } from '../../../foreign/consul/definitions.js';
import { cachedPer } from '../../../server/registry/derived-cache.js';
import { type InstanceRow, rowOf } from '../../../server/registry/instance-row.js';
import { readInstance } from '../../../server/registry/stored-instance.js';
import { InstanceStatus } from '../../../wire/proto/gen/quorate/v1/InstanceStatus.js';
import type { Instance } from '../../../wire/proto/gen/quorate.js';
import type { Json } from '../http/request.js';
import { idOfNode, nodeOfAddress } from '../names.js';

/** One service instance on one node. */
export interface ServiceView {
  readonly key: Key;
  readonly agent: AgentRecord;
  /** The effective weights. The agent's endpoints show the registered ones, so that an override is no change to undo. */
  readonly weights: AgentRecord['weights'];
  /** The node's address, used if the node has no record of its own. */
  readonly nodeAddress: string;
  readonly port: number;
  readonly meta: Readonly<Record<string, string>>;
  readonly isDraining: boolean;
  /** Undefined for the members, which are not instances of the registry. */
  readonly row?: InstanceRow;
  readonly checks: readonly CheckView[];
  readonly createIndex: number;
  readonly modifyIndex: number;
}

export interface CheckView extends CheckRecord {
  readonly node: string;
  /** The service that owns the check. Undefined for a node check, which applies to all services on the node. */
  readonly service: Pick<AgentRecord, 'id' | 'name' | 'tags'> | undefined;
  readonly createIndex: number;
  readonly modifyIndex: number;
}

export interface NodeView extends NodeRecord {
  readonly id: string;
  readonly checks: readonly CheckView[];
  readonly createIndex: number;
  readonly modifyIndex: number;
}

/** Caches views, because instances are read far more often than they change. */
const views = new WeakMap<KeyVersion, ServiceView>();

export function serviceOf(version: KeyVersion): ServiceView {
  const known = views.get(version);
  if (known) return known;
  const view = buildView(version);
  views.set(version, view);
  return view;
}

function buildView(version: KeyVersion): ServiceView {
  const instance = readInstance(version);
  const { address, port, metadata: meta, createRevision: createIndex, revision: modifyIndex } = instance;
  const registered = agentOfVersion(version);
  const weights = consulWeights(instance, registered);
  const copied = fieldsFrom('consul', instance);
  const agent = registered ?? {
    node: nodeOfAddress(address),
    id: instance.id,
    name: copied?.serviceName || instance.service,
    address,
    tags: copied?.tags,
    taggedAddresses: copied && Object.fromEntries(copied.taggedAddresses.map(({ tag, ...at }) => [tag, at])),
    weights,
  };
  const of = { node: agent.node, service: agent, createIndex, modifyIndex };
  const checks = registered
    ? [...problemChecks(registered), ...statusChecks(instance, agent.id), ...(registered.checks ?? [])]
    : [syntheticCheck(instance)];
  const maintenance = maintenanceOf(instance, agent.id);
  return {
    key: version.key,
    agent,
    weights,
    nodeAddress: address,
    port,
    meta,
    isDraining: instance.status === InstanceStatus.DRAINING,
    row: rowOf(instance),
    checks: [...(maintenance ? [maintenance] : []), ...checks].map((check) => ({ ...check, ...of })).sort(byId),
    createIndex,
    modifyIndex,
  };
}

/**
 * Synthesizes a check for an instance registered through another protocol, because some Consul clients ignore services
 * without a check.
 */
function syntheticCheck(instance: Instance): CheckRecord {
  const { id, service, status, health, healthReason, healthChangedAtMs } = instance;
  const isHealthy = isUsable({ status: instance.mark ? 1 : status, health });
  return {
    id: `service:${id}`,
    name: `Service '${service}' check`,
    status: isHealthy ? 'passing' : 'critical',
    output: healthReason || `${statusName(status)}, ${healthName(health)}`,
    changedAtMs: healthChangedAtMs,
  };
}

/** Returns a critical check for a service that another API has drained or taken down without a status override. */
function statusChecks({ status, mark: override }: Instance, id: string): readonly CheckRecord[] {
  if (override || status === InstanceStatus.UP) return [];
  return [
    { id: `_status:${id}`, name: 'Instance status', status: 'critical', output: statusName(status), changedAtMs: 0 },
  ];
}

/** Returns a critical check for a service whose stored record is unusable. */
function problemChecks({ id, problem }: AgentRecord): readonly CheckRecord[] {
  if (problem === undefined) return [];
  const output = problemOutput(problem);
  return [{ id: `_invalid_record:${id}`, name: 'Invalid record', status: 'critical', output, changedAtMs: 0 }];
}

export const serviceMaintenance = '_service_maintenance';

/** Presents a status override as a maintenance check, whichever protocol set it. */
function maintenanceOf({ mark: override }: Instance, id: string): CheckRecord | undefined {
  if (!override) return undefined;
  return {
    id: `${serviceMaintenance}:${id}`,
    name: 'Service Maintenance Mode',
    status: 'critical',
    notes: override.reason || `${override.operatorName} has set it ${statusName(override.status)}`,
    changedAtMs: override.setAtMs,
  };
}

const alive: Omit<CheckRecord, 'changedAtMs'> = {
  id: 'serfHealth',
  name: 'Serf Health Status',
  status: 'passing',
  output: 'Agent alive and reachable',
};

/** How a lost host appears to a service that self-preservation keeps in use. */
const held = { status: 'passing', output: 'Agent not live or unreachable; kept by self-preservation' } as const;

/** The heap that a node's view takes beside its record's fields. */
const nodeViewBytes = 600;

export const nodeOfVersion = cachedPer(
  (version: KeyVersion) => nodeOfRecord(nodeRecordOf(version), version.createRevision, version.modRevision),
  (_view, { value }) => nodeViewBytes + 4 * value.length,
);

const synthesizedNodeOf = cachedPer(
  ({ agent, nodeAddress, createIndex }: ServiceView) =>
    nodeOfRecord({ name: agent.node, address: nodeAddress }, createIndex, createIndex),
  () => nodeViewBytes,
);

export function nodeOfRecord(record: NodeRecord, createIndex: number, modifyIndex: number): NodeView {
  const own =
    record.external || (record.agent && record.checks?.some(({ id }) => id === alive.id))
      ? []
      : [{ ...alive, changedAtMs: 0 }];
  const of = { node: record.name, service: undefined, createIndex, modifyIndex };
  const checks = [...own, ...(record.checks ?? [])].map((check) => ({ ...check, ...of })).sort(byId);
  return {
    ...record,
    id: record.id ?? (record.external ? '' : idOfNode(record.name)),
    checks,
    createIndex,
    modifyIndex,
  };
}

/** Returns a service's node. An unregistered node is synthesized from the service's address. */
export function nodeOf(machine: StateMachine, service: ServiceView): NodeView {
  const version = currentVersion(machine, nodeKey(service.agent.node));
  return version ? nodeOfVersion(version) : synthesizedNodeOf(service);
}

/** Sorts in Consul's order: by node, then by service ID. */
export function byNodeAndId({ agent: a }: ServiceView, { agent: b }: ServiceView): number {
  if (a.node !== b.node) return a.node < b.node ? -1 : 1;
  return a.id < b.id ? -1 : a.id > b.id ? 1 : 0;
}

export function byNodeAndCheck(a: CheckView, b: CheckView): number {
  return a.node === b.node ? byId(a, b) : a.node < b.node ? -1 : 1;
}

function byId({ id: a }: CheckView, { id: b }: CheckView): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Returns all checks that affect a service: the node's and its own. */
export function checksFor(node: NodeView, service: ServiceView): readonly CheckView[] {
  if (!service.agent.heldUntilMs) return [...node.checks, ...service.checks];
  return [...node.checks.map((check) => (check.id === alive.id ? { ...check, ...held } : check)), ...service.checks];
}

export function isPassing(checks: readonly CheckView[]): boolean {
  return checks.every(({ status }) => status === 'passing');
}

// Consul's JSON response formats.

function taggedJson({ agent, nodeAddress, port }: ServiceView): Json {
  const named = Object.entries(agent.taggedAddresses ?? {});
  const own = agent.address ?? '';
  const family = own.includes(':') ? 'ipv6' : /^[\d.]+$/.test(own) ? 'ipv4' : undefined;
  const tagged = new Map<string, Json>();
  if (family)
    for (const net of ['lan', 'wan']) tagged.set(`${net}_${family}`, { Address: own || nodeAddress, Port: port });
  for (const [tag, { address, port: at }] of named) tagged.set(tag, { Address: address, Port: at });
  return Object.fromEntries(tagged);
}

function portJson({ name, port, isDefault = false }: ServicePort): Json {
  return { Name: name, Port: port, Default: isDefault };
}

function weightsJson({ weights }: Pick<AgentRecord, 'weights'>): Json {
  return { Passing: weights?.passing ?? 1, Warning: weights?.warning ?? 1 };
}

export function agentServiceJson(view: ServiceView, datacenter: string): { readonly [name: string]: Json } {
  const { agent, port, meta } = view;
  return {
    ...(agent.kind && { Kind: agent.kind }),
    ID: agent.id,
    Service: agent.name,
    Tags: agent.tags ?? [],
    Meta: meta,
    Port: port,
    ...(agent.ports && { Ports: agent.ports.map(portJson) }),
    Address: agent.address ?? '',
    TaggedAddresses: taggedJson(view),
    Weights: weightsJson(agent),
    EnableTagOverride: agent.enableTagOverride ?? false,
    Datacenter: datacenter,
  };
}

/** Returns a node's tagged addresses. An external node has only those that were registered explicitly. */
function taggedAddressesOf({ address, taggedAddresses, external }: NodeView): Readonly<Record<string, string>> {
  const family = address.includes(':') ? 'ipv6' : 'ipv4';
  return (
    taggedAddresses ??
    (external ? {} : { lan: address, [`lan_${family}`]: address, wan: address, [`wan_${family}`]: address })
  );
}

export function nodeJson(node: NodeView, datacenter: string): Json {
  const { id, name, address, meta, createIndex, modifyIndex } = node;
  return {
    ID: id,
    Node: name,
    Address: address,
    Datacenter: datacenter,
    TaggedAddresses: taggedAddressesOf(node),
    Meta: meta ?? {},
    CreateIndex: createIndex,
    ModifyIndex: modifyIndex,
  };
}

export function catalogServiceJson(
  node: NodeView,
  view: ServiceView,
  datacenter: string,
): { readonly [name: string]: Json } {
  const { agent, port, meta, createIndex, modifyIndex } = view;
  return {
    ID: node.id,
    Node: node.name,
    Address: node.address,
    Datacenter: datacenter,
    TaggedAddresses: taggedAddressesOf(node),
    NodeMeta: node.meta ?? {},
    ServiceKind: agent.kind ?? '',
    ServiceID: agent.id,
    ServiceName: agent.name,
    ServiceTags: agent.tags ?? [],
    ServiceAddress: agent.address ?? '',
    ServiceTaggedAddresses: taggedJson(view),
    ServiceWeights: weightsJson(view),
    ServiceMeta: meta,
    ServicePort: port,
    ...(agent.ports && { ServicePorts: agent.ports.map(portJson) }),
    ServiceSocketPath: '',
    ServiceEnableTagOverride: agent.enableTagOverride ?? false,
    ServiceProxy: { Mode: '', MeshGateway: {}, Expose: {} },
    ServiceConnect: {},
    CreateIndex: createIndex,
    ModifyIndex: modifyIndex,
  };
}

/** Formats a service for the health endpoints and `catalog/node`. */
export function serviceJson(view: ServiceView): { readonly [name: string]: Json } {
  const { agent, port, meta, createIndex, modifyIndex } = view;
  return {
    ID: agent.id,
    Service: agent.name,
    Tags: agent.tags ?? [],
    Address: agent.address ?? '',
    TaggedAddresses: taggedJson(view),
    Meta: meta,
    Port: port,
    ...(agent.ports && { Ports: agent.ports.map(portJson) }),
    Weights: weightsJson(view),
    EnableTagOverride: agent.enableTagOverride ?? false,
    Proxy: { Mode: '', MeshGateway: {}, Expose: {} },
    Connect: {},
    PeerName: '',
    CreateIndex: createIndex,
    ModifyIndex: modifyIndex,
  };
}

export const checkText = cachedPer(
  (check: CheckView) => JSON.stringify(checkJson(check)),
  ({ length }) => 2 * length,
);

export function checkJson(check: CheckView): { readonly [name: string]: Json } {
  const { node, id, name, status, notes = '', output = '', service, definition, createIndex, modifyIndex } = check;
  return {
    Node: node,
    CheckID: id,
    Name: name,
    Status: status,
    Notes: notes,
    Output: output,
    ServiceID: service?.id ?? '',
    ServiceName: service?.name ?? '',
    ServiceTags: service?.tags ?? [],
    Type: id.startsWith(serviceMaintenance) || id === nodeMaintenance ? 'maintenance' : typeOf(definition),
    Interval: intervalOf(definition),
    Timeout: timeoutOf(definition),
    ExposedPort: 0,
    Definition: {},
    CreateIndex: createIndex,
    ModifyIndex: modifyIndex,
  };
}
