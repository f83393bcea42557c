/**
 * The leader's queue of commands that are waiting to be appended. It deduplicates by each member's sequence numbers, as
 * the state machine does, so a member that resends everything after an election does not fill the log with duplicates.
 */
import type { MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { EncodedRun } from '../codec/batch-codec.js';
import { writesOf } from '../codec/bulk-codec.js';

interface Origin {
  incarnation: number;
  lastSequence: number;
}

export class AppendQueue {
  private runs: EncodedRun[] = [];
  private readonly origins = new Map<MemberId, Origin>();

  get isEmpty(): boolean {
    return this.runs.length === 0;
  }

  /** Clears the queue and the known sequence numbers when leadership changes. */
  reset(): void {
    this.runs = [];
    this.origins.clear();
  }

  /** Records a member's last sequence number that is already in the state machine or the log. */
  note(member: MemberId, incarnation: number, lastSequence: number): void {
    const known = this.origins.get(member);
    if (!known || incarnation > known.incarnation) this.origins.set(member, { incarnation, lastSequence });
    else if (incarnation === known.incarnation && lastSequence > known.lastSequence) known.lastSequence = lastSequence;
  }

  /**
   * Queues a member's consecutive commands, skipping duplicates. They are dropped if they come from an earlier process
   * of that member or follow a gap in its sequence numbers; the sender resends them.
   */
  add(run: EncodedRun): void {
    let known = this.origins.get(run.member);
    if (!known || run.incarnation > known.incarnation) {
      known = { incarnation: run.incarnation, lastSequence: 0 };
      this.origins.set(run.member, known);
    }
    if (run.incarnation < known.incarnation || run.firstSequence > known.lastSequence + 1) return;
    const repeated = known.lastSequence + 1 - run.firstSequence;
    if (repeated >= run.commands.length) return;
    known.lastSequence = run.firstSequence + run.commands.length - 1;
    this.runs.push(
      repeated === 0
        ? run
        : { ...run, firstSequence: run.firstSequence + repeated, commands: run.commands.slice(repeated) },
    );
  }

  /**
   * Drains the queue into groups that each fill one log entry of about `limits.entryBytes` and `limits.entryWrites`.
   */
  take(): EncodedRun[][] {
    const groups: EncodedRun[][] = [];
    let group: EncodedRun[] = [];
    let bytes = 0;
    let writes = 0;
    for (const run of this.runs) {
      let from = 0;
      for (let i = 0; i < run.commands.length; i++) {
        const command = run.commands[i] as Uint8Array;
        bytes += command.length + 4;
        writes += writesOf(command);
        if (bytes < limits.entryBytes && writes < limits.entryWrites) continue;
        group.push(part(run, from, i + 1));
        groups.push(group);
        group = [];
        bytes = 0;
        writes = 0;
        from = i + 1;
      }
      if (from < run.commands.length) group.push(part(run, from, run.commands.length));
    }
    if (group.length > 0) groups.push(group);
    this.runs = [];
    return groups;
  }
}

function part(run: EncodedRun, from: number, to: number): EncodedRun {
  if (from === 0 && to === run.commands.length) return run;
  return { ...run, firstSequence: run.firstSequence + from, commands: run.commands.slice(from, to) };
}
