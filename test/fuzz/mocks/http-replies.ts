/** HTTP/1.1 replies that are wrong in one or more of their parts. */
import type { Socket } from 'node:net';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { oddNumber, oddText } from '../odd-values.js';
import { toBytes, toText } from '../value.js';

export interface HttpReply {
  readonly statusLine: string;
  readonly headers: readonly string[];
  readonly location: string | undefined;
  readonly gzip: 'no' | 'yes' | 'claimed';
  /** How the body is delimited. The object form gives a wrong Content-Length. */
  readonly framing: 'length' | 'chunked' | 'close' | { readonly length: string };
  /** The fraction of the reply that is sent, from 0 to 1. */
  readonly share: number;
  readonly ending: Ending;
}

export type Ending = 'close' | 'reset' | 'stall';

export function mostly<T>(usual: T, odd: fc.Arbitrary<T>, weight = 4): fc.Arbitrary<T> {
  return fc.oneof({ weight, arbitrary: fc.constant(usual) }, odd);
}

const joined = (...parts: fc.Arbitrary<string>[]) => fc.tuple(...parts).map((texts) => texts.join(''));

/** A URL with any of its parts missing or malformed. TargetGuard drops those that name another host. */
const location = fc.oneof(
  { weight: 1, arbitrary: joined(fc.constantFrom('/', '?', '#', './', '../'), oddText) },
  {
    weight: 3,
    arbitrary: joined(
      fc.constantFrom('http://', 'https://', '//', 'ftp://'),
      mostly('', fc.constantFrom('user:password@', '%zz@', '@')),
      mostly('127.0.0.1', fc.constantFrom('', '[', '[::', 'a b', '%', '1.2.3.256'), 2),
      mostly(':$mockPort', fc.constantFrom(':99999', ':-1', ':x'), 3),
      mostly('/next', joined(fc.constant('/'), oddText)),
    ),
  },
);

const headerName = fc.constantFrom('Content-Type', 'Connection', 'Upgrade', 'Transfer-Encoding', 'Trailer', '', 'a b');
const header = fc.oneof(
  fc.constantFrom('Connection: close', 'Connection: upgrade\r\nUpgrade: websocket', 'Content-Length: 1', ' folded'),
  joined(headerName, fc.constant(': '), oddText),
);

/** @param weight how much likelier it is for each part to be valid than not */
function replyWith(status: fc.Arbitrary<string>, target: fc.Arbitrary<string | undefined>, weight: number) {
  const framing = fc.constantFrom<HttpReply['framing']>('length', 'chunked', 'close');
  const wrongLength = oddNumber.map((length) => ({ length: toText(length) }));
  const version = mostly('HTTP/1.1', fc.constantFrom('HTTP/1.0', 'HTTP/9.9', 'ICY', ''), 2 * weight);
  return fc.record<HttpReply>({
    statusLine: joined(version, fc.constant(' '), status, fc.constant(' '), mostly('OK', oddText, weight)),
    headers: mostly<string[]>([], fc.array(header, { minLength: 1, maxLength: 2 }), weight / 2),
    location: target,
    gzip: fc.oneof({ weight, arbitrary: fc.constantFrom('no', 'yes') }, fc.constant('claimed')),
    framing: fc.oneof({ weight, arbitrary: framing }, wrongLength),
    share: mostly(
      1,
      fc.nat(99).map((percent) => percent / 100),
      weight,
    ),
    ending: mostly<Ending>('close', fc.constantFrom('reset', 'stall'), weight),
  });
}

const oddStatus = fc.oneof(
  fc.constantFrom('100', '101', '103', '204', '304', '429', '503', '999'),
  oddNumber.map(toText),
);
const redirectStatus = fc.constantFrom('301', '302', '303', '307', '308');

export const checkReply = fc.oneof(
  replyWith(mostly('200', oddStatus, 1), fc.constant(undefined), 4),
  replyWith(redirectStatus, fc.option(location, { freq: 20, nil: undefined }), 10),
);

/** Mostly valid HTTP, because a member backs off after each failure and should also get to parse the bodies. */
export const peerReply = replyWith(
  mostly('200', fc.oneof(oddStatus, redirectStatus), 20),
  fc.option(location, { freq: 2, nil: undefined }),
  20,
);

export function encodeReply(reply: HttpReply, content: Buffer, mockPort: number): Buffer {
  const { statusLine, headers, location, gzip, framing, share } = reply;
  const body = gzip === 'yes' ? gzipSync(content) : content;
  const lines = [statusLine, ...headers];
  if (gzip !== 'no') lines.push('Content-Encoding: gzip');
  if (framing === 'chunked') lines.push('Transfer-Encoding: chunked');
  else if (framing === 'close') lines.push('Connection: close');
  else lines.push(`Content-Length: ${framing === 'length' ? body.length : framing.length}`);
  if (location !== undefined) lines.push(`Location: ${location.replace('$mockPort', String(mockPort))}`);
  const framed =
    framing === 'chunked' ? [toBytes(`${body.length.toString(16)}\r\n`), body, toBytes('\r\n0\r\n\r\n')] : [body];
  const whole = Buffer.concat([toBytes(`${lines.join('\r\n')}\r\n\r\n`), ...framed]);
  return whole.subarray(0, Math.round(share * whole.length));
}

const stallMs = 1_500;

export function finish(socket: Socket, bytes: Buffer, ending: Ending): void {
  socket.write(bytes, () => {
    if (socket.destroyed) return;
    if (ending === 'close') socket.end();
    else if (ending === 'reset') socket.resetAndDestroy();
    else setTimeout(() => socket.destroy(), stallMs).unref();
  });
}
