/**
 * Hand-written encoders for PutResponse and RangeResponse. These are the most frequent RPCs, and building the objects
 * that protobufjs needs, with every 64-bit number split in two, costs as much as handling the request.
 */

import { type LeaseId, NO_LEASE, type Revision } from '../../base/ids.js';
import { processMemory } from '../../base/memory/process-memory.js';
import type { RangeResult } from '../../core/machine/types.js';
import { publicValue } from '../../core/model/check-secrets.js';
import type { KeyVersion } from '../../core/model/key-version.js';
import type { Member } from '../../server/call/access.js';
import { checkResponseSize } from '../../server/call/response-size.js';
import { fieldSize, sectionSize, varintLength } from '../../wire/proto/varint.js';
import { VARINT, WireWriter } from '../../wire/proto/wire-writer.js';

/** Protobuf field numbers of the responses and their nested messages. */
export const HEADER = 1;
export const headerFields = { clusterId: 1, memberId: 2, revision: 3, term: 4 } as const;
export const rangeFields = { kvs: 2, more: 3, count: 4 } as const;
const keyValueFields = { key: 1, createRevision: 2, modRevision: 3, version: 4, value: 5, lease: 6 } as const;

/** Encodes the response to a put without a previous key-value. */
export function encodePutResponse(replica: Member, revision: Revision): Buffer {
  const header = headerOf(replica, revision);
  const writer = new WireWriter(sectionSize(header.length));
  writeHeader(writer, header);
  return writer.written;
}

/** Encodes the response to a single-key range request. */
export function encodeGetResponse({ items, more, count }: RangeResult, replica: Member, revision: Revision): Buffer {
  const header = headerOf(replica, revision);
  const item = items[0];
  const length = item ? keyValueLength(item) : 0;
  const writer = new WireWriter(sectionSize(header.length) + textSize(length) + fieldSize(count));
  writeHeader(writer, header);
  if (item) {
    writer.section(rangeFields.kvs, length);
    writeItem(writer, item);
  }
  writer.flagField(rangeFields.more, more);
  writer.numberField(rangeFields.count, count);
  return writer.written;
}

/**
 * The work done in one encoding step: the number of items whose size is computed, or the approximate number of bytes
 * written.
 */
const stepItems = 10_000;
const stepBytes = 128 * 1024;

/** Encodes a range response incrementally, because it may hold a million keys or hundreds of megabytes. */
export class RangeResponseEncoder {
  private readonly header: Header;
  /** The encoded lengths of the items measured so far. */
  private readonly lengths: number[] = [];
  private total: number;
  private written = 0;
  private writer: WireWriter | undefined;

  constructor(
    private readonly result: RangeResult,
    replica: Member,
    revision: Revision,
  ) {
    this.header = headerOf(replica, revision);
    this.total = sectionSize(this.header.length) + (result.more ? 2 : 0) + fieldSize(result.count);
  }

  /**
   * Performs one encoding step. Returns the response after the last step, and undefined before.
   * @throws QuorateError ANSWER_TOO_LARGE
   */
  next(): Buffer | undefined {
    if (!this.writer) {
      if (!this.measure()) return undefined;
      checkResponseSize(this.total, processMemory.budget('etcdResponseBytes'), 'limit');
      this.writer = new WireWriter(this.total);
      writeHeader(this.writer, this.header);
    }
    return this.write(this.writer) ? this.writer.written : undefined;
  }

  private measure(): boolean {
    const { lengths } = this;
    const { items } = this.result;
    const end = Math.min(items.length, lengths.length + stepItems);
    for (let i = lengths.length; i < end; i++) {
      const length = keyValueLength(items[i] as KeyVersion);
      lengths.push(length);
      this.total += sectionSize(length);
    }
    return end === items.length;
  }

  private write(writer: WireWriter): boolean {
    const { items, more, count } = this.result;
    for (const end = writer.writtenBytes + stepBytes; this.written < items.length; this.written++) {
      if (writer.writtenBytes >= end) return false;
      writer.section(rangeFields.kvs, this.lengths[this.written] as number);
      writeItem(writer, items[this.written] as KeyVersion);
    }
    writer.flagField(rangeFields.more, more);
    writer.numberField(rangeFields.count, count);
    return true;
  }
}

/** Encodes a RangeResponse that contains only these items. */
export function encodeItems(items: readonly KeyVersion[]): Buffer {
  const lengths = items.map(keyValueLength);
  const writer = new WireWriter(lengths.reduce((sum, length) => sum + sectionSize(length), 0));
  items.forEach((item, i) => {
    writer.section(rangeFields.kvs, lengths[i] as number);
    writeItem(writer, item);
  });
  return writer.written;
}

/** A response header prepared for encoding. Zero fields are omitted, as usual in proto3. */
interface Header {
  /** The encoded cluster ID and member ID. */
  readonly ids: Buffer;
  readonly revision: number;
  readonly term: number;
  readonly length: number;
}

/** Caches the encoded cluster and member IDs, which are a response's longest varints and never change. */
let cachedIds: { readonly clusterId: number; readonly memberId: number; readonly ids: Buffer } | undefined;

function idsOf(clusterId: number, memberId: number): Buffer {
  if (cachedIds?.clusterId === clusterId && cachedIds.memberId === memberId) return cachedIds.ids;
  const writer = new WireWriter(fieldSize(clusterId) + fieldSize(memberId));
  writer.numberField(headerFields.clusterId, clusterId);
  writer.numberField(headerFields.memberId, memberId);
  cachedIds = { clusterId, memberId, ids: writer.written };
  return cachedIds.ids;
}

export function headerOf({ clusterId, memberId, term }: Member, revision: Revision): Header {
  const ids = idsOf(clusterId, memberId);
  return { ids, revision, term, length: ids.length + fieldSize(revision) + fieldSize(term) };
}

export function writeHeader(writer: WireWriter, { ids, revision, term, length }: Header): void {
  writer.section(HEADER, length);
  writer.bytes(ids);
  writer.numberField(headerFields.revision, revision);
  writer.numberField(headerFields.term, term);
}

export function keyValueLength(item: KeyVersion): number {
  const { key, createRevision, modRevision, version, lease } = item;
  const numbers = fieldSize(createRevision) + fieldSize(modRevision) + fieldSize(version);
  return textSize(key.length) + numbers + textSize(publicValue(item).length) + leaseSize(lease);
}

export function writeItem(writer: WireWriter, item: KeyVersion): void {
  writer.latin1Field(keyValueFields.key, item.key);
  writer.numberField(keyValueFields.createRevision, item.createRevision);
  writer.numberField(keyValueFields.modRevision, item.modRevision);
  writer.numberField(keyValueFields.version, item.version);
  writer.bytesField(keyValueFields.value, publicValue(item));
  writeLease(writer, item.lease);
}

/**
 * A 64-bit lease ID may not fit in a JavaScript number, so it is encoded in two parts. Its last 7 hex digits are 28
 * bits, or exactly four varint bytes, and the rest is a safe integer.
 */
const lowDigits = 7;

function leaseSize(lease: LeaseId): number {
  if (lease.length <= lowDigits) return lease === NO_LEASE ? 0 : fieldSize(Number.parseInt(lease, 16));
  return 5 + varintLength(Number.parseInt(lease.slice(0, -lowDigits), 16));
}

function writeLease(writer: WireWriter, lease: LeaseId): void {
  if (lease.length <= lowDigits) {
    if (lease !== NO_LEASE) writer.numberField(keyValueFields.lease, Number.parseInt(lease, 16));
    return;
  }
  writer.byte((keyValueFields.lease << 3) | VARINT);
  const low = Number.parseInt(lease.slice(-lowDigits), 16);
  for (let shift = 0; shift < 28; shift += 7) writer.byte(((low >>> shift) & 0x7f) | 0x80);
  writer.varint(Number.parseInt(lease.slice(0, -lowDigits), 16));
}

function textSize(bytes: number): number {
  return bytes === 0 ? 0 : sectionSize(bytes);
}
