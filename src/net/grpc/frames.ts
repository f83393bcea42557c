/** Frames of HTTP/2 (RFC 9113 §4, §6) as they come from a connection. */

export const FrameType = {
  DATA: 0,
  HEADERS: 1,
  PRIORITY: 2,
  RST_STREAM: 3,
  SETTINGS: 4,
  PUSH_PROMISE: 5,
  PING: 6,
  GOAWAY: 7,
  WINDOW_UPDATE: 8,
  CONTINUATION: 9,
} as const;

export const Flag = { END_STREAM: 0x01, ACK: 0x01, END_HEADERS: 0x04, PADDED: 0x08, PRIORITY: 0x20 } as const;

/** RFC 9113 §7. */
export const ErrorCode = {
  NO_ERROR: 0,
  PROTOCOL_ERROR: 1,
  INTERNAL_ERROR: 2,
  FLOW_CONTROL_ERROR: 3,
  STREAM_CLOSED: 5,
  FRAME_SIZE_ERROR: 6,
  REFUSED_STREAM: 7,
  CANCEL: 8,
  COMPRESSION_ERROR: 9,
  ENHANCE_YOUR_CALM: 11,
} as const;
export type ErrorCode = (typeof ErrorCode)[keyof typeof ErrorCode];

/** RFC 9113 §6.5.2. */
export const Setting = {
  HEADER_TABLE_SIZE: 1,
  ENABLE_PUSH: 2,
  MAX_CONCURRENT_STREAMS: 3,
  INITIAL_WINDOW_SIZE: 4,
  MAX_FRAME_SIZE: 5,
  MAX_HEADER_LIST_SIZE: 6,
} as const;

/** What a connection begins with (RFC 9113 §3.4). */
export const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
export const frameHeadBytes = 9;
/** Largest payload that we take, and that everybody takes until it says otherwise. */
export const defaultFrameBytes = 16_384;
export const maxWindow = 0x7fff_ffff;

/** The other side broke the protocol: the connection ends (RFC 9113 §5.4.1). */
export class ConnectionError extends Error {
  override readonly name = 'ConnectionError';

  constructor(
    readonly code: ErrorCode,
    message: string,
  ) {
    super(message);
  }
}

/** Cuts what a connection sends into frames. */
export class FrameReader {
  private rest: Buffer = Buffer.alloc(0);
  private begun: boolean;

  /** @param afterPreface the preface comes first, as it does from a client */
  constructor(
    afterPreface: boolean,
    private readonly onFrame: (type: number, flags: number, stream: number, payload: Buffer) => void,
  ) {
    this.begun = !afterPreface;
  }

  /** @throws ConnectionError for bytes that are no HTTP/2, and what onFrame throws */
  push(chunk: Buffer): void {
    const bytes = this.begun ? this.complete(chunk) : this.begin(chunk);
    const { length } = bytes;
    let at = 0;
    while (length - at >= frameHeadBytes) {
      const end = at + frameBytes(bytes, at);
      if (length < end) break;
      this.deliver(bytes, at, end);
      at = end;
    }
    if (at < length) this.rest = bytes.subarray(at);
  }

  /** Of what comes in pieces only the frame that was cut is copied. @returns what follows it */
  private complete(chunk: Buffer): Buffer {
    let taken = 0;
    while (this.rest.length > 0) {
      const { rest } = this;
      const whole = rest.length < frameHeadBytes ? frameHeadBytes : frameBytes(rest, 0);
      if (rest.length === whole) {
        this.rest = none;
        this.deliver(rest, 0, whole);
      } else if (taken === chunk.length) return none;
      else {
        const part = chunk.subarray(taken, taken + whole - rest.length);
        taken += part.length;
        this.rest = Buffer.concat([rest, part]);
      }
    }
    return taken === 0 ? chunk : chunk.subarray(taken);
  }

  private deliver(bytes: Buffer, at: number, end: number): void {
    const stream = wordAt(bytes, at + 5) & 0x7fff_ffff;
    this.onFrame(bytes[at + 3] as number, bytes[at + 4] as number, stream, bytes.subarray(at + frameHeadBytes, end));
  }

  /** @returns what follows the preface */
  private begin(chunk: Buffer): Buffer {
    const bytes = Buffer.concat([this.rest, chunk]);
    const length = Math.min(bytes.length, preface.length);
    if (preface.compare(bytes, 0, length, 0, length) !== 0)
      throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, 'the connection does not begin as HTTP/2 does');
    this.begun = bytes.length >= preface.length;
    this.rest = this.begun ? none : bytes;
    return bytes.subarray(preface.length);
  }
}

/** Four bytes, big-endian and signed. Node 20 inlines no method of a Buffer, and each call has a dozen such words. */
function wordAt(bytes: Buffer, at: number): number {
  return (
    ((bytes[at] as number) << 24) |
    ((bytes[at + 1] as number) << 16) |
    ((bytes[at + 2] as number) << 8) |
    (bytes[at + 3] as number)
  );
}

export function putWord(bytes: Buffer, at: number, word: number): void {
  bytes[at] = word >>> 24;
  bytes[at + 1] = word >>> 16;
  bytes[at + 2] = word >>> 8;
  bytes[at + 3] = word;
}

/** Of the whole frame that begins there. */
function frameBytes(bytes: Buffer, at: number): number {
  const length = wordAt(bytes, at) >>> 8;
  if (length > defaultFrameBytes) throw new ConnectionError(ErrorCode.FRAME_SIZE_ERROR, `a frame of ${length} bytes`);
  return frameHeadBytes + length;
}

const none = Buffer.alloc(0);

/** What a frame holds beside its padding and, for headers, its priority (RFC 9113 §6.1, §6.2). */
export function contentOf(flags: number, payload: Buffer, mayHavePriority: boolean): Buffer {
  if ((flags & (Flag.PADDED | Flag.PRIORITY)) === 0) return payload;
  let start = 0;
  let end = payload.length;
  if ((flags & Flag.PADDED) !== 0) {
    start = 1;
    end -= payload[0] ?? 1;
  }
  if (mayHavePriority && (flags & Flag.PRIORITY) !== 0) start += 5;
  if (start > end) throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, 'a frame that is shorter than its padding');
  return start === 0 && end === payload.length ? payload : payload.subarray(start, end);
}
