/**
 * Tracks the last applied sequence number of each member, so that a member can safely resend commands whose outcome it
 * does not know.
 */
import type { MemberId } from '../../base/ids.js';
import type { CommandRun } from './batch.js';
import type { Journal } from './kv/journal.js';
import type { OriginState } from './types.js';

export class OriginTable {
  private readonly origins = new Map<MemberId, OriginState>();

  constructor(private readonly journal: Journal) {}

  get isEmpty(): boolean {
    return this.origins.size === 0;
  }

  get(member: MemberId): OriginState | undefined {
    return this.origins.get(member);
  }

  /**
   * Records a sequence of commands from one member, and returns how many leading ones to skip as duplicates. Skips all
   * of them if they come from an earlier process incarnation or follow a gap. A new incarnation starts at sequence
   * number 1.
   */
  accept(run: CommandRun): number {
    const length = run.requests.length;
    const known = this.origins.get(run.member);
    if (known !== undefined && run.incarnation < known.incarnation) return length;
    const lastSequence = known?.incarnation === run.incarnation ? known.lastSequence : 0;
    if (run.firstSequence > lastSequence + 1) return length;
    const duplicates = Math.min(lastSequence + 1 - run.firstSequence, length);
    if (duplicates < length) this.set(run.member, run.incarnation, run.firstSequence + length - 1);
    return duplicates;
  }

  load(member: MemberId, state: OriginState): void {
    this.origins.set(member, state);
  }

  private set(member: MemberId, incarnation: number, lastSequence: number): void {
    const state = { incarnation, lastSequence };
    this.origins.set(member, state);
    this.journal.write({ kind: 'origin', member, state });
  }
}
