/**
 * The LevelDB key schema. Numbers are big-endian, so byte order matches numeric order. Everything that installing a
 * snapshot replaces is stored under a generation number. A new generation is invisible until `g` points to it.
 *
 *   L <gen u32> <index u64>               a log entry
 *   M <gen u32> a                         the state machine's metadata
 *   M <gen u32> b <stream, UTF-8>         the progress of a bulk write stream
 *   M <gen u32> l <lease id>              a lease
 *   M <gen u32> n <path>                  a znode's metadata
 *   M <gen u32> o <member u64>            a member's last applied sequence number
 *   M <gen u32> r <request id, UTF-8>     a request's cached outcome
 *   M <gen u32> u <name, UTF-8>           a named record, as JSON (docs/reference/stored-formats.md lists them)
 *   M <gen u32> v <revision u64><sub u32> a key version
 *   S <gen u32>                           the start of the log
 *   b                                     the boot counter
 *   g                                     the active generation
 *   h                                     the Raft hard state
 *   i                                     the format and identity
 *
 * A scan of the state machine therefore yields the metadata first and the key versions last, in revision order. The
 * record after the last generation is always a log start, which shows that no records are missing at the end.
 */
import type { Index, Key, LeaseId, MemberId } from '../base/ids.js';
import type { VersionRef } from '../core/machine/types.js';
import type { RecordBuffer } from './record-buffer.js';

const code = (letter: string): number => letter.charCodeAt(0);

export const Prefix = {
  log: code('L'),
  machine: code('M'),
  start: code('S'),
  boots: code('b'),
  generation: code('g'),
  hardState: code('h'),
  identity: code('i'),
} as const;

/** The first byte after the generation in the key of a state machine record. */
export const RecordKind = {
  state: code('a'),
  bulk: code('b'),
  lease: code('l'),
  znode: code('n'),
  origin: code('o'),
  request: code('r'),
  named: code('u'),
  version: code('v'),
} as const;

/** The length of a key's prefix byte and generation. */
export const GENERATION_BYTES = 5;

export const keys = {
  boots: Buffer.of(Prefix.boots),
  generation: Buffer.of(Prefix.generation),
  hardState: Buffer.of(Prefix.hardState),
  identity: Buffer.of(Prefix.identity),
} as const;

/** The range of all state machine records. It includes the log start records after them, which act as an end marker. */
export const machineRange: readonly [from: Buffer, to: Buffer] = [
  Buffer.of(Prefix.machine),
  Buffer.of(Prefix.start + 1),
];

/** Ranges [from, to) that must be empty. A record there has a corrupt key, or the database is not Quorate's. */
export const emptyRanges: readonly (readonly [Buffer, Buffer])[] = [
  [Buffer.of(), Buffer.of(Prefix.log)],
  [Buffer.of(Prefix.machine + 1), Buffer.of(Prefix.start)],
  [Buffer.of(Prefix.start + 1), keys.boots],
  [keyAfter(keys.boots), keys.generation],
  [keyAfter(keys.generation), keys.hardState],
  [keyAfter(keys.hardState), keys.identity],
  [keyAfter(keys.identity), Buffer.of(0xff, 0xff)],
];

export function keyAfter(key: Buffer): Buffer {
  return Buffer.concat([key, Buffer.of(0)]);
}

/**
 * Returns how many leading key bytes the checksum skips. It skips the generation, so it is the same in every
 * generation.
 */
export function uncoveredBytes(key: Uint8Array): number {
  const prefix = key[0];
  return prefix === Prefix.log || prefix === Prefix.machine || prefix === Prefix.start ? GENERATION_BYTES : 0;
}

/** Returns `L`, `M` or `S` plus a generation: the prefix of all log or state machine keys, or the log start key. */
export function generationKey(prefix: number, generation: number): Buffer {
  const key = Buffer.allocUnsafe(GENERATION_BYTES);
  key[0] = prefix;
  key.writeUInt32BE(generation, 1);
  return key;
}

export function logKey(generation: number, index: number): Buffer {
  const key = Buffer.allocUnsafe(GENERATION_BYTES + 8);
  key[0] = Prefix.log;
  key.writeUInt32BE(generation, 1);
  writeUint64(key, index, GENERATION_BYTES);
  return key;
}

export function stateKey(generation: number): Buffer {
  return Buffer.concat([generationKey(Prefix.machine, generation), Buffer.of(RecordKind.state)]);
}

const VERSION_KEY_BYTES = GENERATION_BYTES + 1 + 8 + 4;

export function versionKey(generation: number, revision: number, sub: number): Buffer {
  const key = Buffer.allocUnsafe(VERSION_KEY_BYTES);
  key[0] = Prefix.machine;
  key.writeUInt32BE(generation, 1);
  key[GENERATION_BYTES] = RecordKind.version;
  writeUint64(key, revision, GENERATION_BYTES + 1);
  key.writeUInt32BE(sub, GENERATION_BYTES + 9);
  return key;
}

/** Functions that start a record in a buffer by writing its key. */
export const beginRecord = {
  single(out: RecordBuffer, key: Buffer): void {
    out.start(0);
    out.bytes(key);
    out.startValue();
  },
  logStart(out: RecordBuffer, generation: number): void {
    startKey(out, Prefix.start, generation);
    out.startValue();
  },
  entry(out: RecordBuffer, generation: number, index: Index): void {
    startKey(out, Prefix.log, generation);
    out.uint64(index);
    out.startValue();
  },
  state(out: RecordBuffer, generation: number): void {
    startKey(out, Prefix.machine, generation);
    out.byte(RecordKind.state);
    out.startValue();
  },
  lease(out: RecordBuffer, generation: number, id: LeaseId): void {
    startKey(out, Prefix.machine, generation);
    out.byte(RecordKind.lease);
    out.latin1(id);
    out.startValue();
  },
  znode(out: RecordBuffer, generation: number, path: Key): void {
    startKey(out, Prefix.machine, generation);
    out.byte(RecordKind.znode);
    out.latin1(path);
    out.startValue();
  },
  origin(out: RecordBuffer, generation: number, member: MemberId): void {
    startKey(out, Prefix.machine, generation);
    out.byte(RecordKind.origin);
    out.uint64(member);
    out.startValue();
  },
  request(out: RecordBuffer, generation: number, id: string): void {
    startKey(out, Prefix.machine, generation);
    out.byte(RecordKind.request);
    out.utf8(id);
    out.startValue();
  },
  bulk(out: RecordBuffer, generation: number, stream: string): void {
    startKey(out, Prefix.machine, generation);
    out.byte(RecordKind.bulk);
    out.utf8(stream);
    out.startValue();
  },
  named(out: RecordBuffer, generation: number, name: string): void {
    startKey(out, Prefix.machine, generation);
    out.byte(RecordKind.named);
    out.utf8(name);
    out.startValue();
  },
  version(out: RecordBuffer, generation: number, revision: number, sub: number): void {
    startKey(out, Prefix.machine, generation);
    out.byte(RecordKind.version);
    out.uint64(revision);
    out.uint32(sub);
    out.startValue();
  },
  /** Starts a state machine record, given the part of its key after the generation. */
  machine(out: RecordBuffer, generation: number, suffix: Uint8Array): void {
    startKey(out, Prefix.machine, generation);
    out.bytes(suffix);
    out.startValue();
  },
} as const;

function startKey(out: RecordBuffer, prefix: number, generation: number): void {
  out.start(GENERATION_BYTES);
  out.byte(prefix);
  out.uint32(generation);
}

/** Returns the index in a log entry's key, or undefined if the key has the wrong length. */
export function indexOf(key: Buffer): number | undefined {
  return key.length === GENERATION_BYTES + 8 ? readUint64(key, GENERATION_BYTES) : undefined;
}

export function versionRefOf(key: Buffer): VersionRef | undefined {
  if (key.length !== VERSION_KEY_BYTES) return undefined;
  return {
    revision: readUint64(key, GENERATION_BYTES + 1) as VersionRef['revision'],
    sub: key.readUInt32BE(GENERATION_BYTES + 9),
  };
}

export function originOf(key: Buffer): MemberId | undefined {
  return key.length === GENERATION_BYTES + 9 ? (readUint64(key, GENERATION_BYTES + 1) as MemberId) : undefined;
}

/** Whether the key belongs to the given prefix and generation. */
export function isInGeneration(key: Buffer, prefix: number, generation: number): boolean {
  return key.length >= GENERATION_BYTES && key[0] === prefix && key.readUInt32BE(1) === generation;
}

/** Describes a key for error messages. A malformed key is shown in hex, because its first bytes prove nothing. */
export function describeKey(key: Buffer): string {
  return describeWellFormed(key) ?? `the record with key ${key.toString('hex')}`;
}

function describeWellFormed(key: Buffer): string | undefined {
  if (key.equals(keys.boots)) return 'the boot counter';
  if (key.equals(keys.generation)) return 'the generation record';
  if (key.equals(keys.hardState)) return 'the Raft hard state';
  if (key.equals(keys.identity)) return 'the identity record';
  if (key[0] === Prefix.machine) return describeMachine(key);
  if (key[0] === Prefix.start && key.length === GENERATION_BYTES)
    return `the log start record (generation ${key.readUInt32BE(1)})`;
  const index = key[0] === Prefix.log ? indexOf(key) : undefined;
  return index === undefined ? undefined : `log entry ${index}`;
}

function describeMachine(key: Buffer): string | undefined {
  const name = key.toString('utf8', GENERATION_BYTES + 1);
  switch (key[GENERATION_BYTES]) {
    case RecordKind.state:
      return name === '' ? "the state machine's metadata" : undefined;
    case RecordKind.lease:
      return `lease ${key.toString('latin1', GENERATION_BYTES + 1)}`;
    case RecordKind.znode:
      return `the record of the znode ${JSON.stringify(name)}`;
    case RecordKind.origin: {
      const member = originOf(key);
      return member === undefined ? undefined : `the origin record of member ${member}`;
    }
    case RecordKind.request:
      return `the request record ${JSON.stringify(name)}`;
    case RecordKind.bulk:
      return `the record of the bulk stream ${JSON.stringify(name)}`;
    case RecordKind.named:
      return describeNamed(name);
    case RecordKind.version: {
      const ref = versionRefOf(key);
      return ref && `the version of revision ${ref.revision} (change ${ref.sub})`;
    }
    default:
      return undefined;
  }
}

/** Most names speak for themselves, as `user/ann` does. */
function describeNamed(name: string): string {
  const quoted = JSON.stringify(name);
  switch (name.split('/', 1)[0]) {
    // These two are named after a token's hash, which does not belong in a log.
    case 'token':
      return 'the record of a token';
    case 'revoked':
      return 'the record of a revoked token';
    case 'change':
      return `the timeline record ${quoted}`;
    case 'timeline':
      return 'the era record';
    case 'key':
      return `the signing key record ${quoted}`;
    default:
      return `the record ${quoted}`;
  }
}

function writeUint64(key: Buffer, value: number, offset: number): void {
  const high = Math.floor(value / 4_294_967_296);
  key.writeUInt32BE(high, offset);
  key.writeUInt32BE(value - high * 4_294_967_296, offset + 4);
}

function readUint64(key: Buffer, offset: number): number {
  return key.readUInt32BE(offset) * 4_294_967_296 + key.readUInt32BE(offset + 4);
}
