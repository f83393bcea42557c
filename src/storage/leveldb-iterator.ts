/**
 * Opens iterators that hold no LevelDB snapshot. Every scan must come from here.
 *
 * The bundled LevelDB 1.20 has a bug (google/leveldb issue 320). While a snapshot is open, a compaction keeps several
 * records of a key, and may split them over two tables. A later compaction can take only the table with the newest
 * record. If that is a tombstone it is dropped, and the deleted record is live again.
 *
 * classic-level holds a snapshot for as long as an iterator is open, unless it is given one. LevelDB's iterator needs
 * only the snapshot's sequence number, because it keeps its own tables and memtables. So it gets a snapshot that is
 * released at once. This relies on internals of classic-level and abstract-level, so package.json pins both, and
 * test/storage/leveldb-iterator.test.ts checks their behavior.
 */
import type { Iterator, Level } from 'level';

export type Database = Level<Buffer, Buffer>;
export type RecordIterator = Iterator<Database, Buffer, Buffer>;

const PAGE_BYTES = 256 * 1024;

/** Iterates over the records in [from, to) as of now. */
export function openIterator(db: Database, from: Buffer, to: Buffer): RecordIterator {
  // An iterator calls ref() before each read, which would throw on a closed snapshot.
  const snapshot = Object.assign(db.snapshot(), { ref() {}, unref() {} });
  try {
    return db.iterator({ gte: from, lt: to, highWaterMarkBytes: PAGE_BYTES, snapshot });
  } finally {
    // The release is synchronous, and cannot fail.
    void snapshot.close();
  }
}
