/** Finds the gap-free prefix of the write-ahead logs. Sequence numbers must be contiguous across batches and files. */
import { stat } from 'node:fs/promises';
import { readLogFile } from './log-file.js';
import type { Manifest } from './manifest.js';
import { nameOf } from './names.js';
import type { SyncedLengths } from './synced-lengths.js';

/** A write batch's header: the first sequence number (8 bytes) and the operation count (4 bytes). */
export const BATCH_HEADER_BYTES = 12;

/** The usable prefix of the live write-ahead logs. */
export interface LogPrefix {
  /** Where to truncate the logs, if the prefix is followed by data that LevelDB would replay across a gap. */
  readonly cut: { readonly log: number; readonly at: number } | undefined;
  /** A description of missing or corrupt data that may have been synced, for use in a message. */
  readonly loss: string | undefined;
}

/** The position at which reading the logs stopped early. */
interface Stop {
  readonly log: number;
  readonly at: number;
  readonly followed: boolean;
  /** True if a power loss could explain it. */
  readonly torn: boolean;
  readonly what: string;
}

type Counted = Pick<Manifest, 'firstLog' | 'lastSequence' | 'isLive'>;

/**
 * Reads the write-ahead logs and returns their gap-free prefix.
 * @param logs the log files in order of file number, possibly including obsolete ones
 * @param synced the sync marker, read before the logs
 */
export async function readPrefix(
  logs: ReadonlyMap<number, string>,
  manifest: Counted,
  synced: SyncedLengths | undefined,
): Promise<LogPrefix> {
  const live = [...logs].filter(([number]) => manifest.isLive(number));
  const ends = new Map<number, number>();
  const stop = await readUpToStop(live, manifest, ends);
  const cut = stop?.followed ? { log: stop.log, at: stop.at } : undefined;
  for (const [log, length] of synced ?? []) {
    const end = ends.get(log) ?? 0;
    if (!manifest.isLive(log) || end >= length) continue;
    if (stop && stop.log !== log) return { cut, loss: stop.what };
    const what = stop?.what ?? (logs.has(log) ? endsAfter(log, end) : isMissing(log));
    return { cut, loss: `${what}; ${length} bytes of it were synced` };
  }
  if (stop && (!stop.torn || (stop.followed && !synced))) return { cut, loss: stop.what };
  return { cut, loss: undefined };
}

/**
 * Reads the live write-ahead logs up to the first gap or corruption.
 * @param ends receives the usable length of each log
 */
async function readUpToStop(
  live: readonly (readonly [number: number, file: string])[],
  { firstLog, lastSequence }: Counted,
  ends: Map<number, number>,
): Promise<Stop | undefined> {
  if (firstLog > 0 && live[0]?.[0] !== firstLog)
    return { log: firstLog, at: 0, followed: true, torn: false, what: isMissing(firstLog) };
  let expected: number | undefined;
  let last: number | undefined;
  for (const [log, file] of live) {
    const before = last;
    let gap = false;
    const { end, fault } = await readLogFile(file, { keep: BATCH_HEADER_BYTES }, (header) => {
      if (header.length < BATCH_HEADER_BYTES) return false;
      const sequence = Number(header.readBigUInt64LE(0));
      gap = expected === undefined ? sequence > lastSequence + 1 : sequence !== expected;
      expected = sequence + header.readUInt32LE(8);
      return !gap;
    });
    if (gap && end === 0 && before !== undefined) {
      const at = ends.get(before) ?? 0;
      return { log: before, at, followed: true, torn: true, what: `${endsAfter(before, at)}, but later logs exist` };
    }
    ends.set(log, end);
    last = log;
    if (gap)
      return { log, at: end, followed: true, torn: false, what: `${fileOf(log)} is missing records at byte ${end}` };
    if (fault) {
      const followed = fault.followed || (await areWritten(live.filter(([number]) => number > log)));
      const what = fault.torn ? endsAfter(log, end) : `${fileOf(log)} is corrupt at byte ${fault.at}`;
      return { log, at: end, followed, torn: fault.torn, what };
    }
  }
  return undefined;
}

async function areWritten(logs: readonly (readonly [number: number, file: string])[]): Promise<boolean> {
  for (const [, file] of logs) if ((await stat(file)).size > 0) return true;
  return false;
}

const fileOf = (log: number): string => `database file ${nameOf('log', log)}`;
const isMissing = (log: number): string => `${fileOf(log)} is missing`;
const endsAfter = (log: number, end: number): string => `${fileOf(log)} ends after ${end} bytes`;
