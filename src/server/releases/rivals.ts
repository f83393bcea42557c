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

/** The cohorts on which a release is being retried. */
export interface Retry {
  readonly namespace: string;
  readonly cohorts: readonly string[];
}

export class Rivals {
  /** By release ID. A release stays for a while after it has lost its canaries, because their failures show late. */
  private readonly holders = new Map<number, Holders>();
  private retries = new Map<number, Retry>();

  startRound(clock: number, retries: Map<number, Retry>): void {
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

  /**
   * Releases are retried one at a time, or their failures would coincide again. Returns the one whose turn it is.
   * @param services the services that consume the release
   */
  claimRetry(own: number, retry: Retry, services: ReadonlySet<string>): number | undefined {
    for (const [id, { namespace, cohorts }] of this.retries) {
      // A service's name is unique in the cluster. A description, such as "readers of app.json", is so only in its namespace.
      const isShared = (name: string) =>
        cohorts.includes(name) && (namespace === retry.namespace || services.has(name));
      if (id !== own && retry.cohorts.some(isShared)) return id;
    }
    this.retries.set(own, retry);
    return undefined;
  }
}
