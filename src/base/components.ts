/** A part of a member that can be started and stopped. */
export interface Component {
  /**
   * True if the component acts on the replicated state of its own accord: it contacts other systems, writes, or raises
   * alarms about stored records. Its `periodic` work then runs only while the member is current, and it must check
   * `Replica.isCurrent` before any other such work. False if it only serves requests, or concerns the member itself.
   */
  readonly waitsUntilCurrent: boolean;
  /** Runs from the component's start until its stop. */
  readonly periodic?: PeriodicWork;
  start?(): void | Promise<void>;
  /** @param graceMs how long requests in progress may continue */
  stop?(graceMs: number): void | Promise<void>;
}

export interface PeriodicWork {
  readonly everyMs: number;
  /** Must not throw or reject. If it returns a promise, runs are skipped until that settles. */
  run(): unknown;
}

/** Returns a component that only runs a step of the shutdown. */
export function onStop(stop: () => void | Promise<void>): Component {
  return { waitsUntilCurrent: false, stop };
}

/** Starts components in order, runs their periodic work, and stops them in reverse. */
export class ComponentRunner {
  /** Work with the same interval shares a timer, because waking up is most of an idle member's cost. */
  private readonly timers = new Map<number, NodeJS.Timeout>();
  private readonly running = new Map<Component, PeriodicWork>();
  private readonly busy = new Set<Component>();

  constructor(
    private readonly components: readonly Component[],
    private readonly member: { readonly isCurrent: boolean },
  ) {}

  async start(): Promise<void> {
    for (const component of this.components) {
      await component.start?.();
      if (component.periodic) this.schedule(component, component.periodic);
    }
  }

  async stop(graceMs: number): Promise<void> {
    try {
      for (const component of this.components.toReversed()) {
        this.running.delete(component);
        await component.stop?.(graceMs);
      }
    } finally {
      for (const timer of this.timers.values()) clearInterval(timer);
      this.timers.clear();
    }
  }

  private schedule(component: Component, work: PeriodicWork): void {
    const { everyMs } = work;
    this.running.set(component, work);
    if (this.timers.has(everyMs)) return;
    const timer = setInterval(() => this.runAll(everyMs), everyMs);
    this.timers.set(everyMs, timer);
  }

  private runAll(intervalMs: number): void {
    for (const [component, { everyMs, run }] of this.running) {
      if (everyMs !== intervalMs || this.busy.has(component)) continue;
      if (component.waitsUntilCurrent && !this.member.isCurrent) continue;
      const result = run();
      if (!(result instanceof Promise)) continue;
      this.busy.add(component);
      void result.finally(() => this.busy.delete(component));
    }
  }
}
