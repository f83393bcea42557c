import { Serial } from '../../base/async/serial.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { processMemory } from '../../base/memory/process-memory.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import { type Action, type Actor, entryText, TimeField } from './entry.js';
import type { AuditWriter } from './writer.js';

/** Text is flushed to a Buffer at this size, before the garbage collector has to copy its many small fragments. */
const pieceBytes = 32 * 1_024;
const blockBytes = 1_024 * 1_024;

/**
 * Batches audit entries into blocks for the writer. Requests never wait for the disk: entries that cannot be written
 * are dropped, counted, and reported in a later entry.
 */
export class LineBuffer {
  /** Entries written and dropped since startup. */
  written = 0;
  lost = 0;
  private readonly time = new TimeField();
  /** Serializes disk access, so that a hung disk blocks one libuv pool thread and leaves the rest for LevelDB. */
  private readonly disk = new Serial();
  private readonly throttledLog: ThrottledLog;
  private text = '';
  private pieces: Buffer[] = [];
  private bytes = 0;
  private lines = 0;
  private timer: NodeJS.Timeout | undefined;
  private lostReported = 0;
  private lostSinceMs = 0;

  constructor(
    private readonly writer: Pick<AuditWriter, 'append'>,
    private readonly self: Actor,
    log: Log,
  ) {
    this.throttledLog = new ThrottledLog(log);
  }

  /**
   * Queues an audit entry, or drops it if the buffer is full.
   * @param entry the serialized entry, from entryText
   */
  add(entry: string): void {
    if (this.bytes >= processMemory.budget('auditBufferBytes')) {
      this.drop(1, 'the disk cannot keep up');
      return;
    }
    this.text += this.time.at(Date.now()) + entry;
    if (this.lines++ === 0) this.timer = setTimeout(() => this.flush(), limits.auditBlockMs).unref();
    if (this.text.length < pieceBytes) return;
    this.endPiece();
    if (this.bytes >= blockBytes) void this.flush();
  }

  /** Adds an entry by the member itself about the audit log. */
  addOwn(what: Action): void {
    this.add(entryText(this.self, what, 'ok'));
  }

  /** Resolves once all entries so far have been written or dropped. */
  flush(): Promise<void> {
    return this.disk.runShared(() => this.write());
  }

  /** Runs a writer operation exclusively, after all entries so far have been flushed. */
  afterLines<T>(step: () => Promise<T>): Promise<T> {
    void this.flush();
    return this.disk.run(step);
  }

  private endPiece(): void {
    this.pieces.push(Buffer.from(this.text, 'latin1'));
    this.bytes += this.text.length;
    this.text = '';
  }

  private async write(): Promise<void> {
    clearTimeout(this.timer);
    const { pieces, lines } = this;
    const unreported = this.lost - this.lostReported;
    if (lines + unreported === 0) return;
    if (unreported > 0) {
      const detail = `${unreported} lines were lost since ${new Date(this.lostSinceMs).toISOString()}`;
      this.text += this.time.at(Date.now()) + entryText(this.self, { action: 'audit gap', detail }, 'unknown');
    }
    this.endPiece();
    this.pieces = [];
    this.bytes = 0;
    this.lines = 0;
    try {
      await this.writer.append(pieces, lines + Math.sign(unreported));
      this.written += lines;
      this.lostReported += unreported;
    } catch (error) {
      this.drop(lines, String(error));
    }
  }

  private drop(lines: number, reason: string): void {
    if (this.lost === this.lostReported) this.lostSinceMs = Date.now() - limits.auditBlockMs;
    this.lost += lines;
    this.throttledLog.warn(
      'lost',
      { why: reason, lost: this.lost },
      'dropped audit log entries; the member continues to serve requests',
    );
  }
}
