/**
 * Copies Consul's nodes, services and check results, and compares the cluster with Consul. The cluster runs no health
 * checks for a copied service, so a copy expires unless it is renewed.
 */
import * as z from 'zod';
import { limits } from '../../../base/limits.js';
import { findSameInstance, hostsOf, type Placement } from '../../../core/model/same-instance.js';
import {
  type Catalog,
  type CatalogNode,
  type CatalogService,
  entryDigest,
  forEachConcurrently,
  nodeAndIdOf,
  readCatalog,
  serviceKey,
} from './catalog.js';
import type { ConsulServer } from './consul-server.js';
import type { SourceComparison } from './findings.js';
import type { ConsulImportState } from './state.js';

/** The cluster's endpoint for imported entries. See protocols/consul/import/import-endpoint.ts. */
const importPath = 'internal/import';
const markersSchema = z.object({
  Nodes: z.array(z.object({ Node: z.string(), Moved: z.boolean() })),
  Services: z.array(z.object({ Node: z.string(), ID: z.string(), Moved: z.boolean() })),
});
/** How often a copy is renewed within its lifetime. */
const renewalsPerLifetime = 24;
const resultSchema = z.object({ Changed: z.boolean() });

export interface SourceCatalog extends Catalog {
  /** False if ACLs may have hidden entries. Nothing is deleted then. */
  readonly isComplete: boolean;
}

type Entry = CatalogNode | CatalogService;

/** The cluster's nodes, or its services. */
interface Table<T extends Entry> {
  readonly noun: 'nodes' | 'services';
  readonly entries: ReadonlyMap<string, T>;
  /** `moved` means that the host or application has registered directly with the cluster and is no longer copied. */
  readonly markers: ReadonlyMap<string, 'copy' | 'moved'>;
  /** The digests of the entries that this import owns. */
  readonly written: Map<string, string>;
}

interface Target {
  readonly nodes: Table<CatalogNode>;
  readonly services: Table<CatalogService>;
  readonly filtered: boolean;
}

export class CatalogCopy {
  readonly copied = { nodes: { puts: 0, deletes: 0 }, services: { puts: 0, deletes: 0 } };
  /** The cluster's error for each entry that it rejected. */
  private readonly rejected = { nodes: new Map<string, string>(), services: new Map<string, string>() };

  private renewAt = 0;

  constructor(
    private readonly cluster: ConsulServer,
    private readonly state: Pick<ConsulImportState, 'nodes' | 'services'>,
  ) {}

  /** @param signal stops the sync between two writes */
  async sync(source: SourceCatalog, signal?: AbortSignal): Promise<void> {
    const { nodes, services } = await this.readTarget();
    const wanted = supportedServices(source);
    const each = <T>(items: Iterable<T>, step: (item: T) => Promise<void>) =>
      forEachConcurrently([...items], async (item) => (signal?.aborted ? undefined : step(item)));
    const gone = (table: Table<Entry>, kept: ReadonlyMap<string, Entry>) =>
      source.isComplete ? [...table.written.keys()].filter((key) => !kept.has(key)) : [];

    // Deletions come first, because a new service may reuse the check ID of an old one.
    await each(gone(services, wanted), (key) => this.delete(services, key));
    await each(source.nodes, ([key, entry]) => this.put(nodes, key, entry, 'set'));
    const moved = movedServices(wanted, services);
    await each(wanted, ([key, entry]) => this.put(services, key, entry, moved.has(key) ? 'move' : 'set'));
    await each(gone(nodes, source.nodes), (key) => this.delete(nodes, key));
    const now = performance.now();
    if (now < this.renewAt) return;
    await each(wanted, ([key, entry]) => this.renew(services, key, entry));
    if (!signal?.aborted) this.renewAt = now + limits.importedCopyMs / renewalsPerLifetime;
  }

  async compare(source: SourceCatalog, comparison: SourceComparison): Promise<void> {
    const { nodes, services, filtered } = await this.readTarget();
    if (filtered)
      comparison.incomplete.add(
        'the cluster hides some services from this user: log in as a user who can read all services',
      );
    const wanted = supportedServices(source);
    comparison.nodes = this.compareTable(nodes, source.nodes, comparison);
    comparison.services = this.compareTable(services, wanted, comparison);
    for (const key of movedServices(wanted, services))
      comparison.differences.add(
        'services that have registered in the cluster, but are still copied',
        nameOf(services, key),
      );
    for (const [key, { node }] of wanted)
      if (
        services.markers.get(key) === 'copy' &&
        nodes.markers.get(node.Node) === 'moved' &&
        hasFailingCheck(source.nodes.get(node.Node))
      )
        comparison.differences.add(
          'services whose node has moved to the cluster, but fails a check in Consul',
          nameOf(services, key),
        );
    const hours = limits.importedCopyMs / 3_600_000;
    for (const [key, { expires }] of services.entries)
      if (expires)
        comparison.notImported.add(
          `monitoring; these services turn critical within ${hours} hours, unless they register in the cluster or are imported again`,
          nameOf(services, key),
        );
    const copies = [...wanted].filter(([key]) => services.markers.get(key) !== 'moved');
    for (const name of [...new Set(copies.map(([, { service }]) => service.Service))].sort())
      if (source.mixedSpellings.has(name))
        comparison.differences.add(
          'services that the cluster splits because their names differ in case; register them with one spelling',
          name,
        );
    if (!source.isComplete) return;
    for (const key of nodes.entries.keys())
      if (!source.nodes.has(key) && nodes.markers.get(key) === 'copy') reportLeftover(nodes, key, comparison);
    for (const [key, entry] of services.entries) {
      const marker = services.markers.get(key);
      if (wanted.has(key) && marker !== 'moved') continue;
      if (marker === 'copy' || isUnmarkedCopy(entry)) reportLeftover(services, key, comparison);
      else comparison.leftAlone.add('services registered directly in the cluster', nameOf(services, key));
    }
  }

  /** Returns the number of entries that were compared. */
  private compareTable(table: Table<Entry>, wanted: ReadonlyMap<string, Entry>, comparison: SourceComparison): number {
    const { noun, entries, markers } = table;
    let compared = 0;
    for (const [key, entry] of wanted) {
      const name = nameOf(table, key);
      if (markers.get(key) === 'moved') {
        comparison.leftAlone.add(`${noun} that have moved to the cluster and are no longer copied`, name);
        continue;
      }
      compared++;
      const existing = entries.get(key);
      const rejection = this.rejected[noun].get(key);
      if (existing && entryDigest(existing) === entryDigest(entry)) continue;
      if (rejection !== undefined)
        comparison.differences.add(`${noun} that the cluster rejected with "${rejection}"`, name);
      else if (existing) comparison.differences.add(`${noun} with different fields or checks`, name);
      else comparison.differences.add(`${noun} missing in the cluster`, name);
    }
    return compared;
  }

  private async put(table: Table<Entry>, key: string, entry: Entry, verb: 'set' | 'move'): Promise<void> {
    const { noun, entries, markers, written } = table;
    const existing = entries.get(key);
    const marker = markers.get(key);
    if (marker === 'moved') return;
    if (verb === 'set' && marker === 'copy' && existing && isCurrent(existing, entry)) return;
    const { node, checks } = entry;
    const body = {
      Verb: verb,
      ...node,
      Meta: undefined,
      NodeMeta: node.Meta,
      ...('service' in entry && { Service: entry.service, Expires: entry.isMonitored }),
      Checks: checks,
    };
    const { status, text } = await this.cluster.put(importPath, JSON.stringify(body));
    if (status !== 200) {
      this.rejected[noun].set(key, text.trim());
      return;
    }
    this.rejected[noun].delete(key);
    written.set(key, entryDigest(entry));
    if (this.cluster.parse(importPath, text, resultSchema).Changed) this.copied[noun].puts++;
  }

  private async renew({ entries, markers }: Table<CatalogService>, key: string, entry: CatalogService): Promise<void> {
    const { node, service, isMonitored } = entry;
    if (markers.get(key) !== 'copy' || !(isMonitored || entries.get(key)?.expires)) return;
    const body = { Verb: 'renew', Node: node.Node, Service: { ID: service.ID }, Expires: isMonitored };
    await this.cluster.put(importPath, JSON.stringify(body));
  }

  private async delete(table: Table<Entry>, key: string): Promise<void> {
    const { noun, entries, markers, written } = table;
    const existing = entries.get(key);
    if (markers.get(key) === 'copy' && existing && entryDigest(existing) !== written.get(key)) return;
    const { node, id } = noun === 'services' ? nodeAndIdOf(key) : { node: key, id: undefined };
    const body = { Verb: 'delete', Node: node, ...(id !== undefined && { Service: { ID: id } }) };
    const { status, text } = await this.cluster.put(importPath, JSON.stringify(body));
    // The cluster does not delete a node that still has services, so the node stays recorded as imported.
    if (status !== 200) return;
    written.delete(key);
    if (this.cluster.parse(importPath, text, resultSchema).Changed) this.copied[noun].deletes++;
  }

  private async readTarget(): Promise<Target> {
    const { nodes, services, filtered } = await readCatalog(this.cluster);
    const response = await this.cluster.send({ method: 'GET', path: `${importPath}?consistent` });
    if (response.status !== 200) throw this.cluster.failure(importPath, response);
    const { Nodes, Services } = this.cluster.parse(importPath, response.text, markersSchema);
    const nodeMarkers = new Map(Nodes.map(({ Node, Moved }) => [Node, Moved ? 'moved' : 'copy'] as const));
    const serviceMarkers = new Map(
      Services.map(({ Node, ID, Moved }) => [serviceKey(Node, ID), Moved ? 'moved' : 'copy'] as const),
    );
    return {
      nodes: { noun: 'nodes', entries: nodes, markers: nodeMarkers, written: this.state.nodes },
      services: { noun: 'services', entries: services, markers: serviceMarkers, written: this.state.services },
      filtered,
    };
  }
}

/** Proxies and gateways are of no use without Consul's service mesh. */
function supportedServices({ services }: Catalog): ReadonlyMap<string, CatalogService> {
  return new Map([...services].filter(([, { service }]) => service.Kind === ''));
}

/**
 * Returns true if a node check fails. Ignores serfHealth, which fails when the Consul agent is stopped to migrate a
 * host.
 */
function hasFailingCheck(node: CatalogNode | undefined): boolean {
  return node?.checks.some(({ CheckID, Status }) => CheckID !== 'serfHealth' && Status !== 'passing') ?? false;
}

function isCurrent(existing: Entry, entry: Entry): boolean {
  // A service without an address of its own is stored with that of its node.
  return existing.node.Address === entry.node.Address && entryDigest(existing) === entryDigest(entry);
}

/**
 * Detects a service that the 0.2.0 import copied. That version set no mark, but stored the node's checks with the
 * service.
 */
function isUnmarkedCopy({ checks }: CatalogService): boolean {
  return checks.some(({ CheckID }) => CheckID === 'serfHealth');
}

function nameOf({ noun }: Table<Entry>, key: string): string {
  return noun === 'services' ? decodeURIComponent(key) : key;
}

function reportLeftover(table: Table<Entry>, key: string, { extra }: SourceComparison): void {
  const { noun, written } = table;
  const name = nameOf(table, key);
  if (written.has(key)) extra.add(`${noun} removed at the source, but changed or in use in the cluster`, name);
  else extra.add(`${noun} that only the cluster has, possibly from an earlier import`, name);
}

/**
 * Finds source services that already use the cluster but are not marked as moved. They registered before they were
 * copied, or through another protocol.
 */
function movedServices(wanted: ReadonlyMap<string, CatalogService>, here: Table<CatalogService>): ReadonlySet<string> {
  const byHost = new Map<string, (Placement & { readonly key: string })[]>();
  const hostKeys = (entry: CatalogService) =>
    hostsOf(placementOf(entry)).map((host) => serviceKey(host, entry.service.Service));
  for (const [key, entry] of wanted) {
    const placement = { ...placementOf(entry), key };
    for (const host of hostKeys(entry)) {
      const list = byHost.get(host) ?? [];
      byHost.set(host, list);
      list.push(placement);
    }
  }
  const moved = new Set<string>();
  for (const [key, entry] of here.entries) {
    // Skip copies, and services with the same node and ID as in Consul, which the cluster itself marks as moved.
    if (wanted.has(key) || here.markers.get(key) === 'copy' || isUnmarkedCopy(entry)) continue;
    const candidates = new Set(hostKeys(entry).flatMap((host) => byHost.get(host) ?? []));
    const same = findSameInstance(placementOf(entry), [...candidates]);
    if (same && here.markers.get(same.key) !== 'moved') moved.add(same.key);
  }
  return moved;
}

function placementOf({ node, service }: CatalogService): Placement {
  return { id: service.ID, nodeAddress: node.Address, address: service.Address || node.Address, port: service.Port };
}
