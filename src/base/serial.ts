/** Runs steps one after the other, whether they fail or not. */
export class Serial {
  /** Steps that wait or run. */
  size = 0;
  private last: Promise<unknown> = Promise.resolve();
  private due: Promise<void> | undefined;

  /** For one and the same step: who asks before it has begun shares that run, so no line grows. */
  runShared(step: () => Promise<void>): Promise<void> {
    this.due ??= this.run(() => {
      this.due = undefined;
      return step();
    });
    return this.due;
  }

  run<T>(step: () => Promise<T>): Promise<T> {
    this.size++;
    const result = this.last.then(step);
    const leave = (): number => this.size--;
    this.last = result.then(leave, leave);
    return result;
  }
}
