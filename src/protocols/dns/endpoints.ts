/** The instances of one service, in the form that DNS responses need. */

import type { Key } from '../../base/ids.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import { isUsable } from '../../core/model/instance.js';
import { type Host, hostOf } from '../../server/registry/host.js';
import type { Instance } from '../../wire/proto/gen/quorate.js';
import { srvWeight } from './srv.js';

export interface Endpoint {
  /** Undefined if DNS cannot represent the instance's address. */
  readonly host: Host | undefined;
  /** The main port, or 0 if the instance has none. */
  readonly port: number;
  readonly ports: Readonly<Record<string, number>>;
  readonly weight: number;
  readonly usable: boolean;
}

export function endpointOf(instance: Instance): Endpoint {
  const { address, port, ports, weight } = instance;
  return { host: hostOf(address), port, ports, weight: srvWeight(weight), usable: isUsable(instance) };
}

/** Selects a port of an endpoint. Returns 0 if the endpoint has no such port. */
export type PortOf = (endpoint: Endpoint) => number;

export function portNamed(name: string): PortOf {
  return ({ ports }) => (Object.hasOwn(ports, name) ? (ports[name] ?? 0) : 0);
}

function mainPort({ port }: Endpoint): number {
  return port;
}

/** The deduplicated addresses and host names of a service's usable instances. */
export interface Hosts {
  readonly ipv4: readonly string[];
  readonly ipv6: readonly string[];
  readonly names: readonly string[];
}

export class Endpoints {
  /** The permission required to resolve this service. */
  readonly need: RequiredPermission;
  private readonly all = new Map<Key, Endpoint>();
  private found: Hosts | undefined;

  constructor(
    readonly namespace: string,
    readonly service: string,
  ) {
    this.need = need.service('read', namespace, service);
  }

  get size(): number {
    return this.all.size;
  }

  set(key: Key, endpoint: Endpoint): void {
    this.all.set(key, endpoint);
    this.found = undefined;
  }

  delete(key: Key): void {
    this.all.delete(key);
    this.found = undefined;
  }

  get hosts(): Hosts {
    this.found ??= this.find();
    return this.found;
  }

  usable(): Endpoint[] {
    return [...this.all.values()].filter(({ usable }) => usable);
  }

  /** Whether any instance, usable or not, has a port with this lowercase name. */
  hasPort(name: string): boolean {
    for (const { ports } of this.all.values()) if (Object.hasOwn(ports, name)) return true;
    return false;
  }

  /**
   * Selects the service's default port: the main port or, failing that, the only named port. Undefined if there is no
   * port, or if there are several named ports and no main one.
   */
  get defaultPort(): PortOf | undefined {
    const names = new Set<string>();
    for (const { port, ports } of this.all.values()) {
      if (port > 0) return mainPort;
      for (const name of Object.keys(ports)) names.add(name);
    }
    const [only] = names;
    return only !== undefined && names.size === 1 ? portNamed(only) : undefined;
  }

  private find(): Hosts {
    const sets = { ipv4: new Set<string>(), ipv6: new Set<string>(), name: new Set<string>() };
    for (const { host, usable } of this.all.values()) if (usable && host) sets[host.kind].add(host.text);
    return { ipv4: [...sets.ipv4], ipv6: [...sets.ipv6], names: [...sets.name] };
  }
}
