/** Derives the EndpointSlices of an imported Service from its instances. */
import { createHash } from 'node:crypto';
import { isIP, SocketAddress } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { groupBy } from '../../base/collections/group-by.js';
import { preferred, type VersionShare } from '../../base/registry/traffic.js';
import { omitWithheld, withheldVersions } from '../../base/registry/withheld.js';
import type { Instance } from '../../client/registry/instance.js';
import { networkMatcher } from '../../probes/target-policy.js';
import { canonicalHost } from '../../probes/this-host.js';
import {
  type Endpoint,
  type EndpointSlice,
  managedByLabel,
  manager,
  type Port,
  type Service,
  serviceNameLabel,
  syncLabel,
} from './objects.js';

export interface ImportSource {
  readonly syncName: string;
  readonly service: Service;
  /** The Service's port that stands for the main port of the instances. */
  readonly mainPort: Port;
  readonly instances: readonly Instance[];
  readonly split: readonly VersionShare[];
  readonly existing: readonly EndpointSlice[];
  readonly isAllowed: (address: string) => boolean;
}

export interface SlicePlan {
  /** New and changed slices. Write them in this order, and before the deletions. */
  readonly applied: readonly WantedSlice[];
  readonly deleted: readonly string[];
  readonly problems: readonly string[];
}

export interface WantedSlice extends Layout {
  readonly metadata: {
    readonly name: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly ownerReferences: readonly Readonly<Record<'apiVersion' | 'kind' | 'name' | 'uid', string>>[];
  };
  readonly endpoints: readonly Endpoint[];
}

/** The fields that all endpoints of a slice share. */
interface Layout {
  readonly addressType: string;
  readonly ports: readonly Port[];
}

interface Target extends Layout {
  readonly address: string;
  readonly endpoint: Endpoint;
}

const endpointsPerSlice = 100;
/** One such address would make Kubernetes reject the whole slice. */
const isReserved = networkMatcher([
  '0.0.0.0',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '224.0.0.0/4',
  '::/127',
  'fe80::/10',
  'ff00::/8',
]);

export function planSlices(source: ImportSource): SlicePlan {
  const { service, existing } = source;
  const problems: string[] = [];
  const ready = readyInstances(source);
  // Of two instances with one address, a ready one comes first.
  const instances = source.instances.toSorted(
    (a, b) => Number(ready.has(b)) - Number(ready.has(a)) || (a.id < b.id ? -1 : 1),
  );
  const targets = instances.flatMap((instance) => {
    const target = targetOf(source, instance, ready.has(instance));
    if (typeof target !== 'string') return target;
    problems.push(`skipped ${instance.id}: ${target}`);
    return [];
  });
  const slices = [...groupBy(targets, (target) => layoutKey(source, target))].flatMap(([key, group]) =>
    distribute(source, `${service.metadata.name}-${key}-`, group),
  );
  const before = new Map(existing.map((slice) => [slice.metadata.name, slice]));
  const applied = slices.filter((slice) => !matches(before.get(slice.metadata.name), slice));
  const growth = (slice: WantedSlice) => readyCount(slice) - readyCount(before.get(slice.metadata.name));
  const names = new Set(slices.map(({ metadata }) => metadata.name));
  return {
    applied: applied.toSorted((a, b) => growth(b) - growth(a)),
    deleted: [...before.keys()].filter((name) => !names.has(name)),
    problems: [...routingProblems(service, targets), ...problems],
  };
}

function readyInstances(source: ImportSource): ReadonlySet<Instance> {
  const { instances, split } = source;
  const withheld = withheldVersions(instances, split);
  const canBeEndpoint = (instance: Instance) => typeof targetOf(source, instance, true) !== 'string';
  return new Set(omitWithheld(preferred(instances).chosen, ({ version }) => withheld.has(version), canBeEndpoint));
}

/** Explains why callers would be refused although the slices are correct. */
function routingProblems({ spec }: Service, targets: readonly Target[]): string[] {
  if (targets.length === 0) return [];
  const ofPorts = spec.ports.flatMap(({ name, port }) => {
    const numbers = new Set(targets.flatMap(({ ports }) => ports.find((each) => each.name === name)?.port ?? []));
    if (numbers.size === 0) return `no instance has a port named ${name}, so connections to port ${port} are refused`;
    const others = [...numbers].filter((number) => number !== port).sort((a, b) => a - b);
    if (spec.clusterIP !== 'None' || others.length === 0) return [];
    return `a headless Service does not translate ports, so callers connect to port ${port}, but instances listen on ${others.slice(0, 3).join(', ')}: use their port, or a Service with a cluster IP`;
  });
  const ofPolicies = (['internalTrafficPolicy', 'externalTrafficPolicy'] as const)
    .filter((field) => spec[field] === 'Local' && spec.clusterIP !== 'None')
    .map(
      (field) => `with ${field}: Local, kube-proxy uses no imported endpoint, because none is on a node: use Cluster`,
    );
  return [...ofPorts, ...ofPolicies];
}

/** Returns the reason if the instance cannot be an endpoint. */
function targetOf({ service, mainPort, isAllowed }: ImportSource, instance: Instance, ready: boolean): Target | string {
  const host = isIP(instance.address) === 6 ? canonicalHost(instance.address) : instance.address;
  if (isIP(host) === 0 || host.includes('%')) return `${host} is not an IP address`;
  const isV4 = isIP(host) === 4;
  const address = isV4 ? host : new SocketAddress({ address: host, family: 'ipv6' }).address;
  const addressType = isV4 ? 'IPv4' : 'IPv6';
  const { ipFamilies } = service.spec;
  if (isReserved(address)) return `Kubernetes does not allow the loopback, link-local or multicast address ${address}`;
  if (!isAllowed(address)) return `${address} is outside the networks of --import-network`;
  if (ipFamilies.length > 0 && !ipFamilies.includes(addressType)) return `the Service does not use ${addressType}`;
  const named = new Map(Object.entries(instance.ports));
  const ports = service.spec.ports
    .map(({ targetPort: _, ...each }) => ({
      ...each,
      port: named.get(each.name) ?? (each.name === mainPort.name ? instance.port : 0),
    }))
    .filter(({ port }) => port > 0);
  if (ports.length === 0) return 'it has none of the ports of the Service';
  // kube-proxy would fall back to a terminating endpoint that is still serving.
  const conditions = { ready, serving: ready, terminating: instance.status === 'DRAINING' };
  const endpoint = { addresses: [address], conditions, ...(instance.zone !== '' && { zone: instance.zone }) };
  return { addressType, ports, address, endpoint };
}

/** Part of the slice's name, because the address type of a slice cannot change. */
function layoutKey({ syncName }: ImportSource, { addressType, ports }: Layout): string {
  return createHash('sha256')
    .update(JSON.stringify([syncName, addressType, ports]))
    .digest('hex')
    .slice(0, 10);
}

/** An endpoint stays in its slice. While it moved to another, it could be in neither. */
function distribute(source: ImportSource, prefix: string, targets: readonly Target[]): WantedSlice[] {
  const unassigned = new Map(targets.toReversed().map(({ address, endpoint }) => [address, endpoint]));
  const slices = new Map<string, Endpoint[]>();
  for (const { metadata, endpoints } of source.existing) {
    if (!metadata.name.startsWith(prefix)) continue;
    const kept = endpoints.slice(0, endpointsPerSlice).flatMap(({ addresses: [address = ''] }) => {
      const endpoint = unassigned.get(address);
      unassigned.delete(address);
      return endpoint ?? [];
    });
    slices.set(metadata.name, kept);
  }
  const rest = [...unassigned.values()];
  for (let number = 0; rest.length > 0; number++) {
    const endpoints = slices.get(`${prefix}${number}`) ?? [];
    slices.set(`${prefix}${number}`, endpoints.concat(rest.splice(0, endpointsPerSlice - endpoints.length)));
  }
  const { name: service, uid } = source.service.metadata;
  const labels = { [serviceNameLabel]: service, [managedByLabel]: manager, [syncLabel]: source.syncName };
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Service', name: service, uid }];
  const [{ addressType = '', ports = [] } = {}] = targets;
  return [...slices]
    .filter(([, endpoints]) => endpoints.length > 0)
    .map(([name, endpoints]) => ({ metadata: { name, labels, ownerReferences }, addressType, ports, endpoints }));
}

function matches(slice: EndpointSlice | undefined, wanted: WantedSlice): boolean {
  if (!slice) return false;
  return (
    slice.metadata.ownerReferences.some(({ uid }) => uid === wanted.metadata.ownerReferences[0]?.uid) &&
    isDeepStrictEqual([slice.ports, slice.endpoints], [wanted.ports, wanted.endpoints])
  );
}

function readyCount(slice: Pick<WantedSlice, 'endpoints'> | undefined): number {
  return slice?.endpoints.filter(({ conditions }) => conditions.ready).length ?? 0;
}
