import { limits } from '../../base/limits.js';
import { encodedSize, encodeEnvelope } from './messages.js';
import type { PeerMessage } from './transport.js';

/** An envelope is closed when it has this many bytes; a single message may be larger. */
const ENVELOPE_BYTES = limits.appendBytes;
/** Handed to the stream and not yet taken by the system; what comes meanwhile gathers into larger envelopes. */
const IN_FLIGHT_BYTES = 4 * ENVELOPE_BYTES;

const resolved = Promise.resolve();

/** Where envelopes go. Whoever has the outbox calls its flush() each time that waitingBytes has become less. */
export interface EnvelopeStream {
  readonly waitingBytes: number;
  write(envelope: Buffer): void;
  /** Hands what was written to the system. */
  flush(): void;
}

/** Messages on their way into one open stream. A new stream gets a new outbox. */
export class Outbox {
  private queue: PeerMessage[] = [];
  private sizes: number[] = [];
  /** Commands of clients are last in the queue, from here on: they do not hold up what keeps the cluster together. */
  private firstForward = 0;
  private queuedBytes = 0;
  private flushScheduled = false;
  private closed = false;

  constructor(
    private readonly stream: EnvelopeStream,
    private readonly onDropped: (message: PeerMessage, why: string) => void,
    private readonly traffic = { sentBytes: 0 },
  ) {}

  /** Queues; the envelope goes with flush(), or when the code that runs now has ended. */
  send(message: PeerMessage): void {
    const size = encodedSize(message);
    if (size > limits.peerMessageBytes) {
      this.onDropped(message, `has ${size} bytes, more than the ${limits.peerMessageBytes} that a peer accepts`);
      return;
    }
    if (this.queuedBytes + this.stream.waitingBytes + size > limits.peerQueueBytes) {
      this.onDropped(message, `does not fit into the queue, which has ${this.queuedBytes} bytes`);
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
    // Unlike queueMicrotask, this makes no AsyncResource.
    void resolved.then(this.flush);
  }

  close(): void {
    this.closed = true;
    this.queue = [];
    this.sizes = [];
    this.firstForward = 0;
    this.queuedBytes = 0;
  }

  /** Hands over what is queued, as far as the stream is not behind. */
  readonly flush = (): void => {
    this.flushScheduled = false;
    if (this.closed || this.queue.length === 0) return;
    let begin = 0;
    while (begin < this.queue.length && this.stream.waitingBytes < IN_FLIGHT_BYTES) {
      let bytes = this.sizes[begin] ?? 0;
      let end = begin + 1;
      for (; end < this.queue.length; end++) {
        const size = this.sizes[end] ?? 0;
        if (bytes + size > ENVELOPE_BYTES) break;
        bytes += size;
      }
      const whole = begin === 0 && end === this.queue.length;
      const envelope = encodeEnvelope(whole ? this.queue : this.queue.slice(begin, end));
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
