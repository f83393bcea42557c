/** The periodic work of a leader: it tracks which members are serving, proposes upkeep, and resigns if it is unfit. */
import type { MemberId } from '../base/ids.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import type { Consensus } from './consensus.js';
import type { ConsistencyCheck } from './integrity/consistency-check.js';
import type { Peers } from './membership/peers.js';
import type { AlarmKind, Alarms } from './monitor/alarms.js';
import { stallSpreadMs } from './monitor/disk-stall.js';
import type { ListenBacklogs } from './monitor/listen-backlogs.js';
import type { Monitors } from './monitor/monitors.js';
import type { ReplicaOptions } from './options.js';
import type { PeerQueries } from './peer-queries.js';
import type { Persister } from './persister.js';
import type { Leadership } from './writes/leadership.js';

/** The clients of a member with one of these alarms move to other members. */
const displacingAlarms: ReadonlySet<AlarmKind> = new Set(['overload', 'corrupt', 'aside']);

interface Dependencies {
  readonly consensus: Pick<Consensus, 'raft'>;
  readonly leadership: Pick<Leadership, 'begin' | 'end' | 'tick' | 'proposeUpkeep' | 'partition' | 'steady'>;
  readonly peers: Pick<Peers, 'list' | 'complete' | 'upgrade'>;
  readonly monitors: Pick<Monitors, 'wallMs' | 'hasSteppedAside' | 'isFitToLead' | 'couldCommit'>;
  readonly alarms: Pick<Alarms, 'list'>;
  readonly backlogs: Pick<ListenBacklogs, 'has'>;
  readonly consistencyCheck: Pick<ConsistencyCheck, 'differsFromMajority'>;
  readonly peerQueries: Pick<PeerQueries, 'linkTo'>;
  readonly persister: Pick<Persister, 'busy'>;
  machine(): StateMachine;
}

export class LeaderDuties {
  private electedAtMs: number | undefined;
  /** Since when a follower could commit as the leader, and this member cannot. */
  private inTheWaySince: number | undefined;

  constructor(
    private readonly options: Pick<ReplicaOptions, 'identity' | 'transport' | 'scheduler' | 'log'>,
    private readonly deps: Dependencies,
  ) {}

  /** See Replica.leadsSinceMs. */
  get sinceMs(): number | undefined {
    return this.electedAtMs;
  }

  get isPartitioned(): boolean {
    return this.deps.leadership.partition.isPartitioned(this.options.scheduler.now());
  }

  begin(): void {
    const { consensus, leadership, peers, monitors, machine } = this.deps;
    const now = this.options.scheduler.now();
    const members = peers.list.map(({ id }) => id);
    this.electedAtMs = monitors.wallMs();
    leadership.begin(consensus.raft, machine(), members, now);
    peers.upgrade.begin(consensus.raft, machine());
    peers.upgrade.run(consensus.raft, machine(), now);
  }

  end(): void {
    const { leadership, peers, machine } = this.deps;
    this.electedAtMs = undefined;
    this.inTheWaySince = undefined;
    leadership.end();
    peers.upgrade.end(machine());
  }

  onConnected(peer: MemberId): void {
    this.deps.leadership.steady.interrupt(peer);
  }

  tick(now: number): void {
    const { consensus, leadership, peers, monitors, consistencyCheck, persister, machine } = this.deps;
    if (monitors.hasSteppedAside() || this.isInTheWay(now)) this.handOver();
    if (consistencyCheck.differsFromMajority) consensus.raft.transferLeadership(undefined);
    peers.complete(consensus.raft);
    leadership.partition.update(this.silentMembers(), now);
    leadership.tick(this.servingMembers(), machine(), now);
    if (!persister.busy) leadership.proposeUpkeep(consensus.raft, machine(), now);
  }

  /**
   * Returns true if this leader keeps a healthy majority from electing one of its own. Followers that cannot write still
   * answer heartbeats, so Raft does not notice that too few of those that it reaches can commit.
   */
  private isInTheWay(now: number): boolean {
    const { monitors } = this.deps;
    const isBlocked = !monitors.couldCommit(this.options.identity.memberId);
    const hasBetter = isBlocked && this.successors().some((id) => monitors.couldCommit(id));
    this.inTheWaySince = hasBetter ? (this.inTheWaySince ?? now) : undefined;
    if (now - (this.inTheWaySince ?? now) < stallSpreadMs) return false;
    if (this.deps.consensus.raft.status().transferTarget === undefined)
      this.options.log.warn(
        {},
        'too few voters that can write are in contact with this leader; transferring leadership',
      );
    return true;
  }

  /** Transfers leadership, if possible to a voter that reaches a quorum. */
  private handOver(): void {
    const { consensus, monitors } = this.deps;
    if (consensus.raft.status().transferTarget !== undefined) return;
    const successors = this.successors();
    consensus.raft.transferLeadership(successors.find((id) => monitors.couldCommit(id)) ?? successors[0]);
  }

  /** Returns the voters that follow this leader and are not about to step aside. */
  private successors(): MemberId[] {
    const { consensus, monitors } = this.deps;
    const { voters } = consensus.raft.status().membership;
    return consensus.raft
      .followers()
      .flatMap(({ id, isSynced }) => (isSynced && voters.includes(id) && monitors.isFitToLead(id) ? id : []));
  }

  /** Returns the members that do not respond to this leader, but are not known to be down. */
  private silentMembers(): MemberId[] {
    const { identity, transport } = this.options;
    const { consensus, peers, peerQueries, monitors } = this.deps;
    const heard = [identity.memberId, ...consensus.raft.followers().map(({ id }) => id)];
    const isDown = (id: MemberId) =>
      peerQueries.linkTo(id).connection === 'refused' || transport.isRefusing?.(id) || monitors.hasSteppedAside(id);
    // A member without a name has never been started.
    return peers.list.flatMap(({ id, name }) => (heard.includes(id) || name === '' || isDown(id) ? [] : id));
  }

  /** Returns the members that are serving their clients, as far as this leader knows. */
  private servingMembers(): MemberId[] {
    const { consensus, alarms, backlogs } = this.deps;
    const synced = consensus.raft.followers().flatMap(({ id, isSynced }) => (isSynced ? id : []));
    const displaces = (id: MemberId) =>
      backlogs.has(id) || alarms.list.some(({ kind, member }) => member === id && displacingAlarms.has(kind));
    return [this.options.identity.memberId, ...synced].filter((id) => !displaces(id));
  }
}
