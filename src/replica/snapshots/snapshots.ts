/** Sends Raft snapshots to members that have fallen behind the log, and receives them from the leader. */
import { createHash } from 'node:crypto';
import { mebibytes } from '../../base/bytes.js';
import type { Index, MemberId, Term } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import type { RaftStatus, SnapshotMeta } from '../../core/raft/types.js';
import type { Snapshot, StagedSnapshot, Store } from '../../storage/store.js';
import type { IncomingSnapshot, Transport } from '../transport/transport.js';
import { CatchingUpFollowers, type PinnedLog } from './catching-up.js';
import { TransferProgress } from './progress.js';

/** A completely received snapshot that is waiting for Raft to accept it. */
export interface ReceivedSnapshot {
  readonly meta: SnapshotMeta;
  readonly staged: StagedSnapshot;
  readonly sha256: string;
}

/** A transfer in progress. It pins the log after `index`, which the receiver needs next. */
class Transfer {
  readonly progress = new TransferProgress();
  readonly canceled = new AbortController();
  /** True once the whole snapshot has been read, and only the receiver's reply is outstanding. */
  isSent = false;

  constructor(
    readonly to: MemberId,
    readonly index: Index,
  ) {}
}

/** The slowest installation that the sender waits for: 1 MiB per second, in addition to the stall timeout. */
const installMsPerByte = 1_000 / 2 ** 20;

export class SnapshotSender {
  private readonly transfers = new Set<Transfer>();
  /** The members whose transfer was canceled, and that have not installed a snapshot since. */
  private readonly troubled = new Set<MemberId>();
  /** Failures that are reported late, because Raft retries on the next heartbeat. */
  private readonly delayed = new Set<{ readonly at: number; readonly report: () => void }>();
  private readonly catchingUp: CatchingUpFollowers;
  private now = 0;

  constructor(
    private readonly store: Store,
    private readonly transport: Transport,
    private readonly log: Log,
    private readonly stallMs: number,
  ) {
    this.catchingUp = new CatchingUpFollowers(stallMs);
  }

  /** The log must be retained after this index, for the followers that are getting a snapshot or have just got one. */
  get oldestIndex(): Index | undefined {
    const indexes = [...[...this.transfers].map(({ index }) => index), ...this.catchingUp.indexes];
    return indexes.length > 0 ? (Math.min(...indexes) as Index) : undefined;
  }

  /** Streams one snapshot and reports the result to `done`. Never rejects. */
  async send(
    to: MemberId,
    { term, membership }: RaftStatus,
    done: (ok: boolean, meta: SnapshotMeta) => void,
  ): Promise<void> {
    let meta: SnapshotMeta = { index: 0 as Index, term, membership };
    let ok = false;
    try {
      const snapshot = await this.store.openSnapshot();
      meta = snapshot.start;
      this.log.info({ to, index: meta.index }, 'sending a Raft snapshot to a lagging member');
      ok = await this.stream(to, term, snapshot);
    } catch (error) {
      this.log.warn({ to, error: String(error) }, 'failed to send a Raft snapshot; will retry');
    }
    if (ok) this.troubled.delete(to);
    if (!this.troubled.has(to)) done(ok, meta);
    else this.delayed.add({ at: this.now + limits.snapshotRetryMs, report: () => done(ok, meta) });
  }

  /** Cancels stalled transfers. The connection's keepalive misses them: a member with a hung disk still responds. */
  tick(now: number): void {
    this.now = now;
    for (const transfer of this.transfers) {
      const { progress, isSent } = transfer;
      const timeoutMs = this.stallMs + (isSent ? progress.bytes * installMsPerByte : 0);
      if (progress.idleMs(now) >= timeoutMs)
        this.cancel(transfer, `it made no progress for ${Math.round(timeoutMs / 1_000)} s`);
    }
    for (const failure of this.delayed) if (failure.at <= now && this.delayed.delete(failure)) failure.report();
  }

  /** Cancels the transfers that pin too much log, and releases the log that no follower needs to catch up. */
  limitLog(log: PinnedLog): void {
    this.catchingUp.update(log, this.now);
    for (const transfer of this.transfers) {
      const bytes = log.bytesAfter(transfer.index);
      if (bytes > log.maxBytes(transfer.progress.bytes))
        this.cancel(transfer, `the Raft log grew by ${mebibytes(bytes)} during the transfer`);
    }
  }

  /** Streams the snapshot and closes it. Returns whether the receiver installed it. */
  private async stream(to: MemberId, term: Term, snapshot: Snapshot): Promise<boolean> {
    const transfer = new Transfer(to, snapshot.start.index);
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for await (const chunk of snapshot.chunks()) {
        transfer.progress.bytes += chunk.length;
        yield chunk;
      }
    }
    const sha256 = async (): Promise<string> => {
      const hash = await snapshot.hash();
      transfer.isSent = true;
      return hash;
    };
    this.transfers.add(transfer);
    try {
      const { signal } = transfer.canceled;
      const isInstalled = await this.transport.sendSnapshot(to, term, snapshot.start, chunks(), sha256, signal);
      if (isInstalled) this.catchingUp.add(to, transfer.index, transfer.progress.bytes, this.now);
      return isInstalled;
    } finally {
      await snapshot.close().finally(() => this.transfers.delete(transfer));
    }
  }

  private cancel(transfer: Transfer, reason: string): void {
    const { to, progress } = transfer;
    this.transfers.delete(transfer);
    this.troubled.add(to);
    this.log.warn({ to, sentBytes: progress.bytes, reason }, 'canceled sending a Raft snapshot; will retry');
    transfer.canceled.abort();
  }
}

/**
 * Receives a snapshot into the staging area and verifies its hash. Returns undefined if it is incomplete or corrupt.
 * The caller must commit or abort the result.
 */
export async function receiveSnapshot(
  store: Store,
  snapshot: IncomingSnapshot,
  log: Log,
): Promise<{ staged: StagedSnapshot; sha256: string } | undefined> {
  const staged = await store.stageSnapshot();
  try {
    const hash = createHash('sha256');
    for await (const chunk of snapshot.chunks) {
      hash.update(chunk);
      await staged.write(chunk);
    }
    const sha256 = hash.digest('hex');
    if (sha256 === snapshot.sha256()) return { staged, sha256 };
    log.warn({ from: snapshot.from }, 'received a corrupt Raft snapshot; waiting for another');
  } catch (error) {
    log.warn(
      { from: snapshot.from, error: String(error) },
      'received an incomplete Raft snapshot; waiting for another',
    );
  }
  await staged.abort();
  return undefined;
}
