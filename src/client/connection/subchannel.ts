/**
 * One connection to an endpoint, and its anonymous probe. Another process may take an address at any time, so a new
 * connection may have to answer the probe before it gets calls. The probe also shows whether responses are queued.
 */
import { localStatus, type SentMetadata } from '../../net/grpc/call-headers.js';
import { CANCELLED } from '../../net/grpc/status.js';
import { authService, type ResponseHeader } from '../../wire/proto/gen/quorate.js';
import type { Method } from '../../wire/proto/schema.js';
import type { CallFailure } from '../errors.js';
import { DeferredStream } from './deferred-stream.js';
import type { Cancellable, DuplexStream, ResponseStream, Transport, UnaryCall } from './transport.js';
import type { Call, ProbeResult, Verification } from './verification.js';

interface Probe {
  readonly waiters: Set<(result: ProbeResult) => void>;
  readonly call: Cancellable;
  readonly sentAt: number;
  readonly bytesRead: number;
}

/** A response that takes this long may be queued behind a large one. */
export const lateMs = 200;
/** A copy of a larger request would compete with the original. */
export const smallBytes = 16 * 1024;
/** A probe is queued if it has waited this long, while this much arrived ahead of it. */
const queuedMs = 100;
const queuedBytes = 4 * 1024;
/** Between two samples, more than this is not just heartbeats. */
const downloadBytes = 1_024;
const never = Number.NEGATIVE_INFINITY;

export class Subchannel {
  /** All times are by performance.now(). Bytes are dated to the previous sample, so a frozen member gains no time. */
  receivedAt = never;
  /** When bytes last arrived ahead of a queued probe. */
  congestedAt = never;
  /** When the newest answered probe was sent. Any response that the member had by then has begun to arrive. */
  clearedAt = never;
  private sampled = { at: never, bytesRead: 0 };
  private lastProbe: { readonly connection: unknown; readonly result: ProbeResult } | undefined;
  /** The probes in flight, for calls that are pinned and for those that are not. */
  private readonly probes = new Map<boolean, Probe>();

  constructor(
    private readonly transport: Transport,
    private readonly verification: Verification,
    private readonly onProbed: (result: ProbeResult, sentAt: number) => void,
  ) {}

  /** When the probe in flight was sent. */
  get probedAt(): number | undefined {
    return this.probes.get(false)?.sentAt;
  }

  get isConnected(): boolean {
    return this.transport.connection !== undefined;
  }

  /** The result of the last probe on the open connection. */
  get result(): ProbeResult | undefined {
    return this.isConnected && this.lastProbe?.connection === this.transport.connection
      ? this.lastProbe?.result
      : undefined;
  }

  /** Call this repeatedly while a response is late. If data is arriving, a probe finds out whether it holds up others. */
  observe(): void {
    if (this.sample() >= downloadBytes && this.probedAt === undefined) this.probe();
  }

  unary<Res extends object>(
    method: Method<object, object, object, Res>,
    request: Buffer,
    metadata: SentMetadata,
    deadline: number,
    done: (failure: CallFailure | null, response?: Res) => void,
    isPinned = false,
  ): UnaryCall {
    const send = () => this.transport.unary(method, request, metadata, deadline, done, isPinned);
    let call: UnaryCall | undefined;
    const held = this.hold({ path: method.path, metadata, isPinned }, (failure) => {
      if (failure) done(failure);
      else call = send();
    });
    if (!held) return send();
    return {
      get isHeld() {
        return !call;
      },
      get isArriving() {
        return call?.isArriving ?? false;
      },
      cancel: () => (call ?? held).cancel(),
    };
  }

  serverStream<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    request: Req,
    metadata: SentMetadata,
    isPinned?: boolean,
  ): ResponseStream<Res> {
    const open = () => this.transport.serverStream(method, request, metadata, isPinned);
    return this.defer({ path: method.path, metadata, isPinned }, open) ?? open();
  }

  duplexStream<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    metadata: SentMetadata,
  ): DuplexStream<Req, Res> {
    const open = () => this.transport.duplexStream(method, metadata);
    return this.defer({ path: method.path, metadata }, open) ?? open();
  }

  /** Sends a probe, or joins the one in flight. It is canceled once nobody waits for it. */
  probe(done: (result: ProbeResult) => void = ignore, isPinned = false): Cancellable {
    const probe = this.probes.get(isPinned) ?? this.send(isPinned);
    probe.waiters.add(done);
    const cancel = (): void => {
      if (!probe.waiters.delete(done) || probe.waiters.size > 0 || this.probes.get(isPinned) !== probe) return;
      this.probes.delete(isPinned);
      probe.call.cancel();
    };
    return { cancel };
  }

  /** Gives up a probe that no call waits for. */
  stopProbing(): void {
    if (this.probedAt !== undefined) this.probe().cancel();
  }

  /** Makes the next call open a new connection. Calls that have been sent continue on theirs. */
  disconnect(): void {
    this.stopProbing();
    if (this.probes.size === 0) this.transport.disconnect();
  }

  close(): void {
    const probes = [...this.probes.values()];
    this.probes.clear();
    for (const { call, waiters } of probes) {
      call.cancel();
      for (const waiter of waiters) waiter({ failure: localStatus(CANCELLED, 'the client was closed') });
    }
    this.transport.close();
  }

  private defer<Req, Res>(call: Call, open: () => ResponseStream<Res>): DeferredStream<Req, Res> | undefined {
    const held = this.hold(call, (failure) => (failure ? stream?.fail(failure) : stream?.start(open())));
    const stream = held && new DeferredStream<Req, Res>(held);
    return stream;
  }

  /** Returns undefined if the call may be sent at once. */
  private hold(call: Call, then: (failure: CallFailure | undefined) => void): Cancellable | undefined {
    const { verification } = this;
    if (!verification.appliesTo(call)) return undefined;
    const { result } = this;
    if (result && !verification.rejectionOf(result)) return undefined;
    return this.probe((probed) => then(verification.rejectionOf(probed, call)), call.isPinned);
  }

  /** A Logout without a session changes nothing. It is the one RPC that returns a header to anyone, without a quorum. */
  private send(isPinned: boolean): Probe {
    const onEnd = (failure: CallFailure | null, response?: { header: ResponseHeader | null }): void => {
      if (this.probes.get(isPinned) !== probe) return;
      this.sample();
      this.probes.delete(isPinned);
      const result = { failure: failure ?? undefined, header: response?.header ?? undefined };
      this.lastProbe = { connection: this.transport.connection, result };
      this.clearedAt = probe.sentAt;
      this.onProbed(result, probe.sentAt);
      for (const waiter of probe.waiters) waiter(result);
    };
    const { transport } = this;
    const call = transport.unary(authService.logout, Buffer.alloc(0), {}, Number.POSITIVE_INFINITY, onEnd, isPinned);
    const probe: Probe = { waiters: new Set(), call, sentAt: performance.now(), bytesRead: transport.bytesRead };
    this.probes.set(isPinned, probe);
    return probe;
  }

  /** Returns the bytes that have arrived since the previous sample, if that was recent. */
  private sample(): number {
    const { sampled: previous } = this;
    const [at, { bytesRead }, probe] = [performance.now(), this.transport, this.probes.get(false)];
    this.sampled = { at, bytesRead };
    if (bytesRead === previous.bytesRead) return 0;
    this.receivedAt = previous.at;
    if (probe && at - probe.sentAt >= queuedMs && bytesRead - probe.bytesRead >= queuedBytes)
      this.congestedAt = previous.at;
    return at - previous.at < 20 * queuedMs ? bytesRead - previous.bytesRead : 0;
  }
}

function ignore(): void {}
