/** Selects the instances of a service that should receive requests, and resolves their addresses. */

import {
  balancingZoneOf,
  newestPerAddress,
  preferred,
  splitByVersion,
  type VersionShare,
} from '../../base/registry/traffic.js';
import { formatAddress } from '../../base/settings/address.js';
import type { Instance } from '../registry/instance.js';

/** An address that can receive requests. */
export interface RosterEntry {
  /** The address as `host:port`. Unique within the roster. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly weight: number;
  /** The zone for zone affinity. For a remote instance, it starts with the region. */
  readonly zone: string;
  readonly version: string;
  /** When the address was added, by performance.now(). -Infinity if it was in the initial list. */
  readonly sinceMs: number;
  readonly instance: Instance;
}

export interface RosterOptions {
  /**
   * The named port to use, from the instance's `ports`. Instances without it are skipped. Defaults to the main port.
   */
  readonly port?: string | undefined;
  /** A monotonic clock in milliseconds. */
  readonly now?: (() => number) | undefined;
}

/** Tracks the usable addresses of one service. */
export class Roster {
  private items: ReadonlyMap<string, RosterEntry> = new Map();
  private isPanicking = false;
  /** True until the first non-empty list arrives. */
  private first = true;
  private readonly now: () => number;

  constructor(private readonly options: RosterOptions = {}) {
    this.now = options.now ?? (() => performance.now());
  }

  get list(): readonly RosterEntry[] {
    return [...this.items.values()];
  }

  /** True in panic mode: most instances fail their checks, so they receive requests anyway. */
  get panic(): boolean {
    return this.isPanicking;
  }

  /**
   * Replaces the instances and returns true if the roster changed. Instances that the split gives no traffic are left
   * out, so they get none even while the others are still connecting.
   */
  update(instances: Iterable<Instance>, split: readonly VersionShare[] = []): boolean {
    const { chosen, panic } = preferred(instances);
    const now = this.first ? Number.NEGATIVE_INFINITY : this.now();
    const addresses = newestPerAddress(chosen, (instance) => {
      const port = this.portOf(instance);
      return port === 0 ? undefined : formatAddress({ host: instance.address, port });
    });
    const entries = [...addresses].map(([name, instance]): RosterEntry => {
      const { address: host, weight, version } = instance;
      const zone = balancingZoneOf(instance);
      const sinceMs = this.items.get(name)?.sinceMs ?? now;
      return { name, host, port: this.portOf(instance), weight, zone, version, sinceMs, instance };
    });
    const receiving = splitByVersion(entries, split).flatMap((group) => group.instances);
    const next = new Map(receiving.map((entry) => [entry.name, entry]));
    const changed = panic !== this.isPanicking || !sameItems(this.items, next);
    this.items = next;
    this.isPanicking = panic;
    if (next.size > 0) this.first = false;
    return changed;
  }

  private portOf(instance: Instance): number {
    return this.options.port === undefined ? instance.port : (instance.ports[this.options.port] ?? 0);
  }
}

function sameItems(before: ReadonlyMap<string, RosterEntry>, after: ReadonlyMap<string, RosterEntry>): boolean {
  if (before.size !== after.size) return false;
  for (const [name, item] of after) {
    const old = before.get(name);
    if (old?.weight !== item.weight || old.zone !== item.zone || old.version !== item.version) return false;
    if (old.instance.id !== item.instance.id) return false;
  }
  return true;
}
