/** Which instances of a service a consumer calls, and where. */

import { formatAddress } from '../../base/address.js';
import { preferred } from '../../base/preferred.js';
import type { Instance } from '../instance.js';

/** One place to call. */
export interface Listed {
  /** `host:port`; unique. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly weight: number;
  readonly zone: string;
  /** When it came to the list, milliseconds of performance.now(); -Infinity: it was in the first one. */
  readonly sinceMs: number;
  readonly instance: Instance;
}

export interface RosterOptions {
  /** A name of `ports`; the main port unless told. Instances without it are not called. */
  readonly port?: string;
  /** Milliseconds that only go forward. */
  readonly now?: () => number;
}

/** Follows the list of one service. */
export class Roster {
  private items: ReadonlyMap<string, Listed> = new Map();
  private isPanicking = false;
  /** No list had anything in it yet. */
  private first = true;
  private readonly now: () => number;

  constructor(private readonly options: RosterOptions = {}) {
    this.now = options.now ?? (() => performance.now());
  }

  get list(): readonly Listed[] {
    return [...this.items.values()];
  }

  /** More than half of the instances that are up do not pass: all are called. */
  get panic(): boolean {
    return this.isPanicking;
  }

  /** @returns whether anything is other than before */
  update(instances: Iterable<Instance>): boolean {
    const { chosen, panic } = preferred(instances);
    const next = new Map<string, Listed>();
    const now = this.first ? Number.NEGATIVE_INFINITY : this.now();
    for (const instance of chosen) {
      const port = this.options.port === undefined ? instance.port : (instance.ports[this.options.port] ?? 0);
      if (port === 0) continue;
      const name = formatAddress({ host: instance.address, port });
      // A program that was started again may be listed twice, until the lease of its last life has ended.
      const twin = next.get(name);
      if (twin && twin.instance.createRevision > instance.createRevision) continue;
      const sinceMs = this.items.get(name)?.sinceMs ?? now;
      const { address: host, weight, zone } = instance;
      next.set(name, { name, host, port, weight, zone, sinceMs, instance });
    }
    const changed = panic !== this.isPanicking || !sameItems(this.items, next);
    this.items = next;
    this.isPanicking = panic;
    if (next.size > 0) this.first = false;
    return changed;
  }
}

function sameItems(before: ReadonlyMap<string, Listed>, after: ReadonlyMap<string, Listed>): boolean {
  if (before.size !== after.size) return false;
  for (const [name, item] of after) {
    const old = before.get(name);
    if (old?.weight !== item.weight || old.zone !== item.zone || old.instance.id !== item.instance.id) return false;
  }
  return true;
}
