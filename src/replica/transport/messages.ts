/**
 * Encodes and decodes peer messages as an Envelope (`proto/quorate/internal/peer.proto`). The sender and receiver are
 * not encoded, because the stream identifies them. This is hand-written because protobufjs allocates several objects
 * per field and takes about twice as long. A test compares the two.
 */
import { assert, unreachable } from '../../base/assert.js';
import { index, type MemberId, term } from '../../base/ids.js';
import { KNOWN_LEVEL } from '../../base/levels.js';
import { type Entry, entryKinds } from '../../core/raft/types.js';
import { DecodeError } from '../../wire/proto/decode-error.js';
import { Level } from '../../wire/proto/gen/internal.js';
import { Reader, reading } from '../../wire/proto/reader.js';
import { fieldSize, sectionSize } from '../../wire/proto/varint.js';
import { BYTES, VARINT, WireWriter } from '../../wire/proto/wire-writer.js';
import type { PeerMessage, QueryMessage } from './transport.js';

/** Field numbers in PeerMessage. */
const MessageField = {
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
  hashCheck: 16,
  clock: 17,
  peerQuery: 18,
  statusReport: 19,
  overload: 20,
  history: 21,
} as const satisfies Record<PeerMessage['kind'], number>;

/** The request/response kinds, which share one shape: a token, a response flag and a payload. */
const queryKinds: Readonly<Record<number, QueryMessage['kind']>> = {
  [MessageField.clock]: 'clock',
  [MessageField.change]: 'change',
  [MessageField.subscribers]: 'subscribers',
  [MessageField.hashCheck]: 'hashCheck',
  [MessageField.peerQuery]: 'peerQuery',
  [MessageField.statusReport]: 'statusReport',
  [MessageField.overload]: 'overload',
  [MessageField.history]: 'history',
};
const newestKind = Math.max(...Object.values(MessageField));

const ENTRIES = 5;
const COMMANDS = 4;

/**
 * The varint fields of one peer message, by protobuf field number: `field1` is the field numbered 1 in peer.proto. Their
 * meaning depends on the message's kind (see varintsOf). The only other fields are entries, commands and payloads.
 */
class VarintFields {
  field1 = 0;
  field2 = 0;
  field3 = 0;
  field4 = 0;
  field5 = 0;
  field6 = 0;

  set(field1: number, field2: number, field3: number, field4: number, field5: number, field6 = 0): this {
    this.field1 = field1;
    this.field2 = field2;
    this.field3 = field3;
    this.field4 = field4;
    this.field5 = field5;
    this.field6 = field6;
    return this;
  }

  get size(): number {
    const { field1, field2, field3, field4, field5, field6 } = this;
    return (
      fieldSize(field1) +
      fieldSize(field2) +
      fieldSize(field3) +
      fieldSize(field4) +
      fieldSize(field5) +
      fieldSize(field6)
    );
  }

  write(writer: WireWriter): void {
    writer.numberField(1, this.field1);
    writer.numberField(2, this.field2);
    writer.numberField(3, this.field3);
    writer.numberField(4, this.field4);
    writer.numberField(5, this.field5);
    writer.numberField(6, this.field6);
  }

  put(field: number, value: number): void {
    if (field === 1) this.field1 = value;
    else if (field === 2) this.field2 = value;
    else if (field === 3) this.field3 = value;
    else if (field === 4) this.field4 = value;
    else if (field === 5) this.field5 = value;
    else if (field === 6) this.field6 = value;
  }
}

/** Shared between calls, which is safe because encoding and decoding are synchronous. */
const varints = new VarintFields();

/** Encodes the messages, in order, as one envelope. */
export function encodeEnvelope(messages: readonly PeerMessage[]): Buffer {
  let size = 0;
  for (const message of messages) size += encodedSize(message);
  const writer = new WireWriter(size);
  for (const message of messages) {
    const body = bodySize(message);
    const kind = MessageField[message.kind];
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
  return sectionSize(kindSize(MessageField[message.kind], bodySize(message)));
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
  let size = varintsOf(message).size;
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
  varintsOf(message).write(writer);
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
function varintsOf(m: PeerMessage): VarintFields {
  switch (m.kind) {
    case 'preVoteRequest':
      return varints.set(m.term, m.lastIndex, m.lastTerm, 0, 0);
    case 'preVoteReply':
      return varints.set(m.term, Number(m.granted), m.requestTerm, 0, 0);
    case 'voteRequest':
      return varints.set(m.term, m.lastIndex, m.lastTerm, Number(m.transfer), 0);
    case 'voteReply':
      return varints.set(m.term, Number(m.granted), 0, 0, 0);
    case 'appendRequest':
      return varints.set(m.term, m.prevIndex, m.prevTerm, m.commit, 0, Number(m.quiet));
    case 'appendReply':
      return varints.set(m.term, Number(m.rejected), m.index, m.hintIndex, m.hintTerm);
    case 'heartbeat':
      return varints.set(m.term, m.commit, m.readRound, m.replicated, 0);
    case 'heartbeatReply':
      return varints.set(m.term, m.readRound, Number(m.recovering), 0, 0);
    case 'readIndexRequest':
      return varints.set(m.term, m.token, m.canWait ? 1 : 0, m.confirms ? 1 : 0, 0);
    case 'readIndexReply':
      return varints.set(m.term, m.token, m.index, Number(m.refused), 0);
    case 'timeoutNow':
      return varints.set(m.term, 0, 0, 0, 0);
    case 'transferRequest':
      return varints.set(m.term, m.target, 0, 0, 0);
    case 'forward':
      return varints.set(m.from, m.incarnation, m.firstSequence, 0, 0);
    case 'clock':
    case 'change':
    case 'subscribers':
    case 'hashCheck':
    case 'peerQuery':
    case 'statusReport':
    case 'overload':
    case 'history':
      return varints.set(m.token, Number(m.isResponse), 0, 0, 0);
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
  const entries: Entry[] | undefined = kind === MessageField.appendRequest ? [] : undefined;
  const commands: Uint8Array[] | undefined = kind >= MessageField.forward ? [] : undefined;
  varints.set(0, 0, 0, 0, 0);
  while (reader.isBefore(end)) {
    const tag = reader.uint32();
    const field = tag >>> 3;
    if ((tag & 7) === VARINT) varints.put(field, reader.uint64());
    else if (entries && tag === ((ENTRIES << 3) | BYTES)) entries.push(readEntry(reader, reader.enter()));
    else if (commands && tag === ((COMMANDS << 3) | BYTES)) commands.push(reader.bytes());
    else reader.skipType(tag & 7);
  }
  if (entries) return appendRequest(from, to, entries);
  const queryKind = queryKinds[kind];
  if (commands && queryKind) {
    const [data = emptyData] = commands;
    return { kind: queryKind, from, to, token: varints.field1, isResponse: varints.field2 !== 0, data };
  }
  if (commands)
    return { kind: 'forward', from, to, incarnation: varints.field2, firstSequence: varints.field3, commands };
  return varintOnlyMessage(kind, from, to);
}

function appendRequest(from: MemberId, to: MemberId, entries: readonly Entry[]): PeerMessage {
  const { field1, field2, field3, field4, field6 } = varints;
  return {
    kind: 'appendRequest',
    from,
    to,
    term: term(field1),
    prevIndex: index(field2),
    prevTerm: term(field3),
    commit: index(field4),
    quiet: field6 !== 0,
    entries,
  };
}

/**
 * Reads one log entry. It must not use the shared `varints` object, which still holds the fields of the enclosing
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
  const level = known === 'level' ? Level.decode(data).level : 0;
  if (level > KNOWN_LEVEL)
    throw new DecodeError(
      `an entry raises the feature level to ${level}, but this version supports only ${KNOWN_LEVEL}`,
    );
  return { index: index(position), term: term(entryTerm), kind: known, data };
}

const emptyData = Buffer.alloc(0);

/** Builds a message that has only numeric fields. Returns undefined for an unknown kind. */
function varintOnlyMessage(kind: number, from: MemberId, to: MemberId): PeerMessage | undefined {
  const { field1, field2, field3, field4, field5 } = varints;
  const t = term(field1);
  switch (kind) {
    case MessageField.preVoteRequest:
      return { kind: 'preVoteRequest', from, to, term: t, lastIndex: index(field2), lastTerm: term(field3) };
    case MessageField.preVoteReply:
      return { kind: 'preVoteReply', from, to, term: t, granted: field2 !== 0, requestTerm: term(field3) };
    case MessageField.voteRequest:
      return {
        kind: 'voteRequest',
        from,
        to,
        term: t,
        lastIndex: index(field2),
        lastTerm: term(field3),
        transfer: field4 !== 0,
      };
    case MessageField.voteReply:
      return { kind: 'voteReply', from, to, term: t, granted: field2 !== 0 };
    case MessageField.appendReply: {
      const [rejected, hintIndex] = [field2 !== 0, index(field4)];
      return {
        kind: 'appendReply',
        from,
        to,
        term: t,
        rejected,
        index: index(field3),
        hintIndex,
        hintTerm: term(field5),
      };
    }
    case MessageField.heartbeat:
      return {
        kind: 'heartbeat',
        from,
        to,
        term: t,
        commit: index(field2),
        readRound: field3,
        replicated: index(field4),
      };
    case MessageField.heartbeatReply:
      return { kind: 'heartbeatReply', from, to, term: t, readRound: field2, recovering: field3 !== 0 };
    case MessageField.readIndexRequest:
      return {
        kind: 'readIndexRequest',
        from,
        to,
        term: t,
        token: field2,
        ...(field3 !== 0 && { canWait: true }),
        ...(field4 !== 0 && { confirms: true }),
      };
    case MessageField.readIndexReply:
      return { kind: 'readIndexReply', from, to, term: t, token: field2, index: index(field3), refused: field4 !== 0 };
    case MessageField.timeoutNow:
      return { kind: 'timeoutNow', from, to, term: t };
    case MessageField.transferRequest:
      return { kind: 'transferRequest', from, to, term: t, target: field2 as MemberId };
    default:
      return undefined;
  }
}
