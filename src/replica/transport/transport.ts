/**
 * The peer transport interface. `grpc.ts` implements it for production and `test/support/memory-transport.ts` for
 * tests; one test suite runs against both.
 */
import type { MemberId, Term } from '../../base/ids.js';
import type { RaftMessage, SnapshotMeta } from '../../core/raft/types.js';
import type { ClusterHistory } from './history.js';

/** Encoded commands that a member forwards to the leader. */
export interface ForwardMessage {
  readonly kind: 'forward';
  readonly from: MemberId;
  readonly to: MemberId;
  readonly incarnation: number;
  readonly firstSequence: number;
  readonly commands: readonly Uint8Array[];
}
/** A membership change request to the leader, or its response. */
export interface ChangeMessage {
  readonly kind: 'change';
  readonly from: MemberId;
  readonly to: MemberId;
  /** Chosen by the requester and echoed in the response. */
  readonly token: number;
  readonly isResponse: boolean;
  readonly data: Uint8Array;
}
/** A query for the progress of a service's subscribers, or its response. */
export interface SubscribersMessage {
  readonly kind: 'subscribers';
  readonly from: MemberId;
  readonly to: MemberId;
  /** Chosen by the requester and echoed in the response. */
  readonly token: number;
  readonly isResponse: boolean;
  readonly data: Uint8Array;
}
/** A query for a peer's wall clock, or its response. */
export interface ClockMessage extends Omit<ChangeMessage, 'kind'> {
  readonly kind: 'clock';
}
/** A member's free disk space and fitness. It has no response, and its token is unused. */
export interface StatusReportMessage extends Omit<ChangeMessage, 'kind'> {
  readonly kind: 'statusReport';
}
/**
 * Reports that the sender is overloaded, and has no response. If `isResponse` is set, it reports only a backlog
 * (monitor/listen-backlogs.ts): the token is the longest wait in milliseconds, or 0 at the end.
 */
export interface OverloadMessage extends Omit<ChangeMessage, 'kind'> {
  readonly kind: 'overload';
}
/** The sender's history, if it has changed since the handshake. It has no response, and its token is unused. */
export interface HistoryMessage extends Omit<ChangeMessage, 'kind'> {
  readonly kind: 'history';
}
/** The leader's query for a member's data hashes, or its response. */
export interface HashCheckMessage {
  readonly kind: 'hashCheck';
  readonly from: MemberId;
  readonly to: MemberId;
  /** Chosen by the leader and echoed in the response. */
  readonly token: number;
  readonly isResponse: boolean;
  readonly data: Uint8Array;
}
/** A query for data that only one member has, or its response. */
export interface PeerQueryMessage extends Omit<SubscribersMessage, 'kind'> {
  readonly kind: 'peerQuery';
}

/** The request/response messages between members that are not part of Raft. */
export type QueryMessage =
  | ChangeMessage
  | ClockMessage
  | StatusReportMessage
  | OverloadMessage
  | HistoryMessage
  | SubscribersMessage
  | HashCheckMessage
  | PeerQueryMessage;
export type PeerMessage = RaftMessage | ForwardMessage | QueryMessage;

/** The status that a member reports in the peer handshake. */
export interface PeerStatus {
  /** True if the member's Raft log is not empty. */
  readonly bootstrapped: boolean;
  /** True if the member has lost data and not recovered yet. It does not vote or count toward a quorum. */
  readonly recovering: boolean;
  /** Undefined if the member has no log and no leader. */
  readonly history?: ClusterHistory | undefined;
  /** The highest feature level that the member's version supports (base/levels.ts). */
  readonly maxLevel: number;
  /** The feature level required to open the member's data directory. */
  readonly format: number;
  /** The member's memory quota (replica/monitor/quota.ts). */
  readonly quota?: number | undefined;
}

export interface PeerAddress {
  readonly id: MemberId;
  readonly name: string;
  /** True if the peer's name is unknown and `name` is a placeholder. */
  readonly isNameless?: boolean;
  /** "host:port" */
  readonly address: string;
}

export interface IncomingSnapshot {
  readonly from: MemberId;
  readonly term: Term;
  readonly meta: SnapshotMeta;
  readonly chunks: AsyncIterable<Uint8Array>;
  /** The SHA-256 (hex) that the sender announced. Available once `chunks` has ended. */
  sha256(): string;
}

export interface TransportHandlers {
  onMessage(message: PeerMessage): void;
  /**
   * Called when part of a large message arrives. The peer is alive, although its heartbeats are queued behind the
   * message.
   */
  onSending?(peer: MemberId): void;
  /** Called when the outbound stream to the peer opens. Messages queued earlier may have been lost. */
  onConnected(peer: MemberId, status: PeerStatus): void;
  /**
   * Called when the outbound stream to the peer breaks. `refused` means that the peer is known to be down: reconnecting
   * was refused, or it was told of its removal. If that is learned later, the handler is called again with true.
   */
  onDisconnected(peer: MemberId, refused: boolean): void;
  /** Called when a peer reports that this member was removed from the cluster. */
  onRemoved?(): void;
  /** Called when a peer has committed a history other than the one that this member's uncommitted log began. */
  onOtherHistory?(): void;
  /** Called when an empty member without peers has waited in vain for callers, and may bootstrap. */
  onAlone?(): void;
  /** Resolves to true once the Raft snapshot is installed, or to false if it is rejected. */
  onSnapshot(snapshot: IncomingSnapshot): Promise<boolean>;
}

export interface Transport {
  /** Binds the peer port and starts connecting. @throws FatalError if the port is in use */
  start(handlers: TransportHandlers): Promise<void>;
  /**
   * Queues a message. The messages of one event loop turn, or up to flush(), are sent as one envelope. Order is
   * preserved within a connection. Messages to a disconnected peer, or beyond the queue limit, are dropped.
   */
  send(message: PeerMessage): void;
  /**
   * Synchronously writes the queued messages to the sockets, as far as flow control allows, so that they travel while
   * the caller continues.
   * @param isUrgent also sends the commit notices that are being delayed (commit-notices.ts)
   */
  flush(isUrgent?: boolean): void;
  /**
   * Streams a Raft snapshot with backpressure. Resolves to true once the peer has installed it, or to false if the peer
   * rejected it or the stream broke. Rejects only with an error from `chunks` or `sha256`, which is called after the
   * last chunk.
   * @param signal cancels the transfer, which then resolves to false
   */
  sendSnapshot(
    to: MemberId,
    term: Term,
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    sha256: () => Promise<string>,
    signal?: AbortSignal,
  ): Promise<boolean>;
  /**
   * Sets the list of peers and closes the streams of any other member. Members in `removed` are told of their removal
   * whenever they connect.
   *
   * An unknown member with a non-empty log is accepted as a peer when it connects, because it may be the leader that
   * this member needs to learn the membership from. An open stream survives an address change. The next stream goes to
   * the new address, or to the address that the peer announces if the new one fails.
   */
  setPeers(peers: readonly PeerAddress[], removed: readonly MemberId[]): void;
  /**
   * Sets the cluster's feature level. Streams to and from members that do not support it are closed and rejected. The
   * level decreases only if the entry that raised it is lost in a leader change.
   */
  setLevel(level: number): void;
  /** Tells the connected peers this member's new history, and closes the streams from those that have another. */
  onHistoryChanged?(): void;
  /** Lets the peers without data know that this member has begun to recover, which proves that a cluster exists. */
  onRecovering?(): void;
  /** Returns false while a peer reports a cluster that this member must not duplicate, or may still do so. */
  mayBootstrap?(): boolean;
  /** Returns a message that names the peers that this empty member waits for, if there are any. */
  bootstrapWait?(): string | undefined;
  /** Returns the peer's status from the handshake, or undefined if it is not connected. */
  statusOf(peer: MemberId): PeerStatus | undefined;
  /** Returns true if the peer refuses connections. Unlike onDisconnected, this covers one that was never connected. */
  isRefusing?(peer: MemberId): boolean;
  isConnected(peer: MemberId): boolean;
  stop(): Promise<void>;
}
