/** The instances of one service, in the form that DNS responses need. */

import { isInService } from '../../base/registry/condition.js';
import { type Host, hostOf } from '../../base/registry/host.js';
import { omitWithheld } from '../../base/registry/withheld.js';
import type { IndexedService } from '../../server/registry/indexed-service.js';
import { perRow } from '../../server/registry/instance-row.js';
import { srvWeight } from './srv.js';

export interface Endpoint {
  /** Undefined if DNS cannot represent the instance's address. */
  readonly host: Host | undefined;
  /** The main port, or 0 if the instance has none. */
  readonly port: number;
  readonly ports: Readonly<Record<string, number>>;
  readonly weight: number;
  readonly version: string;
  readonly usable: boolean;
}

const endpointOf = perRow(
  ({ address, port, ports, weight, version, condition }): Endpoint => ({
    host: hostOf(address),
    port,
    ports,
    weight: srvWeight(weight),
    version,
    usable: isInService(condition),
  }),
);

export function endpointsOf(service: IndexedService): Endpoints {
  return new Endpoints(Array.from(service.instances.values(), endpointOf), ({ version }) => service.withholds(version));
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
  private found: Hosts | undefined;

  constructor(
    private readonly all: readonly Endpoint[],
    private readonly isWithheld: (endpoint: Endpoint) => boolean,
  ) {}

  get hosts(): Hosts {
    this.found ??= this.find();
    return this.found;
  }

  /** Returns the endpoints that answer a query. */
  select(matches: (endpoint: Endpoint) => boolean = () => true): readonly Endpoint[] {
    const found = this.all.filter((endpoint) => endpoint.usable && endpoint.host && matches(endpoint));
    return omitWithheld(found, this.isWithheld, () => true);
  }

  /** Whether any instance, usable or not, has a port with this lowercase name. */
  hasPort(name: string): boolean {
    for (const { ports } of this.all) if (Object.hasOwn(ports, name)) return true;
    return false;
  }

  /**
   * Selects the service's default port: the main port or, failing that, the only named port. Undefined if there is no
   * port, or if there are several named ports and no main one.
   */
  get defaultPort(): PortOf | undefined {
    const names = new Set<string>();
    for (const { port, ports } of this.all) {
      if (port > 0) return mainPort;
      for (const name of Object.keys(ports)) names.add(name);
    }
    const [only] = names;
    return only !== undefined && names.size === 1 ? portNamed(only) : undefined;
  }

  private find(): Hosts {
    const sets = { ipv4: new Set<string>(), ipv6: new Set<string>(), name: new Set<string>() };
    // Clients query both address families, so a withheld instance must not be the answer for one of them.
    for (const { host } of this.select()) if (host) sets[host.kind].add(host.text);
    return { ipv4: [...sets.ipv4], ipv6: [...sets.ipv6], names: [...sets.name] };
  }
}
