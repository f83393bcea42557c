/** What the write-ahead logs hold without a gap: each batch begins where the one before it ended, also from one file to the next. */
import { stat } from 'node:fs/promises';
import { readLogFile } from './log-file.js';
import type { Manifest } from './manifest.js';
import { nameOf } from './names.js';
import type { SyncedLengths } from './synced-lengths.js';

/** Sequence number of the first operation (8 bytes) and how many there are (4). */
export const BATCH_HEADER_BYTES = 12;

/** The logs that are not in tables yet, from the first batch to the last one that can be used. */
export interface LogPrefix {
  /** Where they end, if something follows with which the database must not go on, as it would leave a gap. */
  readonly cut: { readonly log: number; readonly at: number } | undefined;
  /** What is missing or damaged though it may have been synced, as the beginning of a sentence. */
  readonly loss: string | undefined;
}

/** Where the reading of the logs ended early. */
interface Stop {
  readonly log: number;
  readonly at: number;
  readonly followed: boolean;
  /** A loss of power can have left it so. */
  readonly torn: boolean;
  readonly what: string;
}

type Counted = Pick<Manifest, 'firstLog' | 'lastSequence' | 'isLive'>;

/**
 * @param logs by number, in order; they may hold some that are in tables already
 * @param synced as noted before they were read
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

/** @param ends is given how much of each log can be used */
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
      return { log: before, at, followed: true, torn: true, what: `${endsAfter(before, at)}, though others follow` };
    }
    ends.set(log, end);
    last = log;
    if (gap) return { log, at: end, followed: true, torn: false, what: `${fileOf(log)} lacks records at byte ${end}` };
    if (fault) {
      const followed = fault.followed || (await areWritten(live.filter(([number]) => number > log)));
      const what = fault.torn ? endsAfter(log, end) : `${fileOf(log)} is damaged at byte ${fault.at}`;
      return { log, at: end, followed, torn: fault.torn, what };
    }
  }
  return undefined;
}

async function areWritten(logs: readonly (readonly [number: number, file: string])[]): Promise<boolean> {
  for (const [, file] of logs) if ((await stat(file)).size > 0) return true;
  return false;
}

const fileOf = (log: number): string => `the database's file ${nameOf('log', log)}`;
const isMissing = (log: number): string => `${fileOf(log)} is missing`;
const endsAfter = (log: number, end: number): string => `${fileOf(log)} ends after ${end} bytes`;
