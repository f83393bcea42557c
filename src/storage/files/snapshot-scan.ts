/**
 * Reads a snapshot of the running database from its files, which costs a fraction of its iterator (found-records.ts). While the snapshot is held, every set of
 * files that the manifest lists has its records; later ones are told by their sequence numbers. Whatever goes wrong, such as a file that the database has just
 * replaced, the iterator goes on from there: it is the one to say that something is damaged.
 */
import path from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { DiskRecord, Scan } from '../disk.js';
import { after } from '../schema.js';
import { FoundRecords, tablesOf } from './found-records.js';
import { LogRun } from './log-run.js';
import { readManifest } from './manifest.js';
import { nameOf } from './names.js';
import { isSameKey, type Run } from './run.js';
import { readTable } from './table.js';
import { UnreadableFile } from './unreadable.js';

/** With less in tables it is not worth reading the write-ahead log. */
const LEAST_BYTES = 16 * 1024 * 1024;

/** What a snapshot shows of a range. */
export interface SnapshotView {
  /** Its first record. A batch that changes the range ends with it, so it tells whether the snapshot has the one that was under way. */
  readonly first: DiskRecord;
  readonly to: Buffer;
  /** Of the last record before that batch. */
  readonly sequence: number;
}

export class SnapshotScan implements Scan {
  private files: Promise<FoundRecords | undefined> | undefined;
  private last: Buffer | undefined;

  /** @param iterator over the same range of the same snapshot */
  constructor(
    directory: string,
    view: SnapshotView,
    private readonly iterator: Scan & { seek(key: Buffer): void },
  ) {
    this.files = openRecords(directory, view).catch(() => undefined);
  }

  async next(): Promise<readonly DiskRecord[]> {
    if (this.files === undefined) return this.iterator.next();
    await nextTurn();
    const page = await (await this.files)?.next().catch(() => undefined);
    if (page && (page.length > 0 || this.last)) {
      this.last = page.at(-1)?.[0] ?? this.last;
      return page;
    }
    this.files = undefined;
    if (this.last) this.iterator.seek(after(this.last));
    return this.iterator.next();
  }

  close(): Promise<void> {
    return this.iterator.close();
  }
}

/** No file is held open: they may be more than the process can spare. */
async function openRecords(directory: string, view: SnapshotView): Promise<FoundRecords | undefined> {
  const [from] = view.first;
  const manifest = await readManifest(directory);
  if (!manifest) return undefined;
  const listed = [...manifest.tables].map(([number, table]) => ({ ...table, number }));
  const wanted = tablesOf(listed, from, view.to);
  if (wanted.reduce((sum, { bytes }) => sum + bytes, 0) < LEAST_BYTES) return undefined;
  const tables = wanted.map((table) => {
    const readFile = () => readTable(path.join(directory, nameOf('table', table.number)), table);
    return { smallest: table.smallest, handle: { readFile, close: async () => {} } };
  });
  // Only the oldest: where the first record is found, nothing before it is missing then, even if somebody has cut a log.
  const log = await LogRun.read([path.join(directory, nameOf('log', manifest.firstLog))], from, view.to);
  return new FoundRecords(tables, log, from, view.to, visibleIn(view));
}

function visibleIn({ first: [key, value], sequence }: SnapshotView): (record: Run) => boolean {
  let newest: number | undefined;
  return (record) => {
    if (newest !== undefined) return record.sequence <= newest;
    const hasKey = isSameKey(record.key, key);
    if (!hasKey || !record.value.equals(value)) {
      if (hasKey && record.sequence > sequence) return false;
      throw new UnreadableFile('the files do not have the first record of the snapshot');
    }
    newest = Math.max(sequence, record.sequence);
    return true;
  };
}
