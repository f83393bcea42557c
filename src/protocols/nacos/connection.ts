import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:net';
import { limits } from '../../base/limits.js';
import type { StreamCall } from '../../net/grpc/call.js';
import { type Origin, originOf } from '../../server/auth/origin.js';
import type { Caller } from '../../server/call/caller.js';
import type { Calls } from '../../server/call/calls.js';
import type { OpenCall } from '../../server/call/open-calls.js';
import { HeldWatches } from '../../server/usage/held-watches.js';
import { encodePayload } from './payload.js';

/**
 * How a connection ended.
 * - `ended`: the client closed it in order. Java also does so when it moves to another member.
 * - `broken`: it was cut, or the client stopped responding.
 * - `dismissed`: this member closed it, and the client is presumably alive and reconnecting.
 */
export type Ending = 'ended' | 'broken' | 'dismissed';

/** State that lives as long as a connection, such as its listeners or registrations. */
export interface Attachment {
  onClose(ending: Ending): void;
  /** Called when permissions may have changed, or a token may have expired. */
  checkPermissions?(): void;
  /** Called once a second. */
  onTick?(): void;
}

/** The attributes that a client reports when it opens its stream. */
export interface Setup {
  readonly clientVersion: string;
  /** The address that the client reports, or else that of its socket. */
  readonly clientIp: string;
  /** `unknown` unless the user has set it. */
  readonly appName: string;
  readonly labels: ReadonlyMap<string, string>;
}

export interface Push {
  readonly type: string;
  /** Called each time the push is sent. */
  body(): object;
  onAcknowledged?(): void;
}

interface PendingPush {
  push: Push;
  /** Undefined until the push has been sent. */
  id: string | undefined;
  sentAtTick: number;
  /** The newest push with the same key, which waits for this one's acknowledgement. */
  next: Push | undefined;
}

/** Delay before the socket is closed, in which the last responses are written. */
const lingerMs = 20;

/**
 * One TCP connection to the gRPC port. It is the client's session, because requests carry no session id. Time is counted
 * in ticks of one shared timer, so a stalled member does not take its clients for dead.
 */
export class NacosConnection implements OpenCall {
  readonly id = randomUUID();
  readonly path = '/nacos/ConnectionSetupRequest';
  readonly endsAtStop = true;
  readonly caller: { readonly origin: Origin; isAnonymous: boolean; expiresAtMs?: number };
  /** The connection's listeners and subscriptions, by the keys of their pushes. */
  readonly watches = new HeldWatches();
  callIndex = 0;
  setup: Setup;
  isClosed = false;
  private stream: StreamCall | undefined;
  private readonly attachments: Attachment[] = [];
  private readonly pushes = new Map<string, PendingPush>();
  private readonly keysById = new Map<string, string>();
  private readonly awaitingSetup = new Set<() => void>();
  /** The caller whose credential expires first, among those whose streams must end with it. */
  private expiring: Caller | undefined;
  private firstWithSession: Caller | undefined;
  private lastId = 0;
  private ticks = 0;
  private heardAtTick = 0;
  private requestsInFlight = 0;
  private retainedBytes = 0;

  constructor(
    private readonly calls: Calls,
    readonly socket: Socket,
  ) {
    const origin = originOf(socket);
    this.caller = { origin, isAnonymous: false };
    this.setup = { clientVersion: '', clientIp: origin.address, appName: 'unknown', labels: new Map() };
  }

  get isSetUp(): boolean {
    return this.stream !== undefined && !this.isClosed;
  }

  /** For how long the client has sent nothing, to the nearest tick. */
  get silentMs(): number {
    return (this.ticks - this.heardAtTick) * limits.nacosTickMs;
  }

  open(stream: StreamCall, setup: Setup): void {
    this.stream = stream;
    this.setup = setup;
    this.calls.open.add(this);
    for (const resume of this.awaitingSetup) resume();
  }

  /** Resolves after the setup, or after a timeout. Clients that do not wait for an acknowledgement may overtake it. */
  waitForSetup(): Promise<void> {
    return new Promise((resolve) => {
      const resume = (): void => {
        clearTimeout(timer);
        this.awaitingSetup.delete(resume);
        resolve();
      };
      const timer = setTimeout(resume, limits.nacosSetupWaitMs).unref();
      this.awaitingSetup.add(resume);
    });
  }

  /** If the connection has already closed, the attachment is closed as `dismissed` at once. */
  attach(attachment: Attachment): void {
    if (this.isClosed) attachment.onClose('dismissed');
    else this.attachments.push(attachment);
  }

  /**
   * Charges heap to `limits.watchMemory` until release(), or until the connection closes.
   * @throws QuorateError OVERLOADED
   */
  retain(bytes: number): void {
    if (this.isClosed) return;
    this.calls.budgets.calls.accountOf(this.socket).reserve(bytes);
    this.retainedBytes += bytes;
  }

  release(bytes: number): void {
    const released = Math.min(bytes, this.retainedBytes);
    this.retainedBytes -= released;
    this.calls.budgets.calls.accountOf(this.socket).release(released);
  }

  /** Sends a request that gets no reply. */
  send(type: string, body: object): void {
    // Rust's client cannot read a request without `headers`, nor Hyperf one without `module`.
    if (!this.isClosed) this.stream?.send(encodePayload(type, { headers: {}, ...body, module: moduleOf(type) }));
  }

  /**
   * Sends a request, and repeats it until the client replies. At most one push per key is in flight, and only the
   * newest one waits behind it.
   */
  push(key: string, push: Push): void {
    if (this.isClosed) return;
    const pending = this.pushes.get(key);
    if (pending?.id !== undefined) {
      pending.next = push;
      return;
    }
    const added = { push, id: undefined, sentAtTick: 0, next: undefined };
    this.pushes.set(key, added);
    this.transmit(key, added);
  }

  cancelPush(key: string): void {
    this.keysById.delete(this.pushes.get(key)?.id ?? '');
    this.pushes.delete(key);
  }

  /** Matches by id alone: Go and Python reply with the wrong type, and Go with `success: false`. */
  onReply(id: string): void {
    const key = this.keysById.get(id);
    const pending = key === undefined ? undefined : this.pushes.get(key);
    if (key === undefined || !pending) return;
    this.cancelPush(key);
    if (pending.next) this.push(key, pending.next);
    pending.push.onAcknowledged?.();
  }

  onHeard(): void {
    this.heardAtTick = this.ticks;
  }

  onRequestStart(): void {
    this.requestsInFlight++;
    this.onHeard();
  }

  onRequestEnd(): void {
    if (--this.requestsInFlight === 0 && this.isClosed) this.closeSocket();
  }

  onTick(): void {
    this.ticks++;
    const { silentMs } = this;
    if (silentMs > limits.nacosSilenceMs + limits.nacosDetectionMs) {
      this.close('broken');
      return;
    }
    if (silentMs > limits.nacosSilenceMs && !this.pushes.has(''))
      this.push('', { type: 'ClientDetectionRequest', body: () => ({}) });
    for (const [key, pending] of this.pushes) {
      const isOverdue = (this.ticks - pending.sentAtTick) * limits.nacosTickMs > limits.nacosPushRetryMs;
      if (pending.id === undefined || isOverdue) this.transmit(key, pending);
    }
    for (const attachment of this.attachments) attachment.onTick?.();
  }

  onCaller(caller: Caller): void {
    this.caller.isAnonymous = caller.isAnonymous;
    if (caller.session) this.firstWithSession ??= caller;
    const { expiresAtMs } = caller;
    if (expiresAtMs === undefined || expiresAtMs >= (this.caller.expiresAtMs ?? Infinity)) return;
    this.expiring = caller;
    this.caller.expiresAtMs = expiresAtMs;
  }

  /** Registrations and subscriptions keep only a principal, so the whole connection ends with a JWT or a signing key. */
  checkPermissions(): void {
    if (this.expiring?.hasEnded && this.expiring.machine.auth.enabled) this.close('dismissed');
    if (this.firstWithSession?.hasRotatedKey && this.firstWithSession.machine.auth.enabled) this.close('dismissed');
    for (const attachment of this.attachments) attachment.checkPermissions?.();
  }

  stop(): void {
    this.close('dismissed');
  }

  /**
   * Closes the TCP connection once the requests in flight have their responses. Nothing else makes every client
   * reconnect, register and listen again.
   */
  close(ending: Ending): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.calls.open.delete(this);
    this.pushes.clear();
    this.keysById.clear();
    for (const attachment of this.attachments.splice(0))
      this.calls.requests.attempt(this.path, () => attachment.onClose(ending));
    this.release(this.retainedBytes);
    this.watches.close();
    if (this.requestsInFlight === 0) this.closeSocket();
  }

  private closeSocket(): void {
    if (!this.socket.destroyed) setTimeout(() => this.socket.destroy(), lingerMs).unref();
  }

  /** Backpressure: while the client is not reading, a push waits for a later tick. */
  private transmit(key: string, pending: PendingPush): void {
    if (!this.stream || this.stream.queuedBytes >= limits.watchQueueBytes) return;
    pending.id ??= String(++this.lastId);
    pending.sentAtTick = this.ticks;
    this.keysById.set(pending.id, key);
    this.send(pending.push.type, { ...pending.push.body(), requestId: pending.id });
  }
}

/** Returns the part of Nacos that sends this type of request. */
function moduleOf(type: string): string {
  if (type.startsWith('Config')) return 'config';
  return type === 'NotifySubscriberRequest' || type.startsWith('Naming') ? 'naming' : 'internal';
}
