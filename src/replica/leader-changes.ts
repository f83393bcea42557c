/** Reacts to a new role or leader, and requests leadership transfers. */
import { QuorateError } from '../base/errors.js';
import type { MemberId } from '../base/ids.js';
import type { Consensus } from './consensus.js';
import type { LeaderDuties } from './leader-duties.js';
import type { Loop } from './loop.js';
import type { Peers } from './membership/peers.js';
import { LeadershipTransfers } from './membership/transfers.js';
import type { Monitors } from './monitor/monitors.js';
import { electionMsOf, type ReplicaOptions } from './options.js';
import type { WritePath } from './writes/write-path.js';

interface Dependencies {
  readonly loop: Pick<Loop, 'schedule'>;
  readonly consensus: Pick<Consensus, 'raft' | 'status' | 'refreshStatus'>;
  readonly peers: Pick<Peers, 'setEffective' | 'onLeader' | 'nameOf' | 'hasConnectedPeer'>;
  readonly monitors: Pick<Monitors, 'hasStalledDisk'>;
  readonly leaderDuties: Pick<LeaderDuties, 'begin' | 'end'>;
  readonly writes: Pick<WritePath, 'resendAll'>;
}

export class LeaderChanges {
  private readonly transfers: LeadershipTransfers;
  private leadersSeen = 0;

  constructor(
    private readonly options: Pick<ReplicaOptions, 'scheduler' | 'log' | 'electionTicks' | 'tickMs'>,
    private readonly deps: Dependencies,
  ) {
    this.transfers = new LeadershipTransfers(electionMsOf(options));
  }

  /** The number of leader changes seen since startup. */
  get count(): number {
    return this.leadersSeen;
  }

  onStatusChanged(): void {
    const { loop, consensus, peers, leaderDuties, writes } = this.deps;
    const before = consensus.status;
    const status = consensus.refreshStatus();
    peers.setEffective(status.membership);
    const isNewTerm = status.term !== before.term;
    if (status.role !== 'leader') leaderDuties.end();
    else if (before.role !== 'leader' || isNewTerm) leaderDuties.begin();
    if (status.leader === undefined || (status.leader === before.leader && !isNewTerm)) return;
    this.leadersSeen++;
    this.options.log.info({ leader: peers.nameOf(status.leader), term: status.term }, 'leader elected');
    writes.resendAll();
    peers.onLeader();
    this.transfers.onLeader(status.leader);
    loop.schedule();
  }

  /** See Replica.transferLeadership. */
  transfer(to: MemberId | undefined): Promise<MemberId> {
    const { consensus, peers, monitors } = this.deps;
    const { raft } = consensus;
    if (to !== undefined && to !== raft.status().leader && monitors.hasStalledDisk(to)) {
      const message = `the disk of ${peers.nameOf(to)} is stalled, so it cannot lead; choose another member`;
      return Promise.reject(new QuorateError('TRANSFER_FAILED', message));
    }
    const disksMs = raft.diskLatency().graceTicks * this.options.tickMs;
    const transferred = this.transfers.request(raft, to, this.options.scheduler.now(), disksMs);
    this.deps.loop.schedule();
    return transferred;
  }

  expire(now: number): void {
    this.transfers.expire(now);
  }

  failIfAlone(): void {
    if (!this.transfers.isEmpty && !this.deps.peers.hasConnectedPeer) this.failAll('no other member can be reached');
  }

  failAll(reason: string): void {
    this.transfers.failAll(reason);
  }
}
