/** The state of the live instance table: the current instances and, briefly, those that were just removed. */

import { type Instance, instanceName } from '../../client/registry/instance.js';
import type { RegistryEvent } from '../../client/watch/events.js';

/** How long a change stays highlighted. */
const freshMs = 4_000;

export interface BoardRow {
  readonly instance: Instance;
  /** True if the instance was removed. */
  readonly gone: boolean;
  /** True if the instance was recently added, changed or removed. */
  readonly fresh: boolean;
}

interface Entry {
  readonly instance: Instance;
  readonly gone: boolean;
  readonly changedAt: number;
}

export class Board {
  revision = 0;
  /** When the last event arrived. Undefined before the first snapshot. */
  heardAt: number | undefined;
  /** The error with which the cluster has rejected the watch since then. */
  rejection: string | undefined;
  private readonly entries = new Map<string, Entry>();

  /** @param now the time in milliseconds; all calls must use the same clock */
  apply(event: RegistryEvent, now: number): void {
    const first = this.heardAt === undefined;
    this.heardAt = now;
    this.rejection = undefined;
    this.revision = Math.max(this.revision, event.revision);
    if (event.kind === 'snapshot') {
      const present = new Set(event.items.map(instanceName));
      for (const [name, { gone }] of this.entries) if (!gone && !present.has(name)) this.remove(name, now);
      // Do not highlight the instances of the initial snapshot.
      for (const instance of event.items) this.put(instance, first ? Number.NEGATIVE_INFINITY : now);
    } else if (event.kind === 'changes') {
      for (const ref of event.removed) this.remove(instanceName(ref), now);
      for (const instance of event.updated) this.put(instance, now);
    }
  }

  /** Returns the rows sorted by service and ID, and drops instances that were removed a while ago. */
  rows(now: number): BoardRow[] {
    for (const [name, { gone, changedAt }] of this.entries)
      if (gone && now - changedAt > freshMs) this.entries.delete(name);
    return [...this.entries]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([, { instance, gone, changedAt }]) => ({ instance, gone, fresh: now - changedAt <= freshMs }));
  }

  private put(instance: Instance, now: number): void {
    const name = instanceName(instance);
    const before = this.entries.get(name);
    if (before && !before.gone && before.instance.revision === instance.revision) return;
    this.entries.set(name, { instance, gone: false, changedAt: now });
  }

  private remove(name: string, now: number): void {
    const before = this.entries.get(name);
    if (before) this.entries.set(name, { instance: before.instance, gone: true, changedAt: now });
  }
}
