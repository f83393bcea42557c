import type { Socket } from 'node:net';
import type { Reservation } from '../../base/collections/buffer-budget.js';
import { QuorateError } from '../../base/errors.js';
import type { Key } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { requestBuffersFull, responseBuffersFull } from '../../base/quotas/limit-errors.js';
import { type EventType, ZnodeCode } from '../../core/model/znode.js';
import { OPEN_ACL, Permission, permits } from '../../core/model/znode-acl.js';
import { Frames } from '../../foreign/zookeeper/frames.js';
import { JuteError, type JuteReader } from '../../foreign/zookeeper/reader.js';
import { EVENT_XID } from '../../foreign/zookeeper/records.js';
import { JuteWriter } from '../../foreign/zookeeper/writer.js';
import type { ActiveConnection, Slot } from '../../net/connections/connections.js';
import { steppedAsideError } from '../../replica/errors.js';
import { type Origin, originOf } from '../../server/auth/origin.js';
import type { OpenCall } from '../../server/call/open-calls.js';
import type { Client, Shared } from './context.js';
import { Credentials } from './credentials.js';
import { catchUp, type Handshake, openSession, readHandshake, writeHandshakeResponse } from './handshake.js';
import { callPath, sees } from './permissions.js';
import { type Link, Pipeline } from './pipeline.js';
import type { Session } from './session.js';
import { Traffic } from './traffic.js';
import { Watcher } from './watches.js';

const handshakeBytes = 256;
/**
 * Backpressure threshold. Requests are not processed while this much output is unsent, and the socket is not read while
 * this much input is queued.
 */
const windowBytes = 256 * 1024;
/** Time slice after which a connection yields to the others. */
const sliceMs = 5;
const SYNC_CONNECTED = 3;

/** A ZooKeeper client connection. It manages reading, writing, backpressure and closing of the socket. */
export class Connection implements Link, OpenCall, ActiveConnection {
  readonly path = callPath;
  readonly endsAtStop = true;
  readonly origin: Origin;
  callIndex = 0;
  readonly traffic: Traffic;
  readonly openedAt = performance.now();
  private readonly frames = new Frames();
  private readonly out = new JuteWriter();
  private readonly input: Reservation;
  private readonly output: Reservation;
  private client: Client | undefined;
  private pipeline: Pipeline | undefined;
  private isSuspended = false;
  private isScheduled = false;
  /** True if the buffered output contains a reply that the client is waiting for, not just watch events. */
  private owesReply = false;
  /** True once the connection is closing and accepts no more requests. */
  private isFinishing = false;

  constructor(
    private readonly shared: Shared,
    readonly socket: Socket,
    private readonly slot: Slot,
    private readonly mayImport: boolean,
  ) {
    this.origin = originOf(socket);
    this.traffic = new Traffic(shared.traffic);
    const { requests, streams } = shared.calls.budgets;
    this.input = requests.reserve(() => this.fail(requestBuffersFull(requests.maxBytes)));
    this.output = streams.reserve(() => this.fail(responseBuffersFull(streams.maxBytes)));
    shared.calls.open.add(this);
    socket.setNoDelay();
    socket.on('data', (chunk: Buffer) => this.onData(chunk));
    socket.on('drain', () => {
      this.output.noteProgress();
      this.run();
    });
    socket.on('close', () => this.onClose());
  }

  get caller(): OpenCall['caller'] {
    return this.client?.credentials.caller ?? { origin: this.origin, isAnonymous: true };
  }

  get session(): Session | undefined {
    return this.client?.session;
  }

  get watcher(): Watcher | undefined {
    return this.client?.watcher;
  }

  get outstanding(): number {
    return this.pipeline?.outstanding ?? 0;
  }

  /**
   * Whether backpressure applies. Watch events that are held until the session is renewed do not count: the renewal
   * may need a request from the client, so the socket must still be read.
   */
  private get isFull(): boolean {
    return this.socket.writableLength >= windowBytes || (this.owesReply && this.out.length >= windowBytes);
  }

  onData(chunk: Buffer): void {
    if (this.isFinishing) return;
    this.frames.add(chunk);
    this.pipeline?.onInput();
    this.run();
  }

  /**
   * Called periodically to close the connection if its session has stalled or expired, or its handshake has timed out.
   */
  check(now: number): void {
    const { session } = this;
    if (this.shared.calls.replica.hasSteppedAside()) this.fail(steppedAsideError());
    else if (session?.isStalled(now))
      this.fail(new QuorateError('NO_QUORUM', 'could not renew the session: no quorum'));
    else if (session?.isAbandoned(now)) {
      // If this fails, the session has moved to another connection, or its lease will expire.
      session.end().catch(() => {});
      this.evict();
    } else if (session ? session.isLost(now) : now - this.openedAt > limits.firstBytesMs) this.evict();
  }

  checkPermissions(): void {
    this.client?.credentials.refresh();
    if (this.client?.credentials.areOutdated) this.finish();
    else if (!this.socket.destroyed) this.restoreWatches();
  }

  private restoreWatches(): void {
    try {
      this.client?.watcher.onPermissionsChanged();
    } catch (thrown) {
      this.fail(thrown);
    }
  }

  /** Closes the connection gracefully. A write in flight still gets its reply. */
  stop(): void {
    this.finish();
  }

  /**
   * Returns the time used to choose a connection to evict at the connection limit. Returns undefined, which prevents
   * eviction, unless the connection has a session that is not replicated to the cluster.
   */
  idleSince(): number | undefined {
    return this.client?.session.isLocal ? this.openedAt : undefined;
  }

  evict(): void {
    this.socket.destroy();
  }

  nextMessage(): JuteReader | undefined {
    const message = this.client
      ? this.frames.next(this.client.limits.zookeeperRequestBytes, 'limits.zookeeperRequest')
      : this.frames.next(handshakeBytes);
    if (!message) return undefined;
    this.input.noteProgress();
    this.traffic.onReceived();
    return message;
  }

  suspend(): void {
    this.isSuspended = true;
  }

  resume(step: () => void): void {
    if (this.socket.destroyed) return;
    this.isSuspended = false;
    this.owesReply = true;
    try {
      step();
      this.schedule();
    } catch (thrown) {
      this.fail(thrown);
    }
  }

  after<T>(promise: Promise<T>, step?: (value: T) => void): void {
    this.suspend();
    promise.then((value) => this.resume(() => step?.(value)), this.fail);
  }

  finish(): void {
    this.isFinishing = true;
    this.schedule();
  }

  /**
   * Defers processing until the current apply batch is done, so that all its events and replies go out in one write.
   */
  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    process.nextTick(this.run);
  }

  private readonly run = (): void => {
    this.isScheduled = false;
    if (!this.socket.writable) return;
    try {
      const isStarved = this.takeRequests();
      this.flush();
      this.chargeBuffers();
      if (isStarved || this.frames.bufferedBytes < windowBytes) this.socket.resume();
      else this.socket.pause();
    } catch (thrown) {
      this.fail(thrown);
    }
  };

  private chargeBuffers(): void {
    const { socket, input } = this;
    if (socket.destroyed) return;
    // Charge the socket's write buffer to the memory budget only under backpressure. Without backpressure the buffer is
    // small, and no 'drain' event would come to release the charge.
    this.output.resize(this.out.length + (socket.writableNeedDrain ? socket.writableLength : 0));
    if (!input.resize(this.frames.bufferedBytes)) input.onEvicted();
  }

  /** Processes queued requests. Returns true if it stopped because it needs more input. */
  private takeRequests(): boolean {
    const startedAt = performance.now();
    for (let now = startedAt; !this.isSuspended && !this.isFinishing; now = performance.now()) {
      if (this.isFull) this.flush();
      if (this.isFull || this.socket.destroyed) break;
      if (now - startedAt > sliceMs) this.after(new Promise(setImmediate));
      else if (this.pipeline ? this.pipeline.step(now) : this.takeHandshake()) this.renew(now);
      else return true;
    }
    return false;
  }

  private renew(now: number): void {
    this.owesReply = true;
    this.client?.session.touch(now)?.then(this.run, this.fail);
  }

  private flush(): void {
    const { out, socket, session } = this;
    const now = performance.now();
    if (session?.isLost(now)) {
      this.evict();
      return;
    }
    // Events wait in one buffer until the socket drains. Node's overhead for a write is many times an event's size.
    if (socket.writableNeedDrain && !this.owesReply && !this.isFinishing) return;
    if (out.length > 0 && (!session || (this.owesReply ? session.maySendReply(now) : session.maySendEvents(now)))) {
      socket.write(out.take());
      session?.onSent(now);
    }
    if (out.length === 0) this.owesReply = false;
    // If a reply is still unsent, the session's last renewal is too old to allow sending, for example after a leader
    // election. Renew the session first.
    if (this.owesReply) this.renew(now);
    else if (this.isFinishing && !this.isSuspended) socket.destroySoon();
    else if (out.length > 0) session?.extend(now)?.then(this.run, this.fail);
  }

  private takeHandshake(): boolean {
    const message = this.nextMessage();
    if (!message) return false;
    const handshake = readHandshake(message);
    this.shared.calls.checkServing(callPath);
    if (!this.slot.activate(this)) throw new QuorateError('OVERLOADED', this.slot.rejection());
    this.after(catchUp(this.shared), () => this.open(handshake));
    return true;
  }

  private open(handshake: Handshake): void {
    const { shared, out, mayImport, traffic } = this;
    const credentials = new Credentials(shared.calls, this.socket);
    this.after(openSession(shared, handshake, credentials.caller), (session) => {
      writeHandshakeResponse(out, handshake, session);
      traffic.onSent();
      if (!session) return this.finish();
      const memory = shared.calls.budgets.calls.accountOf(this.socket);
      const watcher = new Watcher(shared.watches, memory, credentials, this.sendEvent);
      this.client = { credentials, session, out, mayImport, watcher, traffic, limits: shared.calls.limits };
      this.pipeline = new Pipeline(shared, this.client, this);
      this.checkPermissions();
    });
  }

  private readonly sendEvent = (type: EventType, path: Key, acl = OPEN_ACL): void => {
    if (!this.client || this.socket.destroyed) return;
    const { caller, identities } = this.client.credentials;
    if (!sees(caller, path) || !permits(acl, Permission.read, identities)) return;
    this.out.begin().int(EVENT_XID).long(-1).int(ZnodeCode.ok).int(type).int(SYNC_CONNECTED).path(path).end();
    this.traffic.onSent();
    if (this.out.length + this.socket.writableLength <= 2 * this.client.limits.zookeeperReplyBytes) this.schedule();
    else this.fail(new QuorateError('OVERLOADED', 'the client is not reading its watch events'));
  };

  /** Closes the connection and logs the reason, because the protocol has no way to report it to the client. */
  readonly fail = (thrown: unknown): void => {
    const { calls, throttledLog } = this.shared;
    const error = thrown instanceof JuteError ? thrown : calls.errorOf(thrown, callPath);
    if (!this.socket.destroyed && !calls.stopping) {
      const cause = error instanceof QuorateError ? error.reason : error.name;
      const message = `closed a ZooKeeper client connection: ${error.message}`;
      throttledLog.warn(cause, { caller: this.origin.address }, message);
    }
    this.evict();
  };

  private onClose(): void {
    this.shared.calls.open.delete(this);
    this.input.release();
    this.output.release();
    this.pipeline?.cancel();
    this.client?.watcher.clear();
  }
}
