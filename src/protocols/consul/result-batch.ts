import type { Report } from './check-writes.js';

/** How long a result waits for those of the record's other checks. */
const collectMs = 20;

/**
 * Collects the results of the checks of one service or node. They share a record, so writing each alone would
 * replicate the whole record once per check, and concurrent writes would conflict.
 */
export class ResultBatch {
  private readonly pending = new Map<string, { readonly result: Report; readonly done: () => void }>();
  private isBusy = false;

  /** @param write calls `done` whether or not it succeeds */
  constructor(private readonly write: (results: ReadonlyMap<string, Report>, done: () => void) => void) {}

  add(id: string, result: Report, done: () => void): void {
    this.pending.get(id)?.done();
    this.pending.set(id, { result, done });
    this.schedule();
  }

  /** Drops the result of a check that was removed or redefined. */
  delete(id: string): void {
    this.pending.delete(id);
  }

  private schedule(): void {
    if (this.isBusy || this.pending.size === 0) return;
    this.isBusy = true;
    setTimeout(() => this.flush(), collectMs).unref();
  }

  private flush(): void {
    const batch = [...this.pending];
    this.pending.clear();
    const finish = (): void => {
      this.isBusy = false;
      for (const [, { done }] of batch) done();
      this.schedule();
    };
    if (batch.length === 0) finish();
    else this.write(new Map(batch.map(([id, { result }]) => [id, result])), finish);
  }
}
