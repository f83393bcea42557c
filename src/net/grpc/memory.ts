/** How a connection accounts for the memory that its calls hold. The limits themselves are the application's. */
import { type CallStatus, RESOURCE_EXHAUSTED } from './status.js';

/** The share of one buffer in a budget. */
export interface BufferShare {
  /** @returns false if it grew and the budget is exceeded */
  resize(bytes: number): boolean;
  noteProgress(): void;
  /** Adds a buffer that others may hold too; it is counted once. */
  retain(buffer: Buffer): void;
  drop(buffer: Buffer): void;
}

export interface ConnectionMemory {
  /** For messages that are incomplete, or that their handler has not taken yet. */
  reserveInput(onEvicted: () => void): BufferShare;
  /** For messages that the caller has not read yet. */
  reserveOutput(isStream: boolean, onEvicted: () => void): BufferShare;
  /** For an open call. @returns false if there is no room; then nothing was taken */
  take(bytes: number, isStream: boolean): boolean;
  release(bytes: number): void;
  /** The status of a call when there is no room for its input, or for the call itself. */
  statusOf(full: 'input' | 'calls'): CallStatus;
}

const unlimitedShare: BufferShare = { resize: () => true, noteProgress() {}, retain() {}, drop() {} };

export const unlimitedMemory: ConnectionMemory = {
  reserveInput: () => unlimitedShare,
  reserveOutput: () => unlimitedShare,
  take: () => true,
  release() {},
  statusOf: () => ({ code: RESOURCE_EXHAUSTED, details: 'out of memory' }),
};
