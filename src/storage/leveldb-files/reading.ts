/** What a member and its threads that read LevelDB's files (reading-thread.ts) say to each other. */
import type { Share } from './verify.js';

/** Given to a thread when it starts: it verifies its share of the files, and opens those that have some of the range. */
export interface Task {
  readonly directory: string;
  readonly share: Share;
  /** Undefined: it has nothing to read. */
  readonly range: readonly [from: Uint8Array, to: Uint8Array] | undefined;
}

/** Its first message, unless it fails. `readable`: as far as it knows the range can be read from the files; else only the database itself can. */
export interface Verdict {
  readonly readable: boolean;
}

/** Then the pages of the range, in order; an empty one is the last. It is no further ahead than AHEAD_BYTES, and is told how many were taken. */
export type Taken = number;
export const AHEAD_BYTES = 32 * 1024 * 1024;

/** Its last message. */
export interface Failure {
  readonly failed: string;
  /** The files do not hold what was written. */
  readonly unreadable: boolean;
  /** Of the system. */
  readonly code: string | undefined;
}

/** Keys and values as they are stored, one after the other. */
export interface PackedRecords {
  readonly bytes: Uint8Array;
  /** Where each ends. */
  readonly ends: Uint32Array;
}

/** Versions of keys: what they say in bytes, one after the other, and of each some numbers (packing.ts). */
export interface PackedVersions {
  readonly generation: number;
  readonly bytes: Uint8Array;
  readonly numbers: Float64Array;
}

export type PackedPage = PackedRecords | PackedVersions;
