/**
 * Checks what a power loss at any moment would leave on disk. The hard state, log and state machine must be consistent
 * after every write (docs/internals/storage.md), and votes and acknowledgments must be durable (Raft figure 2). The
 * checker inspects the disk directly, so it finds these bugs without a crash.
 */
import { type Index, index, type MemberId, type Term, term } from '../../../src/base/ids.js';
import type { Raft } from '../../../src/core/raft/raft.js';
import type { HardState, SnapshotMeta } from '../../../src/core/raft/types.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';
import {
  checkedValue,
  decodeEntry,
  decodeHardState,
  decodeLogStart,
  decodeStoredMeta,
} from '../../../src/storage/records.js';
import { generationKey, keys, logKey, Prefix, stateKey } from '../../../src/storage/schema.js';
import * as wire from '../../../src/wire/proto/gen/internal.js';
import type { StorageMedium } from '../disk.js';
import type { World } from '../world.js';

type Get = (key: Buffer) => Buffer | undefined;

/** The state that a restart would load. */
class DiskState {
  readonly hardState: HardState | undefined;
  readonly start: SnapshotMeta | undefined;
  private readonly generation: number;

  constructor(private readonly get: Get) {
    this.hardState = this.read(keys.hardState, decodeHardState);
    this.generation = this.read(keys.generation, (value) => wire.Generation.decode(value).number) ?? 0;
    this.start = this.read(generationKey(Prefix.start, this.generation), decodeLogStart);
  }

  get term(): Term {
    return this.hardState?.term ?? term(0);
  }
  get applied(): Index {
    return this.read(stateKey(this.generation), decodeStoredMeta)?.appliedIndex ?? index(0);
  }

  /** Returns undefined if the index is not in the log. */
  termAt(at: Index): Term | undefined {
    if (at === this.start?.index) return this.start.term;
    const key = logKey(this.generation, at);
    return this.read(key, (value) => decodeEntry(key, value).term);
  }

  private read<T>(key: Buffer, decode: (value: Buffer) => T): T | undefined {
    const stored = this.get(key);
    return stored && decode(checkedValue(key, stored));
  }
}

export class Disks {
  constructor(
    private readonly world: World,
    /** Returns a member's disk and Raft core, or undefined if the member has lost its data. */
    private readonly find: (member: MemberId) => { readonly platter: StorageMedium; readonly raft: Raft } | undefined,
  ) {}

  /** Called after each write, because a crash may leave exactly the current contents. */
  onWritten({ name, inner }: StorageMedium): void {
    const cut = new DiskState((key) => inner.get(key));
    const { start, applied } = cut;
    if (!start) return;
    const wrong = (message: string): void => this.world.violated('disks', `on the disk of ${name}, ${message}`);
    if (applied < start.index) wrong(`the applied index is ${applied}, but the log starts after ${start.index}`);
    if (applied > start.index && cut.termAt(applied) === undefined)
      wrong(`the applied index ${applied} is not in the log`);
    if (start.term > cut.term) wrong(`the log starts in term ${start.term}, but the hard state has term ${cut.term}`);
  }

  onSent(message: PeerMessage): void {
    if (message.kind === 'voteRequest') this.onVote(message.from, message.term, message.from);
    else if (message.kind === 'voteReply' && message.granted) this.onVote(message.from, message.term, message.to);
    else if (message.kind === 'appendReply' && !message.rejected)
      this.onAcknowledged(message.from, message.term, message.index);
  }

  private onVote(from: MemberId, ofTerm: Term, votedFor: MemberId): void {
    const cut = this.synced(from)?.cut;
    if (!cut || cut.term > ofTerm || (cut.term === ofTerm && cut.hardState?.votedFor === votedFor)) return;
    this.world.violated('disks', `member ${from} voted in term ${ofTerm}, but the vote would not survive a power loss`);
  }

  private onAcknowledged(from: MemberId, ofTerm: Term, at: Index): void {
    const { cut, raft } = this.synced(from) ?? {};
    if (!cut || !raft) return;
    if (cut.term < ofTerm)
      this.world.violated(
        'disks',
        `member ${from} responded in term ${ofTerm}, but a power loss would revert it to term ${cut.term}`,
      );
    // If the term changed while the reply waited for the disk, the reply refers to the earlier entries.
    if (at <= (cut.start?.index ?? 0) || raft.state.term !== ofTerm) return;
    const found = cut.termAt(at);
    const own = raft.state.log.termAt(at);
    if (found === undefined || (own !== undefined && own !== found))
      this.world.violated('disks', `member ${from} acknowledged entry ${at}, which would not survive a power loss`);
  }

  /** The state that is certain to survive a power loss. */
  private synced(member: MemberId): { readonly cut: DiskState; readonly raft: Raft } | undefined {
    const found = this.find(member);
    if (!found) return undefined;
    const { inner } = found.platter;
    return { cut: new DiskState((key) => inner.synced(key)), raft: found.raft };
  }
}
