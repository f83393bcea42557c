/** Memory accounting for the calls on a connection. The application supplies the limits. */
import { type CallStatus, RESOURCE_EXHAUSTED } from './status.js';

/** The part of a memory budget that one buffer has reserved. */
export interface BufferShare {
  /** Sets the number of reserved bytes. @returns false if the reservation grew and the memory budget is now exceeded */
  resize(bytes: number): boolean;
  noteProgress(): void;
  /** Charges the memory budget for a buffer that other streams may also hold. The buffer is counted only once. */
  retain(buffer: Buffer): void;
  drop(buffer: Buffer): void;
}

export interface ConnectionMemory {
  /** Reserves memory for incoming messages that are incomplete or not yet delivered to the handler. */
  reserveInput(onEvicted: () => void): BufferShare;
  /** Reserves memory for outgoing messages that the client has not read yet. */
  reserveOutput(isStream: boolean, onEvicted: () => void): BufferShare;
  /** Reserves memory for an open call. @returns false, without reserving anything, if the budget is exhausted */
  reserve(bytes: number, isStream: boolean): boolean;
  release(bytes: number): void;
  /** The status for a call that is rejected because the input budget or the call budget is exhausted. */
  statusOf(full: 'input' | 'calls'): CallStatus;
}

const unlimitedShare: BufferShare = { resize: () => true, noteProgress() {}, retain() {}, drop() {} };

export const unlimitedMemory: ConnectionMemory = {
  reserveInput: () => unlimitedShare,
  reserveOutput: () => unlimitedShare,
  reserve: () => true,
  release() {},
  statusOf: () => ({ code: RESOURCE_EXHAUSTED, details: 'out of memory' }),
};
