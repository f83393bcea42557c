/** An instance that stays registered until its handle is closed. */

import { Code, QuorateError, type Reason } from '../base/errors.js';
import { setLongTimeout } from '../base/timers.js';
import { Backoff } from './backoff.js';
import { milliseconds } from './checks.js';
import type { Connection } from './connection.js';
import type { Drained, DrainOptions } from './drain.js';
import { cancelled, messageOf, reasonOf } from './errors.js';
import type { InstanceData, InstanceRef, InstanceStatus } from './instance.js';
import type { KeepAlives } from './keep-alive.js';
import type { CallOptions } from './options.js';

export type RegistrationState = 'registered' | 'lost' | 'reregistered' | 'closed';

export interface RegistrationOptions extends CallOptions {
  /** The instance disappears this long after its owner fell silent, milliseconds: 1,000 to 86,400,000; 10,000 unless told. */
  readonly ttlMs?: number;
  /** Remove the instance on close (default), or leave it until its lease runs out. */
  readonly deregisterOnClose?: boolean;
  /** Hears of every change of the state: `lost` when the lease was gone, `reregistered` when a new one is held. */
  readonly onStateChange?: (state: RegistrationState) => void;
  /**
   * Called when a newer registration has taken the instance over, such as that of the next process in a rolling restart. This one is `closed` then, and its
   * calls fail with LEASE_MISMATCH.
   */
  readonly onReplaced?: () => void;
}

/** The calls that a registration makes; the registry client has them. */
export interface RegistryCalls {
  grant(
    instance: InstanceData,
    options: CallOptions & { ttlMs?: number; lease?: string },
  ): Promise<{ readonly lease: string; readonly ttlMs: number }>;
  deregister(ref: InstanceRef, options: CallOptions & { lease?: string }): Promise<unknown>;
  setStatus(ref: InstanceRef, status: InstanceStatus, options: CallOptions & { lease?: string }): Promise<unknown>;
  drain(ref: InstanceRef, options?: DrainOptions): Promise<Drained>;
}

/** Pause before a refused re-registration is tried again; failures of members are retried by the call itself. */
const retryStartMs = 100;
const retryCapMs = 5_000;

export class Registration {
  private data: InstanceData;
  /** What the store has taken last. */
  private accepted: InstanceData;
  /** What it refused while it was registered anew. */
  private refused: { readonly data: InstanceData; readonly error: unknown } | undefined;
  private leaseId: string;
  private readonly ttlMs: number;
  private current: RegistrationState = 'registered';
  /** Registering anew; settles when that has succeeded or the handle is closed, and never fails. */
  private restoring: Promise<void> | undefined;
  private endPause: (() => void) | undefined;
  /** close() was called. */
  private ending = false;
  private closing: Promise<void> | undefined;
  private isReplaced = false;

  /** Made by register(). */
  constructor(
    private readonly calls: RegistryCalls,
    private readonly keepAlives: KeepAlives,
    private readonly connection: Connection,
    instance: InstanceData,
    granted: { readonly lease: string; readonly ttlMs: number },
    private readonly options: RegistrationOptions | undefined,
    private readonly onClosed: () => void,
  ) {
    this.data = instance;
    this.accepted = instance;
    this.leaseId = granted.lease;
    this.ttlMs = granted.ttlMs;
    connection.consumer.onRegistered(this, instance);
    this.keep();
    this.tell('registered');
  }

  /** The instance as its owner wants it. */
  get instance(): InstanceData {
    return this.data;
  }

  /** The lease that it hangs on; changes when it is registered anew. */
  get lease(): string {
    return this.leaseId;
  }

  get state(): RegistrationState {
    return this.current;
  }

  /** A newer registration has the instance. */
  get replaced(): boolean {
    return this.isReplaced;
  }

  /** Changes the status, also for later re-registrations. */
  async setStatus(status: InstanceStatus, options?: CallOptions): Promise<void> {
    await this.change({ status }, 'INSTANCE_NOT_FOUND', options, (data) =>
      this.calls.setStatus(data, status, { ...options, lease: this.leaseId }),
    );
  }

  /** Drains the instance, which stays registered as DRAINING until the handle is closed: see drain() of the registry client. */
  async drain(options?: DrainOptions): Promise<Drained> {
    this.mustBeOpen();
    this.data = { ...this.data, status: 'DRAINING' };
    if (this.restoring === undefined) {
      try {
        return await this.calls.drain(this.data, { ...options, lease: this.leaseId });
      } catch (error) {
        if (reasonOf(error) === 'LEASE_MISMATCH') this.onReplaced();
        if (reasonOf(error) !== 'INSTANCE_NOT_FOUND') throw error;
        this.onLost();
      }
    }
    await this.restored(options);
    return this.calls.drain(this.data, { ...options, lease: this.leaseId });
  }

  /** Changes what is said about the instance, all but its name. */
  async update(changes: Partial<Omit<InstanceData, keyof InstanceRef>>, options?: CallOptions): Promise<void> {
    await this.change(changes, 'LEASE_NOT_FOUND', options, (data) =>
      this.calls.grant(data, { ...options, lease: this.leaseId }),
    );
  }

  /** @param gone the reason of a refusal that means: it is not registered any more */
  private async change(
    changes: Partial<InstanceData>,
    gone: Reason,
    options: CallOptions | undefined,
    call: (data: InstanceData) => Promise<unknown>,
  ): Promise<void> {
    this.mustBeOpen();
    const before = this.data;
    const data = { ...before, ...changes };
    this.data = data;
    if (this.restoring === undefined) {
      try {
        await call(data);
        this.accept(data);
        return;
      } catch (error) {
        // What the store will never take must not stand in the way of what comes later.
        if (isWrong(error) && this.data === data) this.data = before;
        if (reasonOf(error) === 'LEASE_MISMATCH') this.onReplaced();
        if (reasonOf(error) !== gone) throw error;
        this.onLost();
      }
    }
    await this.restored(options);
    if (this.refused?.data === data) throw this.refused.error;
  }

  /**
   * Ends the keep-alives and removes the instance, unless another owner has taken its name. Never fails: what cannot be removed now goes when
   * the lease runs out.
   */
  close(options?: CallOptions): Promise<void> {
    this.closing ??= this.shutDown(options?.timeoutMs ?? this.connection.timeoutMs, options?.signal);
    return this.closing;
  }

  private async shutDown(timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    this.ending = true;
    this.keepAlives.forget(this.leaseId);
    this.endPause?.();
    const { log } = this.connection.ring;
    const { namespace, service, id } = this.data;
    // A re-registration under way may still succeed and would then outlive this handle.
    const settled = this.restoring === undefined || (await within(this.restoring, timeoutMs));
    if (settled && this.options?.deregisterOnClose !== false) {
      try {
        await this.calls.deregister({ namespace, service, id }, { lease: this.leaseId, timeoutMs, signal });
      } catch (error) {
        const reason = reasonOf(error);
        if (reason !== 'INSTANCE_NOT_FOUND' && reason !== 'LEASE_MISMATCH')
          log.warn({ namespace, service, id, error: messageOf(error) }, 'not deregistered: its lease will run out');
      }
    }
    this.connection.consumer.onClosed(this);
    this.onClosed();
    this.tell('closed');
  }

  private accept(data: InstanceData): void {
    this.accepted = data;
    this.connection.consumer.onRegistered(this, data);
  }

  private keep(): void {
    this.keepAlives.keep(this.leaseId, this.ttlMs, this.data, (how) =>
      how === 'replaced' ? this.onReplaced() : this.onLost(),
    );
  }

  private onLost(): void {
    if (this.ending || this.restoring !== undefined) return;
    this.keepAlives.forget(this.leaseId);
    const { namespace, service, id } = this.data;
    this.connection.ring.log.warn({ namespace, service, id }, 'a registration was lost: registering anew');
    // In this order, so that a listener which calls update() finds the restoring under way.
    this.restoring = this.restore();
    this.tell('lost');
  }

  /** Only one can have it, and the newest is wanted: to register again would take it from that one, which would do the same. */
  private onReplaced(): void {
    if (this.ending) return;
    this.ending = true;
    this.isReplaced = true;
    this.closing = Promise.resolve();
    this.keepAlives.forget(this.leaseId);
    this.endPause?.();
    const { namespace, service, id } = this.data;
    this.connection.ring.log.warn({ namespace, service, id }, 'a newer registration has taken the instance over');
    this.connection.consumer.onClosed(this);
    this.onClosed();
    this.tell('closed');
    this.call(this.options?.onReplaced);
  }

  private async restore(): Promise<void> {
    const backoff = new Backoff(retryStartMs, retryCapMs, this.connection.ring.random);
    let lease: string | undefined;
    let sent: InstanceData | undefined;
    // Once more on the new lease when the data changed meanwhile.
    while (sent !== this.data && !this.ending && !this.connection.closed) {
      const data = this.data;
      try {
        const granted = await this.calls.grant(data, { ttlMs: this.ttlMs, lease });
        lease = granted.lease;
        this.leaseId = granted.lease;
        this.accept(data);
        sent = data;
      } catch (error) {
        if (reasonOf(error) === 'LEASE_MISMATCH') {
          this.restoring = undefined;
          this.onReplaced();
          return;
        }
        if (reasonOf(error) === 'LEASE_NOT_FOUND') lease = undefined;
        if (this.connection.closed) break;
        if (isWrong(error) && data !== this.accepted) {
          this.refused = { data, error };
          if (this.data === data) this.data = this.accepted;
          continue;
        }
        this.connection.ring.log.warn({ error: messageOf(error) }, 'registering anew failed');
        await this.pause(backoff.next());
      }
    }
    this.restoring = undefined;
    if (this.ending || sent === undefined) return;
    this.keep();
    this.tell('reregistered');
  }

  private pause(ms: number): Promise<void> {
    if (this.ending) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.endPause = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  private async restored(options: CallOptions | undefined): Promise<void> {
    const timeoutMs = milliseconds(options?.timeoutMs ?? this.connection.timeoutMs, 'timeoutMs');
    const settled = this.restoring === undefined || (await within(this.restoring, timeoutMs));
    if (this.ending) throw cancelled('the registration was closed');
    if (!settled) throw new QuorateError('DEADLINE_EXCEEDED', `not registered anew within ${timeoutMs} ms`);
  }

  private mustBeOpen(): void {
    if (this.isReplaced)
      throw new QuorateError('LEASE_MISMATCH', 'a newer registration has taken the instance over: this one has ended');
    if (this.ending) throw cancelled('the registration is closed');
  }

  private tell(state: RegistrationState): void {
    this.current = state;
    this.call(() => this.options?.onStateChange?.(state));
  }

  private call(listener: (() => void) | undefined): void {
    try {
      listener?.();
    } catch (error) {
      this.connection.ring.log.error({ error: messageOf(error) }, 'a listener of a registration failed');
    }
  }
}

/** The store will never take it, or it was never sent. */
function isWrong(error: unknown): boolean {
  return error instanceof TypeError || (error instanceof QuorateError && error.code === Code.INVALID_ARGUMENT);
}

/** Whether the promise, which never fails, settles in time. */
function within(promise: Promise<void>, ms: number): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setLongTimeout(() => resolve(false), ms);
    void promise.then(() => {
      timer.cancel();
      resolve(true);
    });
  });
}
