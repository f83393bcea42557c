import { assert, present } from '../../base/assert.js';
import type { QuorateError } from '../../base/errors.js';
import { ANONYMOUS, type LeaseId, type Principal, type Revision } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { NOT_ALLOWED } from '../../core/machine/commands/lease-keep-alive.js';
import { asError } from '../../core/machine/failure.js';
import type { Outcome } from '../../core/machine/types.js';
import type { OutcomeCallback, Replica } from '../../replica/types.js';
import { CommandQueue } from '../../replica/writes/command-queue.js';
import type { CallAudit } from '../call/call-audit.js';
import type { BidiHandler, Input, MessageStream, Running } from '../call/message-stream.js';

/** An API family's keep-alive message format. */
export interface KeepAliveMessages<Req> {
  /** @throws QuorateError if the request has no valid lease ID */
  leaseOf(request: Req): LeaseId;
  /** Encodes the response. `ttlMs` is 0 if the lease does not exist or the caller may not renew it. */
  encodeResponse(lease: LeaseId, ttlMs: number, revision: Revision, request: Req): Buffer;
  /**
   * The error that ends a stream whose caller may not renew a lease. If undefined, the stream continues for its other
   * leases.
   */
  readonly denial?: QuorateError;
}

/** A keep-alive request awaiting its response. */
interface Renewal<Req = unknown> {
  readonly lease: LeaseId;
  readonly request: Req;
  readonly owner: RenewalOwner<Req>;
  /** The encoded response, or undefined while the command is in flight. */
  response: Buffer | undefined;
}

/** The stream or request that waits for a renewal. */
interface RenewalOwner<Req = unknown> {
  readonly principal: Principal;
  onRenewed(renewal: Renewal<Req>, ttlMs: number, revision: Revision): void;
  fail(error: QuorateError): void;
}

/**
 * Batches keep-alives from all streams into one command per event loop turn, or per interval under load, because a Raft
 * round costs the same for one lease as for hundreds. The most urgent renewal in a batch sets the interval.
 */
export class KeepAliveBatcher {
  private waiting: Renewal[] = [];
  /** Number of renewals that are queued or in flight. */
  private pending = 0;
  private flushedAt = Number.NEGATIVE_INFINITY;
  /** When the waiting renewals will be flushed, and the timer for that if it is in the future. */
  private dueAt = Number.POSITIVE_INFINITY;
  private timer: NodeJS.Timeout | undefined;
  /** When each connection last made a unary renewal. */
  private readonly lastRequestAt = new WeakMap<object, number>();
  /** A priority queue, so that client writes cannot delay renewals. */
  private readonly queue = new CommandQueue(true);

  constructor(private readonly replica: Replica) {}

  /**
   * Whether too many lease renewals are pending. While true, a stream should not add another renewal until one of its
   * earlier ones completes.
   */
  get isBacklogged(): boolean {
    return this.pending >= limits.pendingKeepAlives;
  }

  /** @param quietMs how long the caller had sent no keep-alive before this one */
  add(renewal: Renewal, quietMs: number): void {
    this.pending++;
    this.schedule(this.flushedAt + this.intervalMs(renewal.lease, quietMs));
    this.waiting.push(renewal);
    if (this.waiting.length === limits.keepAlivesPerCommand) this.flush();
  }

  /**
   * Renews one lease for a unary request. Resolves to false if the lease does not exist or the caller may not renew it.
   * @param connection identifies the caller's connection. Without it, the renewal is batched only briefly.
   */
  renew(lease: LeaseId, principal: Principal, connection?: object): Promise<boolean> {
    const now = performance.now();
    const quietMs = now - ((connection && this.lastRequestAt.get(connection)) ?? now);
    if (connection) this.lastRequestAt.set(connection, now);
    return new Promise((resolve, fail) => {
      const owner: RenewalOwner = { principal, onRenewed: (_renewal, ttlMs) => resolve(ttlMs > 0), fail };
      this.add({ lease, request: undefined, owner, response: undefined }, quietMs);
    });
  }

  /**
   * A renewal may wait for a small share of its lease's remaining time. The same share of the caller's own pause limits
   * the wait, because a caller that renews many leases one after another could otherwise not keep up.
   */
  private intervalMs(lease: LeaseId, quietMs: number): number {
    if (quietMs * limits.keepAliveWaitShare <= limits.keepAliveBatchMs) return limits.keepAliveBatchMs;
    const remainingMs = this.replica.machine.leaseTimes(lease)?.remainingMs ?? 0;
    const allowedMs = Math.min(quietMs, remainingMs) * limits.keepAliveWaitShare;
    return Math.max(limits.keepAliveBatchMs, Math.min(allowedMs, limits.keepAliveMaxBatchMs));
  }

  private schedule(dueAt: number): void {
    if (this.waiting.length > 0 && dueAt >= this.dueAt) return;
    this.dueAt = dueAt;
    clearTimeout(this.timer);
    const waitMs = dueAt - performance.now();
    if (waitMs <= 0) setImmediate(() => this.flush());
    else this.timer = setTimeout(() => this.flush(), waitMs);
  }

  private flush(): void {
    const batch = this.waiting;
    if (batch.length === 0) return;
    this.waiting = [];
    clearTimeout(this.timer);
    this.flushedAt = performance.now();
    const ids = batch.map(({ lease }) => lease);
    const hasPrincipals = batch.some(({ owner }) => owner.principal !== ANONYMOUS);
    const principals = hasPrincipals ? batch.map(({ owner }) => owner.principal) : undefined;
    const deadline = performance.now() + limits.keepAliveDeadlineMs;
    // Not canceled when a stream closes, because other streams share the batch.
    const onOutcome: OutcomeCallback = (error, outcome) => {
      this.pending -= batch.length;
      if (outcome?.result.kind === 'leaseKeepAlive') this.complete(batch, outcome, outcome.result.ttlsMs);
      else for (const { owner } of batch) owner.fail(error ?? errorOf(outcome));
    };
    this.replica.submit({ kind: 'leaseKeepAlive', ids, principals }, '', deadline, onOutcome, this.queue);
  }

  private complete(batch: readonly Renewal[], { revision }: Outcome, ttlsMs: readonly number[]): void {
    for (const [i, renewal] of batch.entries()) renewal.owner.onRenewed(renewal, ttlsMs[i] ?? 0, revision);
  }
}

/** One KeepAlive stream. Responses are sent in request order, regardless of batching. */
export class KeepAliveStream<Req> implements BidiHandler<Req>, RenewalOwner<Req> {
  private pending: Renewal<Req>[] = [];
  private halfClosed = false;
  private closed = false;
  private paused = false;
  /** False while the client is not reading responses (backpressure). */
  private writable = true;
  /** When the latest run of overlapping requests began, and how long after the previous run. */
  private startedAt: number | undefined;
  private quietMs = 0;

  constructor(
    private readonly messages: KeepAliveMessages<Req>,
    private readonly batcher: KeepAliveBatcher,
    private readonly call: MessageStream &
      Input & { readonly caller: { readonly principal: Principal; readonly audit?: CallAudit | undefined } },
    /** A task that is canceled when the stream ends. */
    private readonly companion?: Running,
  ) {
    call.onDrain(() => {
      this.writable = true;
      this.flush();
    });
  }

  get principal(): Principal {
    return this.call.caller.principal;
  }

  onMessage(request: Req): void {
    if (this.closed) return;
    const renewal: Renewal<Req> = { lease: this.messages.leaseOf(request), request, owner: this, response: undefined };
    if (this.pending.length === 0) {
      const now = performance.now();
      this.quietMs = now - (this.startedAt ?? now);
      this.startedAt = now;
    }
    this.pending.push(renewal);
    this.batcher.add(renewal, this.quietMs);
    this.applyBackpressure();
  }

  onHalfClose(): void {
    this.halfClosed = true;
    this.flush();
  }

  onRenewed(renewal: Renewal<Req>, ttlMs: number, revision: Revision): void {
    if (ttlMs === NOT_ALLOWED)
      this.call.caller.audit?.onDeniedRenewal(renewal.lease, this.messages.denial !== undefined);
    if (ttlMs === NOT_ALLOWED && this.messages.denial) this.end(this.messages.denial);
    renewal.response = this.messages.encodeResponse(renewal.lease, Math.max(0, ttlMs), revision, renewal.request);
    this.flush();
  }

  /** Sends the responses that are ready, in order. */
  private flush(): void {
    if (this.closed) return;
    let sent = 0;
    for (const { response } of this.pending) {
      if (!response || !this.writable) break;
      this.writable = this.call.write(response);
      sent++;
    }
    if (sent > 0) this.pending.splice(0, sent);
    if (this.halfClosed && this.pending.length === 0) this.end();
    else this.applyBackpressure();
  }

  fail(error: QuorateError): void {
    this.end(error);
  }

  cancel(): void {
    this.closed = true;
    this.pending = [];
    this.companion?.cancel();
  }

  private end(error?: QuorateError): void {
    if (this.closed) return;
    this.cancel();
    this.call.end(error);
  }

  /** Backpressure: pauses input while too many renewals are pending or the client is not reading responses. */
  private applyBackpressure(): void {
    const shouldPause =
      !this.writable || this.pending.length >= (this.batcher.isBacklogged ? 1 : limits.keepAlivesPerStream);
    if (shouldPause === this.paused) return;
    this.paused = shouldPause;
    if (shouldPause) this.call.pause();
    else this.call.resume();
  }
}

function errorOf(outcome: Outcome | undefined): QuorateError {
  const result = present(outcome, 'a command has either an error or an outcome').result;
  assert(result.kind === 'error', `unexpected ${result.kind} result for a keep-alive command`);
  return asError(result);
}
