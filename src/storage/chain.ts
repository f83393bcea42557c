/**
 * A running hash of everything applied. Members that applied the same batches have the same hash, so one comparison
 * shows whether their states are equal. It is not cryptographic: it detects bugs and corruption, not attacks.
 */
import { assert } from '../base/assert.js';
import { replaySince } from '../core/machine/replay-levels.js';
import { storedRemoved } from '../wire/proto/membership.js';
import type { AppliedWrites } from './store.js';

/** The hash of a state machine that has applied nothing. */
export const EMPTY_CHAIN = '51756f7261746521';

const DELETED = 0x64656c21;

export class ChainHash {
  high = 0;
  low = 0;

  constructor() {
    this.set(EMPTY_CHAIN);
  }

  /** Restores the hash from the output of toString(). */
  set(hex: string = EMPTY_CHAIN): void {
    assert(/^[0-9a-f]{16}$/.test(hex), 'a chain hash must have 16 hex digits');
    this.high = Number.parseInt(hex.slice(0, 8), 16) | 0;
    this.low = Number.parseInt(hex.slice(8), 16) | 0;
  }

  /** Adds a written record. `checksum` covers its key, without the generation, and its value. */
  written(checksum: number): void {
    this.mix(checksum);
  }

  /** Adds a deleted record. `checksum` covers its key. */
  deleted(checksum: number): void {
    this.mix(DELETED);
    this.mix(checksum);
  }

  /**
   * Adds a batch's metadata. Called per log entry, so the hash is independent of how entries were grouped for writing.
   */
  batchEnds({ meta, membership }: AppliedWrites): void {
    this.number(meta.appliedIndex);
    this.number(meta.appliedTerm);
    this.number(meta.revision);
    this.number(meta.compactedRevision);
    this.number(meta.clock);
    // Omit the first feature level, so the hash matches that of members that predate feature levels.
    if (meta.level >= replaySince.level) this.number(meta.level);
    if (meta.compactionCursor !== undefined) {
      for (let i = 0; i < meta.compactionCursor.length; i++) this.mix(meta.compactionCursor.charCodeAt(i));
    }
    for (const members of [membership.voters, membership.outgoing, membership.learners]) {
      this.mix(members.length);
      for (const member of members) this.number(member);
    }
    for (const id of storedRemoved(membership)) this.number(id);
  }

  toString(): string {
    return hex(this.high) + hex(this.low);
  }

  private number(value: number): void {
    this.mix(value | 0);
    this.mix(Math.floor(value / 4_294_967_296));
  }

  private mix(value: number): void {
    this.high = Math.imul(((this.high << 5) | (this.high >>> 27)) ^ value, 0x9e3779b1);
    this.low = Math.imul(((this.low << 13) | (this.low >>> 19)) + (value ^ this.high), 0x85ebca77);
  }
}

/** Formats a 32-bit integer as eight hex digits. */
export function hex(value: number): string {
  return (value >>> 0).toString(16).padStart(8, '0');
}
