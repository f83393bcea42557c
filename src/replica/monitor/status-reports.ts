/** Exchanges each member's fitness with the others, and derives from it which members the quorum can do without. */
import type { MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { isVoter } from '../../core/raft/membership.js';
import { isQuorum, majority } from '../../core/raft/quorum.js';
import type { Membership } from '../../core/raft/types.js';
import * as wire from '../../wire/proto/gen/internal.js';
import type { StatusReportMessage, Transport } from '../transport/transport.js';
import { type DiskStatus, diskStates } from './disk-thresholds.js';
import { diskUses } from './disk-use.js';
import { UnappliedIndexes } from './unapplied-indexes.js';

/** The index of each value is its number in a StatusReport. */
const shortages = [undefined, 'disk', 'memory', 'clock', 'stall'] as const;
export type ResourceShortage = (typeof shortages)[number];
const servingStates = ['serving', 'leaving', 'paused', 'catchingUp'] as const;
/** See step-aside.ts. */
export type ServingState = (typeof servingStates)[number];

/** The size of a member's state at one index. */
export interface DataSize {
  readonly appliedIndex: number;
  /** The memory including surcharges, and the part of it that is history (core/machine/footprint.ts). */
  readonly memoryBytes: number;
  readonly historyBytes: number;
  /** The size of all key versions before compression. */
  readonly storedBytes: number;
}

export interface MemberFitness {
  readonly servingState: ServingState;
  /** The resource that the member lacks, such as a correct clock, or, if it has stepped aside, last lacked. */
  readonly shortage: ResourceShortage;
  /** True if the member is serving, has all its data, can write, and has kept up with a leader recently. */
  readonly isActive: boolean;
  /** True if the member is current and ready to run health checks. Peers report this only while they are active. */
  readonly takesWork: boolean;
  /** True if the member's disk is not completing writes (disk-stall.ts). */
  readonly isStalled: boolean;
}

export interface StatusReport extends MemberFitness {
  readonly disk: DiskStatus;
  readonly data: DataSize;
}

/** A member's view of the network, from which its peers learn about the links that they cannot see. */
interface Links {
  /** The members whose reports it receives. */
  readonly heard: MemberId[];
  /** The members that can write and lack nothing, and with which it has contact in both directions. It may be one. */
  readonly partners: MemberId[];
}

interface Received extends StatusReport, Links {
  at: number;
  /** This member's applied indexes at the peer's earlier reports, as far as the peer still lacks them. */
  readonly missing: UnappliedIndexes;
  readonly isTrailing: boolean;
}

/** A member sends a report after each measurement of its disk, and at least this often. */
const maxIntervalMs = 1_250;
/** A report is valid for this long, or for two election timeouts if that is longer. */
const minTtlMs = 3_000;
/** No history is given up for the sake of a voter that is away for less than this, as during a restart. */
const restartMs = 10_000;

interface MemberReportsOptions {
  readonly identity: { readonly memberId: MemberId };
  readonly transport: Pick<Transport, 'send'>;
  readonly scheduler: { now(): number };
  readonly tickMs: number;
  readonly electionTicks: number;
}

interface Cluster {
  appliedIndex(): number;
  membership(): Membership;
  members(): readonly { readonly id: MemberId }[];
  ownFitness(): MemberFitness;
  ownReport(): StatusReport;
  /** True while this member recovers from data loss, or trails a leader that it is connected to. */
  isCatchingUp(): boolean;
  reaches(member: MemberId): boolean;
}

export class StatusReports {
  private readonly self: MemberId;
  private readonly ttlMs: number;
  private readonly reports = new Map<MemberId, Received>();
  /** When each peer was last active with plenty of disk space. */
  private readonly roomyAt = new Map<MemberId, number>();
  /** Advances with ticks, so that a stall of this process does not make the other members look silent. */
  private clock = 0;
  private sentAt = 0;

  constructor(
    private readonly options: MemberReportsOptions,
    private readonly cluster: Cluster,
  ) {
    this.self = options.identity.memberId;
    this.ttlMs = Math.max(minTtlMs, 2 * options.electionTicks * options.tickMs);
  }

  /** The most recent size of the data that a peer has reported. */
  get newestData(): DataSize | undefined {
    let newest: DataSize | undefined;
    for (const { data } of this.reports.values()) if (data.appliedIndex > (newest?.appliedIndex ?? 0)) newest = data;
    return newest;
  }

  /** Returns undefined for a peer that is down or silent. */
  fitnessOf(member: MemberId): MemberFitness | undefined {
    return member === this.self ? this.cluster.ownFitness() : this.reports.get(member);
  }

  /** Returns true if this member or a peer receives the reports of another member. */
  isRunning(peer: MemberId): boolean {
    return this.reports.has(peer) || [...this.reports.values()].some(({ heard }) => heard.includes(peer));
  }

  /** See Replica.entriesBehind. */
  entriesBehind(peer: MemberId): number {
    const report = this.reports.get(peer);
    return report?.isTrailing ? this.cluster.appliedIndex() - report.data.appliedIndex : 0;
  }

  /** Returns true if a peer says that it receives reports, but not this member's. */
  isUnheardBy(peer: MemberId): boolean {
    const heard = this.reports.get(peer)?.heard ?? [];
    return heard.length > 0 && !heard.includes(this.self);
  }

  /** Returns true if a member and its partners form a quorum, so that it could commit as the leader. */
  couldCommit(member: MemberId): boolean {
    const { voters, outgoing } = this.cluster.membership();
    const partners = member === this.self ? this.ownPartners() : (this.reports.get(member)?.partners ?? []);
    return partners.includes(member) && isQuorum(voters, outgoing, (id) => partners.includes(id));
  }

  /**
   * Returns true if this member is a learner, or if the other active voters that pass the test form a quorum. One of
   * them may vouch for its partners, which this member may not reach, or may be keeping without a leader.
   */
  canDoWithoutSelf(test: (peer: MemberFitness) => boolean = () => true): boolean {
    const counts = (id: MemberId): boolean => {
      const report = this.reports.get(id);
      return report?.isActive === true && test(report);
    };
    if (this.othersSuffice(counts)) return true;
    return [...this.reports].some(
      ([peer, { partners }]) =>
        counts(peer) && partners.includes(peer) && this.othersSuffice((id) => partners.includes(id)),
    );
  }

  /** True if the quorum depends on this member's disk even while that is low on space. */
  get needsOwnDisk(): boolean {
    return !this.othersSuffice((id) => this.clock - (this.roomyAt.get(id) ?? 0) < restartMs);
  }

  /**
   * Returns the member whose capacity limits the cluster: the weakest of the strongest majority of active voters.
   * Weaker members step aside when they run out.
   */
  bottleneck(capacityOf: (member: MemberId) => number): MemberId | undefined {
    const { voters } = this.cluster.membership();
    const active = voters.filter((id) => this.fitnessOf(id)?.isActive);
    const needed = majority(voters.length);
    const ranked = (active.length >= needed ? active : voters).toSorted((a, b) =>
      capacityOf(a) === capacityOf(b) ? 0 : capacityOf(a) - capacityOf(b),
    );
    const weakest = ranked.at(-needed);
    // Among equals, name the first, so that alarms do not move between members.
    return weakest && ranked.find((id) => capacityOf(id) === capacityOf(weakest));
  }

  tick(): void {
    this.clock += this.options.tickMs;
    for (const [id, { at }] of this.reports) if (this.clock - at > this.ttlMs) this.reports.delete(id);
    if (this.clock - this.sentAt >= maxIntervalMs) this.send();
  }

  send(): void {
    const { self: from } = this;
    const peers = this.cluster.members().filter(({ id }) => id !== from);
    this.sentAt = this.clock;
    if (peers.length === 0) return;
    const data = encode(this.cluster.ownReport(), { heard: [...this.reports.keys()], partners: this.ownPartners() });
    for (const { id: to } of peers)
      this.options.transport.send({ kind: 'statusReport', from, to, token: 0, isResponse: false, data });
  }

  onMessage({ from, data }: StatusReportMessage): StatusReport {
    const report = decode(data);
    const now = this.options.scheduler.now();
    const missing = this.reports.get(from)?.missing ?? new UnappliedIndexes();
    missing.add(this.cluster.appliedIndex(), now);
    missing.drop(report.data.appliedIndex);
    const isTrailing = now - missing.oldestAt > limits.replicaLagMs;
    this.reports.set(from, { ...report, at: this.clock, missing, isTrailing });
    if (report.disk.state !== 'ok' || report.servingState !== 'serving')
      this.roomyAt.set(from, Number.NEGATIVE_INFINITY);
    else if (report.isActive) this.roomyAt.set(from, this.clock);
    return report;
  }

  /**
   * Called while a large message from a peer delays its reports. Without its last one, this member would report that it
   * does not hear the peer, and a leader that nobody hears gives up its leadership.
   */
  onSending(peer: MemberId): void {
    const report = this.reports.get(peer);
    if (report) report.at = this.clock;
  }

  /** Called when a peer's process is known to have exited. */
  onGone(peer: MemberId): void {
    this.reports.delete(peer);
  }

  private ownPartners(): MemberId[] {
    const { self, cluster } = this;
    const peers = [...this.reports].flatMap(([id, { heard, partners }]) =>
      partners.includes(id) && heard.includes(self) && cluster.reaches(id) ? id : [],
    );
    const { servingState, shortage, isStalled } = cluster.ownFitness();
    return servingState === 'serving' && !shortage && !isStalled && !cluster.isCatchingUp() ? [self, ...peers] : peers;
  }

  private othersSuffice(counts: (peer: MemberId) => boolean): boolean {
    const membership = this.cluster.membership();
    if (!isVoter(membership, this.self)) return true;
    return isQuorum(membership.voters, membership.outgoing, (id) => id !== this.self && counts(id));
  }
}

function encode(
  { disk, data, servingState, shortage, isActive, takesWork, isStalled }: StatusReport,
  links: Links,
): Uint8Array {
  const activity = { active: isActive && takesWork, activeButBehind: isActive && !takesWork };
  const fitness = {
    servingState: servingStates.indexOf(servingState),
    shortage: shortages.indexOf(shortage),
    ...activity,
  };
  const space = { ...disk, state: diskStates.indexOf(disk.state), largestUse: diskUses.indexOf(disk.use) };
  return wire.StatusReport.encode({ ...space, ...fitness, stalled: isStalled, ...data, ...links });
}

function decode(bytes: Uint8Array): StatusReport & Links {
  const report = wire.StatusReport.decode(bytes);
  const { freeBytes, reserveBytes, appliedIndex, memoryBytes, historyBytes, storedBytes } = report;
  return {
    disk: { state: diskStates[report.state] ?? 'ok', freeBytes, reserveBytes, use: diskUses[report.largestUse] },
    data: { appliedIndex, memoryBytes, historyBytes, storedBytes },
    servingState: servingStates[report.servingState] ?? 'paused',
    shortage: shortages[report.shortage],
    isActive: report.active || report.activeButBehind,
    takesWork: report.active,
    isStalled: report.stalled,
    heard: report.heard as MemberId[],
    partners: report.partners as MemberId[],
  };
}
