/** Renews all of a client's leases over one stream, failing over between members. */

import { setLongTimeout, type Timer } from '../../base/async/timers.js';
import type { QuorateError, Reason } from '../../base/errors.js';
import type { SentMetadata } from '../../net/grpc/call-headers.js';
import {
  type KeepAliveRequestIn,
  type KeepAliveResponse,
  type ResponseHeader,
  registryService,
} from '../../wire/proto/gen/quorate.js';
import type { Closable, Connection } from '../connection/connection.js';
import { type Expectation, ResilientStream, type Retry, type StreamOwner } from '../connection/resilient-stream.js';
import type { Subchannel } from '../connection/subchannel.js';
import type { DuplexStream } from '../connection/transport.js';
import { type Failure, isDenied } from '../errors.js';
import type { InstanceRef } from './instance.js';

/** The registration or lock that holds a lease. Without `instance` or `lock`, only the lease is checked. */
export interface LeaseOwner {
  /** The instance that the lease must keep registered. */
  readonly instance?: InstanceRef | undefined;
  /** The name of the lock that the lease holds or waits for. */
  readonly lock?: string;
  /** When the request for the lease was sent, by performance.now(), if the first renewal must count from then. */
  readonly renewedAt?: number;
  /** Called for each acknowledged keep-alive, with the time at which it was sent. */
  onRenewed?(sentAt: number, header: ResponseHeader | null): void;
  /** Called once if the lease no longer keeps its instance or lock. Renewal then stops. */
  onEnded?(how: Ended, sharedEndpoint?: string): void;
  /**
   * Called once for each cause if no renewal has succeeded for a whole TTL. Renewal continues, and the next success
   * calls it without an error.
   */
  onOverdue?(error: QuorateError | undefined): void;
}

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
  readonly owner: LeaseOwner;
}

/** Why a lease is no longer renewed: it expired, or a newer registration replaced the instance. */
export type Ended = 'lost' | 'replaced';

type Stream = DuplexStream<KeepAliveRequestIn, KeepAliveResponse>;

export class KeepAlives implements Closable, StreamOwner<KeepAliveResponse, Stream> {
  readonly what = 'keep-alives';
  readonly isUrgent = true;
  private readonly leases = new Map<string, KeptLease>();
  private readonly resilient: ResilientStream<KeepAliveResponse, Stream>;
  private timer: Timer | undefined;

  constructor(private readonly connection: Connection) {
    this.resilient = new ResilientStream(connection, this);
  }

  keep(lease: string, ttlMs: number, owner: LeaseOwner): void {
    if (!this.connection.adopt(this)) return;
    this.connection.selector.followers.add(this.resilient);
    const { instance: ref } = owner;
    const instance = ref && { namespace: ref.namespace, service: ref.service, id: ref.id };
    const now = performance.now();
    // The grant may have been queued behind a large response for much of the TTL.
    const mayBeOld = this.connection.selector.current.isCongested;
    const times = { dueAt: mayBeOld ? now : (owner.renewedAt ?? now) + ttlMs / 3, sentAt: 0, expiresAt: now + ttlMs };
    this.leases.set(lease, { ttlMs, ...times, reported: new Set(), instance, owner });
    this.schedule();
  }

  forget(lease: string): void {
    if (this.leases.delete(lease) && this.leases.size === 0) this.close();
  }

  /** Renews all leases at once, on a new stream. */
  renewNow(): void {
    for (const lease of this.leases.values()) lease.dueAt = 0;
    if (this.leases.size > 0) this.resilient.reopen();
  }

  close(): void {
    this.leases.clear();
    this.timer?.cancel();
    this.resilient.close();
    this.connection.release(this);
  }

  open(subchannel: Subchannel, metadata: SentMetadata): Stream {
    return subchannel.duplexStream(registryService.keepAlive, metadata);
  }

  /** Sends the renewals that are due. */
  onOpened(stream: Stream): void {
    const now = performance.now();
    for (const [id, lease] of this.leases) {
      if (!isDue(lease, now)) continue;
      lease.sentAt = now;
      stream.write({ lease: id, instance: lease.instance, lock: lease.owner.lock });
    }
    this.resilient.expect();
    this.schedule();
  }

  onLost(isMove: boolean): void {
    for (const lease of this.leases.values()) {
      lease.sentAt = 0;
      // Renew now, which leaves the most time to fail over and lets the new member count this client.
      if (isMove) lease.dueAt = 0;
    }
  }

  isIdle(): boolean {
    const now = performance.now();
    const isIdle = ![...this.leases.values()].some((lease) => isDue(lease, now));
    if (isIdle) this.schedule();
    return isIdle;
  }

  expectation(): Expectation | undefined {
    let first: Expectation | undefined;
    for (const { sentAt: since, ttlMs, dueAt } of this.leases.values()) {
      const timeoutMs = Math.min(ttlMs / 3, this.connection.tuning.keepAliveTimeoutMs);
      if (since === 0 || (first && first.since + first.timeoutMs <= since + timeoutMs)) continue;
      first = { since, timeoutMs, lastChanceAt: dueAt + (2 * ttlMs) / 3 - timeoutMs };
    }
    return first;
  }

  onResponse(response: KeepAliveResponse): void {
    this.resilient.onProgress();
    const lease = this.leases.get(response.lease);
    if (!lease) return;
    if (response.ttlMs > 0 && !response.replaced) {
      const { sentAt } = lease;
      lease.ttlMs = response.ttlMs;
      lease.dueAt = (sentAt || performance.now()) + lease.ttlMs / 3;
      lease.sentAt = 0;
      lease.expiresAt = performance.now() + lease.ttlMs;
      if (lease.reported.size > 0) {
        lease.reported.clear();
        lease.owner.onOverdue?.(undefined);
      }
      if (sentAt > 0) lease.owner.onRenewed?.(sentAt, response.header);
    } else {
      this.forget(response.lease);
      lease.owner.onEnded?.(response.replaced ? 'replaced' : 'lost', response.sharedEndpoint);
    }
    this.schedule();
  }

  /** After an access error, all leases are reported as lost. Their owners register again once they have access. */
  onFailure(failure: Failure, suggested: Retry): Retry {
    const { error } = failure;
    const leases = [...this.leases.values()];
    for (const lease of leases) {
      if (lease.expiresAt > performance.now() || lease.reported.has(error.reason)) continue;
      lease.reported.add(error.reason);
      lease.owner.onOverdue?.(error);
    }
    // A lease cannot wait for one member's quota or proxy.
    if (!isDenied(failure))
      return error.reason === 'CONNECTION_REJECTED' || error.reason === 'LOGIN_DELAYED' ? suggested : 'elsewhere';
    if (suggested !== 'rejected') return suggested;
    this.connection.log.error({ error: error.message }, 'access denied for lease keep-alives');
    this.close();
    for (const lease of leases) lease.owner.onEnded?.('lost');
    return suggested;
  }

  private schedule(): void {
    this.timer?.cancel();
    let next = Number.POSITIVE_INFINITY;
    for (const { sentAt, dueAt } of this.leases.values()) if (sentAt === 0) next = Math.min(next, dueAt);
    if (next === Number.POSITIVE_INFINITY) return;
    this.timer = setLongTimeout(() => {
      const { resilient } = this;
      resilient.open();
      if (resilient.stream) this.onOpened(resilient.stream);
    }, next - performance.now());
  }
}

/** A lease is renewed slightly early, so that many share one timer wake-up. */
function isDue({ sentAt, dueAt, ttlMs }: KeptLease, now: number): boolean {
  return sentAt === 0 && dueAt <= now + ttlMs / 30;
}
