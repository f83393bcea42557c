/**
 * Encodes the payload of a log entry: commands grouped by the member that sent them, with one cluster clock timestamp.
 */
import { asBuffer } from '../../base/bytes.js';
import type { ClusterTime, MemberId, Principal } from '../../base/ids.js';
import type { Batch, CommandRequest, CommandRun, OverloadNotice } from '../../core/machine/batch.js';
import type { Entry } from '../../core/raft/types.js';
import { Batch as BatchMessage, Level, OverloadNotice as NoticeMessage } from '../../wire/proto/gen/internal.js';
import { Reader, reading } from '../../wire/proto/reader.js';
import { fieldSize, sectionSize } from '../../wire/proto/varint.js';
import { BYTES, FIXED64, WireWriter } from '../../wire/proto/wire-writer.js';
import { decodeCommand } from './command-codec.js';
import { decodeNote } from './membership-note.js';
import { principalTag } from './principal-codec.js';
import { FINGERPRINT, putTag, REQUEST_ID, readPut } from './put-codec.js';
import { readTxn, txnTag } from './txn-codec.js';

/** Consecutive encoded commands from one member, ready to be appended to the log. */
export interface EncodedRun {
  readonly member: MemberId;
  readonly incarnation: number;
  readonly firstSequence: number;
  readonly commands: readonly Uint8Array[];
}

/** Protobuf field numbers of Batch and CommandRun. */
const field = { clock: 1, run: 2, wall: 3, overload: 4, partitioned: 5 } as const;
const runField = { member: 1, incarnation: 2, firstSequence: 3, command: 4 } as const;
const fixed64Bytes = 9;

/** Encodes a Batch message by hand, because it has many commands that only need to be copied. */
export function encodeBatch(
  clock: ClusterTime,
  wallMs: number,
  runs: readonly EncodedRun[],
  overload?: OverloadNotice,
  partitioned = false,
): Uint8Array {
  const lengths = runs.map(runLength);
  const notice = overload && NoticeMessage.encode({ ...overload, steady: [...overload.steady] });
  let total = 2 * fixed64Bytes + (notice ? sectionSize(notice.length) : 0) + (partitioned ? fieldSize(1) : 0);
  for (const length of lengths) total += sectionSize(length);
  const writer = new WireWriter(total);
  writer.fixed64Field(field.clock, clock);
  for (const [n, run] of runs.entries()) {
    writer.section(field.run, lengths[n] ?? 0);
    writeRun(writer, run);
  }
  writer.fixed64Field(field.wall, wallMs);
  if (notice) {
    writer.section(field.overload, notice.length);
    writer.bytes(notice);
  }
  if (partitioned) writer.bytes(Uint8Array.of(partitionedTag, 1));
  return writer.written;
}

function runLength({ member, incarnation, firstSequence, commands }: EncodedRun): number {
  let length = fieldSize(member) + fieldSize(incarnation) + fieldSize(firstSequence);
  for (const command of commands) length += sectionSize(command.length);
  return length;
}

function writeRun(writer: WireWriter, { member, incarnation, firstSequence, commands }: EncodedRun): void {
  writer.numberField(runField.member, member);
  writer.numberField(runField.incarnation, incarnation);
  writer.numberField(runField.firstSequence, firstSequence);
  for (const command of commands) {
    writer.section(runField.command, command.length);
    writer.bytes(command);
  }
}

const noCommands = { clock: 0 as ClusterTime, wallMs: 0, runs: [] };

/** Decodes a committed entry. Entries without commands (no-op, membership, feature level) do not advance the clock. */
export function decodeBatch(entry: Entry): Batch {
  const { index, term, data } = entry;
  if (entry.kind === 'level') {
    const { level, timelineId: id, wallMs: atMs, followsLoss } = Level.decode(data);
    return { ...noCommands, index, term, level, ...(id !== 0 && { era: { id, atMs, followsLoss } }) };
  }
  if (entry.kind === 'membership') return { ...noCommands, index, term, membership: decodeNote(data) };
  if (entry.kind !== 'commands') return { ...noCommands, index, term };
  return reading('batch', () => {
    const bytes = asBuffer(data);
    const reader = new Reader(bytes);
    const runs: CommandRun[] = [];
    let clock = 0;
    let wallMs = 0;
    let overload: OverloadNotice | undefined;
    let partitioned: true | undefined;
    while (reader.pos < reader.len) {
      const tag = reader.uint32();
      if (tag === clockTag) clock = reader.fixed64();
      else if (tag === wallTag) wallMs = reader.fixed64();
      else if (tag === runTag) runs.push(readRun(reader, bytes));
      else if (tag === overloadTag) overload = readNotice(reader, bytes);
      else if (tag === partitionedTag) partitioned = reader.uint32() !== 0 || undefined;
      else reader.skipType(tag & 7);
    }
    return { index, term, clock: clock as ClusterTime, wallMs, runs, overload, partitioned };
  });
}

function readNotice(reader: Reader, bytes: Buffer): OverloadNotice {
  const end = reader.enter();
  const { lastAt, steady, waitingSince } = NoticeMessage.decode(bytes.subarray(reader.pos, end));
  reader.pos = end;
  return {
    lastAt: lastAt as ClusterTime,
    steady: steady.map(({ member, since }) => ({ member: member as MemberId, since: since as ClusterTime })),
    ...(waitingSince > 0 && { waitingSince: waitingSince as ClusterTime }),
  };
}

function readRun(reader: Reader, bytes: Buffer): CommandRun {
  let member = 0;
  let incarnation = 0;
  let firstSequence = 0;
  const requests: CommandRequest[] = [];
  for (const end = reader.enter(); reader.isBefore(end); ) {
    const tag = reader.uint32();
    switch (tag) {
      case memberTag:
        member = reader.uint64();
        break;
      case incarnationTag:
        incarnation = reader.uint64();
        break;
      case sequenceTag:
        firstSequence = reader.uint64();
        break;
      case commandTag:
        requests.push(readRequest(reader, bytes));
        break;
      default:
        reader.skipType(tag & 7);
    }
  }
  return { member: member as MemberId, incarnation, firstSequence, requests };
}

function readRequest(reader: Reader, bytes: Buffer): CommandRequest {
  const end = reader.enter();
  const start = reader.pos;
  const kind = end > start ? reader.uint32() : 0;
  if (kind !== putTag && kind !== txnTag) {
    reader.pos = end;
    return decodeCommand(bytes.subarray(start, end));
  }
  const command = kind === putTag ? readPut(reader) : readTxn(reader);
  let requestId = '';
  let fingerprint: number | undefined;
  let principal: Principal | undefined;
  while (reader.isBefore(end)) {
    const tag = reader.uint32();
    if (tag === requestIdTag) requestId = reader.string();
    else if (tag === fingerprintTag) fingerprint = reader.uint32() || undefined;
    else if (tag === principalTag) principal = reader.uint64() as Principal;
    else reader.skipType(tag & 7);
  }
  return { command, requestId, fingerprint, principal };
}

const requestIdTag = (REQUEST_ID << 3) | BYTES;
const fingerprintTag = FINGERPRINT << 3;
const clockTag = (field.clock << 3) | FIXED64;
const runTag = (field.run << 3) | BYTES;
const wallTag = (field.wall << 3) | FIXED64;
const overloadTag = (field.overload << 3) | BYTES;
const partitionedTag = field.partitioned << 3;
const memberTag = runField.member << 3;
const incarnationTag = runField.incarnation << 3;
const sequenceTag = runField.firstSequence << 3;
const commandTag = (runField.command << 3) | BYTES;

/**
 * Returns an entry's timestamp and each member's last sequence number. A new leader reads these from unapplied entries.
 */
export function inspectBatch(entry: Entry): {
  clock: ClusterTime;
  origins: { member: MemberId; incarnation: number; lastSequence: number }[];
} {
  if (entry.kind !== 'commands') return { clock: 0 as ClusterTime, origins: [] };
  const message = BatchMessage.decode(entry.data);
  return {
    clock: message.clock as ClusterTime,
    origins: message.runs.map(({ member, incarnation, firstSequence, commands }) => ({
      member: member as MemberId,
      incarnation,
      lastSequence: firstSequence + commands.length - 1,
    })),
  };
}
