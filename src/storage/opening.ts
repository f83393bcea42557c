/** Implements open(): checks the directory's identity and completeness, and cleans up after a crash. */
import { type Index, index, type Term, term } from '../base/ids.js';
import { processMemory } from '../base/memory/process-memory.js';
import type { Entry, HardState, SnapshotMeta } from '../core/raft/types.js';
import * as wire from '../wire/proto/gen/internal.js';
import { clearRange } from './clear-range.js';
import { foreignDirectoryError } from './corruption.js';
import { type Disk, type DiskBatch, forEachPage } from './disk.js';
import { RecordBuffer } from './record-buffer.js';
import type { RecordVerifier } from './record-verifier.js';
import {
  decodeEntry,
  decodeHardState,
  decodeIdentity,
  decodeLogStart,
  decodeStoredMeta,
  encodeHardState,
  encodeIdentity,
  encodeLogStart,
  type StoredMeta,
} from './records.js';
import { beginRecord, describeKey, emptyRanges, generationKey, keys, logKey, Prefix, stateKey } from './schema.js';
import type { DataLoss, Identity, IdentityChoice } from './store.js';
import type { Writer } from './writer.js';

/** The directory's identity, and the feature level that a version of Quorate must support to open it. */
export interface DirectoryOwner extends Identity {
  readonly format: number;
}

/** The store's state after open() or a snapshot install. */
export interface OpenedState {
  readonly owner: DirectoryOwner;
  readonly generation: number;
  readonly boots: number;
  readonly incarnation: number;
  readonly previousIncarnation?: number;
  /** Undefined if no hard state has ever been written. */
  readonly hardState: HardState | undefined;
  readonly start: SnapshotMeta;
  readonly lastIndex: Index;
  readonly lastTerm: Term;
  readonly tail: readonly Entry[];
  readonly laterMemberships: readonly Entry[];
  readonly machine: StoredMeta | undefined;
  /** The data loss that the member is recovering from, if any. */
  readonly loss: DataLoss | undefined;
}

const EMPTY_START: SnapshotMeta = {
  index: index(0),
  term: term(0),
  membership: { voters: [], outgoing: [], learners: [] },
};
const FIRST_GENERATION = 1;
export const NEVER_VOTED: HardState = { term: term(0), votedFor: undefined, commit: index(0), recovering: false };

interface OpenContext {
  /** The wall-clock time, from which the process incarnation number is derived. */
  readonly nowMs: number;
  /** Data loss found while opening the disk. It puts the member in recovery mode, which persists across restarts. */
  readonly loss: DataLoss | undefined;
  /** The data loss to record if the directory turns out to be new, because it replaces one that was lost. */
  readonly lostBefore?: DataLoss | undefined;
  readonly knownLevel: number;
}

export async function openDirectory(
  disk: Disk,
  writer: Writer,
  verifier: RecordVerifier,
  wanted: Identity | IdentityChoice,
  circumstances: OpenContext,
): Promise<OpenedState> {
  const { nowMs, loss, knownLevel } = circumstances;
  const stored = disk.get(keys.identity);
  const found = stored && verifier.decode(keys.identity, stored, decodeIdentity);
  const isEmpty = !(await firstKey(disk, Buffer.of(Prefix.log), Buffer.of(Prefix.machine + 1)));
  const identity = typeof wanted === 'function' ? await wanted(found, isEmpty) : wanted;
  const isRenewed =
    isEmpty &&
    typeof wanted === 'function' &&
    found?.clusterId === identity.clusterId &&
    found.memberName === identity.memberName &&
    found.memberId !== identity.memberId;
  if (isRenewed) await erase(disk, writer);
  if (stored === undefined || isRenewed)
    return create(disk, writer, verifier, identity, { ...circumstances, loss: loss ?? circumstances.lostBefore });
  const owner = checkIdentity(disk, verifier, stored, identity, knownLevel);
  await checkNothingElse(disk, verifier);

  const generation = required(disk, verifier, keys.generation, (value) => wire.Generation.decode(value).number);
  const start = required(disk, verifier, generationKey(Prefix.start, generation), decodeLogStart);
  const written = optional(disk, verifier, keys.hardState, decodeHardState);
  const hardState = loss ? recovering(written) : written;
  const machine = optional(disk, verifier, stateKey(generation), decodeStoredMeta);
  if (
    !machine &&
    (await firstKey(disk, generationKey(Prefix.machine, generation), generationKey(Prefix.machine, generation + 1)))
  )
    throw verifier.inconsistent(`${describeKey(stateKey(generation))} is missing`);
  await clearLeftovers(disk, writer, generation, start.index);
  const settled = Math.max(hardState?.commit ?? 0, machine?.appliedIndex ?? 0, start.index) as Index;
  const log = await readLog(disk, verifier, generation, start, settled, machine?.appliedIndex ?? start.index);
  if ((machine?.appliedIndex ?? 0) < start.index)
    throw verifier.inconsistent(`the applied index is below the log's start index ${start.index}`);
  if (machine && machine.appliedIndex > log.lastIndex)
    throw verifier.inconsistent(
      `the log ends at index ${log.lastIndex}, below the applied index ${machine.appliedIndex}`,
    );

  const earlier = required(disk, verifier, keys.boots, wire.BootRecord.decode);
  const boots = earlier.count + 1;
  const incarnation = Math.max(earlier.incarnation + 1, nowMs);
  const batch = disk.batch();
  // Only the first start after a data loss can detect it, so persist the loss for later starts.
  const lost = loss?.what ?? (hardState?.recovering ? earlier.lost : '');
  putSingle(batch, keys.boots, wire.BootRecord.encode({ count: boots, incarnation, lost }));
  if (loss && hardState) putSingle(batch, keys.hardState, encodeHardState(hardState));
  await writer.write(batch, true);
  const missing = lost === '' ? undefined : { what: lost };
  const starts = { boots, incarnation, previousIncarnation: earlier.incarnation };
  return { owner, generation, ...starts, hardState, start, machine, loss: missing, ...log };
}

/** Initializes a new directory in one synced batch, so that it is either empty or complete. */
async function create(
  disk: Disk,
  writer: Writer,
  verifier: RecordVerifier,
  identity: Identity,
  { nowMs, loss, knownLevel }: OpenContext,
): Promise<OpenedState> {
  const incarnation = Math.max(1, nowMs);
  if (disk.get(keys.boots) || disk.get(keys.generation))
    throw verifier.inconsistent(`${describeKey(keys.identity)} is missing`);
  if (await firstKey(disk, Buffer.of(), Buffer.of(0xff, 0xff)))
    throw foreignDirectoryError(
      disk.directory,
      'contains a database that was not created by Quorate: give this member its own directory',
    );
  const batch = disk.batch();
  const owner = { ...identity, format: knownLevel };
  putOwner(batch, owner);
  putGeneration(batch, FIRST_GENERATION, EMPTY_START);
  putSingle(batch, keys.boots, wire.BootRecord.encode({ count: 1, incarnation, lost: loss?.what ?? '' }));
  const hardState = loss && recovering(undefined);
  if (hardState) putSingle(batch, keys.hardState, encodeHardState(hardState));
  await writer.write(batch, true);
  return {
    owner,
    generation: FIRST_GENERATION,
    boots: 1,
    incarnation,
    hardState,
    start: EMPTY_START,
    lastIndex: EMPTY_START.index,
    lastTerm: EMPTY_START.term,
    tail: [],
    laterMemberships: [],
    machine: undefined,
    loss,
  };
}

/** Deletes the records of a directory that has no log entries and no state. */
async function erase(disk: Disk, writer: Writer): Promise<void> {
  const batch = disk.batch();
  for (const key of [...Object.values(keys), generationKey(Prefix.start, FIRST_GENERATION)]) batch.del(key);
  await writer.write(batch, true);
}

/** Sets the recovering flag, because the member may have forgotten votes and acknowledgments. */
function recovering(known: HardState | undefined): HardState {
  return { ...(known ?? NEVER_VOTED), recovering: true };
}

export function putOwner(batch: DiskBatch, owner: DirectoryOwner): void {
  putSingle(batch, keys.identity, encodeIdentity(owner, owner.format));
}

/**
 * Makes `generation` the active set of log and state machine records (schema.ts), with a log that starts at `start`.
 */
export function putGeneration(batch: DiskBatch, generation: number, start: SnapshotMeta): void {
  putSingle(batch, keys.generation, wire.Generation.encode({ number: generation }));
  putLogStart(batch, generation, start);
}

export function putLogStart(batch: DiskBatch, generation: number, start: SnapshotMeta): void {
  const out = new RecordBuffer();
  beginRecord.logStart(out, generation);
  out.bytes(encodeLogStart(start));
  out.finish();
  batch.put(out.key, out.value);
}

function putSingle(batch: DiskBatch, key: Buffer, value: Buffer): void {
  const out = new RecordBuffer();
  beginRecord.single(out, key);
  out.bytes(value);
  out.finish();
  batch.put(out.key, out.value);
}

function checkIdentity(
  disk: Disk,
  verifier: RecordVerifier,
  stored: Buffer,
  identity: Identity,
  knownLevel: number,
): DirectoryOwner {
  const found = verifier.decode(keys.identity, stored, decodeIdentity);
  if (found.format > knownLevel)
    throw foreignDirectoryError(
      disk.directory,
      `was written by a newer version of Quorate (format ${found.format}, but this version supports up to ${knownLevel}): run that version or a later one`,
    );
  if (found.clusterId !== identity.clusterId)
    throw foreignDirectoryError(
      disk.directory,
      `belongs to another cluster (id ${found.clusterId}, but this cluster is ${identity.clusterId}): give this member its own directory`,
    );
  if (found.memberId !== identity.memberId)
    throw foreignDirectoryError(
      disk.directory,
      `belongs to member ${found.memberName}, not to ${identity.memberName}: give this member its own directory`,
    );
  return found;
}

/** A record outside the schema's key ranges indicates a corrupt key. */
async function checkNothingElse(disk: Disk, verifier: RecordVerifier): Promise<void> {
  for (const [from, to] of emptyRanges) {
    const key = await firstKey(disk, from, to);
    if (key) throw verifier.inconsistent(`${describeKey(key)} is not part of the schema`);
  }
}

async function firstKey(disk: Disk, from: Buffer, to: Buffer): Promise<Buffer | undefined> {
  const scan = disk.scan(from, to);
  const page = await scan.next();
  await scan.close();
  return page[0]?.[0];
}

function optional<T>(disk: Disk, verifier: RecordVerifier, key: Buffer, decode: (value: Buffer) => T): T | undefined {
  const stored = disk.get(key);
  return stored === undefined ? undefined : verifier.decode(key, stored, decode);
}

function required<T>(disk: Disk, verifier: RecordVerifier, key: Buffer, decode: (value: Buffer) => T): T {
  const found = optional(disk, verifier, key, decode);
  if (found === undefined) throw verifier.inconsistent(`${describeKey(key)} is missing`);
  return found;
}

/**
 * Deletes leftovers of a crash: compacted log entries, and the inactive generations of records from a snapshot install.
 */
async function clearLeftovers(disk: Disk, writer: Writer, generation: number, startIndex: number): Promise<void> {
  await clearRange(disk, writer, Buffer.of(Prefix.log), logKey(generation, startIndex + 1));
  await clearOthers(disk, writer, Prefix.log, generation, Buffer.of(Prefix.log + 1), false);
  await clearOthers(disk, writer, Prefix.machine, generation, Buffer.of(Prefix.machine + 1), true);
  await clearOthers(disk, writer, Prefix.start, generation, Buffer.of(Prefix.start + 1), true);
}

async function clearOthers(
  disk: Disk,
  writer: Writer,
  prefix: number,
  generation: number,
  end: Buffer,
  earlier: boolean,
): Promise<void> {
  if (earlier) await clearRange(disk, writer, Buffer.of(prefix), generationKey(prefix, generation));
  await clearRange(disk, writer, generationKey(prefix, generation + 1), end);
}

/**
 * Reads the whole log, which compaction keeps bounded, so that a gap is found now rather than when a follower needs the
 * entry. The tail includes every entry after `settled` regardless of size, because those may have to be compared with
 * the leader's.
 */
async function readLog(
  disk: Disk,
  verifier: RecordVerifier,
  generation: number,
  start: SnapshotMeta,
  settled: Index,
  applied: Index,
): Promise<Pick<OpenedState, 'lastIndex' | 'lastTerm' | 'tail' | 'laterMemberships'>> {
  const tail: Entry[] = [];
  const laterMemberships: Entry[] = [];
  let first = 0;
  let bytes = 0;
  let lastIndex = start.index;
  let lastTerm = start.term;
  const from = logKey(generation, start.index + 1);
  await forEachPage(disk.scan(from, generationKey(Prefix.log, generation + 1)), (page) => {
    for (const [key, stored] of page) {
      const entry = decodeLogged(verifier, key, stored);
      if (entry.index !== lastIndex + 1) throw verifier.inconsistent(`log entry ${entry.index} follows ${lastIndex}`);
      if (entry.term < lastTerm) throw verifier.inconsistent(`the term of log entry ${entry.index} is too low`);
      lastIndex = entry.index;
      lastTerm = entry.term;
      tail.push(entry);
      if (entry.kind === 'membership' && entry.index > applied) laterMemberships.push(entry);
      bytes += entry.data.length;
      for (
        let oldest = tail[first];
        oldest && oldest.index <= settled && bytes > processMemory.budget('logTailBytes') && first < tail.length - 1;
        oldest = tail[first]
      ) {
        bytes -= oldest.data.length;
        first++;
      }
      if (first > 1000) {
        tail.splice(0, first);
        first = 0;
      }
    }
    return true;
  });
  return { lastIndex, lastTerm, tail: tail.slice(first), laterMemberships };
}

export function decodeLogged(verifier: RecordVerifier, key: Buffer, stored: Buffer): Entry {
  return verifier.decode(key, stored, (value) => decodeEntry(key, value));
}
