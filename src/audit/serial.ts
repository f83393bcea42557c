/** Runs steps one after the other: a disk that is stuck then holds one thread of Node's pool, and not those that LevelDB needs. */
export class Serial {
  /** Steps that wait or run. */
  size = 0;
  private last: Promise<unknown> = Promise.resolve();

  run<T>(step: () => Promise<T>): Promise<T> {
    this.size++;
    const result = this.last.then(step);
    const leave = (): number => this.size--;
    this.last = result.then(leave, leave);
    return result;
  }
}
