/** An index of services by DNS name. */

import type { Key } from '../../base/ids.js';
import type { ReadFilter } from '../../core/model/read-filter.js';
import { Rights } from '../../core/model/rights.js';
import { type Endpoint, Endpoints } from './endpoints.js';

/** The part of a DNS name that identifies a service. */
export interface ServiceName {
  /**
   * The labels of the service and then the namespace, lowercased because DNS is case-insensitive. A single label means
   * a service in the default namespace.
   */
  readonly labels: readonly string[];
  /** Disambiguates between services with the same labels, if the name specifies which one. */
  readonly split?: Split;
}

/** Specifies where the service name ends and the namespace starts, and which letters are uppercase. */
export interface Split {
  /** The number of labels in the namespace. */
  readonly namespaceLabels: number;
  /**
   * The 1-based positions of the uppercase letters in "service.namespace", joined with hyphens. "0" means none, and
   * undefined means unspecified.
   */
  readonly capitals: string | undefined;
}

export class Directory {
  /** Services by DNS name. If several services share a name, this holds the one that `byRank` sorts first. */
  private readonly services = new Map<string, Endpoints>();
  /** The other services that share a DNS name with the preferred one, in order of preference. */
  private readonly others = new Map<string, readonly Endpoints[]>();
  /** For each parent domain of a service's DNS name, the number of services below that domain. */
  private readonly suffixes = new Map<string, number>();
  /** `suffixes` counts only the services that these permissions allow reading. */
  private countedFor = Rights.all;

  /** @param defaultNamespace the namespace for single-label names */
  constructor(private readonly defaultNamespace: string) {}

  set(namespace: string, service: string, key: Key, endpoint: Endpoint): void {
    const name = nameOf(namespace, service);
    let endpoints = this.exactly(name, namespace, service);
    if (!endpoints) {
      endpoints = new Endpoints(namespace, service);
      this.replace(name, [...this.all(name), endpoints]);
      this.count(name, endpoints, 1);
    }
    endpoints.set(key, endpoint);
  }

  delete(namespace: string, service: string, key: Key): void {
    const name = nameOf(namespace, service);
    const endpoints = this.exactly(name, namespace, service);
    endpoints?.delete(key);
    if (endpoints?.size !== 0) return;
    this.replace(
      name,
      this.all(name).filter((each) => each !== endpoints),
    );
    this.count(name, endpoints, -1);
  }

  /**
   * Finds a service that has instances. A service hidden from the caller does not shadow another one with the same DNS
   * name.
   */
  find({ labels, split }: ServiceName, filter: ReadFilter): Endpoints | undefined {
    const [only = ''] = labels;
    if (!split && labels.length === 1) return this.inDefault(only, filter);
    return this.all(labels.join('.')).find((each) => (!split || fits(each, split)) && filter.shows(each.need));
  }

  /** Whether any readable service has a DNS name strictly below this one. */
  hasBelow({ labels }: ServiceName, rights: Rights): boolean {
    if (rights !== this.countedFor) {
      this.countedFor = rights;
      this.suffixes.clear();
      for (const name of this.services.keys()) for (const each of this.all(name)) this.count(name, each, 1);
    }
    return this.suffixes.has(labels.join('.'));
  }

  private inDefault(service: string, filter: ReadFilter): Endpoints | undefined {
    const namespace = this.defaultNamespace;
    const all = this.all(nameOf(namespace, service)).filter((each) => filter.shows(each.need));
    const split = { namespaceLabels: labelsOf(namespace), capitals: undefined };
    return all.find((each) => each.namespace === namespace) ?? all.find((each) => fits(each, split));
  }

  private all(name: string): readonly Endpoints[] {
    const first = this.services.get(name);
    return first ? [first, ...(this.others.get(name) ?? [])] : [];
  }

  private exactly(name: string, namespace: string, service: string): Endpoints | undefined {
    const matches = (each: Endpoints): boolean => each.service === service && each.namespace === namespace;
    const first = this.services.get(name);
    return first && matches(first) ? first : this.others.get(name)?.find(matches);
  }

  private replace(name: string, all: readonly Endpoints[]): void {
    const [first, ...others] = [...all].sort(byRank);
    if (first) this.services.set(name, first);
    else this.services.delete(name);
    if (others.length > 0) this.others.set(name, others);
    else this.others.delete(name);
  }

  private count(name: string, { need }: Endpoints, by: number): void {
    if (!this.countedFor.allows(need)) return;
    for (let dot = name.indexOf('.'); dot >= 0; dot = name.indexOf('.', dot + 1)) {
      const suffix = name.slice(dot + 1);
      const count = (this.suffixes.get(suffix) ?? 0) + by;
      if (count === 0) this.suffixes.delete(suffix);
      else this.suffixes.set(suffix, count);
    }
  }
}

function nameOf(namespace: string, service: string): string {
  return `${service}.${namespace}`.toLowerCase();
}

function labelsOf(name: string): number {
  return name.split('.').length;
}

/**
 * Ranks services that share a DNS name. The namespace with the fewest labels wins, so dots belong to the service name
 * where possible. Among names that differ only in case, the one with a lowercase letter at the first difference wins.
 * The order depends only on the names, so all members agree.
 */
function byRank(a: Endpoints, b: Endpoints): number {
  const labels = labelsOf(a.namespace) - labelsOf(b.namespace);
  if (labels !== 0) return labels;
  return `${a.service}.${a.namespace}` > `${b.service}.${b.namespace}` ? -1 : 1;
}

function fits({ namespace, service }: Endpoints, { namespaceLabels, capitals }: Split): boolean {
  if (labelsOf(namespace) !== namespaceLabels) return false;
  return capitals === undefined || capitals === capitalsOf(`${service}.${namespace}`);
}

function capitalsOf(name: string): string {
  const places = Array.from(name.matchAll(/[A-Z]/g), ({ index }) => index + 1);
  return places.join('-') || '0';
}
