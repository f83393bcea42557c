/** Packs pages of records into a few large buffers that can be transferred between threads without copying. */
import { asBuffer } from '../../base/bytes.js';
import { keyBytes, revision } from '../../base/ids.js';
import { RESERVED_ROOT } from '../../base/ranges.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import { DecodeError } from '../../wire/proto/decode-error.js';
import { intactValue } from '../checksum.js';
import type { DecodedVersions, DiskRecord, StartupPage } from '../disk.js';
import { GENERATION_BYTES, isInGeneration, Prefix, RecordKind, versionRefOf } from '../schema.js';
import { VersionFields, versionOf } from '../version-record.js';
import type { PackedPage, PackedRecords, PackedVersions } from './reading.js';

/**
 * Packs a page as decoded versions if possible. If any record is not a valid version, packs the raw records so that the
 * main thread can handle them. Values are included only under the reserved prefix, because the state machine ignores
 * the others while loading and they are most of the data.
 */
export function pack(page: readonly DiskRecord[]): PackedPage {
  return packVersions(page) ?? packRecords(page);
}

export function unpack(page: PackedPage): StartupPage {
  return 'numbers' in page ? unpackVersions(page) : unpackRecords(page);
}

/** Returns the buffers of a page. */
export function partsOf(page: PackedPage): readonly (Uint8Array | Uint32Array | Float64Array)[] {
  return [page.bytes, 'numbers' in page ? page.numbers : page.ends];
}

export function sizeOf(page: PackedPage): number {
  return partsOf(page).reduce((sum, part) => sum + part.byteLength, 0);
}

function packRecords(page: readonly DiskRecord[]): PackedRecords {
  const bytes = new Uint8Array(page.reduce((sum, [key, value]) => sum + key.length + value.length, 0));
  const ends = new Uint32Array(2 * page.length);
  let end = 0;
  let at = 0;
  for (const record of page)
    for (const part of record) {
      bytes.set(part, end);
      ends[at++] = end += part.length;
    }
  return { bytes, ends };
}

function unpackRecords({ bytes, ends }: PackedRecords): DiskRecord[] {
  const all = asBuffer(bytes);
  const records: DiskRecord[] = [];
  let start = 0;
  for (let at = 0; at < ends.length; at += 2) {
    const keyEnd = ends[at] ?? 0;
    const end = ends[at + 1] ?? 0;
    records.push([all.subarray(start, keyEnd), all.subarray(keyEnd, end)]);
    start = end;
  }
  return records;
}

const fields = new VersionFields();
/** The layout of one version in `numbers`. The key, value and lease are given as byte ranges. */
const Field = {
  revision: 0,
  sub: 1,
  createRevision: 2,
  version: 3,
  deleted: 4,
  keyFrom: 5,
  keyTo: 6,
  valueFrom: 7,
  valueTo: 8,
  leaseFrom: 9,
  leaseTo: 10,
} as const;
const FIELDS = 11;

/** A reusable buffer for packing. Each page is copied out at its exact length. */
let scratch = new Uint8Array(0);

function packVersions(page: readonly DiskRecord[]): PackedVersions | undefined {
  const generation = page[0]?.[0].readUInt32BE(1);
  if (generation === undefined) return undefined;
  let capacity = 0;
  for (const [, stored] of page) capacity += stored.length;
  if (scratch.length < capacity) scratch = new Uint8Array(capacity);
  const numbers = new Float64Array(FIELDS * page.length);
  let end = 0;
  let at = 0;
  const keep = (value: Uint8Array, from: number, to: number, field: number): void => {
    numbers[at + field] = end;
    for (let i = from; i < to; i++) scratch[end++] = value[i] as number;
    numbers[at + field + 1] = end;
  };
  for (const [key, stored] of page) {
    const ref =
      isInGeneration(key, Prefix.machine, generation) &&
      key[GENERATION_BYTES] === RecordKind.version &&
      versionRefOf(key);
    const value = ref && intactValue(key, stored);
    if (!value || !isReadable(value)) return undefined;
    numbers[at + Field.revision] = ref.revision;
    numbers[at + Field.sub] = ref.sub;
    numbers[at + Field.createRevision] = fields.createRevision;
    numbers[at + Field.version] = fields.version;
    numbers[at + Field.deleted] = fields.deleted ? 1 : 0;
    keep(value, fields.keyFrom, fields.keyTo, Field.keyFrom);
    keep(value, fields.leaseFrom, fields.leaseTo, Field.leaseFrom);
    if (hasReservedKey(value, fields.keyFrom)) keep(value, fields.valueFrom, fields.valueTo, Field.valueFrom);
    at += FIELDS;
  }
  return { generation, bytes: scratch.slice(0, end), numbers };
}

const reservedRoot = keyBytes(RESERVED_ROOT);

function hasReservedKey(value: Uint8Array, keyFrom: number): boolean {
  for (let i = 0; i < reservedRoot.length; i++) if (value[keyFrom + i] !== reservedRoot[i]) return false;
  return true;
}

/** Returns true if the version can be decoded, and leaves its offsets in `fields`. */
function isReadable(value: Uint8Array): boolean {
  try {
    fields.read(value);
    return true;
  } catch (error) {
    if (error instanceof DecodeError) return false;
    throw error;
  }
}

function unpackVersions({ generation, bytes, numbers }: PackedVersions): DecodedVersions {
  const all = asBuffer(bytes);
  const versions: KeyVersion[] = [];
  for (let at = 0; at < numbers.length; at += FIELDS) {
    const number = (field: number): number => numbers[at + field] as number;
    fields.createRevision = number(Field.createRevision);
    fields.version = number(Field.version);
    fields.deleted = number(Field.deleted) === 1;
    fields.keyFrom = number(Field.keyFrom);
    fields.keyTo = number(Field.keyTo);
    fields.valueFrom = number(Field.valueFrom);
    fields.valueTo = number(Field.valueTo);
    fields.leaseFrom = number(Field.leaseFrom);
    fields.leaseTo = number(Field.leaseTo);
    versions.push(versionOf(all, fields, revision(number(Field.revision)), number(Field.sub)));
  }
  return { generation, versions, length: versions.length };
}
