/** Messages of bulk writes on their way into the log: read once, checked, and copied as they are where nothing is to be added. */

import { QuorateError } from '../../base/errors.js';
import type { LeaseId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { ConfigPublishCommand } from '../../core/machine/commands/config-publish.js';
import type { ConfigChange, Publication } from '../../core/model/publication.js';
import { checkComment, checkLabel, checkLease, checkStream, invalidField } from '../../core/model/validate.js';
import { encodeOperation, packBulk, publicationToWire, refusalToWire } from '../../replica/codec/bulk-codec.js';
import { BulkFields, bulkActions, operationsTag } from '../../wire/proto/bulk-fields.js';
import { reading } from '../../wire/proto/reader.js';
import { changeOf, contentOf } from './config/publish.js';

export interface BulkPacket {
  readonly stream: string;
  /** Numbers of the first and the last operation. */
  readonly first: number;
  readonly last: number;
  /** For Replica.submitPacked. */
  readonly command: Buffer;
}

/** What the log is to have for a change of a document, or why nothing; undefined: the change as it is. */
export type Substitute = (change: ConfigChange, position: number) => Publication | QuorateError | undefined;

/** @throws QuorateError if the caller may not attach a key to this lease */
export type LeaseCheck = (lease: LeaseId) => void;

/**
 * Reads a BulkWriteRequest. Operations that are refused are told so by the outcome of the command, as those are that the machine refuses.
 * @param publishedAtMs for the history of documents
 * @throws DecodeError, QuorateError INVALID_FIELD, TOO_MANY_CHANGES, REQUEST_TOO_LARGE: the message as a whole is wrong
 */
export function readPacket(
  request: Buffer,
  publishedAtMs: number,
  substitute?: Substitute,
  checkLeaseUse?: LeaseCheck,
): BulkPacket {
  return reading('quorate.v1.BulkWriteRequest', () =>
    new PacketReader(request, substitute, checkLeaseUse).read(publishedAtMs),
  );
}

class PacketReader {
  private readonly fields: BulkFields;
  /** Encoded operations in order: slices of the request, and what was made anew. */
  private readonly pieces: Buffer[] = [];
  /** Operations from here to there can be copied as they are. */
  private from = 0;
  private to = 0;
  private count = 0;
  private bytes = 0;

  constructor(
    private readonly request: Buffer,
    private readonly substitute: Substitute | undefined,
    private readonly checkLeaseUse: LeaseCheck | undefined,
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
        default:
          reader.skipType(tag & 7);
      }
    }
    this.endSlice();
    const { count, pieces } = this;
    checkStream(stream);
    if (first < 1) throw invalidField('first', `${first} must be 1 or more`);
    if (acknowledged < 0 || acknowledged >= first)
      throw invalidField('acknowledged', `${acknowledged} must be below first`);
    if (count === 0) throw invalidField('operations', 'is empty');
    checkLabel(author, 'author');
    checkComment(comment);
    this.checkSize();
    const head = { stream, first, acknowledged, author, comment, publishedAtMs };
    return { stream, first, last: first + count - 1, command: packBulk(head, count, pieces) };
  }

  /** Takes the operation in that was read from these bytes. */
  private add(start: number, end: number): void {
    // checkSize() rejects the packet, and a million empty operations would each cost an error first.
    if (++this.count > limits.bulkOperations) return;
    const anew = this.madeAnew(end - start);
    if (anew === undefined) {
      if (start !== this.to) {
        this.endSlice();
        this.from = start;
      }
      this.to = end;
    } else {
      this.endSlice();
      this.pieces.push(anew);
      this.bytes += anew.length;
    }
  }

  private endSlice(): void {
    if (this.to > this.from) this.pieces.push(this.request.subarray(this.from, this.to));
    this.bytes += this.to - this.from;
    this.from = this.to = 0;
  }

  /** The operation with what it lacks, or as one that is refused; undefined: it is complete as it is. */
  private madeAnew(bytes: number): Buffer | undefined {
    const { action, keyStart, keyEnd, lease, refusedStart } = this.fields;
    const plain = action === bulkActions.put || action === bulkActions.delete;
    if (plain && lease === '' && keyEnd > keyStart && bytes <= limits.bulkBytes && refusedStart === undefined)
      return undefined;
    try {
      if (bytes > limits.bulkBytes)
        throw new QuorateError(
          'REQUEST_TOO_LARGE',
          `an operation of ${bytes} bytes must have at most ${limits.bulkBytes}`,
        );
      return plain ? this.raw() : this.change();
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      return encodeOperation({ refused: refusalToWire(error) });
    }
  }

  private raw(): Buffer {
    const { action, keyStart, keyEnd, valueStart, valueEnd, lease } = this.fields;
    if (keyStart === keyEnd) throw new QuorateError('INVALID_KEY', 'a raw key is not empty', { field: 'key' });
    if (lease !== '') {
      checkLease(lease);
      this.checkLeaseUse?.(lease as LeaseId);
    }
    const { request } = this;
    const key = request.subarray(keyStart, keyEnd);
    const value = request.subarray(valueStart, valueEnd);
    return encodeOperation({ action, key, value, lease });
  }

  private change(): Buffer {
    const { action, keyStart, keyEnd, valueStart, valueEnd, namespace, contentType, ifVersion } = this.fields;
    if (action !== bulkActions.publish && action !== bulkActions.unpublish)
      throw invalidField('action', `${action} is no action`);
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
        `operations of ${this.count} entries must have at most ${limits.bulkOperations}`,
        { field: 'operations' },
      );
    if (this.bytes > limits.bulkBytes)
      throw new QuorateError(
        'REQUEST_TOO_LARGE',
        `operations of ${this.bytes} bytes in all must have at most ${limits.bulkBytes}`,
        { field: 'operations' },
      );
  }
}

function publicationOf(change: ConfigChange): ConfigPublishCommand {
  return { kind: 'configPublish', changes: [change], preconditions: [], author: '', comment: '', publishedAtMs: 0 };
}
