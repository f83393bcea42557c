/**
 * Finds the keys that releases up to 0.6.0 left exposed to LevelDB's compaction bug (leveldb-iterator.ts). LevelDB
 * assumes that a key's newer records are on higher levels than its older ones. A key is split if a table has an older
 * record of it than another table on the same or a deeper level. Writing its newest record again makes it safe: that
 * copy starts at the top, and replaces all the others on its way down.
 *
 * The search reads most tables, so it runs only if another version has opened the directory last. A marker file names
 * the manifest of this version's last start, and LevelDB creates a new manifest at every start.
 */
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { withLock } from '../../base/system/directory-lock.js';
import { type LogRecord, LogRun } from './log-run.js';
import { currentManifest } from './manifest.js';
import { CURRENT } from './names.js';
import type { SortedRun } from './sorted-run.js';
import { TableRun } from './table-run.js';
import { type LiveFiles, type LiveTable, verifyFiles } from './verify.js';

const MARKER = 'keys-checked';

/**
 * Returns the newest record of each split key. Call this before LevelDB opens, because it may compact at once.
 * @throws UnreadableFile, or LevelDB's error if another process has the directory open
 */
export async function findSplitKeys(directory: string): Promise<LogRecord[]> {
  const manifest = await currentManifest(path.join(directory, CURRENT));
  const checked = await readFile(path.join(directory, MARKER), 'latin1').catch(() => '');
  if (manifest === undefined || manifest === checked) return [];
  // Without the lock, the member's previous process could still write newer records.
  return withLock(directory, async () => {
    const files = await verifyFiles(directory);
    // No release has written compressed tables.
    return files.plain ? newestRecords(await splitKeysIn(files.tables), files) : [];
  });
}

/** Call this once LevelDB is open and the records from findSplitKeys() are durable. */
export async function markChecked(directory: string): Promise<void> {
  await writeFile(path.join(directory, MARKER), (await currentManifest(path.join(directory, CURRENT))) ?? '');
}

/** Returns the keys as latin1 strings. Level 0 needs no check, as LevelDB compacts its overlapping tables together. */
async function splitKeysIn(tables: readonly LiveTable[]): Promise<Set<string>> {
  const split = new Set<string>();
  for (const table of tables.filter(({ level }) => level > 0)) {
    const others = tables.filter(
      (other) => other !== table && other.level >= table.level && overlaps(other, table.smallest, table.largest),
    );
    if (others.length === 0) continue;
    const sequences = new Map<string, number>();
    for (const run = await runOf(table); run.next(); ) sequences.set(run.key.toString('latin1'), run.sequence);
    for (const other of others)
      for (const run = await runOf(other); run.next(); ) {
        const key = run.key.toString('latin1');
        if (run.sequence > (sequences.get(key) ?? Number.POSITIVE_INFINITY)) split.add(key);
      }
  }
  return split;
}

async function newestRecords(names: ReadonlySet<string>, { logs, tables }: LiveFiles): Promise<LogRecord[]> {
  const keys = [...names].sort().map((name) => Buffer.from(name, 'latin1'));
  const [first, last] = [keys[0], keys.at(-1)];
  if (!first || !last) return [];
  const newest = new Map<string, LogRecord>();
  const search = (run: SortedRun): void => {
    while (run.next()) {
      const { key, value, sequence, deleted } = run;
      const name = key.toString('latin1');
      if (names.has(name) && sequence > (newest.get(name)?.sequence ?? -1))
        newest.set(name, { key, value: Buffer.from(value), sequence, deleted });
    }
  };
  search(await LogRun.read(logs, first, Buffer.concat([last, Buffer.of(0)])));
  for (const table of tables) if (keys.some((key) => overlaps(table, key, key))) search(await runOf(table));
  return [...newest.values()];
}

function overlaps({ smallest, largest }: LiveTable, first: Buffer, last: Buffer): boolean {
  return smallest.compare(last) <= 0 && largest.compare(first) >= 0;
}

async function runOf({ file }: LiveTable): Promise<SortedRun> {
  return new TableRun(await readFile(file));
}
