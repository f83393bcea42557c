/**
 * Compares the members' wall clocks, raises the `clock` alarm, and keeps the time by which this member decides expiry.
 * That is its own clock, unless a majority of voters agree on another time. A jump of its own clock takes effect only
 * once a majority confirms it, so not even the first log entry after a jump carries the wrong time.
 *
 * A peer's reading is from some point within the round trip, so a slow link or a paused process makes it imprecise but
 * never wrong.
 */
import type { MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { WallClock } from '../../wire/proto/gen/internal.js';
import type { ReplicaOptions } from '../options.js';
import type { ClockMessage, Transport } from '../transport/transport.js';
import type { MemberInfo } from '../types.js';
import type { Alarm, Alarms } from './alarms.js';

interface WallClocksOptions {
  readonly transport: Pick<Transport, 'send'>;
  readonly scheduler: Pick<ReplicaOptions['scheduler'], 'now' | 'wall'>;
}

/** A peer's clock reading is discarded as too imprecise if its round trip takes longer than this. */
const maxRoundTripMs = 5_000;
/** The time to the next round after a peer connects, and while this member distrusts its own clock. */
const soonMs = 500;
/** The reading of a peer that has stopped responding counts toward a majority for this long. */
const readingTtlMs = limits.clockCheckMs + maxRoundTripMs;

interface Reading {
  /** The wall clock minus this member's monotonic clock, which cannot jump. */
  readonly offset: number;
  readonly takenAt: number;
}

export class WallClocks {
  /** True if a majority of voters agree on a time that differs from this member's clock. */
  isWrong = false;
  private readonly readings = new Map<MemberId, Reading>();
  /** The offset of this member's own clock when it was last read. */
  private ownOffset: number;
  /** The offset that is used instead while the own clock is wrong, or has jumped without confirmation. */
  private substitute: number | undefined;
  /** Responses to queries from before this time are ignored. */
  private jumpedAt = Number.NEGATIVE_INFINITY;
  private nextRound = 0;

  constructor(
    private readonly self: MemberId,
    private readonly options: WallClocksOptions,
    private readonly members: { readonly list: readonly Pick<MemberInfo, 'id' | 'name' | 'learner'>[] },
    private readonly alarms: Alarms,
  ) {
    this.ownOffset = options.scheduler.wall() - options.scheduler.now();
  }

  /** Returns Unix time in milliseconds, corrected if this member's clock cannot be trusted. */
  now(): number {
    const { scheduler } = this.options;
    const [wall, now] = [scheduler.wall(), scheduler.now()];
    if (this.noteOwnClock(wall, now)) this.chooseTime(now);
    return this.substitute === undefined ? wall : Math.floor(now + this.substitute);
  }

  /** Returns true if the clock has jumped. */
  private noteOwnClock(wall: number, now: number): boolean {
    const [before, offset] = [this.ownOffset, wall - now];
    this.ownOffset = offset;
    if (Math.abs(offset - before) <= limits.clockSkewMs) return false;
    this.substitute ??= before;
    // The monotonic clock stops while a host is suspended, which looks like a jump and invalidates all readings.
    this.readings.clear();
    this.jumpedAt = Math.floor(now);
    this.nextRound = 0;
    return true;
  }

  tick(now: number): void {
    this.noteOwnClock(this.options.scheduler.wall(), this.options.scheduler.now());
    if (now < this.nextRound) return;
    this.chooseTime(now);
    this.updateAlarms();
    this.nextRound = now + (this.substitute === undefined ? limits.clockCheckMs : soonMs);
    for (const { id } of this.members.list) this.query(id);
  }

  /**
   * Queries a peer as soon as it connects, because this member may have started with a wrong clock. The query is
   * repeated shortly after, because the response uses the peer's outbound stream, which may open later.
   */
  onConnected(peer: MemberId, now: number): void {
    this.query(peer);
    this.nextRound = Math.min(this.nextRound, now + soonMs);
  }

  private query(to: MemberId): void {
    const { transport, scheduler } = this.options;
    const token = Math.floor(scheduler.now());
    transport.send({ kind: 'clock', from: this.self, to, token, isResponse: false, data: new Uint8Array() });
  }

  onMessage({ from, token, isResponse, data }: ClockMessage): void {
    const { transport, scheduler } = this.options;
    const now = scheduler.now();
    if (!isResponse) {
      const time = WallClock.encode({ wallMs: Math.floor(scheduler.wall()) });
      transport.send({ kind: 'clock', from: this.self, to: from, token, isResponse: true, data: time });
      return;
    }
    this.noteOwnClock(scheduler.wall(), now);
    if (token < this.jumpedAt || token > now || now - token > maxRoundTripMs) return;
    this.readings.set(from, { offset: WallClock.decode(data).wallMs - (token + now) / 2, takenAt: now });
    this.chooseTime(now);
    if (this.substitute !== undefined) this.nextRound = Math.min(this.nextRound, now + soonMs);
    // Until all peers have responded, a correct clock may lack a majority. The next round reports what is known by then.
    const isCurrent = (id: MemberId): boolean => id === this.self || (this.readings.get(id)?.takenAt ?? -1) >= token;
    if (this.members.list.every(({ id }) => isCurrent(id))) this.updateAlarms();
  }

  /** Decides whether to trust this member's clock. Without a majority for any time, the last decision stands. */
  private chooseTime(now: number): void {
    const voters = this.members.list.filter(({ learner }) => !learner);
    const others = voters.flatMap(({ id }) => {
      const reading = this.readings.get(id);
      return reading && now - reading.takenAt <= readingTtlMs ? reading.offset : [];
    });
    const all = voters.some(({ id }) => id === this.self) ? [this.ownOffset, ...others] : others;
    const hasMajority = (offset: number, among: readonly number[], withinMs: number): boolean =>
      2 * among.filter((other) => Math.abs(offset - other) <= withinMs).length > voters.length;
    const agreed = others.find((offset) => hasMajority(offset, others, limits.clockSkewMs));
    // A wrong clock must come closer than the limit, or one that is right at the limit would flap.
    const toleranceMs = this.isWrong && agreed !== undefined ? limits.clockSkewMs / 2 : limits.clockSkewMs;
    if (hasMajority(this.ownOffset, all, toleranceMs)) [this.isWrong, this.substitute] = [false, undefined];
    else if (agreed !== undefined) [this.isWrong, this.substitute] = [true, agreed];
  }

  /** A clock counts as skewed unless more than half of all clocks agree with it. */
  private updateAlarms(): void {
    const clocks = this.members.list.flatMap(({ id, name }) => {
      const offset = id === this.self ? this.ownOffset : this.readings.get(id)?.offset;
      return offset === undefined ? [] : { id, name, offset };
    });
    const alarms = clocks.flatMap(({ id: member, name, offset }): Alarm[] => {
      const apart = clocks.filter((other) => Math.abs(offset - other.offset) > limits.clockSkewMs);
      const [other] = apart;
      if (!other || 2 * apart.length < clocks.length) return [];
      const known = this.alarms.list.find((alarm) => alarm.kind === 'clock' && alarm.member === member);
      const message = skewMessage(name, other.name, offset - other.offset);
      return [{ kind: 'clock', member, since: known?.since ?? this.now(), message }];
    });
    this.alarms.set('clock', alarms);
  }
}

function skewMessage(name: string, other: string, aheadMs: number): string {
  const how = `${Math.round(Math.abs(aheadMs) / 60_000)} min ${aheadMs > 0 ? 'ahead of' : 'behind'}`;
  return `the clock of ${name} is ${how} that of ${other}: synchronize it (timedatectl set-ntp true). Tokens expire by the time that a majority of voters agree on, but each host checks certificates by its own clock`;
}
