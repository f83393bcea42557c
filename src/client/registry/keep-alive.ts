/** Renews all of a client's leases over one stream, failing over between members. */

import { setLongTimeout, type Timer } from '../../base/async/timers.js';
import { QuorateError, type Reason } from '../../base/errors.js';
import { type KeepAliveRequestIn, type KeepAliveResponse, registryService } from '../../wire/proto/gen/quorate.js';
import { StreamLogin } from '../auth/stream-login.js';
import type { Backoff } from '../connection/backoff.js';
import type { Closable, Connection } from '../connection/connection.js';
import type { Endpoint } from '../connection/endpoint.js';
import type { Movable } from '../connection/rebalancer.js';
import type { DuplexStream } from '../connection/transport.js';
import { type Failure, failureOf, isDenied } from '../errors.js';
import type { InstanceRef } from './instance.js';

interface KeptLease {
  ttlMs: number;
  /**
   * When the next keep-alive is due, and when the pending one was sent (0 if none is pending). Both use
   * performance.now().
   */
  dueAt: number;
  sentAt: number;
  /** When the lease expires without another renewal, by performance.now(). */
  expiresAt: number;
  /** The errors that have been reported since that time. */
  readonly reported: Set<Reason>;
  readonly instance: InstanceRef | undefined;
  readonly onOverdue: (error: QuorateError | undefined) => void;
  readonly onEnded: (how: Ended, sharedEndpoint?: string) => void;
}

/** Why a lease is no longer renewed: it expired, or a newer registration replaced the instance. */
export type Ended = 'lost' | 'replaced';

/** How often a wait for a response is checked, within the response timeout. */
const checksPerTimeout = 4;

type Stream = DuplexStream<KeepAliveRequestIn, KeepAliveResponse>;

export class KeepAlives implements Closable, Movable {
  private readonly leases = new Map<string, KeptLease>();
  private endpoint: Endpoint;
  /** False until the first renewal, by which time the client may have left the member that it registered with. */
  private hasChosen = false;
  private stream: Stream | undefined;
  private timer: Timer | undefined;
  /** The number of stream failures since the last response. */
  private failures = 0;
  private readonly backoff: Backoff;
  private readonly login: StreamLogin;
  /** The earliest time to open a new stream, by performance.now(). */
  private reopenAt = 0;

  constructor(private readonly connection: Connection) {
    this.endpoint = connection.ring.preferred;
    this.backoff = connection.ring.backoff();
    this.login = new StreamLogin(connection);
  }

  /**
   * @param ref The instance that the lease must keep registered. Without it, only the lease is checked.
   * @param onEnded Called once if the lease no longer keeps the instance registered. Renewal then stops.
   * @param onOverdue Called once for each cause if no renewal has succeeded for a whole TTL. Renewal continues, and the
   * next success calls it without an error.
   */
  keep(
    lease: string,
    ttlMs: number,
    ref: InstanceRef | undefined,
    onEnded: (how: Ended, sharedEndpoint?: string) => void,
    onOverdue: (error: QuorateError | undefined) => void,
  ): void {
    if (this.leases.size === 0) {
      if (!this.connection.adopt(this)) return;
      this.endpoint = this.connection.ring.preferred;
      this.hasChosen = false;
      this.connection.rebalancer.add(this);
    }
    const instance = ref && { namespace: ref.namespace, service: ref.service, id: ref.id };
    const now = performance.now();
    // The grant may have been queued behind a large response for much of the TTL.
    const mayBeOld = this.connection.ring.isReceiving(this.connection.ring.tuning.keepAliveTimeoutMs);
    const times = { dueAt: mayBeOld ? now : now + ttlMs / 3, sentAt: 0, expiresAt: now + ttlMs };
    this.leases.set(lease, { ttlMs, ...times, reported: new Set(), instance, onEnded, onOverdue });
    this.schedule();
  }

  forget(lease: string): void {
    if (this.leases.delete(lease) && this.leases.size === 0) this.close();
  }

  moveTo(endpoint: Endpoint): void {
    if (endpoint === this.endpoint) return;
    this.endpoint = endpoint;
    // Renew now, which leaves the most time to fail over and lets the new member count this client.
    this.renewNow();
  }

  onReconnected(endpoint: Endpoint): void {
    if (endpoint === this.endpoint) this.renewNow();
  }

  /** Renews all leases at once, on a new stream. */
  renewNow(): void {
    for (const lease of this.leases.values()) lease.dueAt = 0;
    this.reopenIn(0);
  }

  close(): void {
    this.leases.clear();
    this.login.reset();
    this.timer?.cancel();
    this.drop();
    this.connection.release(this);
    this.connection.rebalancer.delete(this);
  }

  private schedule(): void {
    this.timer?.cancel();
    if (this.login.isWaiting) return;
    let next = Number.POSITIVE_INFINITY;
    const now = performance.now();
    for (const lease of this.leases.values())
      next = Math.min(next, lease.sentAt === 0 ? lease.dueAt : this.nextCheckAt(lease, now));
    if (!this.stream) next = Math.max(next, this.reopenAt);
    if (next === Number.POSITIVE_INFINITY) return;
    this.timer = setLongTimeout(() => this.onTimer(), next - now);
  }

  private nextCheckAt(lease: KeptLease, now: number): number {
    const intervalMs = this.responseTimeoutMs(lease) / checksPerTimeout;
    return lease.sentAt + intervalMs * (Math.floor((now - lease.sentAt) / intervalMs) + 1);
  }

  private onTimer(): void {
    const now = performance.now();
    for (const lease of this.leases.values()) {
      if (lease.sentAt !== 0 && this.hasLeftOverdue(lease, now)) return;
    }
    const stream = this.stream ?? (now >= this.reopenAt ? this.open() : undefined);
    if (stream) {
      for (const [id, lease] of this.leases) {
        // Renew slightly early, so that many leases share one timer wake-up.
        if (lease.sentAt !== 0 || lease.dueAt > now + lease.ttlMs / 30) continue;
        lease.sentAt = now;
        stream.write({ lease: id, instance: lease.instance });
      }
    }
    this.schedule();
  }

  /**
   * Leaves the member if a response is overdue, and returns whether it has. The response may be queued behind a large
   * one. It then gets until the lease is in danger, and the client's other calls stay with the member.
   */
  private hasLeftOverdue(lease: KeptLease, now: number): boolean {
    const timeoutMs = this.responseTimeoutMs(lease);
    const isReceiving = this.endpoint.mayHaveQueued(lease.sentAt, timeoutMs);
    if (now - lease.sentAt < timeoutMs) return false;
    if (!isReceiving) {
      this.failOver(new QuorateError('UNREACHABLE', 'the member does not respond to keep-alives'));
      return true;
    }
    if (now < lease.dueAt + (2 * lease.ttlMs) / 3 - timeoutMs) return false;
    this.endpoint = this.connection.ring.after(this.endpoint);
    this.reopenIn(0);
    return true;
  }

  private open(): Stream | undefined {
    if (!this.hasChosen) this.endpoint = this.connection.ring.preferred;
    this.hasChosen = true;
    const metadata = this.login.metadata((failure) => (failure ? this.onFailure(failure) : this.schedule()));
    if (!metadata) return undefined;
    const stream = this.endpoint.transport.duplexStream(registryService.keepAlive, metadata);
    this.stream = stream;
    // Keep the listeners after the stream is dropped, because a canceled stream still emits an error.
    stream.on('data', (response: KeepAliveResponse) => {
      if (this.stream === stream) this.onResponse(response);
    });
    stream.on('error', (error) => {
      if (this.stream === stream) this.onFailure(failureOf(error, this.endpoint.address));
    });
    stream.on('end', () => {
      if (this.stream === stream) this.failOver(new QuorateError('UNREACHABLE', 'the stream ended'));
    });
    return stream;
  }

  private onResponse(response: KeepAliveResponse): void {
    this.failures = 0;
    this.backoff.reset();
    this.login.reset();
    this.connection.ring.hear(response, this.endpoint);
    const lease = this.leases.get(response.lease);
    if (!lease) return;
    if (response.ttlMs > 0 && !response.replaced) {
      lease.ttlMs = response.ttlMs;
      lease.dueAt = (lease.sentAt || performance.now()) + lease.ttlMs / 3;
      lease.sentAt = 0;
      lease.expiresAt = performance.now() + lease.ttlMs;
      if (lease.reported.size > 0) {
        lease.reported.clear();
        lease.onOverdue(undefined);
      }
    } else {
      this.forget(response.lease);
      lease.onEnded(response.replaced ? 'replaced' : 'lost', response.sharedEndpoint);
    }
    if (this.leases.size > 0) this.schedule();
  }

  private onFailure(failure: Failure): void {
    const { error, retryAfterMs } = failure;
    this.reportOverdue(error);
    if (error.reason === 'LOGIN_DELAYED') this.reopenIn(this.backoff.next(retryAfterMs));
    else if (!isDenied(failure)) this.failOver(error);
    else if (!this.login.renew(error)) this.giveUp(error.message);
    else if (this.login.shouldFailOver) this.failOver(error);
    else this.reopenIn(0);
  }

  /**
   * Stops renewing after an access error and reports all leases as lost. Their owners re-register once they have
   * access.
   */
  private giveUp(reason: string): void {
    this.connection.ring.log.error({ error: reason }, 'access denied for lease keep-alives');
    const leases = [...this.leases.values()];
    this.close();
    for (const lease of leases) lease.onEnded('lost');
  }

  /** Fails over to the next member and resends pending keep-alives. */
  private failOver(error: QuorateError): void {
    const { ring } = this.connection;
    const reason = error.message;
    this.reportOverdue(error);
    ring.log.debug({ from: this.endpoint.address, why: reason }, 'reconnecting the keep-alive stream');
    this.endpoint = ring.failOver(this.endpoint, reason);
    this.failures++;
    // Each rejected connection costs a member a TLS handshake.
    const minMs = error.reason === 'CONNECTION_REJECTED' ? ring.tuning.deniedMs : 0;
    this.reopenIn(this.failures < ring.size ? 0 : this.backoff.next(minMs));
  }

  private reportOverdue(error: QuorateError): void {
    const now = performance.now();
    for (const lease of this.leases.values()) {
      if (lease.expiresAt > now || lease.reported.has(error.reason)) continue;
      lease.reported.add(error.reason);
      lease.onOverdue(error);
    }
  }

  private reopenIn(ms: number): void {
    this.drop();
    this.reopenAt = performance.now() + ms;
    // Pending keep-alives are already due, so clearing sentAt makes them go out again immediately.
    for (const lease of this.leases.values()) lease.sentAt = 0;
    this.schedule();
  }

  private drop(): void {
    const { stream } = this;
    this.stream = undefined;
    stream?.cancel();
  }

  private responseTimeoutMs(lease: KeptLease): number {
    return Math.min(lease.ttlMs / 3, this.connection.ring.tuning.keepAliveTimeoutMs);
  }
}
