/** Reads a catalog through Consul's API, normalized so that Consul's and the cluster's catalogs can be compared. */
import * as z from 'zod';
import { membersService } from '../../../core/model/agent-record.js';
import { expiryCheckId } from '../../../core/model/copy-expiry.js';
import { ignoreSplitParameter } from '../../../wire/agent.js';
import { type Blocking, type ConsulServer, pathOf } from './consul-server.js';
import { listOf, orElse, text } from './json.js';
import { digestOf } from './state.js';

const number = orElse(z.number(), 0);
const textMap = orElse(z.record(z.string(), z.string()), {});
const nodeSchema = z.object({ ID: text, Node: z.string(), Address: text, TaggedAddresses: textMap, Meta: textMap });
const checkSchema = z.object({
  Node: text,
  CheckID: z.string(),
  Name: text,
  Status: text,
  Notes: text,
  Output: text,
  ServiceID: text,
  Type: text,
});
const serviceSchema = z.object({
  Kind: text,
  ID: z.string(),
  Service: z.string(),
  Tags: listOf(z.string()),
  Address: text,
  Port: number,
  Ports: listOf(z.object({ Name: text, Port: number, Default: orElse(z.boolean(), false) })),
  SocketPath: text,
  Meta: textMap,
  TaggedAddresses: orElse(z.record(z.string(), z.object({ Address: text, Port: number })), {}),
  Weights: orElse(z.object({ Passing: number, Warning: number }), { Passing: 1, Warning: 1 }),
  EnableTagOverride: orElse(z.boolean(), false),
  Connect: z.object({ Native: z.boolean().optional() }).nullish(),
});
const entriesSchema = listOf(z.object({ Node: nodeSchema, Service: serviceSchema, Checks: listOf(checkSchema) }));

export type Check = z.output<typeof checkSchema>;

export interface CatalogNode {
  readonly node: z.output<typeof nodeSchema>;
  readonly checks: Check[];
}

export interface CatalogService extends CatalogNode {
  readonly service: z.output<typeof serviceSchema>;
  /** True if Consul would notice its failure, through its agent or a check that runs. */
  readonly isMonitored: boolean;
  /** True for a copy that has the expiry check. That check is not among `checks`. */
  readonly expires: boolean;
}

export interface Catalog {
  /** Keyed by name. Omits nodes that run only a Consul server. */
  readonly nodes: ReadonlyMap<string, CatalogNode>;
  /** Keyed by serviceKey. */
  readonly services: ReadonlyMap<string, CatalogService>;
  /** Service names that the source treats as one service, although they differ in case. */
  readonly mixedSpellings: ReadonlySet<string>;
  readonly filtered: boolean;
  /** The Consul index of each catalog list, keyed by path. */
  readonly indexes: ReadonlyMap<string, number>;
}

const concurrency = 8;

export function serviceKey(node: string, id: string): string {
  return `${encodeURIComponent(node)}/${encodeURIComponent(id)}`;
}

export function nodeAndIdOf(key: string): { readonly node: string; readonly id: string } {
  const [node = '', id = ''] = key.split('/').map(decodeURIComponent);
  return { node, id };
}

export async function readCatalog(server: ConsulServer): Promise<Catalog> {
  let filtered = false;
  const indexes = new Map<string, number>();
  const list = async <T>(path: string, schema: z.ZodType<T>): Promise<T> => {
    const response = await server.get(path, schema);
    filtered ||= response.filtered;
    indexes.set(path, response.index);
    return response.found;
  };
  const names = Object.keys(await list('catalog/services', z.record(z.string(), z.unknown())));
  const allNodes = await list('catalog/nodes', z.array(nodeSchema));
  const allChecks = await list('health/state/any', listOf(checkSchema));

  const nodes = new Map(allNodes.map((node): [string, CatalogNode] => [node.Node, { node, checks: [] }]));
  // Consul ignores case in node names, and a check keeps its own spelling. Quorate may have a node for each spelling.
  const byLowercase = new Map([...nodes].map(([name, node]) => [name.toLowerCase(), node]));
  for (const check of allChecks)
    if (check.ServiceID === '')
      (nodes.get(check.Node) ?? byLowercase.get(check.Node.toLowerCase()))?.checks.push(check);
  const services = new Map<string, CatalogService>();
  const servers = new Set<string>();
  const mixedSpellings = new Set<string>();
  await forEachConcurrently(names, async (name) => {
    const response = await server.get(`health/service/${pathOf(name)}?${ignoreSplitParameter}`, entriesSchema);
    filtered ||= response.filtered;
    for (const { Node: node, Service: service, Checks: checks } of response.found) {
      const expiry = checks.find(({ CheckID }) => CheckID === expiryCheckId(service.ID));
      const own = checks.filter((check) => check.ServiceID !== '' && check !== expiry);
      const isMonitored = checks.some((check) => check.CheckID === 'serfHealth' || isRun(check));
      // The node may have been registered after the list of nodes was read.
      if (!nodes.has(node.Node))
        nodes.set(node.Node, { node, checks: checks.filter(({ ServiceID }) => ServiceID === '') });
      if (service.Service === membersService) {
        servers.add(node.Node);
        continue;
      }
      services.set(serviceKey(node.Node, service.ID), {
        node,
        service,
        checks: own,
        isMonitored,
        expires: expiry !== undefined,
      });
      if (name !== membersService && name !== service.Service && name.toLowerCase() === service.Service.toLowerCase())
        mixedSpellings.add(service.Service);
    }
  });
  for (const { node } of services.values()) servers.delete(node.Node);
  for (const name of servers) nodes.delete(name);
  return { nodes, services, mixedSpellings, filtered, indexes };
}

/** Returns false for a check whose status is only ever written, such as that of an external service. */
export function isRun({ Type }: Check): boolean {
  return Type !== '' && Type !== 'maintenance';
}

/** Resolves when a node, service or check has changed since the catalog was read, or after the wait time. */
export async function waitForChange(
  server: ConsulServer,
  { indexes }: Catalog,
  { waitMs, signal }: Omit<Blocking, 'index'>,
): Promise<void> {
  const others = new AbortController();
  const abort = () => others.abort();
  signal.throwIfAborted();
  signal.addEventListener('abort', abort);
  try {
    await Promise.race(
      [...indexes].map(([path, index]) => server.get(path, z.unknown(), { index, waitMs, signal: others.signal })),
    );
  } finally {
    signal.removeEventListener('abort', abort);
    abort();
  }
}

/** Runs `step` on the items concurrently. After a failure, starts no new steps and waits for the running ones. */
export async function forEachConcurrently<T>(items: readonly T[], step: (item: T) => Promise<void>): Promise<void> {
  const queue = items.values();
  const errors: unknown[] = [];
  const work = async (): Promise<void> => {
    for (const item of queue) if (errors.length === 0) await step(item).catch((error: unknown) => errors.push(error));
  };
  await Promise.all(Array.from({ length: concurrency }, work));
  if (errors.length > 0) throw errors[0];
}

/** Hashes everything that is copied except check output, which changes with every probe. */
export function entryDigest(entry: CatalogNode | CatalogService): string {
  const checks = entry.checks.map(({ CheckID, Name, Status, Notes }) =>
    JSON.stringify([CheckID, Name || CheckID, Status, Notes]),
  );
  const { ID, Address, TaggedAddresses, Meta } = entry.node;
  const fields = 'service' in entry ? serviceFields(entry) : [ID, Address, sorted(TaggedAddresses), sorted(Meta)];
  return digestOf(JSON.stringify([fields, checks.sort()]));
}

function serviceFields({ service }: CatalogService): readonly unknown[] {
  const { Service, Tags, Address, Port, Ports, Meta, TaggedAddresses, Weights, EnableTagOverride } = service;
  // Consul agents derive these tagged addresses from the service's own address, but the catalog API does not.
  const tagged = sorted(TaggedAddresses).filter(
    ([tag, value]) => !(/^[lw]an_ipv[46]$/.test(tag) && value.Address === Address && value.Port === Port),
  );
  // Appended, so that the digests of other services match those in the state files of earlier versions.
  return [Service, Tags, Address, Port, sorted(Meta), tagged, Weights, EnableTagOverride, ...Ports];
}

function sorted<T>(map: Readonly<Record<string, T>>): readonly (readonly [string, T])[] {
  return Object.entries(map).sort(([a], [b]) => (a < b ? -1 : 1));
}
