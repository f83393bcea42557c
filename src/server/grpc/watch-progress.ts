/** Schedules the progress messages of watches, so that those of one connection share a socket write. */
import { limits } from '../../base/limits.js';
import type { Access } from '../call/access.js';

/** A stream that is notified when it has sent nothing for a while, or its member is old. */
export interface IdleListener {
  /** Identifies the stream's connection. */
  readonly connection: object;
  /** The progress interval that the client asked for, at least limits.watchProgressMs. */
  readonly progressMs: number;
  readonly leaderContactAgeMs: number;
  onIdle(leaderContactAgeMs: number): void;
}

/** Clamps the progress interval that a client asked for. */
export function progressIntervalOf(requestedMs: number): number {
  return Math.max(limits.watchProgressMs, Math.min(requestedMs, limits.watchMaxProgressMs));
}

export function leaderContactAgeOf({ freshness, replica }: Pick<Access, 'freshness' | 'replica'>): number {
  return Math.max(freshness.staleMs, Math.round(replica.status().leaderContactAgeMs));
}

interface ConnectionStreams {
  /** The time of each stream's last message. */
  readonly idleSince: Map<IdleListener, number>;
  checkAt: number;
}

const sweepsPerPeriod = 8;
/** Maximum time that one sweep may block the event loop. */
const maxSweepMs = 5;
/** After this long without the leader, longer intervals are ignored, so that every client notices equally soon. */
const leaderSilenceMs = 1_000;
/** Clients leave a member when a progress message reports more than this, so busy streams then get them too. */
const leaveMs = 5_000;

/** All streams share one timer, which runs only while there are streams. */
export class ProgressClock {
  private readonly connections = new Map<object, ConnectionStreams>();
  private timer: NodeJS.Timeout | undefined;
  /** The connections that the current sweep has yet to visit. */
  private unswept: Iterator<ConnectionStreams> | undefined;

  /** Call when a stream starts or sends a message. */
  touch(stream: IdleListener): void {
    const now = performance.now();
    let streams = this.connections.get(stream.connection);
    if (!streams) {
      streams = { idleSince: new Map(), checkAt: now + limits.watchProgressMs };
      this.connections.set(stream.connection, streams);
    }
    streams.idleSince.set(stream, now);
    this.timer ??= setInterval(() => this.startSweep(), limits.watchProgressMs / sweepsPerPeriod).unref();
  }

  remove(stream: IdleListener): void {
    const streams = this.connections.get(stream.connection);
    streams?.idleSince.delete(stream);
    if (streams?.idleSince.size === 0) this.connections.delete(stream.connection);
    if (this.connections.size > 0) return;
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private startSweep(): void {
    if (this.unswept) return;
    this.unswept = this.connections.values();
    this.sweep(this.unswept);
  }

  private sweep(unswept: Iterator<ConnectionStreams>): void {
    const now = performance.now();
    for (let next = unswept.next(); !next.done; next = unswept.next()) {
      if (next.value.checkAt > now) continue;
      check(next.value, now);
      if (performance.now() - now <= maxSweepMs) continue;
      setImmediate(() => this.sweep(unswept));
      return;
    }
    this.unswept = undefined;
  }
}

/** If one of a connection's streams is due, notifies all that are at least halfway there. That aligns them. */
function check(streams: ConnectionStreams, now: number): void {
  const { idleSince } = streams;
  const [first] = idleSince.keys();
  const leaderContactAgeMs = first?.leaderContactAgeMs ?? 0;
  const intervalOf = ({ progressMs }: IdleListener) =>
    leaderContactAgeMs > leaderSilenceMs ? limits.watchProgressMs : progressMs;
  let isDue = false;
  for (const [stream, since] of idleSince) isDue ||= now - since >= intervalOf(stream);
  streams.checkAt = now + limits.watchProgressMs;
  for (const [stream, since] of idleSince) {
    const intervalMs = intervalOf(stream);
    if (leaderContactAgeMs > leaveMs || (isDue && now - since >= intervalMs / 2)) {
      idleSince.set(stream, now);
      stream.onIdle(leaderContactAgeMs);
    } else streams.checkAt = Math.min(streams.checkAt, since + intervalMs);
  }
}

/** Shared by all watch streams in the process. */
export const progressClock = new ProgressClock();
