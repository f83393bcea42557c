/** Replays Raft log entries on a state machine. */
import { type ClusterTime, index, type Term } from '../../base/ids.js';
import type { Batch, CommandRun } from '../../core/machine/batch.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Entry, Membership, SnapshotMeta } from '../../core/raft/types.js';
import { decodeBatch } from '../../replica/codec/batch-codec.js';
import type { AppliedWrites, Store } from '../../storage/store.js';
import { membershipCodec } from '../../wire/proto/membership.js';

/** Number of entries that are applied before their writes are flushed to the store. */
const FLUSH_ENTRIES = 64;

export class Replay {
  /** Number of missing entries that were skipped. */
  missing = 0;
  private pending: AppliedWrites[] = [];

  private membership: Membership;
  private term: Term;

  /** @param start the membership and term at the state machine's applied index */
  constructor(
    private readonly machine: StateMachine,
    private readonly store: Store,
    { membership, term }: Pick<SnapshotMeta, 'membership' | 'term'>,
  ) {
    this.membership = membership;
    this.term = term;
  }

  /** Applies the next available entry. @throws DecodeError if the entry cannot be decoded; nothing is applied then */
  async apply(entry: Entry): Promise<void> {
    const batch = decodeBatch(entry);
    const membership = entry.kind === 'membership' ? membershipCodec.decode(entry.data) : this.membership;
    for (let at = this.machine.appliedIndex + 1; at < entry.index; at++) {
      this.missing++;
      await this.applyBatch({ ...batch, index: index(at), clock: 0 as ClusterTime, runs: [], membership: undefined });
    }
    if (this.missing > 0) for (const run of batch.runs) this.skipGap(run);
    this.membership = membership;
    await this.applyBatch(batch);
  }

  /** Applies commands that do not come from the log. */
  async applyOwn(run: CommandRun, wallMs: number): Promise<void> {
    const { appliedIndex, clock } = this.machine;
    await this.applyBatch({ index: index(appliedIndex + 1), term: this.term, clock, wallMs, runs: [run] });
  }

  async end(): Promise<void> {
    const applied = this.pending;
    this.pending = [];
    if (applied.length === 0) return;
    await new Promise<void>((done) => {
      this.store.write({ entries: [], hardState: undefined, syncHardState: false, applied }, done);
    });
    this.machine.persisted(this.machine.appliedIndex);
  }

  private async applyBatch(batch: Batch): Promise<void> {
    const { writes, meta } = this.machine.apply(batch, () => false);
    this.term = batch.term;
    this.pending.push({ writes, meta, membership: this.membership });
    if (this.pending.length >= FLUSH_ENTRIES) await this.end();
  }

  /**
   * Skips a gap in a member's sequence numbers. The state machine would otherwise reject the commands after the gap and
   * expect the member to resend them.
   */
  private skipGap({ member, incarnation, firstSequence }: CommandRun): void {
    const known = this.machine.originState(member);
    const last = known?.incarnation === incarnation ? known.lastSequence : 0;
    if (known && known.incarnation > incarnation) return;
    if (firstSequence > last + 1)
      this.machine.load({ kind: 'origin', member, state: { incarnation, lastSequence: firstSequence - 1 } });
  }
}
