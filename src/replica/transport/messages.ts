/**
 * Encodes and decodes peer messages as an Envelope (`proto/quorate/internal/peer.proto`). The sender and receiver are
 * not encoded, because the stream identifies them. This is hand-written because protobufjs allocates several objects
 * per field and takes about twice as long. A test compares the two.
 */
import { assert, unreachable } from '../../base/assert.js';
import { index, type MemberId, term } from '../../base/ids.js';
import { KNOWN_LEVEL, since } from '../../base/levels.js';
import { type Entry, entryKinds } from '../../core/raft/types.js';
import { DecodeError } from '../../wire/proto/decode-error.js';
import { Level } from '../../wire/proto/gen/internal.js';
import { Reader, reading } from '../../wire/proto/reader.js';
import { fieldSize, sectionSize } from '../../wire/proto/varint.js';
import { BYTES, VARINT, WireWriter } from '../../wire/proto/wire-writer.js';
import type { PeerMessage, QueryMessage } from './transport.js';

/** Field numbers in PeerMessage. */
const Kind = {
  preVoteRequest: 1,
  preVoteReply: 2,
  voteRequest: 3,
  voteReply: 4,
  appendRequest: 5,
  appendReply: 6,
  heartbeat: 7,
  heartbeatReply: 8,
  readIndexRequest: 9,
  readIndexReply: 10,
  timeoutNow: 11,
  transferRequest: 12,
  forward: 13,
  change: 14,
  subscribers: 15,
  contents: 16,
  clock: 17,
  inquiry: 18,
  disk: 19,
  overload: 20,
  history: 21,
} as const satisfies Record<PeerMessage['kind'], number>;

/** The request/response kinds, which share one shape: a token, a response flag and a payload. */
const queryKinds: Readonly<Record<number, QueryMessage['kind']>> = {
  [Kind.clock]: 'clock',
  [Kind.change]: 'change',
  [Kind.subscribers]: 'subscribers',
  [Kind.contents]: 'contents',
  [Kind.inquiry]: 'inquiry',
  [Kind.disk]: 'disk',
  [Kind.overload]: 'overload',
  [Kind.history]: 'history',
};
const newestKind = Math.max(...Object.values(Kind));

const ENTRIES = 5;
const COMMANDS = 4;

/** The numeric fields 1 to 6 of a message. The only other fields are entries and commands. */
class Numbers {
  a = 0;
  b = 0;
  c = 0;
  d = 0;
  e = 0;
  f = 0;

  set(a: number, b: number, c: number, d: number, e: number, f = 0): this {
    this.a = a;
    this.b = b;
    this.c = c;
    this.d = d;
    this.e = e;
    this.f = f;
    return this;
  }

  get size(): number {
    const { a, b, c, d, e, f } = this;
    return fieldSize(a) + fieldSize(b) + fieldSize(c) + fieldSize(d) + fieldSize(e) + fieldSize(f);
  }

  write(writer: WireWriter): void {
    writer.numberField(1, this.a);
    writer.numberField(2, this.b);
    writer.numberField(3, this.c);
    writer.numberField(4, this.d);
    writer.numberField(5, this.e);
    writer.numberField(6, this.f);
  }

  put(field: number, value: number): void {
    if (field === 1) this.a = value;
    else if (field === 2) this.b = value;
    else if (field === 3) this.c = value;
    else if (field === 4) this.d = value;
    else if (field === 5) this.e = value;
    else if (field === 6) this.f = value;
  }
}

/** Shared between calls, which is safe because encoding and decoding are synchronous. */
const numbers = new Numbers();

/** Encodes the messages, in order, as one envelope. */
export function encodeEnvelope(messages: readonly PeerMessage[]): Buffer {
  let size = 0;
  for (const message of messages) size += encodedSize(message);
  const writer = new WireWriter(size);
  for (const message of messages) {
    const body = bodySize(message);
    const kind = Kind[message.kind];
    writer.section(1, kindSize(kind, body));
    writer.section(kind, body);
    writeBody(writer, message);
  }
  const { written } = writer;
  assert(written.length === size, 'the computed envelope size is exact');
  return written;
}

/** Returns the exact number of bytes that the message adds to an envelope. */
export function encodedSize(message: PeerMessage): number {
  return sectionSize(kindSize(Kind[message.kind], bodySize(message)));
}

function kindSize(kind: number, body: number): number {
  return sectionSize(body) + (kind < 16 ? 0 : 1);
}

/**
 * Decodes the messages of an envelope, in order. Entry data and commands are views of `bytes`. Messages of unknown
 * kinds are skipped.
 * @throws DecodeError
 */
export function decodeEnvelope(bytes: Buffer, from: MemberId, to: MemberId): PeerMessage[] {
  return reading('peer envelope', () => {
    const messages: PeerMessage[] = [];
    const reader = new Reader(bytes);
    while (reader.isBefore(bytes.length)) {
      const tag = reader.uint32();
      if (tag !== ((1 << 3) | BYTES)) {
        reader.skipType(tag & 7);
        continue;
      }
      const message = readMessage(reader, reader.enter(), from, to);
      if (message) messages.push(message);
    }
    return messages;
  });
}

function bodySize(message: PeerMessage): number {
  let size = numbersOf(message).size;
  if (message.kind === 'appendRequest') {
    for (const entry of message.entries) size += sectionSize(entrySize(entry));
  } else if (message.kind === 'forward') {
    for (const command of message.commands) size += sectionSize(command.length);
  } else if ('data' in message) {
    size += sectionSize(message.data.length);
  }
  return size;
}

function writeBody(writer: WireWriter, message: PeerMessage): void {
  numbersOf(message).write(writer);
  if (message.kind === 'appendRequest') {
    for (const entry of message.entries) {
      writer.section(ENTRIES, entrySize(entry));
      writer.numberField(1, entry.index);
      writer.numberField(2, entry.term);
      writer.numberField(3, entryKinds.indexOf(entry.kind));
      writer.bytesField(4, entry.data);
    }
  } else if (message.kind === 'forward') {
    for (const command of message.commands) {
      writer.section(COMMANDS, command.length);
      writer.bytes(command);
    }
  } else if ('data' in message) {
    writer.section(COMMANDS, message.data.length);
    writer.bytes(message.data);
  }
}

function entrySize({ index, term, kind, data }: Entry): number {
  const dataSize = data.length > 0 ? sectionSize(data.length) : 0;
  return fieldSize(index) + fieldSize(term) + fieldSize(entryKinds.indexOf(kind)) + dataSize;
}

/** Returns the numeric fields of a message. */
function numbersOf(m: PeerMessage): Numbers {
  switch (m.kind) {
    case 'preVoteRequest':
      return numbers.set(m.term, m.lastIndex, m.lastTerm, 0, 0);
    case 'preVoteReply':
      return numbers.set(m.term, Number(m.granted), m.requestTerm, 0, 0);
    case 'voteRequest':
      return numbers.set(m.term, m.lastIndex, m.lastTerm, Number(m.transfer), 0);
    case 'voteReply':
      return numbers.set(m.term, Number(m.granted), 0, 0, 0);
    case 'appendRequest':
      return numbers.set(m.term, m.prevIndex, m.prevTerm, m.commit, 0, Number(m.quiet));
    case 'appendReply':
      return numbers.set(m.term, Number(m.rejected), m.index, m.hintIndex, m.hintTerm);
    case 'heartbeat':
      return numbers.set(m.term, m.commit, m.readRound, m.replicated, 0);
    case 'heartbeatReply':
      return numbers.set(m.term, m.readRound, Number(m.recovering), 0, 0);
    case 'readIndexRequest':
      return numbers.set(m.term, m.token, 0, 0, 0);
    case 'readIndexReply':
      return numbers.set(m.term, m.token, m.index, Number(m.refused), 0);
    case 'timeoutNow':
      return numbers.set(m.term, 0, 0, 0, 0);
    case 'transferRequest':
      return numbers.set(m.term, m.target, 0, 0, 0);
    case 'forward':
      return numbers.set(m.from, m.incarnation, m.firstSequence, 0, 0);
    case 'clock':
    case 'change':
    case 'subscribers':
    case 'contents':
    case 'inquiry':
    case 'disk':
    case 'overload':
    case 'history':
      return numbers.set(m.token, Number(m.isResponse), 0, 0, 0);
    default:
      return unreachable(m);
  }
}

function readMessage(reader: Reader, end: number, from: MemberId, to: MemberId): PeerMessage | undefined {
  let message: PeerMessage | undefined;
  while (reader.isBefore(end)) {
    const tag = reader.uint32();
    const kind = tag >>> 3;
    if ((tag & 7) !== BYTES || kind > newestKind) reader.skipType(tag & 7);
    else message = readBody(reader, kind, reader.enter(), from, to);
  }
  return message;
}

function readBody(reader: Reader, kind: number, end: number, from: MemberId, to: MemberId): PeerMessage | undefined {
  const entries: Entry[] | undefined = kind === Kind.appendRequest ? [] : undefined;
  const commands: Uint8Array[] | undefined = kind >= Kind.forward ? [] : undefined;
  numbers.set(0, 0, 0, 0, 0);
  while (reader.isBefore(end)) {
    const tag = reader.uint32();
    const field = tag >>> 3;
    if ((tag & 7) === VARINT) numbers.put(field, reader.uint64());
    else if (entries && tag === ((ENTRIES << 3) | BYTES)) entries.push(readEntry(reader, reader.enter()));
    else if (commands && tag === ((COMMANDS << 3) | BYTES)) commands.push(reader.bytes());
    else reader.skipType(tag & 7);
  }
  if (entries) return appendRequest(from, to, entries);
  const queryKind = queryKinds[kind];
  if (commands && queryKind) {
    const [data = emptyData] = commands;
    return { kind: queryKind, from, to, token: numbers.a, isResponse: numbers.b !== 0, data };
  }
  if (commands) return { kind: 'forward', from, to, incarnation: numbers.b, firstSequence: numbers.c, commands };
  return numbersOnly(kind, from, to);
}

function appendRequest(from: MemberId, to: MemberId, entries: readonly Entry[]): PeerMessage {
  const { a, b, c, d, f } = numbers;
  return {
    kind: 'appendRequest',
    from,
    to,
    term: term(a),
    prevIndex: index(b),
    prevTerm: term(c),
    commit: index(d),
    quiet: f !== 0,
    entries,
  };
}

/**
 * Reads one log entry. It must not use the shared `numbers` object, which still holds the fields of the enclosing
 * append request.
 */
function readEntry(reader: Reader, end: number): Entry {
  let position = 0;
  let entryTerm = 0;
  let kind = 0;
  let data: Uint8Array = emptyData;
  while (reader.isBefore(end)) {
    const tag = reader.uint32();
    if (tag === ((1 << 3) | VARINT)) position = reader.uint64();
    else if (tag === ((2 << 3) | VARINT)) entryTerm = reader.uint64();
    else if (tag === ((3 << 3) | VARINT)) kind = reader.uint64();
    else if (tag === ((4 << 3) | BYTES)) data = reader.bytes();
    else reader.skipType(tag & 7);
  }
  const known = entryKinds[kind];
  if (known === undefined) throw new DecodeError(`an entry has the unknown kind ${kind}`);
  // A member must not append an entry that it could not apply.
  const level = known === 'level' ? Level.decode(data).level : since.first;
  if (level > KNOWN_LEVEL)
    throw new DecodeError(
      `an entry raises the feature level to ${level}, but this version supports only ${KNOWN_LEVEL}`,
    );
  return { index: index(position), term: term(entryTerm), kind: known, data };
}

const emptyData = Buffer.alloc(0);

/** Builds a message that has only numeric fields. Returns undefined for an unknown kind. */
function numbersOnly(kind: number, from: MemberId, to: MemberId): PeerMessage | undefined {
  const { a, b, c, d, e } = numbers;
  const t = term(a);
  switch (kind) {
    case Kind.preVoteRequest:
      return { kind: 'preVoteRequest', from, to, term: t, lastIndex: index(b), lastTerm: term(c) };
    case Kind.preVoteReply:
      return { kind: 'preVoteReply', from, to, term: t, granted: b !== 0, requestTerm: term(c) };
    case Kind.voteRequest:
      return { kind: 'voteRequest', from, to, term: t, lastIndex: index(b), lastTerm: term(c), transfer: d !== 0 };
    case Kind.voteReply:
      return { kind: 'voteReply', from, to, term: t, granted: b !== 0 };
    case Kind.appendReply: {
      const [rejected, hintIndex] = [b !== 0, index(d)];
      return { kind: 'appendReply', from, to, term: t, rejected, index: index(c), hintIndex, hintTerm: term(e) };
    }
    case Kind.heartbeat:
      return { kind: 'heartbeat', from, to, term: t, commit: index(b), readRound: c, replicated: index(d) };
    case Kind.heartbeatReply:
      return { kind: 'heartbeatReply', from, to, term: t, readRound: b, recovering: c !== 0 };
    case Kind.readIndexRequest:
      return { kind: 'readIndexRequest', from, to, term: t, token: b };
    case Kind.readIndexReply:
      return { kind: 'readIndexReply', from, to, term: t, token: b, index: index(c), refused: d !== 0 };
    case Kind.timeoutNow:
      return { kind: 'timeoutNow', from, to, term: t };
    case Kind.transferRequest:
      return { kind: 'transferRequest', from, to, term: t, target: b as MemberId };
    default:
      return undefined;
  }
}
