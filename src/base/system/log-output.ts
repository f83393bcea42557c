/** Writes the output of a long-running process, which a full disk or a stalled reader must never stop. */
import { constants, openSync, readlinkSync, write, writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { errorCode } from '../thrown.js';
import { descriptorStats } from './descriptor-stats.js';
import { killUnlessExiting } from './exit.js';
import { platform } from './platform.js';

const maxBufferedBytes = 4 * 1024 * 1024;
const retry = { minMs: 2, maxMs: 500 };
/** How long close() waits for a stalled reader. */
const closeMs = 1_000;
const closePollMs = 2;

const outputs: LogOutput[] = [];
let droppedLines = 0;
let ownsStandardStreams = false;

/** Keeps the lines that cannot be written yet, and retries. Once its buffer is full, it drops and counts new ones. */
export class LogOutput {
  private readonly fd: number;
  /** A write that may block runs on the thread pool, one at a time. */
  private readonly mayBlock: boolean;
  /** The bytes that are being written, which precede `queue`. */
  private head: Buffer = Buffer.alloc(0);
  private queue: Buffer[] = [];
  private bytes = 0;
  private dropped = 0;
  private isWriting = false;
  /** The error code of the last write, if it failed. */
  private failure: string | undefined;
  private retryMs = retry.minMs;
  private timer: NodeJS.Timeout | undefined;
  private closeBy: number | undefined;

  /** @param reportDropped writes a line in place of the dropped ones, as soon as there is room for it */
  constructor(
    fd: number,
    private readonly reportDropped: (lines: number) => void,
  ) {
    const own = reopenNonBlocking(fd);
    this.fd = own ?? fd;
    this.mayBlock = own === undefined;
    if (outputs.push(this) === 1) process.on('exit', LogOutput.onExit);
  }

  write(text: string | Uint8Array): void {
    if (this.bytes >= maxBufferedBytes) {
      const lines = text.toString().trimEnd().split('\n').length;
      this.dropped += lines;
      droppedLines += lines;
      return;
    }
    const bytes = Buffer.from(text);
    this.queue.push(bytes);
    this.bytes += bytes.length;
    if (!this.timer) this.writeNext();
  }

  /** Waits for the buffered lines, unless writing fails or the reader is stalled. All calls share one deadline. */
  async close(): Promise<void> {
    this.closeBy ??= performance.now() + closeMs;
    do {
      this.writeNext();
      while (this.isWriting && performance.now() < this.closeBy) await sleep(closePollMs);
      if (this.bytes === 0 || this.failure !== 'EAGAIN') return;
      await sleep(closePollMs);
    } while (performance.now() < this.closeBy);
  }

  private writeNext(): void {
    if (this.isWriting || this.bytes === 0) return;
    clearTimeout(this.timer);
    this.timer = undefined;
    if (this.head.length === 0) this.head = Buffer.concat(this.queue.splice(0));
    this.isWriting = true;
    if (this.mayBlock) write(this.fd, this.head, (error, written) => this.onWritten(error, written));
    else this.onWritten(...tryWrite(this.fd, this.head));
  }

  private onWritten(error: unknown, written: number): void {
    this.isWriting = false;
    this.failure = errorCode(error);
    if (error || written === 0) {
      // Even EPIPE can pass, because a named pipe can get a new reader.
      this.timer = setTimeout(() => this.writeNext(), this.retryMs).unref();
      this.retryMs = Math.min(2 * this.retryMs, retry.maxMs);
      return;
    }
    this.retryMs = retry.minMs;
    this.head = this.head.subarray(written);
    this.bytes -= written;
    const { dropped } = this;
    if (dropped > 0 && this.bytes < maxBufferedBytes) {
      this.dropped = 0;
      this.reportDropped(dropped);
    }
    if (!this.timer) this.writeNext();
  }

  /** Makes one last attempt, because the final lines may explain a crash. */
  private static onExit(): void {
    // The exit waits for a write on the thread pool, which may be blocked.
    if (outputs.some(({ isWriting }) => isWriting)) killUnlessExiting();
    for (const { fd, head, queue, isWriting } of outputs) {
      const rest = Buffer.concat(isWriting ? queue : [head, ...queue]);
      if (rest.length > 0) tryWrite(fd, rest);
    }
  }
}

function tryWrite(fd: number, bytes: Buffer): [error: unknown, written: number] {
  try {
    return [undefined, writeSync(fd, bytes)];
  } catch (error) {
    return [error, 0];
  }
}

/**
 * Opens a pipe or terminal again, because the blocking mode of an inherited descriptor is shared with other processes.
 * Returns undefined for files and sockets, outside Linux, and without the permission.
 */
function reopenNonBlocking(fd: number): number | undefined {
  if (!platform.hasProcFs) return undefined;
  const link = `/proc/self/fd/${fd}`;
  try {
    // Opening the master side of a pseudoterminal would create a new one.
    const isShared = isatty(fd) ? !readlinkSync(link).endsWith('ptmx') : descriptorStats(fd).isFIFO();
    return isShared ? openSync(link, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY) : undefined;
  } catch {
    return undefined;
  }
}

/** The number of lines that this process has dropped from all its outputs. */
export function droppedLogLines(): number {
  return droppedLines;
}

export const droppedLinesMessage = 'dropped log lines, because the log could not be written';

/**
 * Sends all further writes to stdout and stderr through a LogOutput, including Node's own warnings. Node's streams
 * block on a stopped terminal, and buffer without limit for a pipe.
 */
export function treatStandardStreamsAsLog(): void {
  ownsStandardStreams = true;
  const byFile = new Map<string, LogOutput>();
  for (const stream of [process.stdout, process.stderr]) {
    if (stream.isTTY && !platform.writesTerminalsAsFiles) continue;
    // With 2>&1, a shared buffer keeps the lines in order.
    const { dev, ino } = descriptorStats(stream.fd);
    const file = ino === 0n ? `${stream.fd}` : `${dev} ${ino}`;
    const output: LogOutput =
      byFile.get(file) ?? new LogOutput(stream.fd, (lines) => output.write(`${droppedLinesMessage}: ${lines}\n`));
    byFile.set(file, output);
    stream.write = (text: string | Uint8Array, ...rest: unknown[]) => {
      output.write(text);
      const callback = rest.at(-1);
      if (typeof callback === 'function') process.nextTick(callback, null);
      return true;
    };
  }
}

export function areStandardStreamsLog(): boolean {
  return ownsStandardStreams;
}

/** Exits as soon as the logs are written, or their readers have had their time. */
export async function exitAfterLogs(code: number): Promise<never> {
  await Promise.all(outputs.map((output) => output.close()));
  process.exit(code);
}
