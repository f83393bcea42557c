/** Header blocks of answers. */
import { contentType, literal, literalOf, literals } from './header-writer.js';
import { type CallStatus, OK } from './status.js';

const status200 = 0x88;
const statusIndex = 8;
/** Of the words about a failure, characters: clients refuse headers that are too long, and tell then of that. */
const mostDetails = 2_048;

/** Before the first message. */
export const messagesFollow = Buffer.concat([Buffer.of(status200), contentType]);

/** The same with something beside it. */
export function messagesFollowWith(metadata: Readonly<Record<string, string>>): Buffer {
  return Buffer.concat([messagesFollow, literals(metadata)]);
}

/** Of a call that went well. */
export const okTrailers = literal('grpc-status', String(OK));

/** @param alone no headers were sent before, these are all (gRPC: Trailers-Only) */
export function trailersOf(status: CallStatus, alone: boolean): Buffer {
  const parts: Buffer[] = alone ? [messagesFollow] : [];
  parts.push(literal('grpc-status', String(status.code)));
  if (status.details !== '') parts.push(literal('grpc-message', percentEncoded(status.details.slice(0, mostDetails))));
  for (const [name, value] of Object.entries(status.metadata ?? {}))
    parts.push(literal(name, value.toString(name.endsWith('-bin') ? 'base64' : 'latin1')));
  return Buffer.concat(parts);
}

/** An answer of HTTP to what is no gRPC. */
export function httpStatus(status: number): Buffer {
  return literalOf(statusIndex, String(status));
}

/** gRPC over HTTP/2, "Responses": all but printable ASCII, and the sign itself. */
function percentEncoded(text: string): string {
  return text.replace(/[^ -$&-~]+/g, (run) =>
    Array.from(Buffer.from(run), (byte) => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`).join(''),
  );
}

/** What a `grpc-message` says; one that is not encoded as it should be is taken as it is. */
export function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
