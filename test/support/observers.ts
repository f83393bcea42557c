/** Service consumers that record the instance list after every event. */
import type { Health, Instance, InstanceSelector, QuorateClient } from '../../src/client/index.js';

/** Health by instance ID. */
export type HealthById = Readonly<Record<string, Health>>;

/** Base class for a recording consumer, independent of how it follows the service. */
export abstract class Observer {
  /** Every observed state of the service, starting with the first complete list. */
  readonly history: HealthById[] = [];

  get now(): HealthById | undefined {
    return this.history.at(-1);
  }

  /** The highest number of SUSPECT instances seen at once. */
  get maxSuspects(): number {
    return Math.max(0, ...this.history.map(suspectsOf));
  }

  get minInstances(): number {
    return Math.min(...this.history.map((look) => Object.keys(look).length));
  }

  /** Discards all observations except the latest. */
  forget(): void {
    this.history.splice(0, this.history.length - 1);
  }

  protected look(instances: Iterable<Instance>): void {
    this.history.push(Object.fromEntries([...instances].map(({ id, health }) => [id, health])));
  }

  abstract close(): Promise<void>;
}

export class ViewObserver extends Observer {
  private constructor(private readonly view: ReturnType<QuorateClient['registry']['view']>) {
    super();
    const look = () => this.look(view.current.values());
    view.onChange(look);
    look();
  }

  static async of({ registry }: QuorateClient, service: string, selector?: InstanceSelector): Promise<ViewObserver> {
    const view = registry.view('prod', service, { ...(selector && { selector }) });
    await view.ready();
    return new ViewObserver(view);
  }

  async close(): Promise<void> {
    this.view.close();
  }
}

export class WatchObserver extends Observer {
  private readonly held = new Map<string, Instance>();
  private readonly watch: ReturnType<QuorateClient['registry']['watch']>;
  private readonly followed: Promise<void>;

  constructor({ registry }: QuorateClient, service: string) {
    super();
    this.watch = registry.watch({ namespace: 'prod', services: [service] });
    this.followed = this.follow();
  }

  private async follow(): Promise<void> {
    for await (const event of this.watch) {
      if (event.kind === 'progress') continue;
      if (event.kind === 'snapshot') this.held.clear();
      else for (const { id } of event.removed) this.held.delete(id);
      for (const item of event.kind === 'snapshot' ? event.items : event.updated) this.held.set(item.id, item);
      this.look(this.held.values());
    }
  }

  close(): Promise<void> {
    this.watch.close();
    return this.followed;
  }
}

export function suspectsOf(look: HealthById | undefined): number {
  return Object.values(look ?? {}).filter((health) => health === 'SUSPECT').length;
}
