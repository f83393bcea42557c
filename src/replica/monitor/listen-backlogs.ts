/**
 * Tracks which members have connections waiting that are unlikely to carry a renewal, as when clients that are served
 * elsewhere redial a member that has restarted. That does not count as an overload (overload.ts).
 *
 * No member can see what a waiting connection carries, though. A lease that falls due meanwhile therefore lasts until
 * the connections that arrived before its deadline have been served (core/machine/leases/extension.ts).
 */
import type { MemberId } from '../../base/ids.js';
import type { Transport } from '../transport/transport.js';

const reportEveryMs = 250;
/** How long a wait counts after it was last seen. It covers the pause between two probes, and the last handshakes. */
const lingerMs = 2_000;
/** The most that one tick counts toward that time, because a handshake takes several turns, however long they are. */
const maxTickMs = 250;
/** A member may fall silent in a long turn, with connections still waiting. Its last report counts for this long. */
const maxSilenceMs = 10_000;
const noData = new Uint8Array();

interface BacklogOptions {
  readonly transport: Pick<Transport, 'send'>;
  readonly scheduler: { now(): number };
}

export class ListenBacklogs {
  /** This member's waits: when each started, and how much longer it counts. */
  private readonly own = new Map<number, number>();
  private readonly reports = new Map<MemberId, { readonly sinceMs: number; readonly expiresAt: number }>();
  private reportedAt = Number.NEGATIVE_INFINITY;
  private tickedAt = 0;

  constructor(
    private readonly self: MemberId,
    private readonly options: BacklogOptions,
    private readonly members: { readonly list: readonly { readonly id: MemberId }[] },
  ) {}

  /** Returns how long the oldest connection may have waited on any member, or undefined if none is waiting. */
  longestWaitMs(now: number): number | undefined {
    if (this.reports.size === 0) return undefined;
    return now - Math.min(...[...this.reports.values()].map(({ sinceMs }) => sinceMs));
  }

  get hasOwn(): boolean {
    return this.own.size > 0;
  }

  /** True if there are other members, and none of them has connections waiting. */
  get isOnlyHere(): boolean {
    return this.members.list.length > 1 && [...this.reports.keys()].every((member) => member === this.self);
  }

  has(member: MemberId): boolean {
    return this.reports.has(member);
  }

  /** Call repeatedly while connections that have arrived at this member since `sinceMs` may be waiting. */
  report(sinceMs: number): void {
    this.own.set(sinceMs, lingerMs);
    this.announce(this.options.scheduler.now());
  }

  /** @param waitMs undefined once the member has served its connections */
  onReport(member: MemberId, waitMs: number | undefined): void {
    const now = this.options.scheduler.now();
    if (waitMs === undefined) this.reports.delete(member);
    else this.reports.set(member, { sinceMs: now - waitMs, expiresAt: now + maxSilenceMs });
  }

  tick(now: number): void {
    const passedMs = Math.min(now - this.tickedAt, maxTickMs);
    this.tickedAt = now;
    for (const [member, { expiresAt }] of this.reports) if (now >= expiresAt) this.reports.delete(member);
    if (this.own.size === 0) return;
    for (const [sinceMs, leftMs] of this.own) {
      if (leftMs > passedMs) this.own.set(sinceMs, leftMs - passedMs);
      else this.own.delete(sinceMs);
    }
    if (this.own.size > 0) this.announce(now);
    else this.broadcast(undefined);
  }

  private announce(now: number): void {
    if (now - this.reportedAt < reportEveryMs) return;
    this.reportedAt = now;
    this.broadcast(Math.max(1, Math.ceil(now - Math.min(...this.own.keys()))));
  }

  private broadcast(waitMs: number | undefined): void {
    const message = { kind: 'overload', from: this.self, token: waitMs ?? 0, isResponse: true, data: noData } as const;
    for (const { id } of this.members.list) {
      if (id === this.self) this.onReport(id, waitMs);
      else this.options.transport.send({ ...message, to: id });
    }
  }
}
