/** One call of `lock()`: it joins the queue, waits for its turn, holds the lock, and releases it. */
import { setLongTimeout, type Timer, within } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import { errorMessage } from '../../base/thrown.js';
import { LockState } from '../../wire/proto/gen/quorate/v1/LockState.js';
import { type AcquireLockResponse, lockService, type ResponseHeader } from '../../wire/proto/gen/quorate.js';
import type { Connection } from '../connection/connection.js';
import { cancelled } from '../errors.js';
import type { CallOptions } from '../options.js';
import type { KeepAlives } from '../registry/keep-alive.js';
import { Waiters, waitFor } from '../waiters.js';
import { Lock, type LockOptions } from './lock.js';
import { LockWatch } from './lock-watch.js';

/** A holder stops when this share of the TTL is left, which is its time to wind down. */
const stopShare = 0.1;
/** A waiter whose renewal is this overdue waits for the next one, because its lease may have expired already. */
const startShare = 0.5;

const procedures = {
  acquire: { method: lockService.acquire, convert: (response: AcquireLockResponse) => response },
  release: { method: lockService.release, writes: true, convert: () => {} },
};

const gone = 'its lease has expired or was revoked, or its key was deleted';

export class Acquisition {
  /** The earliest time at which the lease can expire, by performance.now(). */
  expiresAt = 0;
  private phase: 'waiting' | 'held' | 'ended' = 'waiting';
  private hasTurn = false;
  private grant: AcquireLockResponse | undefined;
  /** Resolves once the Acquire request has succeeded or failed. */
  private joining: Promise<void> | undefined;
  private readonly request = new AbortController();
  private readonly holding = new AbortController();
  private readonly caller = new Waiters<Lock>();
  private watch: LockWatch | undefined;
  private stopTimer: Timer | undefined;
  private releasing: Promise<void> | undefined;

  constructor(
    private readonly connection: Connection,
    private readonly keepAlives: KeepAlives,
    private readonly name: string,
    private readonly onDone: () => void,
  ) {}

  /** Checks the clock first, because the timer is late if the process has been paused or blocked. */
  get signal(): AbortSignal {
    this.checkDeadline();
    return this.holding.signal;
  }

  async start({ ttlMs, timeoutMs, signal }: LockOptions): Promise<Lock> {
    const waits = timeoutMs === undefined || timeoutMs > 0;
    const turn = this.caller.add({ signal });
    const timer =
      timeoutMs && waits ? setLongTimeout(() => this.end(this.timeoutError(timeoutMs)), timeoutMs) : undefined;
    this.joining = this.join(ttlMs, waits).catch((error: unknown) => this.end(error));
    try {
      return await turn;
    } catch (error) {
      // When the client closes, nobody may catch this error, and the crash must not leave the key in the queue.
      if (this.releasing !== undefined) await this.releasing;
      else void this.release({ timeoutMs: this.connection.tuning.closeMs });
      throw error;
    } finally {
      timer?.cancel();
    }
  }

  release(options: CallOptions = {}, reason = cancelled(`lock ${this.name} was released`)): Promise<void> {
    this.end(reason);
    this.releasing ??= this.leave(options.timeoutMs).finally(this.onDone);
    return waitFor(this.releasing, options).catch(() => {});
  }

  private async join(ttlMs: number | undefined, waits: boolean): Promise<void> {
    const { connection, name } = this;
    const sentAt = performance.now();
    // The request outlasts a caller that gives up, because only its response names the lease to release.
    const grant = await connection.unary(
      procedures.acquire,
      { name, ttlMs, requestId: connection.nextRequestId() },
      { signal: this.request.signal, timeoutMs: waits ? Number.POSITIVE_INFINITY : undefined },
    );
    this.grant = grant;
    this.expiresAt = sentAt + grant.ttlMs;
    if (!waits && grant.state === LockState.LOCK_STATE_WAITING) throw this.timeoutError(0);
    this.onState(grant.state, grant.header);
    if (this.phase === 'ended') return;
    if (!this.hasTurn) connection.log.info({ lock: name }, 'waiting for the lock, which someone else holds');
    this.keepAlives.keep(grant.lease, grant.ttlMs, {
      lock: name,
      renewedAt: sentAt,
      onRenewed: (at, header) => this.onRenewed(grant, at, header),
      onEnded: () => this.lose(gone),
    });
    this.watch = new LockWatch(connection, name, grant.lease, {
      onState: (state, header) => this.onState(state, header),
      // A holder's keep-alives decide whether it can go on.
      onRejected: (error) => this.phase === 'waiting' && this.end(error),
    });
  }

  private onState(state: LockState, header: ResponseHeader | null): void {
    this.checkEra(header);
    if (state === LockState.LOCK_STATE_ENDED) this.lose(gone);
    this.hasTurn ||= state === LockState.LOCK_STATE_HELD;
    this.takeTurn();
  }

  private onRenewed({ ttlMs }: AcquireLockResponse, sentAt: number, header: ResponseHeader | null): void {
    this.checkDeadline();
    this.checkEra(header);
    if (this.phase === 'ended') return;
    this.expiresAt = sentAt + ttlMs;
    this.takeTurn();
  }

  private takeTurn(): void {
    const { grant } = this;
    if (!grant || this.phase !== 'waiting' || !this.hasTurn) return;
    if (this.expiresAt - performance.now() < startShare * grant.ttlMs) return;
    this.phase = 'held';
    this.scheduleStop();
    this.caller.resolve(new Lock(this, this.name, grant.token));
  }

  private get remainingMs(): number {
    return this.expiresAt - stopShare * (this.grant?.ttlMs ?? 0) - performance.now();
  }

  private scheduleStop(): void {
    this.stopTimer = setLongTimeout(() => {
      this.checkDeadline();
      if (this.phase === 'held') this.scheduleStop();
    }, Math.ceil(this.remainingMs));
  }

  private checkDeadline(): void {
    if (this.phase === 'held' && this.remainingMs <= 0) this.lose('its lease could not be renewed in time');
  }

  /** A backup may bring this lease back after the lock has passed to someone else. */
  private checkEra(header: ResponseHeader | null): void {
    if (header?.timelineId !== this.grant?.header?.timelineId) this.lose('the cluster was restored or re-created');
  }

  /** Leaves the key in place, so that the holder has the rest of the TTL to stop. */
  private lose(why: string): void {
    if (this.phase === 'ended') return;
    const what = this.phase === 'held' ? `lock ${this.name}` : `the place in the queue of lock ${this.name}`;
    const error = new QuorateError('LOCK_LOST', `${what} was lost: ${why}`);
    this.connection.log.warn({ lock: this.name, error: error.message }, 'lost a lock');
    this.watch?.close();
    this.end(error);
  }

  private end(reason: unknown): void {
    if (this.phase === 'ended') return;
    this.phase = 'ended';
    this.stopTimer?.cancel();
    if (this.grant) this.keepAlives.forget(this.grant.lease);
    this.caller.reject(reason);
    this.holding.abort(reason);
  }

  private async leave(timeoutMs: number | undefined): Promise<void> {
    const { connection, name, joining } = this;
    if (!this.grant && joining && !(await within(joining, connection.tuning.closeMs))) this.request.abort();
    if (!this.grant) return;
    const { lease, ttlMs } = this.grant;
    try {
      const options = { timeoutMs: timeoutMs ?? Math.min(connection.timeoutMs, ttlMs) };
      await connection.unary(procedures.release, { name, lease }, options);
    } catch (error) {
      connection.log.warn({ lock: name, error: errorMessage(error) }, 'could not release a lock, which will expire');
    }
    // The member ends the watch at the release, which is cheaper than canceling it.
    this.watch?.close();
  }

  private timeoutError(timeoutMs: number): QuorateError {
    const { state, failure } = this.connection.selector.current;
    const isTaken = this.grant && !this.hasTurn && state === 'good';
    const why = isTaken ? 'someone else holds it' : (failure?.message ?? 'no member with a quorum has responded');
    const message = `lock ${this.name} was not acquired${timeoutMs > 0 ? ` within ${timeoutMs} ms` : ''}: ${why}`;
    return new QuorateError('DEADLINE_EXCEEDED', message, isTaken ? { held: 'true' } : {});
  }
}
