/**
 * Delivers changes so that an asynchronous listener ends on the newest value, whatever order its calls finish in.
 *
 * Each change is delivered at once, because an earlier call may never settle. A call that settles after a later one was
 * overtaken, and may have put an old value back. The listener is then called again with the current value.
 */

interface Calls<Change> {
  /** Calls are numbered from 1. */
  started: number;
  highestSettled: number;
  /** The number of the call that delivered the newest change. Later calls are repeats. */
  newest: number;
  /** True while the last call is a repeat that has not settled. It holds back further repeats, so they cannot multiply. */
  isRepeating: boolean;
  readonly overtaken: Change[];
}

export class ChangeListeners<Listener, Change> {
  private readonly listeners = new Map<Listener, Calls<Change>>();

  /**
   * @param call returns a promise if the listener did. It must neither throw nor reject.
   * @param correctionOf returns the change that leads from the overtaken ones to the current value, if one is needed
   */
  constructor(
    private readonly call: (listener: Listener, change: Change) => unknown,
    private readonly correctionOf: (overtaken: readonly Change[]) => Change | undefined,
  ) {}

  get size(): number {
    return this.listeners.size;
  }

  /** Returns a function that removes the listener. */
  add(listener: Listener): () => void {
    if (!this.listeners.has(listener))
      this.listeners.set(listener, { started: 0, highestSettled: 0, newest: 0, isRepeating: false, overtaken: [] });
    return () => this.listeners.delete(listener);
  }

  clear(): void {
    this.listeners.clear();
  }

  notify(change: Change): void {
    for (const [listener, calls] of this.listeners) {
      calls.newest = calls.started + 1;
      this.start(listener, calls, change);
      this.repeat(listener, calls);
    }
  }

  private start(listener: Listener, calls: Calls<Change>, change: Change): void {
    const number = ++calls.started;
    calls.isRepeating = number > calls.newest;
    const onSettled = (): void => {
      if (number < calls.highestSettled && number < calls.newest) calls.overtaken.push(change);
      calls.highestSettled = Math.max(calls.highestSettled, number);
      if (number === calls.started) calls.isRepeating = false;
      this.repeat(listener, calls);
    };
    const outcome = this.call(listener, change);
    if (outcome instanceof Promise) void outcome.then(onSettled);
    else onSettled();
  }

  private repeat(listener: Listener, calls: Calls<Change>): void {
    if (calls.overtaken.length === 0 || calls.isRepeating || this.listeners.get(listener) !== calls) return;
    const correction = this.correctionOf(calls.overtaken.splice(0));
    if (correction !== undefined) this.start(listener, calls, correction);
  }
}
