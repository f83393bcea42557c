/** Limits on connections, messages and HTTP. */
import { KiB, MiB } from './units.js';

export const networkLimits = {
  /** Maximum message size on the client port and on the peer port. */
  clientMessageBytes: 4 * MiB,
  peerMessageBytes: 16 * MiB,
  /**
   * Flow control window per stream. The peer window is large so that the receiver's event loop does not throttle large
   * appends.
   */
  clientWindowBytes: 1 * MiB,
  peerWindowBytes: 8 * MiB,
  /** The window of the CLI's backup download, which has nothing queued behind it. */
  backupWindowBytes: 8 * MiB,
  /** The lowest link throughput that timeouts allow for, in bytes per second. */
  minLinkBytesPerSecond: 32 * KiB,
  /** Maximum bytes queued for one peer. Beyond this the transport drops messages, which Raft retransmits. */
  peerQueueBytes: 32 * MiB,
  snapshotChunkBytes: 256 * KiB,
  /** Maximum concurrent RPCs on one client connection. */
  streamsPerConnection: 100_000,
  /** The listen backlog, which the OS may cap. A larger burst of new connections loses some of them. */
  listenBacklog: 4_096,
  /** A member is overloaded while new connections wait this long to be accepted. */
  slowAcceptMs: 500,
  /** A client may give up on a connection that waits longer than this, and try again. */
  connectPatienceMs: 2_000,
  /** Connections whose TLS handshake or first request a port starts to serve per event loop turn. */
  newConnectionsPerTurn: 32,
  /** Timeouts for the first bytes on a client connection, for HTTP/1.1 request headers, and for the request body. */
  firstBytesMs: 10_000,
  httpHeadMs: 10_000,
  httpBodyMs: 60_000,
  /**
   * HTTP keep-alive timeout. It is long because a client that reuses a connection while it is being closed loses a
   * request.
   */
  httpIdleMs: 600_000,
  /** Maximum wait time of an HTTP long poll. */
  httpWaitMs: 600_000,
  /** Maximum size of a JSON request body in `/api/v1` that does not contain a document. */
  jsonBodyBytes: 64 * KiB,
  /** Maximum HTTP/1.1 request body. It allows for base64, which expands data by a third. */
  httpBodyBytes: 6 * MiB,
  /** File descriptors that a member reserves for itself: the database, the log, and two connections per peer. */
  reservedFiles: 128,
  /** A member warns at startup if its open file limit is below this. */
  lowFileLimit: 4_096,
  /** Maximum connection slots reserved for connections that have not sent a request yet. */
  inactiveConnections: 1_000,
  /** How long a connection must be idle before it can be closed to admit a new one. */
  connectionIdleMs: 5_000,
  /** Maximum TCP connections to the DNS port, and their idle timeout. */
  dnsConnections: 256,
  dnsIdleMs: 10_000,
  /** For this long after a member starts, UDP queries wait for it to catch up instead of getting SERVFAIL. */
  dnsStartMs: 5_000,
  /** How long, and how many, DNS queries without an answer may wait for a service index that trails its member. */
  dnsIndexWaitMs: 1_000,
  dnsWaitingQueries: 1_000,
} as const;
