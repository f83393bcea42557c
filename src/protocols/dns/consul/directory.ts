/** Finds instances by their Consul service name, address and node, none of which the service index has. */

import type { Key } from '../../../base/ids.js';
import { isInService } from '../../../base/registry/condition.js';
import { type Host, hostOf } from '../../../base/registry/host.js';
import { agentOfVersion, consulWeights, type ServicePort } from '../../../core/model/agent-record.js';
import { need, type RequiredPermission } from '../../../core/model/grant.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import { fieldsFrom } from '../../../core/model/protocol-fields.js';
import type { ReadFilter } from '../../../core/model/read-filter.js';
import type { IndexedService } from '../../../server/registry/indexed-service.js';
import type { InstanceRow } from '../../../server/registry/instance-row.js';
import { readInstance } from '../../../server/registry/stored-instance.js';
import { TagSet } from './tag-set.js';

export interface ConsulEndpoint {
  readonly service: string;
  /** The permission required to see this endpoint. */
  readonly need: RequiredPermission;
  readonly tags: TagSet;
  /** The node's name, or undefined if the instance was not registered through the Consul API. */
  readonly node: string | undefined;
  /** Whether the service has its own address instead of its node's. */
  readonly hasOwnAddress: boolean;
  readonly host: Host | undefined;
  readonly port: number;
  /** The `Ports` of a Consul registration. */
  readonly ports?: readonly ServicePort[] | undefined;
  readonly weight: number;
  /** The registry's service and the instance's version. Members have neither. */
  readonly indexed?: IndexedService;
  readonly version?: string;
}

interface Listed extends ConsulEndpoint {
  /** Instances in the warning state are usable. */
  readonly usable: boolean;
}

const noTags = new TagSet([]);

/** Groups instances by a name. Those without one are left out. */
class Groups {
  /** Most addresses have one instance, and a set would be larger than that. */
  private readonly groups = new Map<string, Listed | Set<Listed>>();

  constructor(private readonly nameOf: (listed: Listed) => string | undefined) {}

  get(name: string): Iterable<Listed> {
    const group = this.groups.get(name);
    return group instanceof Set ? group : group ? [group] : [];
  }

  add(listed: Listed): void {
    const name = this.nameOf(listed);
    if (name === undefined) return;
    const group = this.groups.get(name);
    if (group instanceof Set) group.add(listed);
    else this.groups.set(name, group ? new Set([group, listed]) : listed);
  }

  delete(listed: Listed): void {
    const name = this.nameOf(listed);
    if (name === undefined) return;
    const group = this.groups.get(name);
    if (group instanceof Set && group.size > 1) group.delete(listed);
    else this.groups.delete(name);
  }
}

export class ConsulDirectory {
  private readonly all = new Map<Key, Listed>();
  private readonly byService = new Groups(({ usable, service }) => (usable ? service.toLowerCase() : undefined));
  private readonly byAddress = new Groups(({ usable, host }) => (usable ? host?.text : undefined));
  private readonly byNode = new Groups(({ node }) => node?.toLowerCase());

  /** @param namespace the namespace whose services are indexed */
  constructor(private readonly namespace: string) {}

  set(service: IndexedService, row: InstanceRow, version: KeyVersion): void {
    if (row.namespace !== this.namespace) return;
    this.delete(version.key);
    const agent = agentOfVersion(version);
    const isWarning = agent?.checks?.some(({ status }) => status === 'warning') ?? false;
    const { passing, warning } = consulWeights(row, agent);
    const usable = isInService(row.condition);
    const consul = fieldsFrom('consul', readInstance(version));
    const listed: Listed = {
      service: agent?.name ?? (consul?.serviceName || row.service),
      need: service.need,
      tags: usable && consul?.tags.length ? new TagSet(consul.tags) : noTags,
      node: agent?.node,
      hasOwnAddress: !agent || agent.address !== undefined,
      host: hostOf(row.address),
      port: row.port,
      ports: agent?.ports,
      weight: isWarning ? warning : passing,
      indexed: service,
      version: row.version,
      usable,
    };
    this.all.set(version.key, listed);
    for (const groups of [this.byService, this.byAddress, this.byNode]) groups.add(listed);
  }

  delete(key: Key): void {
    const listed = this.all.get(key);
    if (!listed) return;
    this.all.delete(key);
    for (const groups of [this.byService, this.byAddress, this.byNode]) groups.delete(listed);
  }

  /** Returns the usable instances of a service that the caller may read, optionally filtered by tag. */
  find(service: string, tag: string | undefined, filter: ReadFilter): readonly ConsulEndpoint[] {
    const all = [...this.byService.get(service)].filter((each) => filter.shows(each.need));
    return tag === undefined ? all : all.filter(({ tags }) => tags.has(tag));
  }

  servicesAt(address: string, filter: ReadFilter): readonly string[] {
    const shown = [...this.byAddress.get(address)].filter((each) => filter.shows(each.need));
    return [...new Set(shown.map(({ service }) => service.toLowerCase()))];
  }

  /**
   * Returns the registered spelling of a node that has instances. DNS is case-insensitive, but nodes are stored by
   * their exact name.
   */
  nodeNamed(lowerCase: string): string | undefined {
    const [first] = this.byNode.get(lowerCase);
    return first?.node;
  }

  /** Whether the caller may see a node. This requires read access to any of its services or to the entire namespace. */
  showsNode(node: string, filter: ReadFilter): boolean {
    for (const each of this.byNode.get(node.toLowerCase()))
      if (each.node === node && filter.permissions.allows(each.need)) return true;
    return filter.shows(need.services('read', this.namespace));
  }
}
