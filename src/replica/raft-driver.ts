/**
 * The body of a member's main loop: it gives Raft the new requests, then sends, persists and applies Raft's output.
 * Each iteration (a turn) handles everything that arrived since the previous one, so batches grow with load.
 */
import type { EntryLoadRequest, HardState, RaftMessage, Ready, SnapshotMeta } from '../core/raft/types.js';
import type { Applier } from './applier.js';
import type { Consensus } from './consensus.js';
import type { LeaderChanges } from './leader-changes.js';
import type { Loop } from './loop.js';
import type { Peers } from './membership/peers.js';
import type { Quota } from './monitor/quota.js';
import type { WriteStages } from './monitor/stages.js';
import type { ReplicaOptions } from './options.js';
import type { Persister } from './persister.js';
import type { ReadPath } from './read-path.js';
import type { SnapshotExchange } from './snapshots/exchange.js';
import type { WritePath } from './writes/write-path.js';

interface Dependencies {
  readonly loop: Pick<Loop, 'schedule' | 'stopped'>;
  readonly consensus: Pick<Consensus, 'raft' | 'status' | 'ready'>;
  readonly writes: Pick<WritePath, 'forward' | 'isIdle'>;
  readonly reads: Pick<ReadPath, 'requestReadIndex' | 'onReadStates' | 'onApplied'>;
  readonly peers: Pick<Peers, 'sendRequests' | 'upgrade'>;
  readonly persister: Pick<Persister, 'add' | 'flush' | 'hasEntries'>;
  readonly applier: Pick<Applier, 'machine' | 'add' | 'run' | 'install' | 'installing'>;
  readonly snapshots: Pick<SnapshotExchange, 'send'>;
  readonly leaderChanges: Pick<LeaderChanges, 'onStatusChanged'>;
  readonly quota: Pick<Quota, 'onApplied'>;
  readonly stages: Pick<WriteStages, 'onCommitted'>;
}

export class RaftDriver {
  /** The latest term and vote, which are stored along with an installed snapshot. */
  private hardState: HardState;

  constructor(
    private readonly options: Pick<ReplicaOptions, 'stored' | 'store' | 'transport' | 'scheduler' | 'onFatal'>,
    private readonly deps: Dependencies,
  ) {
    this.hardState = options.stored.hardState;
  }

  turn(): void {
    const { consensus, writes, reads, peers, persister, applier } = this.deps;
    const now = this.options.scheduler.now();
    writes.forward(now);
    peers.sendRequests(consensus.raft, applier.machine, now);
    reads.requestReadIndex(now);
    while (consensus.raft.hasReady()) this.handleReady(consensus.ready());
    // A leader without new entries has only commit notices to send. If its own clients wait for a result, it responds to
    // them first, and persist() flushes the notices afterwards.
    if (consensus.status.role !== 'leader' || persister.hasEntries || writes.isIdle) this.options.transport.flush();
    if (applier.run(now)) this.onApplied();
  }

  /** Starts the disk write for the last turn's output. */
  persist(): void {
    const { persister, applier } = this.deps;
    // Send first, so that the followers write to their disks in parallel with this member.
    this.options.transport.flush();
    if (!applier.installing) persister.flush(this.options.scheduler.now(), false);
  }

  /** @param messages the messages that had to wait for the disk write */
  onPersisted(token: number | undefined, messages: readonly RaftMessage[]): void {
    const { loop, consensus } = this.deps;
    if (loop.stopped) return;
    if (token !== undefined) consensus.raft.persisted(token);
    for (const message of messages) this.options.transport.send(message);
    loop.schedule();
  }

  private handleReady(ready: Ready): void {
    const { reads, persister, applier, snapshots, leaderChanges, stages } = this.deps;
    for (const message of ready.messages) this.options.transport.send(message);
    if (ready.hardState) this.hardState = ready.hardState;
    if (ready.install) this.install(ready.install, ready.persistToken);
    else persister.add(ready);
    applier.add(ready.committed);
    const committed = ready.committed.at(-1);
    if (committed) stages.onCommitted(committed.index);
    reads.onReadStates(ready.readStates);
    for (const to of ready.snapshotsWanted) snapshots.send(to);
    for (const wanted of ready.entriesWanted) this.loadEntries(wanted);
    if (ready.statusChanged) leaderChanges.onStatusChanged();
  }

  private onApplied(): void {
    const { loop, consensus, reads, peers, applier, quota } = this.deps;
    const { machine } = applier;
    peers.upgrade.announce(machine);
    quota.onApplied(machine);
    consensus.raft.applied(machine.appliedIndex);
    reads.onApplied();
    loop.schedule();
  }

  private loadEntries(wanted: EntryLoadRequest): void {
    const { loop, consensus } = this.deps;
    this.options.store.readEntries(wanted.first, wanted.last, wanted.maxBytes).then(
      (entries) => {
        if (loop.stopped) return;
        consensus.raft.entriesLoaded(wanted, entries);
        loop.schedule();
      },
      (error: unknown) => this.options.onFatal(error),
    );
  }

  /**
   * Installs a Raft snapshot. Further writes and their messages are held back until it is in place.
   * @param token the persist token that covers the snapshot and its hard state
   */
  private install(meta: SnapshotMeta, token: number | undefined): void {
    const { reads, peers, applier } = this.deps;
    applier
      .install(meta, this.hardState, () => {
        this.onPersisted(token, []);
        reads.onApplied();
        peers.upgrade.announce(applier.machine);
      })
      .catch((error: unknown) => this.options.onFatal(error));
  }
}
