/** Holds back a view's first list if it is stale, while the watch looks for a member with a quorum. */
import type { Startup } from '../connection/startup.js';
import type { Cancellable } from '../connection/transport.js';
import type { RegistryEvent } from '../watch/events.js';
import { staleWaitMs, type WatchSink } from '../watch/resumable-watch.js';
import type { ViewSource } from '../watch/view.js';
import type { Instance } from './instance.js';

interface Held {
  readonly instances: Map<string, Instance>;
  readonly waiting: Cancellable;
  last: RegistryEvent;
}

export class FirstList implements ViewSource<RegistryEvent> {
  private held: Held | undefined;
  private isDelivered = false;

  constructor(
    private readonly source: ViewSource<RegistryEvent>,
    private readonly startup: Startup,
  ) {}

  get drifts(): number {
    return this.source.drifts;
  }

  start(sink: WatchSink<RegistryEvent>): void {
    this.source.start({ ...sink, onEvent: (event) => this.onEvent(event, sink) }, undefined);
  }

  acknowledge(revision: number): void {
    this.source.acknowledge(revision);
  }

  close(): void {
    this.held?.waiting.cancel();
    this.source.close();
  }

  private onEvent(event: RegistryEvent, sink: WatchSink<RegistryEvent>): void {
    this.isDelivered ||= !this.held && !event.staleMs;
    if (this.isDelivered) {
      sink.onEvent(event);
      return;
    }
    this.held ??= {
      instances: new Map(),
      last: event,
      waiting: this.startup.wait(staleWaitMs, () => this.deliver(sink)),
    };
    this.held.last = event;
    applyEvent(this.held.instances, event);
    if (!event.staleMs && event.kind === 'snapshot') this.deliver(sink);
  }

  private deliver(sink: WatchSink<RegistryEvent>): void {
    if (!this.held) return;
    const { instances, waiting, last } = this.held;
    waiting.cancel();
    this.held = undefined;
    this.isDelivered = true;
    const { revision, staleMs } = last;
    sink.onEvent({ kind: 'snapshot', revision, resync: false, items: [...instances.values()], staleMs });
  }
}

/** Updates the instances of one service, by ID. */
export function applyEvent(instances: Map<string, Instance>, event: RegistryEvent): void {
  if (event.kind === 'snapshot') {
    instances.clear();
    for (const instance of event.items) instances.set(instance.id, instance);
  } else if (event.kind === 'changes') {
    for (const { id } of event.removed) instances.delete(id);
    for (const instance of event.updated) instances.set(instance.id, instance);
  }
}
