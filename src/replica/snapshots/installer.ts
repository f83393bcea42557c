/** Replaces this member's state with a Raft snapshot received from the leader. */
import { assert } from '../../base/assert.js';
import { ExitCode, FatalError } from '../../base/errors.js';
import type { Term } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import { processMemory } from '../../base/memory/process-memory.js';
import { heapMiBFor } from '../../base/system/memory.js';
import type { BoundsAt } from '../../core/machine/bounds.js';
import { memoryOfKey } from '../../core/machine/footprint.js';
import { StateMachine } from '../../core/machine/state-machine.js';
import type { Era } from '../../core/model/era.js';
import type { HardState, SnapshotMeta } from '../../core/raft/types.js';
import type { Store, StoredState } from '../../storage/store.js';
import type { ReplicaBounds } from '../bounds.js';
import type { IncomingSnapshot } from '../transport/transport.js';
import { TransferProgress } from './progress.js';
import { type ReceivedSnapshot, receiveSnapshot } from './snapshots.js';

/** A Raft snapshot transfer in progress. */
class Receiving {
  readonly term: Term;
  /** The incoming snapshot. Its chunk iterator throws if the transfer is aborted. */
  readonly snapshot: IncomingSnapshot;
  readonly progress = new TransferProgress();
  readonly finished: Promise<void>;
  end: () => void = () => {};
  private failure: Error | undefined;
  private interrupt: (error: Error) => void = () => {};

  constructor(snapshot: IncomingSnapshot) {
    this.term = snapshot.term;
    this.finished = new Promise((resolve) => {
      this.end = resolve;
    });
    this.snapshot = { ...snapshot, chunks: this.untilAborted(snapshot.chunks), sha256: () => snapshot.sha256() };
  }

  abort(reason: string): void {
    this.failure ??= new Error(reason);
    this.interrupt(this.failure);
  }

  /** Yields the chunks until the transfer is aborted, without waiting for a chunk that may never arrive. */
  private async *untilAborted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const iterator = chunks[Symbol.asyncIterator]();
    try {
      while (!this.failure) {
        // Promise.race with one promise for the whole transfer would keep every chunk in memory.
        const next = await new Promise<IteratorResult<Uint8Array>>((resolve, reject) => {
          this.interrupt = reject;
          iterator.next().then(resolve, reject);
        });
        if (next.done) return;
        this.progress.bytes += next.value.length;
        yield next.value;
      }
      throw this.failure;
    } finally {
      // Not awaited, because return() settles only after the pending chunk arrives.
      iterator.return?.().catch(() => undefined);
    }
  }
}

export class SnapshotInstaller {
  private received: (ReceivedSnapshot & { readonly installed: (done: boolean) => void }) | undefined;
  private receiving: Receiving | undefined;

  constructor(
    private readonly store: Store,
    private readonly bounds: Pick<ReplicaBounds, 'valueCacheBytes' | 'snapshotStallMs'>,
    private readonly log: Log,
    private readonly boundsAt?: BoundsAt,
    /** The maximum estimated data size that fits in memory. */
    private readonly maxBytes = Number.POSITIVE_INFINITY,
  ) {}

  /**
   * Receives a Raft snapshot; `offer` asks Raft whether to accept it. Resolves to true once it is installed, or to
   * false if it is rejected or incomplete. A snapshot from a newer leader aborts a transfer in progress, because the
   * old one would be rejected and its sender may be partitioned and never finish.
   */
  async receive(snapshot: IncomingSnapshot, offer: (era: Era) => boolean): Promise<boolean> {
    const earlier = this.receiving;
    if (earlier && snapshot.term > earlier.term) {
      earlier.abort('superseded by a snapshot from a newer leader');
      await earlier.finished;
    }
    if (this.receiving || this.received) return false;
    const receiving = new Receiving(snapshot);
    this.receiving = receiving;
    try {
      const received = await receiveSnapshot(this.store, receiving.snapshot, this.log);
      if (!received) return false;
      const installed = new Promise<boolean>((resolve) => {
        this.received = { ...received, meta: snapshot.meta, installed: resolve };
      });
      this.receiving = undefined;
      if (offer(received.staged.era)) return await installed;
      this.received = undefined;
      await received.staged.abort();
      return false;
    } finally {
      if (this.receiving === receiving) this.receiving = undefined;
      receiving.end();
    }
  }

  /** Aborts a stalled transfer, which would keep its staged data on disk and block the leader's next attempt. */
  expire(now: number): void {
    const { receiving } = this;
    const { snapshotStallMs } = this.bounds;
    if (receiving && receiving.progress.idleMs(now) >= snapshotStallMs)
      receiving.abort(`the transfer made no progress for ${snapshotStallMs / 1_000} s`);
  }

  /**
   * Commits and loads the received snapshot. The caller must call `done` once the old state machine is no longer read.
   * @param idle resolves when no write is in flight
   * @param old the current state machine, which stays in memory during the load
   */
  async install(
    meta: SnapshotMeta,
    hardState: HardState,
    idle: Promise<void>,
    old: StateMachine,
  ): Promise<{ stored: StoredState; machine: StateMachine; done: () => Promise<void> }> {
    const received = this.received;
    assert(received && received.meta.index === meta.index, 'Raft installs the snapshot that was received');
    await idle;
    const stored = await received.staged.commit(received.meta, received.sha256, hardState);
    const machine = await loadMachine(
      this.store,
      stored,
      this.bounds.valueCacheBytes,
      this.boundsAt,
      this.maxBytes - old.memoryBytes,
    );
    this.log.info({ index: meta.index, revision: machine.revision }, 'installed a Raft snapshot from the leader');
    return {
      stored,
      machine,
      done: () => {
        this.received = undefined;
        received.installed(true);
        return this.store.clearReplaced();
      },
    };
  }
}

/** Number of records loaded between memory checks. */
const recordsPerMemoryCheck = 4_096;

/**
 * Loads the state machine from the store.
 * @param maxBytes the maximum data size that fits in memory
 * @throws FatalError SETTINGS if the data is larger
 */
export async function loadMachine(
  store: Pick<Store, 'loadMachine' | 'read'>,
  stored: StoredState,
  cacheBytes: number,
  boundsAt?: BoundsAt,
  maxBytes = Number.POSITIVE_INFINITY,
): Promise<StateMachine> {
  // Only the etcd API reads values in a write.
  const maxResultBytes = processMemory.budget('etcdResponseBytes');
  const machine = new StateMachine({ reader: store, cacheBytes, maxResultBytes, ...(boundsAt && { boundsAt }) });
  let records = 0;
  /**
   * Set once the data exceeds the memory limit: its estimated total size. The remaining records are then only counted,
   * not loaded, with each version counted as one key.
   */
  let estimatedBytes = 0;
  const visit: Parameters<Store['loadMachine']>[0] = (record) => {
    if (estimatedBytes > 0) {
      if (record.kind === 'version') estimatedBytes += memoryOfKey(record.version.key);
      return;
    }
    machine.load(record);
    if (++records % recordsPerMemoryCheck === 0 && machine.memoryBytes > maxBytes) estimatedBytes = machine.memoryBytes;
  };
  if (stored.machine) await store.loadMachine(visit);
  if (estimatedBytes > 0) throw tooLargeError(estimatedBytes, maxBytes);
  machine.finishLoad(stored.machine);
  return machine;
}

function tooLargeError(bytes: number, maxBytes: number): FatalError {
  const mib = (size: number): number => Math.round(size / 1024 ** 2);
  return new FatalError(
    `the data needs about ${mib(bytes)} MiB of memory, but the V8 heap can hold only ${mib(maxBytes)} MiB: start this member with NODE_OPTIONS=--max-old-space-size=${heapMiBFor(bytes)}`,
    ExitCode.SETTINGS,
  );
}
