import { limits } from '../../base/limits.js';
import { processMemory } from '../../base/memory/process-memory.js';
import { encodedSize, encodeEnvelope } from './messages.js';
import type { PeerMessage } from './transport.js';

/** Target size of an envelope. A single message may be larger. */
const ENVELOPE_BYTES = limits.appendBytes;
/** Maximum bytes buffered in the stream. Messages beyond this wait here and are batched into larger envelopes. */
const IN_FLIGHT_BYTES = 4 * ENVELOPE_BYTES;

const resolved = Promise.resolve();

/**
 * The stream that envelopes are written to. The outbox's owner must flush the outbox whenever `queuedBytes` decreases.
 */
export interface EnvelopeStream {
  readonly queuedBytes: number;
  write(envelope: Buffer): void;
  /** Writes the buffered data to the socket. */
  flush(): void;
}

/** The queue of outgoing messages for one open stream. A new stream gets a new outbox. */
export class Outbox {
  private queue: PeerMessage[] = [];
  private sizes: number[] = [];
  /** Index of the first forwarded write. These stay at the end of the queue, so that they never delay Raft messages. */
  private firstForward = 0;
  private queuedBytes = 0;
  private flushScheduled = false;
  private closed = false;

  constructor(
    private readonly stream: EnvelopeStream,
    private readonly onDropped: (message: PeerMessage, reason: string) => void,
    private readonly traffic = { sentBytes: 0 },
  ) {}

  /** Queues a message until flush() or the next microtask. */
  send(message: PeerMessage): void {
    const size = encodedSize(message);
    if (size > limits.peerMessageBytes) {
      this.onDropped(message, `is ${size} bytes, over the peer message limit of ${limits.peerMessageBytes}`);
      return;
    }
    if (this.queuedBytes + this.stream.queuedBytes + size > processMemory.budget('peerQueueBytes')) {
      this.onDropped(message, `does not fit in the send queue, which already holds ${this.queuedBytes} bytes`);
      return;
    }
    if (message.kind === 'forward' || this.firstForward === this.queue.length) {
      this.queue.push(message);
      this.sizes.push(size);
    } else {
      this.queue.splice(this.firstForward, 0, message);
      this.sizes.splice(this.firstForward, 0, size);
    }
    if (message.kind !== 'forward') this.firstForward++;
    this.queuedBytes += size;
    if (this.flushScheduled) return;
    this.flushScheduled = true;
    // Unlike queueMicrotask(), this does not create an AsyncResource.
    void resolved.then(this.flush);
  }

  close(): void {
    this.closed = true;
    this.queue = [];
    this.sizes = [];
    this.firstForward = 0;
    this.queuedBytes = 0;
  }

  /** Writes queued messages until the stream applies backpressure. */
  readonly flush = (): void => {
    this.flushScheduled = false;
    if (this.closed || this.queue.length === 0) return;
    let begin = 0;
    while (begin < this.queue.length && this.stream.queuedBytes < IN_FLIGHT_BYTES) {
      let bytes = this.sizes[begin] ?? 0;
      let end = begin + 1;
      for (; end < this.queue.length; end++) {
        const size = this.sizes[end] ?? 0;
        if (bytes + size > ENVELOPE_BYTES) break;
        bytes += size;
      }
      const isEntireQueue = begin === 0 && end === this.queue.length;
      const envelope = encodeEnvelope(isEntireQueue ? this.queue : this.queue.slice(begin, end));
      this.stream.write(envelope);
      this.traffic.sentBytes += envelope.length;
      this.queuedBytes -= bytes;
      begin = end;
    }
    this.firstForward = Math.max(0, this.firstForward - begin);
    if (begin === this.queue.length) {
      this.queue = [];
      this.sizes = [];
    } else if (begin > 0) {
      this.queue.splice(0, begin);
      this.sizes.splice(0, begin);
    }
    this.stream.flush();
  };
}
