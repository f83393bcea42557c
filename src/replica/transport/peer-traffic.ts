import { Histogram } from '../../base/collections/histogram.js';

/**
 * Traffic counters for one peer, across all connections. Bytes count envelopes and Raft snapshots, without HTTP/2 and
 * TLS overhead.
 */
export class PeerTraffic {
  sentBytes = 0;
  receivedBytes = 0;
  /** Number of dropped messages and interrupted snapshot transfers. */
  sendFailures = 0;
  /** Number of malformed envelopes and failed snapshot transfers. */
  receiveFailures = 0;
  /** Ping round-trip times on the outbound stream. */
  readonly roundTrips = new Histogram();
}

/** Passes snapshot chunks through and reports the size of each to `count`. */
export async function* countChunks(
  chunks: AsyncIterable<Uint8Array>,
  count: (bytes: number) => void,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    count(chunk.length);
    yield chunk;
  }
}
