import { Histogram } from '../../base/histogram.js';

/** What has passed between this member and one peer, over all their connections. Bytes are those of envelopes and images, without frames and TLS. */
export class PeerTraffic {
  sentBytes = 0;
  receivedBytes = 0;
  /** Messages that were dropped, and images whose stream broke. */
  sendFailures = 0;
  /** Envelopes that could not be read, and images that failed. */
  receiveFailures = 0;
  /** Of pings on our stream to it. */
  readonly roundTrips = new Histogram();
}

/** The chunks of an image, each of which is told to `count` as it is taken. */
export async function* counted(
  chunks: AsyncIterable<Uint8Array>,
  count: (bytes: number) => void,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    count(chunk.length);
    yield chunk;
  }
}
