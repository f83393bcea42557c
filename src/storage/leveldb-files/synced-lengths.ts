/**
 * A note of what was synced: of the write-ahead logs, how long each was after the last synced write. It is written in place and not synced itself. So it
 * outlives a kill, and whoever deletes or cuts logs; after a loss of power it may tell less than there was, never more.
 */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { crc32c } from './crc32c.js';

export const NOTE = 'synced';
export const NOTE_BYTES = 40;
/** "Qsy1" */
const MAGIC = 0x51737931;
const CHECKSUM_AT = NOTE_BYTES - 4;
/** The database writes one log while the one before is made a table. */
const LOGS = 2;
const LOG_BYTES = 16;

/** Synced bytes by the number of the log. */
export type SyncedLengths = ReadonlyMap<number, number>;

export interface SyncedLog {
  readonly number: number;
  readonly length: number;
}

/** @param into of NOTE_BYTES */
export function writeNote(into: Buffer, current: SyncedLog, previous: SyncedLog): void {
  into.writeUInt32BE(MAGIC, 0);
  writeLog(into, 4, previous);
  writeLog(into, 4 + LOG_BYTES, current);
  into.writeUInt32BE(crc32c(into, 0, CHECKSUM_AT), CHECKSUM_AT);
}

/** Undefined: nothing is known, as in a directory of a version that did not write this. */
export async function readNote(directory: string): Promise<SyncedLengths | undefined> {
  const mark = await readFile(path.join(directory, NOTE)).catch(() => undefined);
  if (mark?.length !== NOTE_BYTES || mark.readUInt32BE(0) !== MAGIC) return undefined;
  if (crc32c(mark, 0, CHECKSUM_AT) !== mark.readUInt32BE(CHECKSUM_AT)) return undefined;
  const lengths = new Map<number, number>();
  for (let log = 0; log < LOGS; log++) {
    const at = 4 + log * LOG_BYTES;
    const length = mark.readDoubleBE(at + 8);
    if (length > 0) lengths.set(mark.readDoubleBE(at), length);
  }
  return lengths;
}

function writeLog(into: Buffer, at: number, { number, length }: SyncedLog): void {
  into.writeDoubleBE(number, at);
  into.writeDoubleBE(length, at + 8);
}
