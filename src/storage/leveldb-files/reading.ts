/** The messages between the main thread and the worker threads that read LevelDB's files (reading-thread.ts). */
import type { WorkerShare } from './verify.js';

/** A worker's input. The worker verifies its share of the files and opens the ones that overlap the range. */
export interface WorkerTask {
  readonly directory: string;
  readonly share: WorkerShare;
  /** The key range to read, or undefined if the worker only verifies. */
  readonly range: readonly [from: Uint8Array, to: Uint8Array] | undefined;
}

/** A worker's first message, unless it fails. If `readable` is false, the range must be read through LevelDB. */
export interface WorkerVerdict {
  readonly readable: boolean;
}

/**
 * Flow control: the number of bytes that the main thread has consumed. The worker sends pages in order, ending with an
 * empty one, and stays at most AHEAD_BYTES ahead.
 */
export type ConsumedBytes = number;
export const AHEAD_BYTES = 32 * 1024 * 1024;

/** A worker's final message if it fails. */
export interface WorkerFailure {
  readonly failed: string;
  /** True if a file is missing or corrupt. */
  readonly unreadable: boolean;
  /** The system error code, if any. */
  readonly code: string | undefined;
}

/** Raw keys and values, concatenated. */
export interface PackedRecords {
  readonly bytes: Uint8Array;
  /** The end offset of each key and value. */
  readonly ends: Uint32Array;
}

/** Decoded key versions: their byte fields concatenated, plus a fixed set of numbers per version (packing.ts). */
export interface PackedVersions {
  readonly generation: number;
  readonly bytes: Uint8Array;
  readonly numbers: Float64Array;
}

export type PackedPage = PackedRecords | PackedVersions;
