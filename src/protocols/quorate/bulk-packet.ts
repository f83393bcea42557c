/**
 * Converts bulk write requests to log commands. Each request is parsed and validated once, and operations that need no
 * changes are copied without re-encoding.
 */

import { QuorateError } from '../../base/errors.js';
import { keyOf } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { ConfigPublishCommand } from '../../core/machine/commands/config-publish.js';
import { need, type RequiredPermission } from '../../core/model/grant.js';
import type { ConfigChange, Publication } from '../../core/model/publication.js';
import {
  checkComment,
  checkCommit,
  checkLabel,
  checkLease,
  checkStream,
  invalidField,
} from '../../core/model/validate.js';
import { isZnode } from '../../core/model/znode-path.js';
import { encodeOperation, packBulk, publicationToWire, rejectionToWire } from '../../replica/codec/bulk-codec.js';
import { BulkFields, bulkActions, operationsTag } from '../../wire/proto/bulk-fields.js';
import { reading } from '../../wire/proto/reader.js';
import { changeOf, contentOf } from './config/publish.js';

export interface BulkPacket {
  readonly stream: string;
  /** Sequence numbers of the first and last operations. */
  readonly first: number;
  readonly last: number;
  /** The encoded command, for `Replica.submitPacked`. */
  readonly command: Buffer;
  /** The permission for the first operation, which stands for the packet in the usage report. */
  readonly subject: RequiredPermission | undefined;
}

/**
 * Decides what a bulk write appends to the Raft log for a document change. Returns a replacement publication, an error
 * to reject the change, or undefined to append it unchanged.
 */
export type Substitute = (change: ConfigChange, position: number) => Publication | QuorateError | undefined;

/**
 * Parses a BulkWriteRequest. Invalid operations are reported in the command's outcome, like operations that the state
 * machine rejects.
 * @param publishedAtMs the timestamp to record in document history
 * @param maxZnodeBytes the size allowed for a put of a znode, so that every exported znode can be imported again
 * @throws DecodeError, QuorateError INVALID_FIELD, TOO_MANY_CHANGES, REQUEST_TOO_LARGE if the whole request is invalid
 */
export function readPacket(
  request: Buffer,
  publishedAtMs: number,
  substitute?: Substitute,
  maxZnodeBytes = 0,
): BulkPacket {
  return reading('quorate.v1.BulkWriteRequest', () =>
    new PacketReader(request, substitute, maxZnodeBytes).read(publishedAtMs),
  );
}

class PacketReader {
  private readonly fields: BulkFields;
  /** Encoded operations in order: slices of the request buffer, and re-encoded operations. */
  private readonly pieces: Buffer[] = [];
  /** Byte range of the current run of operations that can be copied unchanged. */
  private from = 0;
  private to = 0;
  private count = 0;
  private bytes = 0;
  private maxBytes: number = limits.bulkBytes;
  private subject: RequiredPermission | undefined;

  constructor(
    private readonly request: Buffer,
    private readonly substitute: Substitute | undefined,
    private readonly maxZnodeBytes: number,
  ) {
    this.fields = new BulkFields(request);
  }

  read(publishedAtMs: number): BulkPacket {
    const { reader } = this.fields;
    let stream = '';
    let first = 0;
    let acknowledged = 0;
    let author = '';
    let comment = '';
    let commit = '';
    while (reader.pos < reader.len) {
      const start = reader.pos;
      const tag = reader.uint32();
      switch (tag) {
        case operationsTag:
          this.fields.next();
          this.add(start, reader.pos);
          break;
        case 0x0a:
          stream = reader.string();
          break;
        case 0x10:
          first = reader.int64();
          break;
        case 0x18:
          acknowledged = reader.int64();
          break;
        case 0x22:
          author = reader.string();
          break;
        case 0x2a:
          comment = reader.string();
          break;
        case 0x42:
          commit = reader.string();
          break;
        default:
          reader.skipType(tag & 7);
      }
    }
    this.endSlice();
    const { count, pieces } = this;
    checkStream(stream);
    if (first < 1) throw invalidField('first', `must be at least 1 (got ${first})`);
    if (acknowledged < 0 || acknowledged >= first)
      throw invalidField('acknowledged', `must be non-negative and less than first (got ${acknowledged})`);
    if (count === 0) throw invalidField('operations', 'must not be empty');
    checkLabel(author, 'author');
    checkComment(comment);
    checkCommit(commit);
    this.checkSize();
    const head = { stream, first, acknowledged, author, comment, publishedAtMs, commit: commit || undefined };
    return { stream, first, last: first + count - 1, command: packBulk(head, count, pieces), subject: this.subject };
  }

  /** Adds the operation that was just parsed from this byte range. */
  private add(start: number, end: number): void {
    // Past the operation limit, only count: checkSize() will reject the packet, and building an error for each of a
    // million empty operations would be slow.
    if (++this.count > limits.bulkOperations) return;
    this.subject ??= this.permission();
    const reencoded = this.reencode(end - start);
    if (reencoded === undefined) {
      if (start !== this.to) {
        this.endSlice();
        this.from = start;
      }
      this.to = end;
    } else {
      this.endSlice();
      this.pieces.push(reencoded);
      this.bytes += reencoded.length;
    }
  }

  private permission(): RequiredPermission {
    const { action, keyStart, keyEnd, namespace } = this.fields;
    if (action !== bulkActions.put && action !== bulkActions.delete) return need.documents('write', namespace, '');
    return need.keys('write', keyOf(this.request.subarray(keyStart, keyEnd)));
  }

  private endSlice(): void {
    if (this.to > this.from) this.pieces.push(this.request.subarray(this.from, this.to));
    this.bytes += this.to - this.from;
    this.from = this.to = 0;
  }

  /**
   * Re-encodes the operation with derived fields added, or as a rejection. Returns undefined if the original bytes can
   * be used.
   */
  private reencode(bytes: number): Buffer | undefined {
    const { action, keyStart, keyEnd, lease, rejectedStart } = this.fields;
    const plain = action === bulkActions.put || action === bulkActions.delete;
    if (plain && lease === '' && keyEnd > keyStart && bytes <= limits.bulkBytes && rejectedStart === undefined)
      return undefined;
    try {
      if (bytes > limits.bulkBytes) this.admitLargeZnode(bytes);
      return plain ? this.raw() : this.change();
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      return encodeOperation({ refused: rejectionToWire(error) });
    }
  }

  /** @throws QuorateError REQUEST_TOO_LARGE unless the operation puts a znode that a ZooKeeper client could write */
  private admitLargeZnode(bytes: number): void {
    const { action, keyStart, keyEnd } = this.fields;
    const putsZnode = action === bulkActions.put && isZnode(keyOf(this.request.subarray(keyStart, keyEnd)));
    const limit = Math.max(limits.bulkBytes, putsZnode ? this.maxZnodeBytes : 0);
    if (bytes > limit) {
      const advice = putsZnode ? ' (for a znode, raise limits.zookeeperRequest)' : '';
      throw new QuorateError('REQUEST_TOO_LARGE', `operation size is ${bytes} bytes; the limit is ${limit}${advice}`);
    }
    this.maxBytes = limit;
  }

  private raw(): Buffer {
    const { action, keyStart, keyEnd, valueStart, valueEnd, lease } = this.fields;
    if (keyStart === keyEnd) throw new QuorateError('INVALID_KEY', 'key must not be empty', { field: 'key' });
    if (lease !== '') checkLease(lease);
    const { request } = this;
    const key = request.subarray(keyStart, keyEnd);
    const value = request.subarray(valueStart, valueEnd);
    return encodeOperation({ action, key, value, lease });
  }

  private change(): Buffer {
    const { action, keyStart, keyEnd, valueStart, valueEnd, namespace, contentType, ifVersion } = this.fields;
    if (action !== bulkActions.publish && action !== bulkActions.unpublish)
      throw invalidField('action', `${action} is not a valid action`);
    const value = this.request.subarray(valueStart, valueEnd);
    const content = action === bulkActions.publish ? contentOf(value, contentType, '') : 'delete';
    const key = this.request.toString('utf8', keyStart, keyEnd);
    const change = changeOf(namespace, key, content, ifVersion, '');
    const publication = this.substitute?.(change, this.count) ?? publicationOf(change);
    if (publication instanceof QuorateError) throw publication;
    return encodeOperation(publicationToWire(publication));
  }

  private checkSize(): void {
    if (this.count > limits.bulkOperations)
      throw new QuorateError(
        'TOO_MANY_CHANGES',
        `request has ${this.count} operations; the limit is ${limits.bulkOperations}`,
        { field: 'operations' },
      );
    if (this.bytes > this.maxBytes)
      throw new QuorateError(
        'REQUEST_TOO_LARGE',
        `operations total ${this.bytes} bytes; the limit is ${this.maxBytes}`,
        { field: 'operations' },
      );
  }
}

function publicationOf(change: ConfigChange): ConfigPublishCommand {
  return { kind: 'configPublish', changes: [change], preconditions: [], author: '', comment: '', publishedAtMs: 0 };
}
