/**
 * The records of the write-ahead logs, each up to its first corruption, sorted in memory. The logs are only a few MiB.
 */
import { ByteReader } from './bytes.js';
import { readLogFile } from './log-file.js';
import { compareKeys, type SortedRun } from './sorted-run.js';
import { UnreadableFile } from './unreadable.js';
import { BATCH_HEADER_BYTES } from './write-ahead.js';

const DELETED = 0;
const PUT = 1;
const NOTHING = Buffer.alloc(0);

export type LogRecord = Omit<SortedRun, 'next'>;

export class LogRun implements SortedRun {
  private at = -1;

  private readonly records: readonly LogRecord[];

  /** @param records sorted in place */
  constructor(records: LogRecord[]) {
    this.records = records.sort((a, b) => compareKeys(a.key, b.key) || b.sequence - a.sequence);
  }

  /** Reads the records with keys in [from, to). */
  static async read(files: readonly string[], from: Buffer, to: Buffer): Promise<LogRun> {
    const records: LogRecord[] = [];
    for (const file of files) {
      await readLogFile(file, { keep: Number.MAX_SAFE_INTEGER }, (batch) => {
        for (const record of recordsOf(batch))
          if (compareKeys(record.key, from) >= 0 && compareKeys(record.key, to) < 0) records.push(record);
        return true;
      });
    }
    return new LogRun(records);
  }

  get key(): Buffer {
    return this.records[this.at]?.key ?? NOTHING;
  }
  get value(): Buffer {
    return this.records[this.at]?.value ?? NOTHING;
  }
  get sequence(): number {
    return this.records[this.at]?.sequence ?? 0;
  }
  get deleted(): boolean {
    return this.records[this.at]?.deleted ?? false;
  }
  next(): boolean {
    return ++this.at < this.records.length;
  }
}

/**
 * Decodes the operations of a LevelDB write batch.
 * @throws UnreadableFile
 */
export function* recordsOf(batch: Buffer): Generator<LogRecord> {
  if (batch.length < BATCH_HEADER_BYTES) return;
  let sequence = Number(batch.readBigUInt64LE(0));
  const operations = new ByteReader(batch.subarray(BATCH_HEADER_BYTES));
  while (!operations.ended) {
    const type = operations.varint();
    if (type !== PUT && type !== DELETED)
      throw new UnreadableFile(`a write-ahead log has an unknown record type ${type}`);
    const key = operations.text();
    yield { key, value: type === PUT ? operations.text() : NOTHING, sequence: sequence++, deleted: type === DELETED };
  }
}
