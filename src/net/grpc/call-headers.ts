/** Builds gRPC request headers and interprets response headers, for the client side. */

import { ErrorCode } from './frames.js';
import { CallMetadata } from './head.js';
import { contentType, literal, literalOf, literals } from './header-writer.js';
import { percentDecoded } from './response-headers.js';
import {
  CANCELLED,
  INTERNAL,
  PERMISSION_DENIED,
  RESOURCE_EXHAUSTED,
  UNAUTHENTICATED,
  UNAVAILABLE,
  UNIMPLEMENTED,
  UNKNOWN,
} from './status.js';

/** Request metadata. Values must be printable ASCII. */
export type SentMetadata = Readonly<Record<string, string>>;

export interface CallEnd {
  readonly code: number;
  readonly details: string;
  readonly metadata: CallMetadata;
  /** True if the call is known to have ended before any of it was sent. */
  readonly isUnsent?: boolean;
}

export interface Origin {
  /** "host:port" */
  readonly authority: string;
  readonly isEncrypted?: boolean;
}

/** Indexed fields from the HPACK static table. */
const indexed = { post: 0x83, http: 0x86, https: 0x87 };
const authorityIndex = 1;
const pathIndex = 4;
const trailers = literal('te', 'trailers');

/** @param path `/package.Service/Method` */
export function requestHead({ authority, isEncrypted }: Origin, path: string, metadata: SentMetadata): Buffer {
  return Buffer.concat([
    Buffer.of(indexed.post, isEncrypted ? indexed.https : indexed.http),
    literalOf(pathIndex, path),
    literalOf(authorityIndex, authority),
    contentType,
    trailers,
    literals(metadata),
  ]);
}

/** Formats a `grpc-timeout` value, which may have at most eight digits. */
export function timeoutText(ms: number): string {
  const rounded = Math.max(1, Math.ceil(ms));
  return rounded < 1e8 ? `${rounded}m` : `${Math.ceil(rounded / 1_000)}S`;
}

/** A call status that is generated locally, not received from the server. */
export function localStatus(code: number, details: string): CallEnd {
  return { code, details, metadata: new CallMetadata([]) };
}

/** Maps the HTTP statuses of proxies to gRPC codes (gRPC, "HTTP to gRPC Status Code Mapping"). */
export const proxyStatusCodes: Readonly<Record<number, number>> = {
  400: INTERNAL,
  401: UNAUTHENTICATED,
  403: PERMISSION_DENIED,
  404: UNIMPLEMENTED,
  429: UNAVAILABLE,
  502: UNAVAILABLE,
  503: UNAVAILABLE,
  504: UNAVAILABLE,
};

/** Returns the call's final status from a header block, or undefined if the response continues. */
export function finalStatusIn(
  metadata: CallMetadata,
  isLast: boolean,
  httpStatusCodes: typeof proxyStatusCodes = {},
): CallEnd | undefined {
  const status = textOf(metadata, 'grpc-status');
  if (isLast && status !== undefined) {
    const code = /^\d{1,9}$/.test(status) ? Number(status) : UNKNOWN;
    return { code, details: percentDecoded(textOf(metadata, 'grpc-message') ?? ''), metadata };
  }
  const http = textOf(metadata, ':status');
  if (!isLast && (http === '200' || http?.startsWith('1'))) return undefined;
  const code = httpStatusCodes[Number(http)] ?? UNKNOWN;
  return { code, details: `not a gRPC response: HTTP status ${http}`, metadata };
}

const resetStatusCodes: Readonly<Record<number, number>> = {
  [ErrorCode.REFUSED_STREAM]: UNAVAILABLE,
  [ErrorCode.CANCEL]: CANCELLED,
  [ErrorCode.ENHANCE_YOUR_CALM]: RESOURCE_EXHAUSTED,
};

export function statusForReset(code: number): CallEnd {
  return localStatus(resetStatusCodes[code] ?? INTERNAL, `the call was reset with code ${code}`);
}

export function textOf(headers: CallMetadata, name: string): string | undefined {
  const [value] = headers.get(name);
  return typeof value === 'string' ? value : undefined;
}
