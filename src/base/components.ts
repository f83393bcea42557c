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
  private readonly timers = new Map<Component, NodeJS.Timeout>();

  constructor(
    private readonly components: readonly Component[],
    private readonly member: { readonly isCurrent: boolean },
  ) {}

  async start(): Promise<void> {
    for (const component of this.components) {
      await component.start?.();
      if (component.periodic) this.timers.set(component, this.schedule(component, component.periodic));
    }
  }

  async stop(graceMs: number): Promise<void> {
    for (const component of this.components.toReversed()) {
      clearInterval(this.timers.get(component));
      await component.stop?.(graceMs);
    }
  }

  private schedule({ waitsUntilCurrent }: Component, { everyMs, run }: PeriodicWork): NodeJS.Timeout {
    let isBusy = false;
    const onSettled = (): void => {
      isBusy = false;
    };
    return setInterval(() => {
      if (isBusy || (waitsUntilCurrent && !this.member.isCurrent)) return;
      const result = run();
      isBusy = result instanceof Promise;
      if (result instanceof Promise) void result.finally(onSettled);
    }, everyMs);
  }
}
