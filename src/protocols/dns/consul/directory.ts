/** An index of services for Consul DNS, by service name, tag and address. */

import type { Key } from '../../../base/ids.js';
import { agentOfVersion } from '../../../core/model/agent-record.js';
import { need, type RequiredPermission } from '../../../core/model/grant.js';
import { instanceFromVersion, isUsable } from '../../../core/model/instance.js';
import type { KeyVersion } from '../../../core/model/key-version.js';
import type { ReadFilter } from '../../../core/model/read-filter.js';
import { type Host, hostOf } from '../../../server/registry/host.js';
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
  readonly weight: number;
}

export class ConsulDirectory {
  private readonly services = new Map<string, Map<Key, ConsulEndpoint>>();
  private readonly names = new Map<Key, string>();
  private readonly byAddress = new Map<string, Set<Key>>();
  /** For each node, the permissions required to read its instances, including unhealthy ones. */
  private readonly byNode = new Map<string, Map<Key, RequiredPermission>>();
  private readonly nodes = new Map<Key, string>();
  /** Names of the nodes in `byNode`, by their lower-case form. */
  private readonly spellings = new Map<string, Set<string>>();

  /** @param namespace the namespace whose services are indexed */
  constructor(private readonly namespace: string) {}

  set(version: KeyVersion): void {
    this.delete(version.key);
    const instance = instanceFromVersion(version);
    if (instance.namespace !== this.namespace) return;
    const agent = agentOfVersion(version);
    const toRead = need.service('read', this.namespace, instance.service);
    if (agent) {
      this.nodes.set(version.key, agent.node);
      const lowerCase = agent.node.toLowerCase();
      this.spellings.set(lowerCase, (this.spellings.get(lowerCase) ?? new Set()).add(agent.node));
      this.byNode.set(
        agent.node,
        (this.byNode.get(agent.node) ?? new Map<Key, RequiredPermission>()).set(version.key, toRead),
      );
    }
    // Instances in the warning state count as usable and are returned.
    if (!isUsable(instance)) return;
    const name = agent?.name ?? instance.service;
    const isWarning = agent?.checks?.some(({ status }) => status === 'warning') ?? false;
    const { passing = 1, warning = 1 } = agent?.weights ?? {};
    const endpoint: ConsulEndpoint = {
      service: name,
      need: toRead,
      tags: new TagSet(agent?.tags ?? []),
      node: agent?.node,
      hasOwnAddress: !agent || agent.address !== undefined,
      host: hostOf(instance.address),
      port: instance.port,
      weight: isWarning ? warning : passing,
    };
    const known = name.toLowerCase();
    const endpoints = this.services.get(known) ?? new Map<Key, ConsulEndpoint>();
    this.services.set(known, endpoints.set(version.key, endpoint));
    this.names.set(version.key, known);
    const address = endpoint.host?.text ?? '';
    this.byAddress.set(address, (this.byAddress.get(address) ?? new Set()).add(version.key));
  }

  delete(key: Key): void {
    this.leaveNode(key);
    const name = this.names.get(key);
    if (name === undefined) return;
    this.names.delete(key);
    const endpoints = this.services.get(name);
    const address = endpoints?.get(key)?.host?.text ?? '';
    endpoints?.delete(key);
    if (endpoints?.size === 0) this.services.delete(name);
    const keys = this.byAddress.get(address);
    keys?.delete(key);
    if (keys?.size === 0) this.byAddress.delete(address);
  }

  /** Returns the usable instances of a service that the caller may read, optionally filtered by tag. */
  find(service: string, tag: string | undefined, filter: ReadFilter): readonly ConsulEndpoint[] {
    const all = [...(this.services.get(service)?.values() ?? [])].filter((each) => filter.shows(each.need));
    return tag === undefined ? all : all.filter(({ tags }) => tags.has(tag));
  }

  servicesAt(address: string, filter: ReadFilter): readonly string[] {
    const found = new Set<string>();
    for (const key of this.byAddress.get(address) ?? []) {
      const name = this.names.get(key) ?? '';
      const endpoint = this.services.get(name)?.get(key);
      if (endpoint && filter.shows(endpoint.need)) found.add(name);
    }
    return [...found];
  }

  /**
   * Returns the registered spelling of a node that has instances. DNS is case-insensitive, but nodes are stored by
   * their exact name.
   */
  nodeNamed(lowerCase: string): string | undefined {
    return this.spellings.get(lowerCase)?.values().next().value;
  }

  /** Whether the caller may see a node. This requires read access to any of its services or to the entire namespace. */
  showsNode(node: string, filter: ReadFilter): boolean {
    for (const each of this.byNode.get(node)?.values() ?? []) if (filter.rights.allows(each)) return true;
    return filter.shows(need.services('read', this.namespace));
  }

  private leaveNode(key: Key): void {
    const node = this.nodes.get(key);
    if (node === undefined) return;
    this.nodes.delete(key);
    const instances = this.byNode.get(node);
    instances?.delete(key);
    if (instances?.size !== 0) return;
    this.byNode.delete(node);
    const spellings = this.spellings.get(node.toLowerCase());
    spellings?.delete(node);
    if (spellings?.size === 0) this.spellings.delete(node.toLowerCase());
  }
}
