/**
 * Raises the `link` alarm while this member cannot connect to a peer that is running. Raft hides such a fault until
 * another one follows, and a client that reaches both members sees nothing wrong with either.
 */
import { namesText } from '../../base/conditions/text.js';
import type { MemberId } from '../../base/ids.js';
import { electionMsOf, type ReplicaOptions } from '../options.js';
import type { MemberInfo } from '../types.js';
import type { Alarms } from './alarms.js';
import type { StatusReports } from './status-reports.js';

/** Outlasts a reconnect, and the reports that still mention a peer after its host has failed. */
const limit = { elections: 4, minMs: 8_000 };

interface Parts {
  readonly reports: Pick<StatusReports, 'isRunning'>;
  readonly alarms: Pick<Alarms, 'list' | 'set'>;
  readonly members: { readonly list: readonly MemberInfo[] };
  reaches(member: MemberId): boolean;
}

export class BrokenLinks {
  private readonly limitMs: number;
  /** How long each link has been broken, without the time in which this process was paused. */
  private brokenMs = new Map<MemberId, number>();

  constructor(
    private readonly options: Pick<ReplicaOptions, 'identity' | 'scheduler' | 'electionTicks' | 'tickMs'>,
    private readonly parts: Parts,
  ) {
    this.limitMs = Math.max(limit.minMs, limit.elections * electionMsOf(options));
  }

  tick(): void {
    const { reports, members, reaches } = this.parts;
    // Learners at different sites need no route to each other.
    const isLearner = members.list.some(({ id, learner }) => learner && id === this.options.identity.memberId);
    const broken = members.list.filter(
      ({ id, learner }) => !(learner && isLearner) && !reaches(id) && reports.isRunning(id),
    );
    if (broken.length + this.brokenMs.size === 0) return;
    this.brokenMs = new Map(broken.map(({ id }) => [id, (this.brokenMs.get(id) ?? 0) + this.options.tickMs]));
    this.updateAlarm(broken.filter(({ id }) => (this.brokenMs.get(id) ?? 0) > this.limitMs));
  }

  private updateAlarm(peers: readonly MemberInfo[]): void {
    const { identity, scheduler } = this.options;
    const { alarms } = this.parts;
    const since = alarms.list.find(({ kind }) => kind === 'link')?.since ?? scheduler.wall();
    const targets = namesText(peers.map(({ name, peerAddress }) => (name ? `${name} at ${peerAddress}` : peerAddress)));
    const message = `${identity.memberName} cannot connect to ${targets}, although ${peers.length === 1 ? 'that member is' : 'they are'} running: check the firewall rules, routes and DNS between them`;
    alarms.set('link', peers.length > 0 ? [{ kind: 'link', member: identity.memberId, since, message }] : []);
  }
}
