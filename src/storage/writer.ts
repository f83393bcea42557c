/** Serializes all writes: one batch at a time, and none after a failure. */
import { FatalError } from '../base/errors.js';
import { diskFailure } from './corruption.js';
import type { Disk, DiskBatch } from './disk.js';

interface Job {
  readonly batch: DiskBatch;
  readonly synced: boolean;
  readonly done: () => void;
  readonly failed: ((error: FatalError) => void) | undefined;
}

/**
 * A batch is submitted only after the previous one completes. A partial write, as on a full disk, must remain the last
 * record in the write-ahead log, or later records would be unreadable.
 */
export class Writer {
  private readonly queue: Job[] = [];
  private running: Job | undefined;
  private failure: FatalError | undefined;
  private whenClosed: (() => void) | undefined;

  constructor(
    private readonly disk: Disk,
    private readonly onFatal: (error: FatalError) => void,
  ) {}

  /** Writes the batch and calls `done`. On failure, `onFatal` is called once instead. */
  submit(batch: DiskBatch, synced: boolean, done: () => void): void {
    this.add({ batch, synced, done, failed: undefined });
  }

  /**
   * The promise form of submit(), for slow paths.
   * @throws FatalError after `onFatal` has been called
   */
  write(batch: DiskBatch, synced: boolean): Promise<void> {
    return new Promise((done, failed) => this.add({ batch, synced, done, failed }));
  }

  /**
   * Waits for the in-flight batch and drops the queued ones. The in-flight batch's submit() callback still runs, but
   * write() promises never settle.
   */
  close(): Promise<void> {
    this.queue.length = 0;
    return new Promise((resolve) => {
      this.whenClosed = resolve;
      if (!this.running) resolve();
    });
  }

  private fail(error: unknown): FatalError {
    if (this.failure) return this.failure;
    const failure = error instanceof FatalError ? error : diskFailure(this.disk.directory, 'write to', error);
    this.failure = failure;
    this.onFatal(failure);
    for (const job of this.queue.splice(0)) job.failed?.(failure);
    return failure;
  }

  private add(job: Job): void {
    if (this.failure) {
      job.failed?.(this.failure);
      return;
    }
    if (this.whenClosed) return;
    if (this.running) this.queue.push(job);
    else this.start(job);
  }

  private start(job: Job): void {
    this.running = job;
    this.disk.write(job.batch, job.synced, (error) => {
      this.running = undefined;
      this.whenClosed?.();
      if (error !== undefined) {
        const failure = this.fail(error);
        job.failed?.(failure);
        return;
      }
      const next = this.queue.shift();
      if (next) this.start(next);
      // Do not resolve write() promises while closing, because their callers would keep using the disk.
      if (!this.whenClosed || !job.failed) job.done();
    });
  }
}
