/**
 * Times the attempts to connect to one server. No single timeout suits both a server that is slow to accept, which needs a
 * long one, and an attempt that was lost with a host or in dropped packets, which needs a short one. So the first attempt
 * keeps its place in the server's backlog, and a second one beside it is restarted until either succeeds.
 */
import type { Socket } from 'node:net';

export interface DialTiming {
  /** An attempt ends after this long. The limit doubles, up to two times, while attempts keep reaching it. */
  readonly connectMs: number;
  /**
   * Another attempt starts if the newest has no TCP connection after this long. One that has gets twice as long the first
   * time and four times as long later, because a further connection adds to the load of a slow server.
   */
  readonly hedgeMs?: number;
}

export const defaultDialTiming = { connectMs: 30_000, hedgeMs: 2_000 } as const satisfies DialTiming;

export interface DialHost<Attempt> {
  /** Starts an attempt, which looks the host name up again. */
  open(): Attempt;
  /** Closes an attempt that is no longer needed. */
  abandon(attempt: Attempt): void;
  /** True if a call is waiting. Otherwise, no further attempt starts until the next `request()`. */
  isWanted(): boolean;
  /** Called after an attempt that reached its limit has been abandoned. */
  onTimeout(limitMs: number): void;
}

interface Progress {
  readonly sockets: Socket[];
  limit: NodeJS.Timeout;
}

/** TCP keepalive notices that the server's host was reset, which a client that only waits would never be told. */
const keepAliveMs = 1_000;

export class HedgedDial<Attempt> {
  /** At most two, oldest first. */
  private readonly pending = new Map<Attempt, Progress>();
  private hedgeTimer: NodeJS.Timeout | undefined;
  private timeouts = 0;

  constructor(
    private readonly host: DialHost<Attempt>,
    private readonly timing: DialTiming,
  ) {}

  get isActive(): boolean {
    return this.pending.size > 0;
  }

  /** The attempts in progress, oldest first. */
  get attempts(): Attempt[] {
    return [...this.pending.keys()];
  }

  /** Starts an attempt if none is in progress, or if another is due. */
  request(): void {
    if (this.pending.size === 0 || (this.timing.hedgeMs !== undefined && !this.hedgeTimer)) this.add(this.host.open());
  }

  /** Times an attempt that has just started. */
  add(attempt: Attempt): void {
    const { hedgeMs } = this.timing;
    const { attempts } = this;
    const kept = attempts.find((each) => this.isConnected(each)) ?? attempts[0];
    this.pending.set(attempt, { sockets: [], limit: this.startLimit(attempt) });
    for (const each of attempts) if (each !== kept) this.abandon(each);
    if (hedgeMs === undefined) return;
    const extraMs = (attempts.length === 0 ? 1 : 3) * hedgeMs;
    this.after(hedgeMs, () => (this.isConnected(attempt) ? this.after(extraMs, this.hedge) : this.hedge()));
  }

  /** Call this when an attempt has its TCP connection. */
  onConnected(attempt: Attempt, socket: Socket): void {
    this.pending.get(attempt)?.sockets.push(socket.setKeepAlive(true, keepAliveMs));
  }

  /** Call this when the server has responded. Abandons the other attempt. */
  onReady(attempt: Attempt): void {
    for (const socket of this.pending.get(attempt)?.sockets ?? []) socket.setKeepAlive(false);
    this.forget(attempt);
    this.timeouts = 0;
    this.stop();
  }

  /** Call this when an attempt has failed. Returns false if it had already been abandoned, or had succeeded. */
  forget(attempt: Attempt): boolean {
    clearTimeout(this.pending.get(attempt)?.limit);
    const wasPending = this.pending.delete(attempt);
    if (this.pending.size === 0) clearTimeout(this.hedgeTimer);
    return wasPending;
  }

  /** Abandons all attempts. */
  stop(): void {
    for (const attempt of this.attempts) this.abandon(attempt);
  }

  private isConnected(attempt: Attempt): boolean {
    return this.pending.get(attempt)?.sockets.some(({ destroyed }) => !destroyed) ?? false;
  }

  private after(ms: number, action: () => void): void {
    clearTimeout(this.hedgeTimer);
    this.hedgeTimer = setTimeout(action, ms).unref();
  }

  private readonly hedge = (): void => {
    this.hedgeTimer = undefined;
    if (this.host.isWanted()) this.request();
  };

  private abandon(attempt: Attempt): void {
    this.forget(attempt);
    this.host.abandon(attempt);
  }

  private startLimit(attempt: Attempt): NodeJS.Timeout {
    const limitMs = this.timing.connectMs * 2 ** Math.min(this.timeouts, 2);
    return setTimeout(() => this.expire(attempt, limitMs), limitMs).unref();
  }

  private expire(attempt: Attempt, limitMs: number): void {
    this.timeouts++;
    this.abandon(attempt);
    // The other attempt takes over the place in the backlog, and needs the longer limit.
    for (const [other, progress] of this.pending) {
      clearTimeout(progress.limit);
      progress.limit = this.startLimit(other);
    }
    this.host.onTimeout(limitMs);
  }
}
