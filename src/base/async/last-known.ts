import { SharedWork } from './shared-work.js';

/** Well within the timeout of a status request. */
const defaultWaitMs = 1_000;

/**
 * A measurement that may never complete, such as one that needs a disk or libuv's thread pool. Callers then get the
 * previous result. Measurements never overlap, so at most one thread is blocked.
 */
export class LastKnown<T> {
  private readonly work: SharedWork<T>;
  private isOverdue = false;

  /** @param value the result until a measurement has completed */
  constructor(
    measure: () => Promise<T>,
    private value: T,
    private readonly waitMs = defaultWaitMs,
  ) {
    this.work = new SharedWork(async () => {
      try {
        this.value = await measure();
        return this.value;
      } finally {
        this.isOverdue = false;
      }
    });
  }

  get(): Promise<T> {
    if (this.isOverdue) return Promise.resolve(this.value);
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.isOverdue = true;
        resolve(this.value);
      }, this.waitMs);
      this.work
        .result()
        .then(resolve, reject)
        .finally(() => clearTimeout(timer));
    });
  }
}
