/** Parses gRPC request headers (gRPC over HTTP/2, "Requests"). */

export interface RequestHead {
  /** `/package.Service/Method` */
  readonly path: string;
  /** The client's timeout in milliseconds, or Infinity if it set none. */
  readonly timeoutMs: number;
  /** The `grpc-encoding` of compressed messages. */
  readonly encoding: string;
  readonly metadata: CallMetadata;
  /** The estimated heap usage of the headers. */
  readonly bytes: number;
  /** The HTTP status to reject the request with, if it is not gRPC. */
  readonly refusal: number | undefined;
}

/** The metadata received with a call. */
export class CallMetadata {
  /** @param headers alternating names and values */
  constructor(readonly headers: readonly string[]) {}

  /** Returns all values of a lowercase key, or an empty array. Values of keys that end in `-bin` are Buffers. */
  get(key: string): readonly (string | Buffer)[] {
    const values: (string | Buffer)[] = [];
    const { headers } = this;
    for (let n = 0; n < headers.length; n += 2) {
      if (headers[n] !== key) continue;
      const value = headers[n + 1] ?? '';
      if (!key.endsWith('-bin')) values.push(value);
      else for (const part of value.split(',')) values.push(Buffer.from(part, 'base64'));
    }
    return values;
  }
}

/**
 * @param headers alternating names and values
 * @returns undefined if the request is malformed (RFC 9113 §8.1.1)
 */
export function parseHead(headers: readonly string[]): RequestHead | undefined {
  let path: string | undefined;
  let method: string | undefined;
  let scheme: string | undefined;
  let authority: string | undefined;
  let contentType = '';
  let timeout = '';
  let encoding = 'identity';
  let regular = false;
  let bytes = 0;
  for (let n = 0; n < headers.length; n += 2) {
    const name = headers[n] ?? '';
    const value = headers[n + 1] ?? '';
    bytes += name.length + value.length + headerOverheadBytes;
    if (invalidValue.test(value)) return undefined;
    if (name.charCodeAt(0) === colon) {
      // Pseudo-headers must come first and must not repeat.
      if (regular) return undefined;
      if (name === ':path' && path === undefined) path = value;
      else if (name === ':method' && method === undefined) method = value;
      else if (name === ':scheme' && scheme === undefined) scheme = value;
      else if (name === ':authority' && authority === undefined) authority = value;
      else return undefined;
      continue;
    }
    regular = true;
    if (forbidden.has(name) || !isName.test(name)) return undefined;
    if (name === 'content-type') contentType = value;
    else if (name === 'grpc-timeout') timeout = value;
    else if (name === 'grpc-encoding') encoding = value;
    else if (name === 'te' && value !== 'trailers') return undefined;
  }
  if (!path || method === undefined || scheme === undefined) return undefined;
  // The content type check also blocks cross-origin web pages: a browser sends the gRPC content type only after a CORS
  // preflight, which fails.
  const rejectionStatus = method !== 'POST' ? 405 : isGrpc(contentType) ? undefined : 415;
  return {
    path,
    timeoutMs: parseTimeout(timeout),
    encoding,
    metadata: new CallMetadata(headers),
    bytes,
    refusal: rejectionStatus,
  };
}

/**
 * Returns what parseHead() would, without validating the headers again, if they differ from those of `known` only in a
 * valid timeout. Otherwise returns undefined.
 */
export function parseSimilarHead(headers: readonly string[], known: RequestHead): RequestHead | undefined {
  const others = known.metadata.headers;
  if (headers.length !== others.length) return undefined;
  let { timeoutMs, bytes } = known;
  for (let n = 0; n < headers.length; n += 2) {
    const name = headers[n];
    const value = headers[n + 1] ?? '';
    const other = others[n + 1] ?? '';
    if (name !== others[n]) return undefined;
    if (name === 'grpc-timeout') {
      timeoutMs = parseTimeout(value);
      if (!Number.isFinite(timeoutMs)) return undefined;
      bytes += value.length - other.length;
    } else if (value !== other) return undefined;
  }
  const { path, encoding, refusal } = known;
  return { path, timeoutMs, encoding, metadata: new CallMetadata(headers), bytes, refusal };
}

/** RFC 7541 §4.1 */
const headerOverheadBytes = 32;
const colon = 58;
/** RFC 9113 §8.2.1: no uppercase letters, no invisible characters and no colon. */
const isName = /^[!-9;-@[-~]+$/;
const invalidValue = /[\0\r\n]/;
/** HTTP/1.1 connection-specific headers, which HTTP/2 forbids (RFC 9113 §8.2.2). */
const forbidden = new Set(['connection', 'keep-alive', 'proxy-connection', 'transfer-encoding', 'upgrade']);

function isGrpc(contentType: string): boolean {
  return /^application\/grpc($|[+;])/.test(contentType);
}

const unitsMs = new Map(Object.entries({ H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 }));
const zero = 48;

/** Parses a `grpc-timeout` (up to eight digits and a unit) into milliseconds. Returns Infinity if it is invalid. */
export function parseTimeout(text: string): number {
  const digits = text.length - 1;
  const unit = unitsMs.get(text.charAt(digits));
  if (unit === undefined || digits < 1 || digits > 8) return Number.POSITIVE_INFINITY;
  let count = 0;
  for (let n = 0; n < digits; n++) {
    const digit = text.charCodeAt(n) - zero;
    if (digit < 0 || digit > 9) return Number.POSITIVE_INFINITY;
    count = count * 10 + digit;
  }
  return count * unit;
}
