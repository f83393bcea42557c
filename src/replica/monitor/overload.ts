/**
 * Tracks which members cannot keep up with new connections, and raises the `overload` alarm.
 *
 * Keep-alives of reconnecting clients then wait in a listen backlog, where no member sees them. The leader has their
 * leases extended (core/machine/leases/extension.ts).
 */
import type { MemberId } from '../../base/ids.js';
import type { Transport } from '../transport/transport.js';
import type { Alarm, Alarms } from './alarms.js';

const reportEveryMs = 250;
/**
 * An overload counts for as long again as it lasted, within these bounds. Connection attempts that found the backlog
 * full are repeated with exponential backoff, so the last of them arrive that much later.
 */
const linger = { minMs: 2_000, maxMs: 30_000 };
const noData = new Uint8Array();

interface Episode {
  readonly startedAt: number;
  endsAt: number;
  readonly alarm: Alarm;
}

interface OverloadOptions {
  readonly transport: Pick<Transport, 'send'>;
  readonly scheduler: { now(): number; wall(): number };
}

export class Overload {
  private readonly episodes = new Map<MemberId, Episode>();
  private reportedAt = Number.NEGATIVE_INFINITY;
  private endedAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly self: MemberId,
    private readonly options: OverloadOptions,
    private readonly members: { readonly list: readonly { readonly id: MemberId; readonly name: string }[] },
    private readonly alarms: Pick<Alarms, 'set'>,
  ) {}

  /** Returns the time since a member was last overloaded: 0 while one is, and Infinity if none ever was. */
  calmMs(now: number): number {
    return this.episodes.size > 0 ? 0 : now - this.endedAt;
  }

  /** Tells all members that this one is overloaded. Call it repeatedly while that lasts. */
  report(): void {
    const { scheduler, transport } = this.options;
    const now = scheduler.now();
    if (now - this.reportedAt < reportEveryMs) return;
    this.reportedAt = now;
    for (const { id } of this.members.list) {
      if (id === this.self) this.onReport(id);
      else transport.send({ kind: 'overload', from: this.self, to: id, token: 0, isResponse: false, data: noData });
    }
  }

  onReport(member: MemberId): void {
    const name = this.members.list.find(({ id }) => id === member)?.name;
    if (name === undefined) return;
    const { scheduler } = this.options;
    const now = scheduler.now();
    const episode = this.episodes.get(member);
    if (episode) {
      episode.endsAt = now + Math.min(Math.max(now - episode.startedAt, linger.minMs), linger.maxMs);
      return;
    }
    const message = `${name} cannot keep up with new connections, so leases are extended to up to 10 times their TTL while clients may be waiting to renew them: if this persists, add CPU capacity or read replicas`;
    const alarm = { kind: 'overload', member, since: scheduler.wall(), message } as const;
    this.episodes.set(member, { startedAt: now, endsAt: now + linger.minMs, alarm });
    this.updateAlarms();
  }

  tick(now: number): void {
    for (const [member, { endsAt }] of this.episodes) {
      if (now < endsAt) continue;
      this.episodes.delete(member);
      this.endedAt = endsAt;
      this.updateAlarms();
    }
  }

  private updateAlarms(): void {
    this.alarms.set(
      'overload',
      [...this.episodes.values()].map(({ alarm }) => alarm),
    );
  }
}
