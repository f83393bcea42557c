/**
 * A transport whose new connections must first respond to an anonymous probe, because another process may have taken the
 * address since the last one. A learned address gets nothing else until it has shown the client's cluster. One that is
 * reached in plain text (plain-text.ts) gets no credentials until it has shown that it does not require TLS.
 */
import { setLongTimeout } from '../../base/async/timers.js';
import { plainTextRejection } from '../../base/errors.js';
import { localStatus, type SentMetadata } from '../../net/grpc/call-headers.js';
import { CANCELLED, DEADLINE_EXCEEDED, INTERNAL, UNAVAILABLE } from '../../net/grpc/status.js';
import { authService, clusterService } from '../../wire/proto/gen/quorate.js';
import type { Method } from '../../wire/proto/schema.js';
import { type CallFailure, failureOf } from '../errors.js';
import { DeferredStream } from './deferred-stream.js';
import { identify } from './identify.js';
import { clusterOf, type KnownCluster, otherClusterText, type Verdict } from './known-cluster.js';
import type { Cancellable, DuplexStream, ResponseStream, Transport, UnaryCall } from './transport.js';

export interface Verifier {
  readonly cluster: KnownCluster;
  onVerdict(verdict: Verdict, shown: string): void;
}

/** @param isUnknown true if a member has responded that cannot tell its lineage */
type Waiter = (failure: CallFailure | undefined, isUnknown: boolean) => void;

interface Probe {
  readonly waiters: Set<Waiter>;
  readonly call: Cancellable;
}

const authPaths = new Set(Object.values(authService).map(({ path }) => path));

export class VerifiedTransport implements Transport {
  private shown: { readonly connection: unknown; readonly cluster: string } | undefined;
  /** The probes in flight, for calls that are pinned and for those that are not. */
  private readonly probes = new Map<boolean, Probe>();

  constructor(
    private readonly inner: Transport,
    /** True if the connections use no TLS, and may leave this host. */
    private readonly isExposed: boolean,
    /** Undefined for a configured address. */
    private readonly verifier?: Verifier,
  ) {}

  get connection(): unknown {
    return this.inner.connection;
  }

  get receivingAt(): number {
    return this.inner.receivingAt;
  }

  unary<Res extends object>(
    method: Method<object, object, object, Res>,
    request: Buffer,
    metadata: SentMetadata,
    deadline: number,
    done: (failure: CallFailure | null, response?: Res) => void,
    isPinned = false,
  ): UnaryCall {
    const send = () => this.inner.unary(method, request, metadata, deadline, done, isPinned);
    if (this.maySend(method, metadata)) return send();
    const giveUp = (failure: CallFailure): void => {
      call = undefined;
      timer?.cancel();
      wait.cancel();
      queueMicrotask(() => done(failure));
    };
    const wait = this.verify(isPinned, (failure, isUnknown) => {
      timer?.cancel();
      // Operators must be able to see a member that has lost its data.
      if (failure && !(isUnknown && isPinned && method.path === clusterService.status.path)) giveUp(failure);
      else call = send();
    });
    const timer = Number.isFinite(deadline)
      ? setLongTimeout(() => giveUp(unsent(DEADLINE_EXCEEDED, 'no response')), deadline - Date.now())
      : undefined;
    const cancel = () => giveUp(unsent(CANCELLED, 'the call was canceled'));
    let call: UnaryCall | undefined = { isArriving: false, cancel };
    return {
      get isArriving() {
        return call?.isArriving ?? false;
      },
      cancel: () => call?.cancel(),
    };
  }

  serverStream<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    request: Req,
    metadata: SentMetadata,
    isPinned?: boolean,
  ): ResponseStream<Res> {
    const open = () => this.inner.serverStream(method, request, metadata, isPinned);
    return this.maySend(method, metadata) ? open() : this.deferred(open, isPinned);
  }

  duplexStream<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    metadata: SentMetadata,
  ): DuplexStream<Req, Res> {
    const open = () => this.inner.duplexStream(method, metadata);
    return this.maySend(method, metadata) ? open() : this.deferred<Req, Res>(open);
  }

  /** Probes the address without a call. */
  check(timeoutMs: number): void {
    const wait = this.verify(false, () => timer.cancel());
    const timer = setLongTimeout(wait.cancel, timeoutMs).unref();
  }

  disconnect(): void {
    this.inner.disconnect();
  }

  close(): void {
    for (const { call } of [...this.probes.values()]) call.cancel();
    this.inner.close();
  }

  /** Undefined if any cluster will do. */
  private get judge(): Verifier | undefined {
    return this.verifier?.cluster.isEmpty ? undefined : this.verifier;
  }

  private maySend({ path }: { readonly path: string }, metadata: SentMetadata): boolean {
    const { shown, judge } = this;
    if (!judge && !(this.isExposed && hasCredentials(path, metadata))) return true;
    if (shown?.connection === undefined || shown.connection !== this.inner.connection) return false;
    return !judge || judge.cluster.verdictOn(shown.cluster) === 'same';
  }

  private deferred<Req, Res>(open: () => ResponseStream<Res>, isPinned = false): DeferredStream<Req, Res> {
    const stream = new DeferredStream<Req, Res>();
    stream.waitFor(this.verify(isPinned, (failure) => (failure ? stream.fail(failure) : stream.start(open()))));
    return stream;
  }

  private verify(isPinned: boolean, waiter: Waiter): Cancellable {
    const probe = this.probes.get(isPinned) ?? this.startProbe(isPinned);
    probe.waiters.add(waiter);
    return {
      cancel: () => {
        if (!probe.waiters.delete(waiter) || probe.waiters.size > 0 || this.probes.get(isPinned) !== probe) return;
        this.probes.delete(isPinned);
        probe.call.cancel();
      },
    };
  }

  private startProbe(isPinned: boolean): Probe {
    const { inner } = this;
    const waiters = new Set<Waiter>();
    const finish: Waiter = (failure, isUnknown) => {
      for (const waiter of waiters) waiter(failure, isUnknown);
    };
    const call = identify(inner, { deadline: Number.POSITIVE_INFINITY, isPinned }, (failure, header) => {
      if (this.probes.get(isPinned)?.waiters !== waiters) return;
      this.probes.delete(isPinned);
      const { judge } = this;
      if (failure && (judge || !showsPlainText(failure))) {
        const { code, details, metadata } = failure;
        const { reason } = failureOf(failure, '').error;
        const isUnknown = reason === 'MEMBER_STARTING' || reason === 'MEMBER_DIFFERS';
        // Whatever a learned address says, a call that is not pinned continues on another member.
        finish(
          isPinned || !judge ? { code, details, metadata, isUnsent: true } : unsent(UNAVAILABLE, details),
          isUnknown,
        );
        return;
      }
      const cluster = header ? clusterOf(header) : '';
      const verdict = judge?.cluster.verdictOn(cluster) ?? 'same';
      this.shown = { connection: inner.connection, cluster };
      judge?.onVerdict(verdict, cluster);
      if (verdict === 'same') finish(undefined, false);
      else if (verdict === 'other') finish(unsent(UNAVAILABLE, otherClusterText), false);
      else finish(unsent(UNAVAILABLE, "the member does not have the cluster's data"), true);
    });
    const probe = { waiters, call };
    this.probes.set(isPinned, probe);
    return probe;
  }
}

/** The requests of AuthService may hold a password or a JWT, except for the probe's. */
function hasCredentials(path: string, metadata: SentMetadata): boolean {
  return 'authorization' in metadata || (path !== authService.logout.path && authPaths.has(path));
}

/** Whether a probe's failure is a response, and not the rejection of plain text. Transports report INTERNAL too. */
function showsPlainText(failure: CallFailure): boolean {
  const { reason } = failureOf(failure, '').error;
  const mayBeLocal = reason === 'UNREACHABLE' || (reason === 'UNKNOWN' && failure.code === INTERNAL);
  return !mayBeLocal && !failure.details.includes(plainTextRejection);
}

function unsent(code: number, details: string): CallFailure {
  return { ...localStatus(code, details), isUnsent: true };
}
