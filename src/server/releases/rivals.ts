/** Tracks the canaries and retries of concurrent releases, so that one is not blamed for another's failure. */
import { limits } from '../../base/limits.js';

interface Holders {
  readonly clock: number;
  /** For each canary, whether it has yet to pass a step with the release. */
  readonly canaries: ReadonlyMap<string, boolean>;
  /** All services that consume the release. Its canaries can harm any of them. */
  readonly services: ReadonlySet<string>;
  /** True if a later round found that the release had no canaries any more. */
  readonly isPast?: true;
}

export class Rivals {
  /** By release ID. A release stays for a while after it has lost its canaries, because their failures show late. */
  private readonly holders = new Map<number, Holders>();
  /** The services on which each release is being retried. */
  private retries = new Map<number, readonly string[]>();

  startRound(clock: number, retries: Map<number, readonly string[]>): void {
    for (const [id, each] of this.holders)
      if (clock - each.clock > limits.incidents.concurrentFailureMs) this.holders.delete(id);
    this.retries = retries;
  }

  record(id: number, holders: Holders): void {
    const last = this.holders.get(id);
    if (holders.canaries.size > 0) this.holders.set(id, holders);
    else if (last) this.holders.set(id, { ...last, isPast: true });
  }

  rivalOf(own: number, names: readonly string[], onlyUnproven: boolean): number | undefined {
    for (const [id, { canaries }] of this.holders)
      if (id !== own && names.some((name) => (onlyUnproven ? canaries.get(name) : canaries.has(name)))) return id;
    return undefined;
  }

  /** Returns another release that has canaries, and consumers in one of these services. */
  rivalIn(own: number, names: readonly string[], onlyUnproven: boolean): number | undefined {
    for (const [id, { canaries, services }] of this.holders) {
      if (id === own || !names.some((name) => services.has(name))) continue;
      if (!onlyUnproven || [...canaries.values()].includes(true)) return id;
    }
    return undefined;
  }

  /** Returns when the consumer last had another release. Undefined if it had none, or still has one. */
  sharedUntil(own: number, name: string): number | undefined {
    const others = [...this.holders].flatMap(([id, each]) => (id !== own && each.canaries.has(name) ? each : []));
    if (others.length === 0 || others.some(({ isPast }) => !isPast)) return undefined;
    return Math.max(...others.map(({ clock }) => clock));
  }

  /** Releases are retried one at a time, or their failures would coincide again. Returns the one whose turn it is. */
  claimRetry(own: number, services: readonly string[]): number | undefined {
    for (const [id, claimed] of this.retries)
      if (id !== own && claimed.some((service) => services.includes(service))) return id;
    this.retries.set(own, services);
    return undefined;
  }
}
