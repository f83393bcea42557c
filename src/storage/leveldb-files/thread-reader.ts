/** Verifies and reads LevelDB's files in worker threads. */
import { existsSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import type { Scan, StartupPage } from '../disk.js';
import { sizeOf, unpack } from './packing.js';
import type { ConsumedBytes, PackedPage, WorkerFailure, WorkerTask, WorkerVerdict } from './reading.js';
import { compareKeys } from './sorted-run.js';
import { UnreadableFile } from './unreadable.js';

const program = new URL('./reading-thread.js', import.meta.url);
const THREADS = 2;

/** True if the worker script exists. It does not when the sources run without being built. */
export const hasThreads = existsSync(fileURLToPath(program));

export class ThreadReader {
  private constructor(private readonly thread: Thread) {}

  /**
   * Verifies all files. Returns undefined if the range must be read through LevelDB instead.
   * @throws UnreadableFile, or any error that keeps the workers from starting or reading
   */
  static async open(directory: string, range: readonly [from: Buffer, to: Buffer]): Promise<ThreadReader | undefined> {
    const threads: Thread[] = [];
    let reader: ThreadReader | undefined;
    try {
      for (let first = 0; first < THREADS; first++)
        threads.push(new Thread({ directory, share: { first, of: THREADS }, range: first === 0 ? range : undefined }));
      const verdicts = await Promise.all(threads.map((thread) => thread.receive() as Promise<WorkerVerdict>));
      if (verdicts.every(({ readable }) => readable)) reader = new ThreadReader(threads.shift() as Thread);
      return reader;
    } finally {
      await Promise.all(threads.map((thread) => thread.end()));
    }
  }

  /**
   * Scans from `from`, the first key of a storage generation (schema.ts), to the end of the opened range. Call it only
   * once.
   */
  scan(from: Buffer): Scan<StartupPage> {
    return { next: () => this.next(from), close: () => this.close() };
  }

  private async next(from: Buffer): Promise<StartupPage> {
    for (;;) {
      const packed = (await this.thread.receive()) as PackedPage;
      this.thread.acknowledge(sizeOf(packed));
      // Yield to the event loop, since many pages may already be queued.
      await setImmediate();
      const page = unpack(packed);
      if (page.length === 0) return page;
      const wanted = since(from, page);
      if (wanted.length > 0) return wanted;
    }
  }

  close(): Promise<void> {
    return this.thread.end();
  }
}

/**
 * Drops records of older storage generations (schema.ts), which a crash during a snapshot install may have left behind.
 */
function since(from: Buffer, page: StartupPage): StartupPage {
  if ('versions' in page) return page.generation < from.readUInt32BE(1) ? [] : page;
  return page.filter(([key]) => compareKeys(key, from) >= 0);
}

class Thread {
  private readonly worker: Worker;
  private readonly messages: (WorkerVerdict | PackedPage)[] = [];
  private failure: Error | undefined;
  private wake: () => void = () => {};

  constructor(task: WorkerTask) {
    this.worker = new Worker(program, { workerData: task });
    this.worker.on('message', (receive: WorkerVerdict | PackedPage | WorkerFailure) => {
      if ('failed' in receive) this.fail(errorOf(receive));
      else this.messages.push(receive);
      this.wake();
    });
    this.worker.on('error', (error) => this.fail(error));
    this.worker.on('messageerror', (error) => this.fail(error));
    this.worker.on('exit', () =>
      this.fail(new Error('the worker thread that reads the database files exited unexpectedly')),
    );
  }

  acknowledge(bytes: ConsumedBytes): void {
    this.worker.postMessage(bytes);
  }

  /** Returns the next message. Calls must not overlap. */
  async receive(): Promise<WorkerVerdict | PackedPage> {
    for (;;) {
      const receive = this.messages.shift();
      if (receive) return receive;
      if (this.failure) throw this.failure;
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    }
  }

  async end(): Promise<void> {
    await this.worker.terminate();
  }

  /** Keeps only the first error, which is the root cause. */
  private fail(error: Error): void {
    this.failure ??= error;
    this.wake();
  }
}

function errorOf({ failed, unreadable, code }: WorkerFailure): Error {
  return unreadable ? new UnreadableFile(failed) : Object.assign(new Error(failed), { code });
}
