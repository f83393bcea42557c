/** Routes the transport's messages and connection events to the components that they concern. */
import type { MemberId } from '../base/ids.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import type { Consensus } from './consensus.js';
import type { Drains } from './drains.js';
import type { ConsistencyCheck } from './integrity/consistency-check.js';
import type { LeaderDuties } from './leader-duties.js';
import type { Loop } from './loop.js';
import type { Peers } from './membership/peers.js';
import type { Monitors } from './monitor/monitors.js';
import type { SlowAccepts } from './monitor/slow-accepts.js';
import type { ReplicaOptions } from './options.js';
import type { PeerQueries } from './peer-queries.js';
import type { SnapshotExchange } from './snapshots/exchange.js';
import type { PeerMessage, PeerStatus } from './transport/transport.js';
import type { WritePath } from './writes/write-path.js';

interface Dependencies {
  readonly loop: Pick<Loop, 'attempt' | 'schedule'>;
  readonly consensus: Pick<
    Consensus,
    'raft' | 'status' | 'step' | 'isStranger' | 'onHandshake' | 'onOtherHistory' | 'campaignOnceConnected'
  >;
  readonly writes: Pick<WritePath, 'onForwarded' | 'resendAll'>;
  readonly snapshots: Pick<SnapshotExchange, 'receive'>;
  readonly peers: Pick<Peers, 'onMessage' | 'propagate' | 'upgrade'>;
  readonly leaderDuties: Pick<LeaderDuties, 'onConnected'>;
  readonly monitors: Pick<
    Monitors,
    'isPaused' | 'onClock' | 'onReport' | 'onSending' | 'onConnected' | 'onGone' | 'recency'
  >;
  readonly slowAccepts: Pick<SlowAccepts, 'onMessage'>;
  readonly drains: Pick<Drains, 'onMessage' | 'onConnected' | 'onDisconnected'>;
  readonly peerQueries: Pick<PeerQueries, 'onMessage' | 'onConnected' | 'onDisconnected'>;
  readonly consistencyCheck: Pick<ConsistencyCheck, 'onMessage' | 'onConnected'>;
  machine(): StateMachine;
}

export class PeerRouter {
  constructor(
    private readonly options: Pick<ReplicaOptions, 'transport' | 'scheduler' | 'isLocalCluster' | 'onRemoved'>,
    private readonly deps: Dependencies,
  ) {}

  /** Starts the transport and connects to the peers. */
  async start(): Promise<void> {
    const { loop, consensus, snapshots, peers, monitors, machine } = this.deps;
    peers.upgrade.announce(machine());
    await this.options.transport.start({
      onMessage: (message) => loop.attempt(() => this.onMessage(message)),
      // This event does not wake the main loop, because any resulting Raft output can wait for the next tick.
      onSending: (peer) =>
        loop.attempt(() => {
          consensus.raft.peerSending(peer);
          monitors.onSending(peer);
        }),
      onConnected: (peer, status) => loop.attempt(() => this.onConnected(peer, status)),
      onDisconnected: (peer, refused) => loop.attempt(() => this.onDisconnected(peer, refused)),
      onSnapshot: (snapshot) => snapshots.receive(snapshot),
      onRemoved: () => this.options.onRemoved?.(),
      onAlone: () => {
        loop.attempt(() => consensus.raft.campaignEarly());
        loop.schedule();
      },
      onOtherHistory: () => {
        loop.attempt(() => consensus.onOtherHistory());
        loop.schedule();
      },
    });
    peers.propagate();
    if (this.options.isLocalCluster) consensus.campaignOnceConnected(monitors.isPaused);
    loop.schedule();
  }

  private onMessage(message: PeerMessage): void {
    const { deps } = this;
    const { consensus, monitors } = deps;
    if (consensus.isStranger(message.from)) return;
    switch (message.kind) {
      case 'subscribers':
        deps.drains.onMessage(message);
        break;
      case 'peerQuery':
        deps.peerQueries.onMessage(message);
        break;
      case 'hashCheck':
        deps.consistencyCheck.onMessage(message);
        break;
      case 'change':
        deps.peers.onMessage(consensus.raft, deps.machine(), message, this.options.scheduler.now());
        break;
      case 'clock':
        monitors.onClock(message);
        break;
      case 'statusReport':
        if (monitors.onReport(message) === 'paused') consensus.raft.peerGone(message.from);
        break;
      case 'history':
        // The transport has compared it.
        return;
      case 'overload':
        deps.slowAccepts.onMessage(message);
        break;
      default:
        if (monitors.isPaused) return;
        if (message.kind === 'forward') deps.writes.onForwarded(message);
        else {
          consensus.step(message);
          monitors.recency.onMessage(message);
        }
    }
    deps.loop.schedule();
  }

  private onConnected(peer: MemberId, status: PeerStatus): void {
    const { deps } = this;
    const { consensus, monitors } = deps;
    consensus.onHandshake(peer, status);
    monitors.onConnected(peer, status);
    consensus.raft.peerConnected(peer);
    consensus.campaignOnceConnected(monitors.isPaused);
    deps.leaderDuties.onConnected(peer);
    deps.drains.onConnected(peer);
    deps.peerQueries.onConnected(peer);
    deps.consistencyCheck.onConnected(peer);
    deps.peers.upgrade.run(consensus.raft, deps.machine(), this.options.scheduler.now());
    if (peer === consensus.status.leader) deps.writes.resendAll();
    deps.loop.schedule();
  }

  private onDisconnected(peer: MemberId, refused: boolean): void {
    const { loop, consensus, monitors, drains, peerQueries } = this.deps;
    drains.onDisconnected(peer, refused);
    peerQueries.onDisconnected(peer, refused);
    if (refused) {
      consensus.raft.peerGone(peer);
      monitors.onGone(peer);
    }
    loop.schedule();
  }
}
