/** When a disk counts as low on space, and when as full. */
import type { DiskUse } from './disk-use.js';

const MiB = 2 ** 20;
/** A state ends only once the free space exceeds its threshold by this factor, so that it does not flap. */
export const hysteresis = 1.125;

/** The index of each state is its number in a StatusReport. */
export const diskStates = ['ok', 'low', 'full'] as const;
export type DiskState = (typeof diskStates)[number];

/** Free space in bytes. Undefined derives a threshold from the size of the disk, and 0 turns it off. */
export interface DiskSettings {
  readonly reserveBytes?: number | undefined;
  readonly warningBytes?: number | undefined;
  /** Called for each measurement of a low disk. It must resolve promptly. */
  readonly largestUse?: () => Promise<DiskUse | undefined>;
}

/** One member's disk, as last measured. */
export interface DiskStatus {
  readonly state: DiskState;
  readonly freeBytes: number;
  /** The free space below which the member steps aside, or writes that add data are rejected. */
  readonly reserveBytes: number;
  /** The largest use of the space. Undefined if that is unknown, or if the disk has enough space. */
  readonly use?: DiskUse | undefined;
}

export interface DiskThresholds {
  readonly reserveBytes: number;
  readonly warningBytes: number;
}

/**
 * The defaults are amounts, not percentages, because a large disk that is 99% full can still have plenty of room. The
 * reserve is what LevelDB needs to keep working: it writes a compaction's output before it deletes the input, and
 * under heavy writes that input is up to twelve memtables.
 */
export function thresholdsOf(settings: DiskSettings, totalBytes: number): DiskThresholds {
  const usual = Math.min(Math.max(totalBytes / 8, 96 * MiB), 256 * MiB, totalBytes / 2);
  const reserveBytes = Math.floor(settings.reserveBytes ?? usual);
  const base = reserveBytes || usual;
  const warningBytes = settings.warningBytes ?? base + Math.min(3 * base, 768 * MiB, (totalBytes - base) / 3);
  return { reserveBytes, warningBytes: Math.floor(warningBytes) };
}

export function stateOf(freeBytes: number, thresholds: DiskThresholds, before: DiskState): DiskState {
  if (freeBytes < thresholds.reserveBytes * (before === 'full' ? hysteresis : 1)) return 'full';
  return freeBytes < thresholds.warningBytes * (before === 'ok' ? 1 : hysteresis) ? 'low' : 'ok';
}
