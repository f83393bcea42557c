/** The status reasons of restarting instances, and what their history says about a change. */
import { type Instance, isUsable } from '../../client/registry/instance.js';
import type { RegistryEvent } from '../../client/watch/events.js';

/** Instances of different versions read these, each followed by the change's ID. */
export const reasons = {
  waiting: 'waiting to restart for configuration',
  restarting: 'restart for new configuration',
  failed: 'did not start with configuration',
} as const;

export function reasonOf(stage: keyof typeof reasons, changeId: string): string {
  return `${reasons[stage]} ${changeId}`;
}

/**
 * Finds the instances that a change has cost. An instance that is gone leaves no trace in the current list, so this
 * reads the service's events from before the change.
 */
export class RestartOutcomes {
  /** The instances that failed or disappeared in their restart, and have not served since. */
  readonly lost = new Set<string>();
  /** The runs that failed with the change, as leases by instance ID. They may serve with other configuration by now. */
  readonly failed = new Map<string, string>();
  private readonly restarting = new Set<string>();

  /** @param revision the events up to this revision have been observed, or precede the change */
  constructor(
    readonly changeId: string,
    public revision: number,
  ) {}

  observe(event: RegistryEvent): void {
    this.revision = event.revision;
    if (event.kind === 'progress') return;
    const updated = event.kind === 'snapshot' ? event.items : event.updated;
    const gone = new Set(event.kind === 'snapshot' ? this.restarting : event.removed.map(({ id }) => id));
    for (const instance of updated) {
      gone.delete(instance.id);
      this.onUpdate(instance);
    }
    for (const id of gone) if (this.restarting.delete(id)) this.lost.add(id);
  }

  private onUpdate(instance: Instance): void {
    const { id, lease, status, statusReason } = instance;
    const wasRestarting = this.restarting.delete(id);
    if (statusReason === reasonOf('restarting', this.changeId)) {
      this.restarting.add(id);
      this.failed.delete(id);
    } else if (statusReason === reasonOf('failed', this.changeId)) {
      this.lost.add(id);
      this.failed.set(id, lease);
    } else if (status === 'DOWN' && wasRestarting) {
      // A run that ends reports DOWN, and is then removed.
      this.lost.add(id);
    } else if (isUsable(instance)) {
      this.lost.delete(id);
      if (this.failed.get(id) !== lease) this.failed.delete(id);
    }
  }
}
