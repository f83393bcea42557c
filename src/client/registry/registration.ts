/** Keeps an instance registered until the registration is closed. */

import { Code, QuorateError, type Reason } from '../../base/errors.js';
import { isValidAddress } from '../../base/registry/host.js';
import { errorMessage } from '../../base/thrown.js';
import { addAbortListener, removeAbortListener } from '../abort-listeners.js';
import { invokeMethod } from '../callbacks.js';
import { ChangeListeners } from '../change-listeners.js';
import { milliseconds } from '../checks.js';
import { Backoff } from '../connection/backoff.js';
import type { Connection } from '../connection/connection.js';
import type { Cancellable } from '../connection/transport.js';
import { cancelled, isUnavailable, reasonOf } from '../errors.js';
import type { CallOptions, Input } from '../options.js';
import { waitFor } from '../waiters.js';
import { type WarningCode, warn } from '../warnings.js';
import type { Drained, DrainOptions } from './drain.js';
import type { InstanceData, InstanceRef, InstanceStatus } from './instance.js';
import type { Ended, KeepAlives } from './keep-alive.js';
import { hasWildcard, routeAddress } from './own-address.js';

/**
 * The state of a registration. It is `lost` from the expiry of its lease until it has been re-registered, and with
 * `retryInBackground` also until it is first registered. A lease counts as expired if the cluster has rejected its
 * renewals for a whole TTL.
 */
export type RegistrationState = 'registered' | 'lost' | 'reregistered' | 'closed';

/** Options for `registry.register`. */
export interface RegistrationOptions extends CallOptions {
  /**
   * The lease's time to live, from 1,000 to 86,400,000 ms. The instance is removed this long after its last keep-alive.
   * Default: 10,000.
   */
  readonly ttlMs?: number | undefined;
  /** Whether `close()` deregisters the instance. If false, it stays until its lease expires. Default: true. */
  readonly deregisterOnClose?: boolean | undefined;
  /**
   * Called on every state change. `lost` means that the lease expired, and `reregistered` that the instance has a valid
   * lease again. Without this listener or the client's `log`, a lost registration causes a process warning.
   */
  readonly onStateChange?: ((state: RegistrationState) => void) | undefined;
  /**
   * Called with each new reason why the instance cannot be registered, or has not been renewed within its TTL. The client
   * keeps retrying.
   */
  readonly onError?: ((error: Error) => void) | undefined;
  /**
   * Called when a newer registration replaces this one, for example in a rolling restart. This registration is then
   * `closed`, and its methods fail with LEASE_MISMATCH.
   */
  readonly onReplaced?: (() => void) | undefined;
  /**
   * Whether processes that register the same ID, address and port, such as the workers of one server, share the instance
   * instead of replacing each other. It then stays in service while one of them does. Default: true, unless
   * `onReplaced` is set.
   */
  readonly shared?: boolean | undefined;
  /**
   * If the cluster is unavailable, `register` resolves after `timeoutMs` (by default 3 s) instead of rejecting, and the
   * instance is registered as soon as possible. It still rejects if the cluster rejects the instance within that time.
   * Default: false.
   */
  readonly retryInBackground?: boolean | undefined;
}

/** @internal A program with `onReplaced` may rely on that call to hand its port over to a successor. */
export function isShared(options: RegistrationOptions | undefined): boolean {
  return options?.shared ?? options?.onReplaced === undefined;
}

/** @internal Replaces the address, which would lead each consumer to its own host if it is a wildcard. */
export async function withOwnAddress<Data extends { readonly address?: string | undefined }>(
  data: Data,
  connection: Connection,
  options?: CallOptions,
): Promise<Data> {
  const limits = { timeoutMs: options?.timeoutMs ?? connection.timeoutMs, signal: options?.signal };
  const finding = routeAddress(connection.endpoints.origin.endpoints, data.address);
  const address = await waitFor(finding, limits, (ms) => `the members' names did not resolve within ${ms} ms`);
  return { ...data, address };
}

interface Grant {
  readonly lease: string;
  readonly ttlMs: number;
}

/** The registry client methods that a registration uses. */
export interface RegistryCalls {
  grant(
    instance: InstanceData,
    options: CallOptions & { ttlMs?: number; lease?: string; shared?: boolean },
  ): Promise<Grant>;
  deregister(ref: InstanceRef, options: CallOptions & { lease?: string }): Promise<unknown>;
  setStatus(ref: InstanceRef, status: InstanceStatus, options: CallOptions & { lease?: string }): Promise<unknown>;
  drain(ref: InstanceRef, options?: DrainOptions): Promise<Drained>;
}

/** The backoff for retrying a rejected re-registration. Member failures are retried within each request. */
const retryStartMs = 100;
const retryCapMs = 5_000;

/** The code of the process warnings that an `onStateChange` listener replaces. */
const lostCode = 'QUORATE_REGISTRATION_LOST';

/** A handle that keeps an instance registered until it is closed. Created by `registry.register`. */
export class Registration {
  private data: InstanceData;
  /** The last data that the cluster accepted. */
  private accepted: InstanceData;
  /** Data that the cluster rejected as invalid during re-registration. */
  private rejected: { readonly data: InstanceData; readonly error: unknown } | undefined;
  private checkedAddress: string | undefined;
  private leaseId: string;
  private readonly ttlMs: number | undefined;
  private current: RegistrationState = 'lost';
  /** Set while start() waits. */
  private onStartFailed: ((error: unknown) => void) | undefined;
  /** The re-registration in progress. Resolves on success or close, and never rejects. */
  private restoring: Promise<void> | undefined;
  private endPause: (() => void) | undefined;
  /** True once close() has been called or the registration has been replaced. */
  private ending = false;
  private closing: Promise<void> | undefined;
  private isReplaced = false;
  private closeFailure: unknown;
  private readonly stateListeners = new ChangeListeners<RegistrationOptions, RegistrationState>(
    (options, state) => invokeMethod(this.connection.log, options, 'onStateChange', state),
    () => this.current,
  );

  /** @internal Created by `registry.register()`. */
  constructor(
    private readonly calls: RegistryCalls,
    private readonly keepAlives: KeepAlives,
    private readonly connection: Connection,
    instance: InstanceData,
    granted: Grant | undefined,
    private readonly options: RegistrationOptions | undefined,
    private readonly onClosed: () => void,
  ) {
    if (options) this.stateListeners.add(options);
    this.data = instance;
    this.accepted = instance;
    this.leaseId = granted?.lease ?? '';
    this.ttlMs = granted?.ttlMs ?? options?.ttlMs;
    if (!granted) return;
    this.accept(instance);
    this.keep(granted);
    this.setState('registered');
  }

  /** @internal Registers an instance that has no lease yet, and waits briefly for the result. */
  async start(): Promise<void> {
    const { timeoutMs = this.connection.tuning.startMs, signal } = this.options ?? {};
    const onAbort = () => this.onStartFailed?.(cancelled('the registration was canceled', signal));
    const failed = new Promise<never>((_, reject) => {
      this.onStartFailed = reject;
    });
    let waiting: Cancellable | undefined;
    try {
      const waitMs = milliseconds(timeoutMs, 'timeoutMs');
      if (signal?.aborted || this.connection.closed) throw cancelled('the registration was canceled', signal);
      addAbortListener(signal, onAbort);
      this.restoring = this.restore();
      const unavailable = new Promise<boolean>((resolve) => {
        waiting = this.connection.startup.wait(waitMs, () => resolve(false), this.options?.timeoutMs !== undefined);
      });
      if (await Promise.race([failed, unavailable, this.restoring.then(() => true)])) return;
      // The response may only be queued behind a large one.
      if (!this.connection.selector.current.isCongested)
        this.warn('the cluster is unavailable; registering in the background');
      this.setState('lost');
    } catch (error) {
      void this.close();
      throw error;
    } finally {
      waiting?.cancel();
      removeAbortListener(signal, onAbort);
      this.onStartFailed = undefined;
    }
  }

  /** The desired instance data, including any updates. */
  get instance(): InstanceData {
    return this.data;
  }

  /** The ID of the instance's lease. It changes when the instance is re-registered, and is empty until it is registered. */
  get lease(): string {
    return this.leaseId;
  }

  /** The current state of the registration. */
  get state(): RegistrationState {
    return this.current;
  }

  /** True if a newer registration has replaced this one. */
  get replaced(): boolean {
    return this.isReplaced;
  }

  /** @internal The error that kept close() from deregistering the instance, if any. */
  get closeError(): unknown {
    return this.closeFailure;
  }

  /** Changes the instance's status. Later re-registrations keep the new status. */
  async setStatus(
    status: InstanceStatus,
    options?: CallOptions & { readonly reason?: string | undefined },
  ): Promise<void> {
    await this.change({ status }, 'INSTANCE_NOT_FOUND', options, (data) =>
      this.calls.setStatus(data, status, { ...options, lease: this.leaseId }),
    );
  }

  /** Drains the instance (see `registry.drain`). It stays registered as DRAINING until the registration is closed. */
  async drain(options?: DrainOptions): Promise<Drained> {
    this.assertOpen();
    this.data = { ...this.data, status: 'DRAINING' };
    if (this.restoring === undefined) {
      const lease = this.leaseId;
      try {
        return await this.calls.drain(this.data, { ...options, lease });
      } catch (error) {
        this.recover(error, 'INSTANCE_NOT_FOUND', lease);
      }
    }
    await this.restored(options);
    return this.calls.drain(this.data, { ...options, lease: this.leaseId });
  }

  /** Updates any of the instance's data except its namespace, service and ID. */
  async update(changes: Partial<Input<Omit<InstanceData, keyof InstanceRef>>>, options?: CallOptions): Promise<void> {
    const located = hasWildcard(changes) ? await withOwnAddress(changes, this.connection, options) : changes;
    await this.change(located, 'LEASE_NOT_FOUND', options, (data) =>
      this.calls.grant(data, { ...options, lease: this.leaseId, shared: isShared(this.options) }),
    );
  }

  /**
   * Applies a change to the registered instance.
   * @param gone The error reason that means that the instance is no longer registered.
   */
  private async change(
    changes: Partial<InstanceData>,
    gone: Reason,
    options: CallOptions | undefined,
    call: (data: InstanceData) => Promise<unknown>,
  ): Promise<void> {
    this.assertOpen();
    const before = this.data;
    const data = { ...before, ...changes };
    this.data = data;
    if (this.restoring === undefined) {
      const lease = this.leaseId;
      try {
        await call(data);
        this.accept(data);
        return;
      } catch (error) {
        // Revert rejected data, so that it does not break later updates and re-registrations.
        const isRejected = isInvalidData(error) || reasonOf(error) === 'QUOTA_EXCEEDED';
        if (isRejected && this.data === data) this.data = before;
        this.recover(error, gone, lease);
      }
    }
    await this.restored(options);
    if (this.rejected?.data === data) throw this.rejected.error;
  }

  /** Handles the failure of a request that used `lease`. Throws the error unless a re-registration resolves it. */
  private recover(error: unknown, gone: Reason, lease: string): void {
    const reason = reasonOf(error);
    if (reason !== gone && reason !== 'LEASE_MISMATCH') throw error;
    // The request was overtaken by this handle's own re-registration, which carries the change.
    if (this.restoring !== undefined || lease !== this.leaseId) return;
    if (reason === 'LEASE_MISMATCH') {
      this.onReplaced();
      throw error;
    }
    this.onLost();
  }

  /**
   * Stops the keep-alives and deregisters the instance, unless a newer registration has replaced it. Never rejects: if
   * deregistration fails, the instance is removed when its lease expires.
   */
  close(options?: CallOptions): Promise<void> {
    this.closing ??= this.shutDown(options?.timeoutMs ?? this.connection.timeoutMs, options?.signal);
    return this.closing;
  }

  /** Calls `close()` at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private async shutDown(timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
    this.ending = true;
    this.keepAlives.forget(this.leaseId);
    this.endPause?.();
    const { log } = this.connection;
    const { namespace, service, id } = this.data;
    // Wait for a re-registration in flight, which could otherwise succeed after the deregistration.
    if (this.restoring !== undefined)
      await waitFor(
        this.restoring,
        { timeoutMs, signal },
        (ms) => `a re-registration did not end within ${ms} ms`,
      ).catch((error: unknown) => {
        this.closeFailure = error;
      });
    if (this.closeFailure === undefined && this.leaseId !== '' && this.options?.deregisterOnClose !== false) {
      try {
        await this.calls.deregister({ namespace, service, id }, { lease: this.leaseId, timeoutMs, signal });
      } catch (error) {
        const reason = reasonOf(error);
        if (reason !== 'INSTANCE_NOT_FOUND') this.closeFailure = error;
        if (reason !== 'INSTANCE_NOT_FOUND' && reason !== 'LEASE_MISMATCH')
          log.warn(
            { namespace, service, id, error: errorMessage(error) },
            'failed to deregister an instance; it will be removed when its lease expires',
          );
      }
    }
    this.connection.consumer.onClosed(this);
    this.onClosed();
    this.setState('closed');
  }

  private accept(data: InstanceData): void {
    this.accepted = data;
    this.connection.consumer.onRegistered(this, data);
    this.checkAddress(data.address);
  }

  /** The cluster accepts almost any address, because programs may rely on that. */
  private checkAddress(address: string): void {
    if (address === this.checkedAddress) return;
    this.checkedAddress = address;
    if (isValidAddress(address)) return;
    const message = `the address ${JSON.stringify(address)} is not a host name or an IP address, so consumers may fail to connect; register only the host, without a scheme, port or path`;
    this.warn(message, { code: 'QUORATE_INVALID_ADDRESS' });
  }

  private keep({ lease, ttlMs }: Grant): void {
    const onEnded = (how: Ended, sharedEndpoint?: string) => {
      // After an outage, another worker may have registered again first.
      const canJoin = isShared(this.options) && sharedEndpoint === `${this.data.address}:${this.data.port}`;
      if (how === 'replaced' && !canJoin) this.onReplaced();
      else this.onLost();
    };
    this.keepAlives.keep(lease, ttlMs, { instance: this.data, onEnded, onOverdue: (error) => this.onOverdue(error) });
  }

  /** Keeps the lease, because only its renewal shows whether another process has replaced the instance meanwhile. */
  private onOverdue(error: QuorateError | undefined): void {
    if (!error) {
      if (this.current === 'lost') this.setState('reregistered');
      return;
    }
    this.warn('a registration could not be renewed within its TTL and may have expired', { error: error.message });
    void invokeMethod(this.connection.log, this.options, 'onError', error);
    // Leases do not expire in an outage, but they do in a cluster that rejects this client.
    const isOutage = isUnavailable(error) || error.code === Code.UNAVAILABLE;
    if (!isOutage && !this.ending && this.current !== 'lost') this.setState('lost');
  }

  /** Logs a problem. If the application would not hear of it otherwise, it also becomes a process warning. */
  private warn(
    message: string,
    { error, isHandled = false, code = lostCode }: { error?: string; isHandled?: boolean; code?: WarningCode } = {},
  ): void {
    const { namespace, service, id } = this.data;
    warn(this.connection.log, {
      code,
      message,
      fields: { namespace, service, id, ...(error !== undefined && { error }) },
      text: `${namespace}/${service}/${id}: ${message}${error ? `: ${error}` : ''}`,
      isHandled: isHandled || (code === lostCode && this.options?.onStateChange !== undefined),
    });
  }

  private onLost(): void {
    if (this.ending || this.restoring !== undefined) return;
    this.keepAlives.forget(this.leaseId);
    this.warn('a registration was lost; re-registering');
    // Start re-registering before notifying, so that a listener that calls update() sees the re-registration in
    // progress.
    this.restoring = this.restore();
    if (this.current !== 'lost') this.setState('lost');
  }

  /** Yields to the newer registration. Re-registering would make the two replace each other forever. */
  private onReplaced(): void {
    if (this.ending) return;
    this.ending = true;
    this.isReplaced = true;
    this.closing = Promise.resolve();
    this.keepAlives.forget(this.leaseId);
    this.endPause?.();
    this.warn('a newer registration has replaced this instance', { isHandled: this.options?.onReplaced !== undefined });
    this.connection.consumer.onClosed(this);
    this.onClosed();
    this.setState('closed');
    void invokeMethod(this.connection.log, this.options, 'onReplaced');
  }

  private async restore(): Promise<void> {
    const backoff = new Backoff(retryStartMs, retryCapMs, this.connection.random);
    const isFirst = this.leaseId === '';
    let granted: Grant | undefined;
    let sent: InstanceData | undefined;
    const reasons = new Set<Reason | undefined>();
    // Register again with the new lease if the instance data was updated while the request was in flight.
    while (sent !== this.data && !this.ending && !this.connection.closed) {
      const data = this.data;
      try {
        if (hasWildcard(data)) {
          const { address } = await withOwnAddress(data, this.connection);
          if (hasWildcard(this.data)) this.data = { ...this.data, address };
          continue;
        }
        const options = { ttlMs: this.ttlMs, lease: granted?.lease, shared: isShared(this.options) };
        granted = await this.calls.grant(data, options);
        this.connection.startup.onServed();
        this.leaseId = granted.lease;
        this.accept(data);
        sent = data;
      } catch (error) {
        if (this.onStartFailed && !isUnavailable(error)) {
          this.onStartFailed(error);
          break;
        }
        if (reasonOf(error) === 'LEASE_MISMATCH') {
          this.restoring = undefined;
          this.onReplaced();
          return;
        }
        if (reasonOf(error) === 'LEASE_NOT_FOUND') granted = undefined;
        if (this.connection.closed) break;
        if (isInvalidData(error) && data !== this.accepted) {
          this.rejected = { data, error };
          if (this.data === data) this.data = this.accepted;
          continue;
        }
        this.warn(`${isFirst ? '' : 're-'}registration failed`, {
          error: errorMessage(error),
          isHandled: reasons.has(reasonOf(error)),
        });
        if (error instanceof Error && !reasons.has(reasonOf(error)))
          void invokeMethod(this.connection.log, this.options, 'onError', error);
        reasons.add(reasonOf(error));
        await this.pause(backoff.next());
      }
    }
    this.restoring = undefined;
    if (this.ending || !granted) return;
    this.keep(granted);
    this.setState(isFirst ? 'registered' : 'reregistered');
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
    const limits = { timeoutMs: options?.timeoutMs ?? this.connection.timeoutMs, signal: options?.signal };
    try {
      if (this.restoring !== undefined)
        await waitFor(this.restoring, limits, (ms) => `the instance was not re-registered within ${ms} ms`);
    } catch (error) {
      if (!this.ending || limits.signal?.aborted) throw error;
    }
    if (this.ending) throw cancelled('the registration was closed');
  }

  private assertOpen(): void {
    if (this.isReplaced) throw new QuorateError('LEASE_MISMATCH', 'this registration has been replaced by a newer one');
    if (this.ending) throw cancelled('the registration is closed');
  }

  private setState(state: RegistrationState): void {
    this.current = state;
    this.stateListeners.notify(state);
  }
}

/** Returns true if the data itself is invalid, so that retrying cannot succeed. */
function isInvalidData(error: unknown): boolean {
  return error instanceof TypeError || (error instanceof QuorateError && error.code === Code.INVALID_ARGUMENT);
}
