/** Sends Raft snapshots to members that have fallen behind the log, and receives them from the leader. */
import { createHash } from 'node:crypto';
import type { Index, MemberId } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import type { RaftStatus, SnapshotMeta } from '../../core/raft/types.js';
import type { StagedSnapshot, Store } from '../../storage/store.js';
import type { IncomingSnapshot, Transport } from '../transport/transport.js';

/** A completely received snapshot that is waiting for Raft to accept it. */
export interface ReceivedSnapshot {
  readonly meta: SnapshotMeta;
  readonly staged: StagedSnapshot;
  readonly sha256: string;
}

export class SnapshotSender {
  private readonly sending = new Map<MemberId, Index>();

  constructor(
    private readonly store: Store,
    private readonly transport: Transport,
    private readonly log: Log,
  ) {}

  /** The lowest index of any snapshot being sent. The log must be retained from there on. */
  get oldestIndex(): Index | undefined {
    let oldest: Index | undefined;
    for (const at of this.sending.values()) if (oldest === undefined || at < oldest) oldest = at;
    return oldest;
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
      this.sending.set(to, meta.index);
      this.log.info({ to, index: meta.index }, 'sending a Raft snapshot to a lagging member');
      try {
        ok = await this.transport.sendSnapshot(to, term, meta, snapshot.chunks(), () => snapshot.hash());
      } finally {
        await snapshot.close();
      }
    } catch (error) {
      this.log.warn({ to, error: String(error) }, 'failed to send a Raft snapshot; will retry');
    }
    this.sending.delete(to);
    done(ok, meta);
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
