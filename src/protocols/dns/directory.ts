/** Services by their DNS names. */

import type { Key } from '../../base/ids.js';
import type { ReadFilter } from '../../core/model/read-filter.js';
import { Rights } from '../../core/model/rights.js';
import { type Endpoint, Endpoints } from './endpoints.js';

/** What a name of the zone says of a service. */
export interface ServiceName {
  /** From the service to the namespace, in lower case, since DNS does not tell the cases apart. One alone: a service of the default namespace. */
  readonly labels: readonly string[];
  /** Which of the services that the labels fit, where the name tells it. */
  readonly split?: Split;
}

/** Where a service's name ends and its namespace begins, and what is in capitals. */
export interface Split {
  /** How many labels the namespace has. */
  readonly namespaceLabels: number;
  /** Places of the capital letters in "service.namespace", the first being 1, with hyphens between them; "0": there are none. Undefined: not told. */
  readonly capitals: string | undefined;
}

export class Directory {
  /** Where one name fits several, the one that answers to it. */
  private readonly services = new Map<string, Endpoints>();
  /** The others of these, by rank. */
  private readonly others = new Map<string, readonly Endpoints[]>();
  /** How many services have names that end so, the whole name not counted. */
  private readonly endings = new Map<string, number>();
  /** Only services that these may read are counted there. */
  private countedFor = Rights.all;

  /** @param defaultNamespace of names that have one label only */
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

  /** A service that has instances. One that is hidden does not stand in the way of another that the name fits. */
  find({ labels, split }: ServiceName, filter: ReadFilter): Endpoints | undefined {
    const [only = ''] = labels;
    if (!split && labels.length === 1) return this.inDefault(only, filter);
    return this.all(labels.join('.')).find((each) => (!split || fits(each, split)) && filter.shows(each.need));
  }

  /** Whether there is a service whose name ends with these labels and has more before them. */
  hasBelow({ labels }: ServiceName, rights: Rights): boolean {
    if (rights !== this.countedFor) {
      this.countedFor = rights;
      this.endings.clear();
      for (const name of this.services.keys()) for (const each of this.all(name)) this.count(name, each, 1);
    }
    return this.endings.has(labels.join('.'));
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
    const isIt = (each: Endpoints): boolean => each.service === service && each.namespace === namespace;
    const first = this.services.get(name);
    return first && isIt(first) ? first : this.others.get(name)?.find(isIt);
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
      const ending = name.slice(dot + 1);
      const count = (this.endings.get(ending) ?? 0) + by;
      if (count === 0) this.endings.delete(ending);
      else this.endings.set(ending, count);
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
 * Who answers to a name that fits several: the service whose namespace has the fewest labels, as dots are the service's wherever that can be; of those that
 * differ in capitals only, the one with the small letter where they first differ. It depends on names alone, so all members tell the same.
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
