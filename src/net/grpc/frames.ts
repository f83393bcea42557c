/** Parses HTTP/2 frames (RFC 9113 §4, §6). */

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

/** The client connection preface (RFC 9113 §3.4). */
export const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
export const frameHeadBytes = 9;
/** The default maximum frame payload. We never advertise a larger one. */
export const defaultFrameBytes = 16_384;
export const maxWindow = 0x7fff_ffff;
export const maxStreamId = 0x7fff_ffff;

/** A protocol violation by the peer that closes the connection (RFC 9113 §5.4.1). */
export class ConnectionError extends Error {
  override readonly name = 'ConnectionError';

  constructor(
    readonly code: ErrorCode,
    message: string,
  ) {
    super(message);
  }
}

/** Splits a connection's byte stream into frames. */
export class FrameReader {
  private rest: Buffer = Buffer.alloc(0);
  private prefaceRead: boolean;

  /** @param expectPreface true on the server side, where the client's preface comes first */
  constructor(
    expectPreface: boolean,
    private readonly onFrame: (type: number, flags: number, stream: number, payload: Buffer) => void,
  ) {
    this.prefaceRead = !expectPreface;
  }

  /** @throws ConnectionError if the bytes are not valid HTTP/2; also rethrows errors from onFrame */
  push(chunk: Buffer): void {
    const bytes = this.prefaceRead ? this.complete(chunk) : this.begin(chunk);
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

  /** Completes a frame that was split across chunks, copying only that frame. @returns the rest of the chunk */
  private complete(chunk: Buffer): Buffer {
    let taken = 0;
    while (this.rest.length > 0) {
      const { rest } = this;
      const needed = rest.length < frameHeadBytes ? frameHeadBytes : frameBytes(rest, 0);
      if (rest.length === needed) {
        this.rest = none;
        this.deliver(rest, 0, needed);
      } else if (taken === chunk.length) return none;
      else {
        const part = chunk.subarray(taken, taken + needed - rest.length);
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

  /** @returns the bytes after the preface */
  private begin(chunk: Buffer): Buffer {
    const bytes = Buffer.concat([this.rest, chunk]);
    const length = Math.min(bytes.length, preface.length);
    if (preface.compare(bytes, 0, length, 0, length) !== 0)
      throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, 'invalid HTTP/2 connection preface');
    this.prefaceRead = bytes.length >= preface.length;
    this.rest = this.prefaceRead ? none : bytes;
    return bytes.subarray(preface.length);
  }
}

/** Reads a big-endian int32. Node 20 does not inline Buffer methods, and each RPC reads about a dozen such words. */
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

/** Returns the total size of the frame that starts at `at`. */
function frameBytes(bytes: Buffer, at: number): number {
  const length = wordAt(bytes, at) >>> 8;
  if (length > defaultFrameBytes)
    throw new ConnectionError(ErrorCode.FRAME_SIZE_ERROR, `frame too large: ${length} bytes`);
  return frameHeadBytes + length;
}

const none = Buffer.alloc(0);

/** Strips padding and, for HEADERS, the priority fields from a payload (RFC 9113 §6.1, §6.2). */
export function contentOf(flags: number, payload: Buffer, mayHavePriority: boolean): Buffer {
  if ((flags & (Flag.PADDED | Flag.PRIORITY)) === 0) return payload;
  let start = 0;
  let end = payload.length;
  if ((flags & Flag.PADDED) !== 0) {
    start = 1;
    end -= payload[0] ?? 1;
  }
  if (mayHavePriority && (flags & Flag.PRIORITY) !== 0) start += 5;
  if (start > end) throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, 'frame padding exceeds the payload length');
  return start === 0 && end === payload.length ? payload : payload.subarray(start, end);
}
