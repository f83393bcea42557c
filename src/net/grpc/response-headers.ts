/** Builds the header blocks of gRPC responses. */
import { contentType, literal, literalOf, literals } from './header-writer.js';
import { type CallStatus, OK } from './status.js';
import { maxErrorBytes, percentEncodedBytes, shortened } from './status-message.js';

const status200 = 0x88;
const statusIndex = 8;

/** The response headers that precede the first message. */
export const responseHeaders = Buffer.concat([Buffer.of(status200), contentType]);

/** The response headers with additional metadata. */
export function responseHeadersWith(metadata: Readonly<Record<string, string>>): Buffer {
  return Buffer.concat([responseHeaders, literals(metadata)]);
}

/** The trailers of a successful call. */
export const okTrailers = literal('grpc-status', String(OK));

/** @param trailersOnly true if no headers were sent yet (a gRPC Trailers-Only response) */
export function trailersOf(status: CallStatus, trailersOnly: boolean): Buffer {
  const parts: Buffer[] = trailersOnly ? [responseHeaders] : [];
  parts.push(literal('grpc-status', String(status.code)));
  if (status.details !== '')
    parts.push(literal('grpc-message', percentEncoded(shortened(status.details, maxErrorBytes, percentEncodedBytes))));
  for (const [name, value] of Object.entries(status.metadata ?? {}))
    parts.push(literal(name, value.toString(name.endsWith('-bin') ? 'base64' : 'latin1')));
  return Buffer.concat(parts);
}

/** The header block of a plain HTTP error response to a non-gRPC request. */
export function httpStatus(status: number): Buffer {
  return literalOf(statusIndex, String(status));
}

/** Percent-encodes "%" and everything outside printable ASCII (gRPC over HTTP/2, "Responses"). */
function percentEncoded(text: string): string {
  return text.replace(/[^ -$&-~]+/g, (run) =>
    Array.from(Buffer.from(run), (byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`).join(''),
  );
}

/** Decodes a `grpc-message` value. An invalid encoding is returned unchanged. */
export function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
