/** Accepts the streams that other members open to this member. */

import { TLSSocket } from 'node:tls';
import { present } from '../../base/assert.js';
import { asBuffer } from '../../base/bytes.js';
import type { ClusterId, MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { parseAddress } from '../../base/settings/address.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import { errorMessage } from '../../base/thrown.js';
import type { Connections } from '../../net/connections/connections.js';
import type { RequestStreamHandler, StreamCall } from '../../net/grpc/call.js';
import { GrpcServer } from '../../net/grpc/server.js';
import { ABORTED, FAILED_PRECONDITION, OK, UNAVAILABLE, UNIMPLEMENTED } from '../../net/grpc/status.js';
import type { PeerTls } from '../../net/tls/member-tls.js';
import { PortSecurity } from '../../net/tls/port-security.js';
import { DecodeError } from '../../wire/proto/decode-error.js';
import { peerService as service } from '../../wire/proto/gen/internal.js';
import { sessionOptions } from './channel.js';
import {
  duplicateMetadata,
  type Handshake,
  type HandshakeRejection,
  lastRunMetadata,
  loadingMetadata,
  parseHandshake,
  peerPortMessage,
  rejectionMetadata,
  rejectionOf,
  removedMetadata,
  statusMetadata,
  supersededMetadata,
  tooOldMessage,
} from './handshake.js';
import { type ClusterHistory, isCommitted, mayExchange, parseHistory } from './history.js';
import { IncomingRecords } from './incoming-records.js';
import { decodeEnvelope } from './messages.js';
import { PeerPort } from './peer-port.js';
import { peerPortTls } from './peer-tls.js';
import { countChunks, type PeerTraffic } from './peer-traffic.js';
import type { RestoreFence } from './restore-fence.js';
import { PeerRuns } from './runs.js';
import { incomingSnapshot } from './snapshot-stream.js';
import type { Summary } from './summary.js';
import type { PeerMessage, PeerStatus, TransportHandlers } from './transport.js';

/** This member. */
export interface LocalMember {
  readonly id: MemberId;
  readonly name: string;
  readonly peerAddress: string;
  /** The listen address, if it differs from `peerAddress`. */
  readonly boundAddress?: string;
  /** Suggested to clients that connect to the peer port by mistake. */
  readonly clientAddress?: string;
}

export interface PeerServerOptions {
  readonly self: LocalMember;
  readonly clusterId: ClusterId;
  readonly restore: RestoreFence;
  /** A live view of the other members. */
  readonly peerNames: ReadonlyMap<MemberId, string>;
  readonly removed: ReadonlySet<MemberId>;
  readonly peerStatus: () => PeerStatus;
  readonly summary: () => Summary | undefined;
  /** Returns the committed history that this member's own connection to the peer has found, if any. */
  readonly historyAt: (peer: MemberId) => ClusterHistory | undefined;
  /** Called when a caller is rejected for having another cluster's data. */
  readonly onOtherCluster: (caller: Handshake) => void;
  /** Returns the cluster's current feature level. */
  readonly level: () => number;
  readonly log: Log;
  readonly connections: Connections;
  readonly tls: PeerTls | undefined;
  /** Called for every caller from a cluster with the same name, even if it is then rejected. */
  readonly onHandshake: (caller: Handshake) => void;
  /** Called when a peer opens its stream, which shows that it is up. */
  readonly onCaller: (caller: Handshake) => void;
  /**
   * Called when an unlisted member of this cluster connects. Returns whether to accept it as a peer. `name` comes from
   * its certificate.
   */
  readonly onUnknown: (caller: Handshake, name: string | undefined) => boolean;
  /** Called when a peer forwards writes. */
  readonly onForward: (peer: MemberId) => void;
  /** True for a peer that is known only from its own handshake. */
  readonly isGuest: (peer: MemberId) => boolean;
  readonly trafficOf: (peer: MemberId) => PeerTraffic;
}

interface Incoming extends Handshake {
  /** The sender updates it on the stream. */
  history?: ClusterHistory | undefined;
  readonly traffic: PeerTraffic;
  /** @param code with UNAVAILABLE, the peer calls again at once */
  close(reason: string, code?: number): void;
}

const noReply = Buffer.alloc(0);
/** A peer needs one stream, plus one per Raft snapshot transfer. */
const streamsPerConnection = 16;
/** Smaller messages are copied, because a view would keep the larger socket buffer alive. */
const smallBytes = 4 * 1024;
/** Discards the messages of a rejected call. */
const ignoreRequests: RequestStreamHandler = { onMessage() {}, onEnd() {} };

export class PeerServer {
  private readonly server: GrpcServer;
  private readonly port: PeerPort;
  private readonly throttledLog: ThrottledLog;
  /** The member names in each connection's certificate. */
  private readonly certified = new WeakMap<object, readonly string[]>();
  /** The single open Exchange stream from each peer. */
  private readonly incoming = new Map<MemberId, Incoming>();
  private readonly runs = new PeerRuns();
  private stopped = false;
  private listening: Promise<void> | undefined;
  /** Undefined while the member loads its data. */
  private startedWith: TransportHandlers | undefined;

  constructor(private readonly options: PeerServerOptions) {
    this.throttledLog = new ThrottledLog(options.log);
    const { tls, log } = options;
    const security = new PortSecurity({ port: 'peer', tls: tls && peerPortTls(tls), log });
    this.port = new PeerPort(options.connections, (accepted, slot) =>
      security.accept(accepted, (socket) =>
        this.server.accept(socket, (connection) => {
          if (tls && socket instanceof TLSSocket)
            this.certified.set(socket, tls.names.in(socket.getPeerX509Certificate()?.subjectAltName));
          return slot.activate(connection);
        }),
      ),
    );
    this.server = new GrpcServer({
      ...sessionOptions(options.log),
      messageBytes: limits.peerMessageBytes,
      streams: streamsPerConnection,
    });
    this.server.register(service.exchange.path, { kind: 'bidi', onCall: (call) => this.onExchange(call) });
    this.server.register(service.installSnapshot.path, {
      kind: 'bidi',
      onCall: (call) => this.onInstallSnapshot(call),
    });
    this.server.registerFallback({ kind: 'bidi', onCall: (call) => this.onClientCall(call) });
  }

  /**
   * Opens the port. Until start(), every caller is told that this member has data and is loading it.
   * @throws FatalError PORT
   */
  listen(): Promise<void> {
    const { peerAddress, boundAddress = peerAddress } = this.options.self;
    this.listening ??= this.port.listen(present(parseAddress(boundAddress), `${boundAddress} is a peer address`));
    return this.listening;
  }

  /** @throws FatalError PORT */
  start(handlers: TransportHandlers): Promise<void> {
    this.startedWith = handlers;
    return this.listen();
  }

  private get handlers(): TransportHandlers {
    return present(this.startedWith, 'no stream is accepted before the start');
  }

  /** Closes the port and every stream at once. */
  async stop(): Promise<void> {
    this.stopped = true;
    this.server.destroy();
    await this.port.close();
  }

  /** Closes the stream from a former peer. If it was removed, it is told so when it reconnects. */
  drop(peer: MemberId): void {
    this.incoming.get(peer)?.close('no longer a peer');
  }

  dropAll(reason: string): void {
    for (const { close } of [...this.incoming.values()]) close(reason);
  }

  /** Makes the peers that have no history call again, so that they get this member's current status. */
  dropEmpty(): void {
    for (const [from, stream] of this.incoming) {
      if (stream.history || stream.bootstrapped) continue;
      this.incoming.delete(from);
      stream.close('this member has begun to recover', UNAVAILABLE);
    }
  }

  /** Closes the streams from peers that do not support the cluster's new feature level. */
  dropOlder(level: number): void {
    for (const [from, { maxLevel, close }] of this.incoming)
      if (maxLevel < level) close(tooOldMessage(this.nameOf(from), maxLevel, level));
  }

  /** Closes the streams from peers of another history. The handshake rejects them when they call again. */
  dropOtherHistories(): void {
    const own = this.options.peerStatus().history;
    for (const [from, stream] of this.incoming) {
      if (mayExchange(stream.history, own ?? this.options.historyAt(from))) continue;
      this.incoming.delete(from);
      stream.close('the members have different histories', UNAVAILABLE);
    }
  }

  /** Handles a client that connected to the peer port by mistake. */
  private onClientCall(call: StreamCall): RequestStreamHandler {
    const { clientAddress } = this.options.self;
    const elsewhere = clientAddress === undefined ? '' : `; clients connect to ${clientAddress}`;
    call.end({ code: UNIMPLEMENTED, details: `${peerPortMessage}${elsewhere}` });
    return ignoreRequests;
  }

  private onExchange(call: StreamCall): RequestStreamHandler {
    const handshake = this.accept(call);
    if (!handshake) return ignoreRequests;
    const { from, incarnation, address } = handshake;
    const older = this.incoming.get(from);
    const isSecond = older && older.incarnation !== incarnation && older.address !== address;
    // A member with data stops only for a duplicate that is known to share its history.
    const isUnproven = isSecond && isCommitted(handshake.history) && !isCommitted(older.history);
    if (older && (isUnproven || !mayExchange(older.history, handshake.history))) {
      call.end({ code: UNAVAILABLE, details: 'another member is connected under the same name' });
      return ignoreRequests;
    }
    if (isSecond) {
      const peer = this.nameOf(from);
      const message = `${peer} is already running at ${older.address}, and a second ${peer} was started at ${address}: give the second one its own name and an empty data directory, and let it join. To move ${peer}, stop it first`;
      this.reject(call, 'duplicate', { peer }, message, duplicateMetadata);
      return ignoreRequests;
    }
    if (older && older.incarnation > incarnation) {
      const message = 'a newer incarnation of this member is already connected';
      this.reject(call, 'incarnation', { peer: this.nameOf(from) }, message);
      return ignoreRequests;
    }
    older?.close('replaced by a newer stream from the same member');
    const close = (details: string, code: number = ABORTED) => call.end({ code, details });
    const stream: Incoming = { ...handshake, traffic: this.options.trafficOf(from), close };
    this.incoming.set(from, stream);
    const onClose = (): void => {
      if (this.incoming.get(from) === stream) this.incoming.delete(from);
    };
    call.onClose({ onClose });
    this.runs.onCall(from, handshake);
    const lastRun = lastRunMetadata(this.runs.before(from, incarnation));
    call.accept({ ...statusMetadata(this.options.peerStatus()), ...lastRun });
    this.options.onCaller(handshake);
    return {
      onMessage: (bytes) => this.onEnvelope(bytes, from, stream),
      onPart: () => this.handlers.onSending?.(from),
      onEnd: () => respond(call, noReply),
    };
  }

  private onEnvelope(bytes: Buffer, from: MemberId, stream: Incoming): void {
    if (this.stopped) return;
    stream.traffic.receivedBytes += bytes.length;
    for (const message of this.decode(retainable(bytes), from, stream)) {
      if (this.incoming.get(from) !== stream) return;
      if (message.kind === 'history') {
        stream.history = parseHistory(asBuffer(message.data).toString('latin1'));
        this.dropOtherHistories();
        continue;
      }
      this.runs.onMessage(message, stream);
      if (message.kind === 'forward') this.options.onForward(from);
      // Ignore forwarded writes and membership changes from a peer that is not in this member's membership. They are
      // meant for the leader, which would know every member.
      const isForLeader = message.kind === 'forward' || message.kind === 'change';
      if (!isForLeader || !this.options.isGuest(from)) this.handlers.onMessage(message);
    }
  }

  /** Decodes an envelope. If it is malformed, closes the stream and returns no messages. */
  private decode(bytes: Buffer, from: MemberId, stream: Incoming): readonly PeerMessage[] {
    try {
      return decodeEnvelope(bytes, from, this.options.self.id);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      const peer = this.nameOf(from);
      this.throttledLog.warn('garbled', { peer, error: error.message }, `${peer} sent a malformed message envelope`);
      stream.traffic.receiveFailures++;
      stream.close(`malformed envelope: ${error.message}`);
      return [];
    }
  }

  private onInstallSnapshot(call: StreamCall): RequestStreamHandler {
    const handshake = this.accept(call);
    if (!handshake) return ignoreRequests;
    const records = new IncomingRecords(call);
    const traffic = this.options.trafficOf(handshake.from);
    void this.install(records, handshake.from, traffic).then(
      (installed) => respond(call, service.installSnapshot.response.encode({ installed })),
      (error: unknown) => {
        traffic.receiveFailures++;
        const reason = errorMessage(error);
        const peer = this.nameOf(handshake.from);
        if (!this.stopped) this.options.log.warn({ peer, error: reason }, `snapshot from ${peer} failed: ${reason}`);
        call.end({ code: ABORTED, details: reason });
      },
    );
    return records;
  }

  private async install(records: IncomingRecords, from: MemberId, traffic: PeerTraffic): Promise<boolean> {
    const snapshot = await incomingSnapshot(records, from);
    if (!snapshot) throw new DecodeError('a snapshot must begin with a start record');
    const chunks = countChunks(snapshot.chunks, (bytes) => {
      traffic.receivedBytes += bytes;
    });
    return this.handlers.onSnapshot({ ...snapshot, chunks });
  }

  /** Validates the handshake and returns it, or rejects the call and returns undefined. */
  private accept(call: StreamCall): Handshake | undefined {
    const { self, clusterId, restore, peerNames, removed, onUnknown, level, peerStatus } = this.options;
    const handshake = parseHandshake(call.metadata);
    if (!this.startedWith) {
      const metadata = handshake?.clusterId === clusterId ? loadingMetadata : {};
      call.end({ code: UNAVAILABLE, details: 'this member is loading its data', metadata });
      return undefined;
    }
    const certified = this.certified.get(call.socket);
    const status = peerStatus();
    const rejection = rejectionOf(handshake, {
      clusterId,
      restoreId: handshake && restore.idFor(handshake),
      history: status.history,
      expected: handshake && this.options.historyAt(handshake.from),
      id: self.id,
      isCertified: (id) => certified === undefined || certified.includes(peerNames.get(id) ?? certified[0] ?? ''),
      level: level(),
      maxLevel: status.maxLevel,
      isPeer: (id) => peerNames.has(id) || (handshake !== undefined && onUnknown(handshake, certified?.[0])),
      isRemoved: (id) => removed.has(id),
      nameOf: (id) => this.nameOf(id),
    });
    const isRelated = handshake && rejection?.cause !== 'cluster' && rejection?.cause !== 'certificate';
    if (isRelated) this.options.onHandshake(handshake);
    if (handshake && !rejection && !this.stopped) {
      restore.onAccepted(handshake);
      return handshake;
    }
    if (!rejection) call.end({ code: UNAVAILABLE, details: 'stopping' });
    else if (isRelated) this.refuse(call, handshake, rejection);
    else this.reject(call, rejection.cause, { caller: call.caller }, rejection.message);
    return undefined;
  }

  /** Rejects a member of a cluster with the same name, and tells it this member's state. */
  private refuse(call: StreamCall, caller: Handshake, { cause, message }: HandshakeRejection): void {
    const { peerStatus, summary, restore, onOtherCluster } = this.options;
    const metadata = rejectionMetadata({ cause, status: peerStatus(), summary: summary() });
    if (cause === 'undecided') call.end({ code: UNAVAILABLE, details: message, metadata });
    else if (cause === 'removed') {
      call.end({ code: FAILED_PRECONDITION, details: message, metadata: { ...metadata, ...removedMetadata } });
      this.handlers.onDisconnected(caller.from, true);
    } else {
      const flag = cause === 'restore' && restore.id !== undefined ? supersededMetadata : {};
      this.reject(call, cause, { caller: call.caller }, message, { ...metadata, ...flag });
      if (cause === 'restore' || cause === 'history') onOtherCluster(caller);
    }
  }

  private reject(
    call: StreamCall,
    cause: string,
    fields: Record<string, unknown>,
    message: string,
    metadata = {},
  ): void {
    this.throttledLog.warn(cause, fields, `rejected a peer connection: ${message}`);
    call.end({ code: FAILED_PRECONDITION, details: message, metadata });
  }

  private nameOf(id: MemberId): string {
    const { self, peerNames } = this.options;
    return id === self.id ? self.name : (peerNames.get(id) ?? id.toString(16));
  }
}

function respond(call: StreamCall, message: Buffer): void {
  call.send(message);
  call.end({ code: OK, details: '' });
}

/**
 * Copies the bytes unless they fill most of their buffer. Raft keeps views of them for as long as the entries are in
 * memory, which would otherwise keep the whole socket chunk alive.
 */
function retainable(bytes: Buffer): Buffer {
  return bytes.length < smallBytes || bytes.buffer.byteLength > 2 * bytes.length ? Buffer.from(bytes) : bytes;
}
