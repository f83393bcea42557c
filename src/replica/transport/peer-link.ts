import type { Socket } from 'node:net';
import { present } from '../../base/assert.js';
import { ExponentialDelay } from '../../base/async/backoff.js';
import type { MemberId } from '../../base/ids.js';
import type { Log } from '../../base/log.js';
import type { Random } from '../../base/random.js';
import { type Address, parseAddress } from '../../base/settings/address.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import type { CallEnd } from '../../net/grpc/call-headers.js';
import { ClientStream } from '../../net/grpc/client-stream.js';
import { ABORTED, FAILED_PRECONDITION, UNAUTHENTICATED, UNIMPLEMENTED } from '../../net/grpc/status.js';
import type { PeerTls } from '../../net/tls/member-tls.js';
import { peerService as service } from '../../wire/proto/gen/internal.js';
import { sessionOptions } from './channel.js';
import { CommitNotices } from './commit-notices.js';
import { dial } from './dial.js';
import {
  type Handshake,
  handshakeMetadata,
  hasDuplicateFlag,
  hasRemovedFlag,
  hasSupersededFlag,
  loadingCause,
  parseLastRun,
  parsePeerStatus,
  parseRejection,
  type RejectionDetails,
  tooOldMessage,
} from './handshake.js';
import { historyText } from './history.js';
import { Outbox } from './outbox.js';
import { encrypt } from './peer-tls.js';
import { PeerTraffic } from './peer-traffic.js';
import type { ProcessRun } from './runs.js';
import type { PeerAddress, PeerMessage, PeerStatus } from './transport.js';

const DIAL_TIMEOUT_MS = 1_000;
const HANDSHAKE_TIMEOUT_MS = 3_000;
const FIRST_DELAY_MS = 50;
/**
 * The first reconnect delay after a stream breaks. It is short because a dying process may still accept a connection or
 * two before its port closes.
 */
const FIRST_DELAY_AFTER_LOSS_MS = 2;
const MAX_DELAY_MS = 1_000;
/** The status codes with which a peer rejects a stream. */
const rejectionCodes: ReadonlySet<number> = new Set([ABORTED, FAILED_PRECONDITION, UNAUTHENTICATED]);

export interface LinkEvents {
  onConnected(peer: MemberId, status: PeerStatus): void;
  /** Called once when the stream breaks, and again with `refused` if the peer's process is later found to be gone. */
  onDisconnected(peer: MemberId, refused: boolean): void;
  onRemoved?(): void;
  /** Called each time a member of a cluster with the same name rejects the handshake. */
  onRefused(refusal: RejectionDetails): void;
  /** Called if the peer was restored from a backup, and this member has the data of another era. */
  onSuperseded?(): void;
  /**
   * Called when the peer first accepts this member's handshake. Returns false to abandon the connection.
   * @param seen the peer's record of this member's previous incarnation, used to detect an outdated data directory
   */
  onFirstAccepted(seen: ProcessRun | undefined): boolean;
  /** Called if the peer is already connected to another process with this member's ID. */
  onDuplicate(message: string): void;
}

/**
 * Keeps the outbound stream to one peer open, reconnecting with exponential backoff. A peer announces its address when
 * it connects to this member. If its configured address fails, the announced one is tried too, so a peer that has moved
 * is found whichever side learns of the move first.
 */
export class PeerLink {
  readonly traffic = new PeerTraffic();
  readonly notices = new CommitNotices((message) => {
    if (this.outbox) this.outbox.send(message);
    else this.traffic.sendFailures++;
  });
  private stopped = false;
  private call: ClientStream | undefined;
  private outbox: Outbox | undefined;
  private peerStatus: PeerStatus | undefined;
  private cancelDial: (() => void) | undefined;
  private retryTimer: NodeJS.Timeout | undefined;
  private handshakeTimer: NodeJS.Timeout | undefined;
  private readonly delay = new ExponentialDelay(FIRST_DELAY_MS, MAX_DELAY_MS);
  /**
   * Tracks what onDisconnected has reported since the stream broke: nothing yet (`untold`), the disconnect (`told`), or
   * that the peer is down (`gone`).
   */
  private loss: 'none' | 'untold' | 'told' | 'gone' = 'none';
  /** True if the last attempt to connect found nothing listening, or a member that is still loading its data. */
  isRefused = false;
  /** True once the first attempt to connect has ended, in any way. */
  wasTried = false;
  /**
   * Why the peer rejected the last handshake. If the peer had data, this stays while it is unreachable, because its
   * cluster still exists.
   */
  refusal: RejectionDetails | undefined;
  /** This member's history, as the peer knows it from the current stream. */
  private toldHistory = '';
  private readonly throttledLog: ThrottledLog;
  /** The address of the open stream, or of the next attempt. */
  private currentAddress: string;
  /** The address that the peer announced, which may differ from the configured one. */
  private announcedAddress: string | undefined;

  constructor(
    private peer: PeerAddress,
    private readonly handshake: () => Handshake,
    private readonly events: LinkEvents,
    private readonly random: Random,
    private readonly log: Log,
    private readonly tls?: PeerTls,
  ) {
    this.throttledLog = new ThrottledLog(log);
    this.currentAddress = peer.address;
  }

  get name(): string {
    return this.peer.name;
  }

  /** The peer's name, or undefined if it is not known. */
  get knownName(): string | undefined {
    return this.peer.isNameless ? undefined : this.peer.name;
  }

  /** The address of the open stream, or of the next attempt. */
  get address(): string {
    return this.currentAddress;
  }

  get connected(): boolean {
    return this.outbox !== undefined;
  }

  /** The peer's status from the handshake. Undefined if not connected. */
  get status(): PeerStatus | undefined {
    return this.connected ? this.peerStatus : undefined;
  }

  /** The peer's status from the last handshake that it accepted, even if it has gone down since. */
  get lastStatus(): PeerStatus | undefined {
    return this.peerStatus;
  }

  /** The message is dropped unless the stream is open. */
  send(message: PeerMessage): void {
    this.notices.send(message);
  }

  /** Writes the queued messages to the socket. */
  flush(isUrgent: boolean): void {
    if (isUrgent) this.notices.release();
    this.outbox?.flush();
  }

  /** Sends this member's history if it has changed, ahead of any message that depends on it. */
  tellHistory(): void {
    if (!this.status) return;
    const { from, to, history } = this.handshake();
    const text = historyText(history);
    if (text === this.toldHistory) return;
    this.toldHistory = text;
    this.send({ kind: 'history', from, to, token: 0, isResponse: false, data: Buffer.from(text) });
  }

  /** Disconnects if the peer does not support the cluster's new feature level. */
  dropOlder(level: number): void {
    const { status } = this;
    if (status && status.maxLevel < level) this.disconnectOlder(status.maxLevel, level);
  }

  /** Updates the peer's configured address. An open stream is kept. */
  moveTo(peer: PeerAddress): void {
    const moved = peer.address !== this.peer.address;
    this.peer = peer;
    if (!moved || this.connected || this.stopped) return;
    this.cancelDial?.();
    this.cancelDial = undefined;
    this.closeStream();
    this.currentAddress = peer.address;
    this.delay.reset();
    this.connect();
  }

  /** Starts over with a new handshake. */
  reconnect(): void {
    if (this.connected) this.loss = 'untold';
    this.closeStream();
    this.delay.reset();
    this.connect();
  }

  /** Called when the peer connects to this member. `address` is the one it announced, and may be empty. */
  onCall(address: string): void {
    if (address !== this.announcedAddress && parseAddress(address)) {
      this.announcedAddress = address;
      if (!this.call && !this.cancelDial) this.currentAddress = address;
    }
    this.connect();
  }

  /** Connects now, skipping any remaining backoff. */
  connect(): void {
    if (this.stopped || this.call || this.cancelDial) return;
    clearTimeout(this.retryTimer);
    const address: Address = present(parseAddress(this.currentAddress), `${this.currentAddress} is a peer address`);
    this.cancelDial = dial(address, DIAL_TIMEOUT_MS, (result) => {
      this.cancelDial = undefined;
      // An accepted connection says nothing until the handshake has ended.
      if (typeof result === 'string') this.isRefused = result === 'refused';
      this.reportDisconnect(result === 'refused');
      if (result === 'unresolved') this.warnUnreachable('dns', 'its host name does not resolve');
      if (typeof result === 'string' && this.refusal?.status?.bootstrapped === false) this.refusal = undefined;
      if (typeof result === 'string') this.retryLater();
      else if (this.tls) this.encrypt(result, this.tls);
      else this.open(result);
    });
  }

  private warnUnreachable(cause: string, reason: string, kind?: string): void {
    const fields = { peer: this.peer.name, address: this.currentAddress };
    this.throttledLog.warn(cause, fields, `cannot connect to ${fields.peer} at ${fields.address}: ${reason}`, kind);
  }

  private encrypt(socket: Socket, tls: PeerTls): void {
    this.cancelDial = encrypt(socket, this.knownName, tls, HANDSHAKE_TIMEOUT_MS, (result) => {
      this.cancelDial = undefined;
      if (!(result instanceof Error)) {
        this.throttledLog.reset('tls');
        this.open(result);
        return;
      }
      this.isRefused = false;
      this.warnUnreachable('tls', result.message, String(result.cause));
      this.retryLater();
    });
  }

  stop(): void {
    this.stopped = true;
    this.notices.stop();
    clearTimeout(this.retryTimer);
    this.cancelDial?.();
    this.closeStream();
  }

  private open(socket: Socket): void {
    const { path } = service.exchange;
    const handshake = this.handshake();
    const metadata = handshakeMetadata(handshake);
    this.toldHistory = historyText(handshake.history);
    const call = new ClientStream(
      socket,
      { ...sessionOptions(this.log), path, authority: this.currentAddress, metadata },
      {
        onAccepted: (metadata) => this.onAccepted(call, parsePeerStatus(metadata), parseLastRun(metadata)),
        onSent: () => this.outbox?.flush(),
        onEnded: (end) => this.onEnded(end),
        onRoundTrip: (ms) => this.traffic.roundTrips.record(ms),
      },
    );
    this.call = call;
    this.handshakeTimer = setTimeout(() => this.onEnded(undefined), HANDSHAKE_TIMEOUT_MS);
  }

  private onAccepted(call: ClientStream, status: PeerStatus, seen: ProcessRun | undefined): void {
    clearTimeout(this.handshakeTimer);
    this.isRefused = false;
    if (!this.peerStatus && !this.events.onFirstAccepted(seen)) return;
    const { level } = this.handshake();
    if (status.maxLevel < level) {
      this.disconnectOlder(status.maxLevel, level);
      return;
    }
    this.peerStatus = status;
    this.wasTried = true;
    this.refusal = undefined;
    this.loss = 'none';
    this.throttledLog.reset('refused');
    this.throttledLog.reset('older');
    this.outbox = new Outbox(call, (message, reason) => this.onDropped(message, reason), this.traffic);
    this.log.debug({ peer: this.peer.name, address: this.currentAddress }, `connected to ${this.peer.name}`);
    this.tellHistory();
    this.events.onConnected(this.peer.id, status);
  }

  private onDropped({ kind }: PeerMessage, reason: string): void {
    const { name } = this.peer;
    this.traffic.sendFailures++;
    this.throttledLog.warn('dropped', { peer: name, kind }, `dropped a message to ${name}: it ${reason}`);
  }

  /** @param end undefined if the handshake timed out */
  private onEnded(end: CallEnd | undefined): void {
    const wasOpen = this.connected;
    this.closeStream();
    if (wasOpen) {
      const fields = { peer: this.peer.name, reason: end?.details };
      this.log.debug(fields, `lost the stream to ${this.peer.name}`);
      this.loss = 'untold';
      this.delay.reset(FIRST_DELAY_AFTER_LOSS_MS);
    }
    const refusal = end && parseRejection(end.metadata);
    this.isRefused = refusal?.cause === loadingCause;
    if (refusal) {
      this.refusal = refusal;
      this.events.onRefused(refusal);
    }
    if (end && hasRemovedFlag(end.metadata)) this.events.onRemoved?.();
    if (end && hasSupersededFlag(end.metadata)) this.events.onSuperseded?.();
    if (end && hasDuplicateFlag(end.metadata)) this.events.onDuplicate(end.details);
    const isOtherPort = end?.code === UNIMPLEMENTED;
    const isRejected = end !== undefined && (isOtherPort || rejectionCodes.has(end.code));
    if (isRejected) {
      const fields = { peer: this.peer.name, address: this.currentAddress };
      const reason = isOtherPort
        ? "this is not a peer port; check that it is not the member's client address"
        : end.details;
      this.throttledLog.warn(
        'refused',
        fields,
        `${this.peer.name} at ${this.currentAddress} rejected the connection: ${reason}`,
        String(end.code),
      );
      this.delay.reset(MAX_DELAY_MS);
    }
    if (wasOpen && !isRejected) {
      this.connect();
    } else {
      this.reportDisconnect(this.isRefused);
      this.retryLater();
    }
  }

  /** Disconnects from a peer that is too old, but keeps retrying in case it is upgraded. */
  private disconnectOlder(maxLevel: number, level: number): void {
    const { name } = this.peer;
    this.throttledLog.warn(
      'older',
      { peer: name, address: this.currentAddress },
      `disconnecting from ${name}: ${tooOldMessage(name, maxLevel, level)}`,
    );
    if (this.connected) this.loss = 'untold';
    this.closeStream();
    this.delay.reset(MAX_DELAY_MS);
    this.reportDisconnect(false);
    this.retryLater();
  }

  private reportDisconnect(refused: boolean): void {
    const known = this.loss;
    if (known === 'none' || known === 'gone' || (known === 'told' && !refused)) return;
    this.loss = refused ? 'gone' : 'told';
    this.events.onDisconnected(this.peer.id, refused);
  }

  /** Exponential backoff up to one second, with jitter so that members do not retry in lockstep. */
  private retryLater(): void {
    this.wasTried = true;
    if (this.stopped) return;
    this.currentAddress =
      this.currentAddress === this.peer.address ? (this.announcedAddress ?? this.currentAddress) : this.peer.address;
    const delay = this.delay.next() * (0.5 + this.random() / 2);
    this.retryTimer = setTimeout(() => this.connect(), delay);
  }

  private closeStream(): void {
    clearTimeout(this.handshakeTimer);
    this.outbox?.close();
    this.outbox = undefined;
    this.call?.cancel();
    this.call = undefined;
  }
}
