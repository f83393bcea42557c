/** Replaces this member's state with a Raft snapshot received from the leader. */
import { assert } from '../../base/assert.js';
import { ExitCode, FatalError } from '../../base/errors.js';
import type { Term } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import { heapMiBFor } from '../../base/memory.js';
import type { BoundsAt } from '../../core/machine/bounds.js';
import { memoryOfKey } from '../../core/machine/footprint.js';
import { Machine } from '../../core/machine/machine.js';
import type { HardState, SnapshotMeta } from '../../core/raft/types.js';
import type { Store, StoredState } from '../../storage/store.js';
import type { IncomingSnapshot } from '../transport/transport.js';
import { type ReceivedImage, receiveImage } from './snapshots.js';

/** A Raft snapshot transfer in progress. */
class Receiving {
  readonly term: Term;
  /** The incoming snapshot. Its chunk iterator throws if the transfer is aborted. */
  readonly snapshot: IncomingSnapshot;
  readonly over: Promise<void>;
  end: () => void = () => {};
  giveUp: () => void = () => {};

  constructor(snapshot: IncomingSnapshot) {
    this.term = snapshot.term;
    this.over = new Promise((resolve) => {
      this.end = resolve;
    });
    const givenUp = new Promise<never>((_resolve, reject) => {
      this.giveUp = () => reject(new Error('superseded by a snapshot from a newer leader'));
    });
    givenUp.catch(() => undefined);
    this.snapshot = { ...snapshot, chunks: untilGivenUp(snapshot.chunks, givenUp), sha256: () => snapshot.sha256() };
  }
}

/** Yields the chunks until the transfer is aborted, without waiting for a chunk that may never arrive. */
async function* untilGivenUp(chunks: AsyncIterable<Uint8Array>, givenUp: Promise<never>): AsyncGenerator<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = await Promise.race([iterator.next(), givenUp]);
      if (next.done) return;
      yield next.value;
    }
  } finally {
    // Not awaited, because return() settles only after the pending chunk arrives.
    iterator.return?.().catch(() => undefined);
  }
}

export class Installer {
  private received: (ReceivedImage & { readonly installed: (done: boolean) => void }) | undefined;
  private receiving: Receiving | undefined;

  constructor(
    private readonly store: Store,
    private readonly cacheBytes: number,
    private readonly log: Log,
    private readonly boundsAt?: BoundsAt,
    /** The maximum estimated data size that fits in memory. */
    private readonly mostBytes = Number.POSITIVE_INFINITY,
  ) {}

  /**
   * Receives a Raft snapshot; `offer` asks Raft whether to accept it. Resolves to true once it is installed, or to
   * false if it is rejected or incomplete. A snapshot from a newer leader aborts a transfer in progress, because the
   * old one would be rejected and its sender may be partitioned and never finish.
   */
  async receive(snapshot: IncomingSnapshot, offer: () => boolean): Promise<boolean> {
    const earlier = this.receiving;
    if (earlier && snapshot.term > earlier.term) {
      earlier.giveUp();
      await earlier.over;
    }
    if (this.receiving || this.received) return false;
    const receiving = new Receiving(snapshot);
    this.receiving = receiving;
    try {
      const image = await receiveImage(this.store, receiving.snapshot, this.log);
      if (!image) return false;
      const installed = new Promise<boolean>((resolve) => {
        this.received = { ...image, meta: snapshot.meta, installed: resolve };
      });
      this.receiving = undefined;
      if (offer()) return await installed;
      this.received = undefined;
      await image.staged.abort();
      return false;
    } finally {
      if (this.receiving === receiving) this.receiving = undefined;
      receiving.end();
    }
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
    old: Machine,
  ): Promise<{ stored: StoredState; machine: Machine; done: () => Promise<void> }> {
    const image = this.received;
    assert(image && image.meta.index === meta.index, 'Raft installs the snapshot that was received');
    await idle;
    const stored = await image.staged.commit(image.meta, image.sha256, hardState);
    const machine = await loadMachine(
      this.store,
      stored,
      this.cacheBytes,
      this.boundsAt,
      this.mostBytes - old.memoryBytes,
    );
    this.log.info({ index: meta.index, revision: machine.revision }, 'installed a Raft snapshot from the leader');
    return {
      stored,
      machine,
      done: () => {
        this.received = undefined;
        image.installed(true);
        return this.store.clearReplaced();
      },
    };
  }
}

/** Number of records loaded between memory checks. */
const recordsBetween = 4_096;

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
  mostBytes = Number.POSITIVE_INFINITY,
): Promise<Machine> {
  const machine = new Machine({ reader: store, cacheBytes, ...(boundsAt && { boundsAt }) });
  let records = 0;
  /**
   * The estimated total size, once the limit is exceeded. The remaining records are only counted, each version as one
   * key.
   */
  let beyond = 0;
  const visit: Parameters<Store['loadMachine']>[0] = (record) => {
    if (beyond > 0) {
      if (record.kind === 'version') beyond += memoryOfKey(record.version.key);
      return;
    }
    machine.load(record);
    if (++records % recordsBetween === 0 && machine.memoryBytes > mostBytes) beyond = machine.memoryBytes;
  };
  if (stored.machine) await store.loadMachine(visit);
  if (beyond > 0) throw tooMuch(beyond, mostBytes);
  machine.finishLoad(stored.machine);
  return machine;
}

function tooMuch(bytes: number, mostBytes: number): FatalError {
  const mib = (some: number): number => Math.round(some / 1024 ** 2);
  return new FatalError(
    `the data needs about ${mib(bytes)} MiB of memory, but the V8 heap can hold only ${mib(mostBytes)} MiB: start this member with NODE_OPTIONS=--max-old-space-size=${heapMiBFor(bytes)}`,
    ExitCode.SETTINGS,
  );
}
