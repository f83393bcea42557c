/** Decides whether a Raft snapshot may be sent, received or opened for a backup, and reports transfers to Raft. */
import { QuorateError } from '../../base/errors.js';
import type { Index, MemberId } from '../../base/ids.js';
import { twoClustersGuide } from '../../base/text/history-advice.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import type { Era } from '../../core/model/era.js';
import type { Snapshot } from '../../storage/store.js';
import type { Applier } from '../applier.js';
import type { Consensus } from '../consensus.js';
import { steppedAsideError, stoppingError } from '../errors.js';
import type { ConsistencyCheck } from '../integrity/consistency-check.js';
import type { Loop } from '../loop.js';
import { catchingUpError } from '../membership/recovery-watch.js';
import type { Monitors } from '../monitor/monitors.js';
import type { ReplicaOptions } from '../options.js';
import type { ReadPath } from '../read-path.js';
import { committedHistory, mayInstall } from '../transport/history.js';
import type { IncomingSnapshot } from '../transport/transport.js';
import type { SnapshotSender } from './snapshots.js';

interface Dependencies {
  readonly loop: Pick<Loop, 'attempt' | 'schedule' | 'stopped'>;
  readonly consensus: Pick<Consensus, 'raft' | 'status' | 'history' | 'isStranger'>;
  readonly sender: Pick<SnapshotSender, 'send' | 'tick'>;
  readonly applier: Pick<Applier, 'receive' | 'expireTransfer' | 'stored' | 'hasPersisted'>;
  readonly monitors: Pick<Monitors, 'isPaused'>;
  readonly reads: Pick<ReadPath, 'isCatchingUp'>;
  readonly consistencyCheck: Pick<ConsistencyCheck, 'differsFromMajority'>;
  nameOf(id: MemberId): string;
}

export class SnapshotExchange {
  private readonly log: ThrottledLog;

  constructor(
    private readonly options: Pick<ReplicaOptions, 'store' | 'log'>,
    private readonly deps: Dependencies,
  ) {
    this.log = new ThrottledLog(options.log);
  }

  /** Ends the transfers that have stalled, in both directions. */
  tick(now: number): void {
    this.deps.sender.tick(now);
    this.deps.applier.expireTransfer(now);
  }

  send(to: MemberId): void {
    const { loop, consensus, sender, consistencyCheck } = this.deps;
    const { term, membership } = consensus.status;
    // This member's data has diverged, so its snapshot must not spread. The next leader will send a correct one.
    if (consistencyCheck.differsFromMajority)
      consensus.raft.snapshotSent(to, false, { index: 0 as Index, term, membership });
    else
      void sender.send(to, consensus.status, (ok, meta) => {
        if (loop.stopped) return;
        consensus.raft.snapshotSent(to, ok, meta);
        loop.schedule();
      });
  }

  receive(snapshot: IncomingSnapshot): Promise<boolean> {
    const { loop, consensus, applier, monitors } = this.deps;
    if (loop.stopped || monitors.isPaused || consensus.isStranger(snapshot.from)) return Promise.resolve(false);
    const chunks = this.untilPaused(snapshot.chunks);
    return applier.receive({ ...snapshot, chunks, sha256: () => snapshot.sha256() }, (era) => {
      if (!this.isOwnHistory(snapshot, era)) return false;
      let wanted = false;
      loop.attempt(() => {
        wanted = !monitors.isPaused && consensus.raft.snapshotReceived(snapshot.from, snapshot.term, snapshot.meta);
      });
      loop.schedule();
      return wanted;
    });
  }

  /** The handshake cannot always tell, because the data of early releases has neither a history ID nor a lineage. */
  private isOwnHistory({ from, meta }: IncomingSnapshot, era: Era): boolean {
    if (mayInstall(this.deps.consensus.history.current, committedHistory(meta.membership, era))) return true;
    const peer = this.deps.nameOf(from);
    const message = `rejected a Raft snapshot from ${peer}, because it has the data of another cluster with the same name: see ${twoClustersGuide}`;
    this.log.warn('history', { peer }, message);
    return false;
  }

  /** A snapshot can be larger than the space that is left. */
  private async *untilPaused(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    for await (const chunk of chunks) {
      if (this.deps.monitors.isPaused) throw steppedAsideError();
      yield chunk;
    }
  }

  /** See Replica.openSnapshot. */
  async open(): Promise<Snapshot> {
    const { loop, applier, reads } = this.deps;
    if (!loop.stopped) await applier.stored();
    if (loop.stopped) throw stoppingError();
    if (reads.isCatchingUp) throw catchingUpError();
    if (applier.hasPersisted) return this.options.store.openSnapshot();
    throw new QuorateError('MEMBER_STARTING', 'this member has not applied anything yet; try again');
  }
}
