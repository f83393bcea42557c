/**
 * Implements `quorate.bulk()`, which batches many small writes and applies each exactly once, even across failovers.
 */

import { QuorateError, type Reason, reasons } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { bulkActions } from '../../wire/proto/bulk-fields.js';
import type { BulkRefusal as RejectionMessage } from '../../wire/proto/gen/quorate.js';
import { addAbortListener, removeAbortListener } from '../abort-listeners.js';
import { abortSignal, type Content, content, milliseconds, numberAtLeast, text, textOrBytes } from '../checks.js';
import type { DocumentValue } from '../config/config-changes.js';
import { type DocumentName, parseDocumentName } from '../config/document.js';
import type { Closable, Connection } from '../connection/connection.js';
import { cancelled } from '../errors.js';
import type { CallOptions } from '../options.js';
import { waitFor } from '../waiters.js';
import { BulkCall } from './bulk-call.js';
import { BulkCallbacks } from './bulk-callbacks.js';
import type {
  BulkConditionOptions,
  BulkFlushed,
  BulkOptions,
  BulkPublishOptions,
  BulkPutOptions,
  Bytes,
} from './options.js';
import { byteLength, type OperationLabels, PacketWriter, plainDelete, plainPut } from './packet-writer.js';

const defaultWindow = 16_384;
const emptyValue = new Uint8Array(0);
const accepted = Promise.resolve();

interface Waiter {
  /** The sequence number that must be acknowledged to resolve this waiter. */
  readonly upTo: number;
  readonly resolve: () => void;
  readonly reject: (error: QuorateError) => void;
}

/**
 * Streams many small writes. Operations are applied exactly once and in order, each with its own revision.
 *
 * The promise that a write returns provides backpressure: it resolves when there is room for the next write, not when
 * the write is committed. Await every write to bound memory use, and call `flush()` to wait for the commits.
 */
export class BulkWriter implements Closable {
  private readonly packet = new PacketWriter();
  private readonly call: BulkCall;
  private readonly callbacks: BulkCallbacks;
  private readonly window: number;
  private readonly timeoutMs: number;
  /** The sequence numbers of the last written operation and the last acknowledged operation. */
  private last = 0;
  private acknowledged = 0;
  private rejected = 0;
  private revision = 0;
  /** The first rejection since the last flush. Recorded only if there is no `onRefused` callback. */
  private unreportedRejection: QuorateError | undefined;
  private broken: QuorateError | undefined;
  /** True once the caller has closed the writer, or has been given its failure. */
  private isEndKnown = false;
  private room: Promise<void> | undefined;
  private roomWaiter: Waiter | undefined;
  private readonly flushing: Omit<Waiter, 'reject'>[] = [];
  private sendingSoon: NodeJS.Immediate | undefined;

  /** @internal Created by `quorate.bulk()`. */
  constructor(
    private readonly connection: Connection,
    private readonly options: BulkOptions = {},
  ) {
    this.window = numberAtLeast(1, options.window ?? defaultWindow, 'window');
    this.timeoutMs = milliseconds(options.timeoutMs ?? connection.timeoutMs, 'timeoutMs');
    this.callbacks = new BulkCallbacks(connection.log);
    this.call = new BulkCall(
      connection,
      {
        author: text(options.author ?? '', 'author'),
        comment: text(options.comment ?? '', 'comment'),
        commit: text(options.commit ?? '', 'commit') || undefined,
      },
      this.timeoutMs,
      {
        onAcknowledged: (upTo, revision) => this.onAcknowledged(upTo, revision),
        onRejection: (number, rejection) => this.onRejection(number, rejection),
        onFailure: (error) => this.fail(error),
      },
    );
    const signal = abortSignal(options.signal);
    if (!connection.adopt(this)) this.broken = cancelled('the client is closed');
    else if (signal?.aborted) this.onAbort();
    else addAbortListener(signal, this.onAbort);
  }

  /** The number of operations written so far, which is also the sequence number of the last one. */
  get written(): number {
    return this.last;
  }

  /** Writes a raw key, like etcd's Put. Strings are encoded as UTF-8. */
  put(key: Bytes, value: Bytes, options?: BulkPutOptions): Promise<void> {
    const lease = options?.lease ?? '';
    return this.write(key, value, lease === '' ? plainPut : { ...plainPut, lease });
  }

  /** Deletes a raw key. Does nothing if the key does not exist. */
  delete(key: Bytes): Promise<void> {
    return this.write(key, emptyValue, plainDelete);
  }

  /** Publishes a document. Accepts the same values as `config.put`. */
  publish(name: DocumentName, value: DocumentValue, options?: BulkPublishOptions): Promise<void> {
    let given: Content;
    try {
      given = content(value, options?.contentType, 'value');
    } catch (error) {
      return Promise.reject(error);
    }
    return this.change(name, given.value, bulkActions.publish, given.contentType ?? '', options?.ifVersion);
  }

  /** Deletes a document. The operation is rejected with CONFIG_NOT_FOUND if the document does not exist. */
  unpublish(name: DocumentName, options?: BulkConditionOptions): Promise<void> {
    return this.change(name, emptyValue, bulkActions.unpublish, '', options?.ifVersion);
  }

  /**
   * Waits until all written operations are committed or rejected, and then for the promises of `onRefused` and
   * `onAcknowledged`, as long as one settles every `timeoutMs`. The signal ends only this wait.
   * @throws QuorateError The first rejection since the last flush, unless `onRefused` is set. If the writer itself has
   * failed, throws that error, and the outcome of unacknowledged operations is unknown.
   * @throws The first error of `onRefused` or `onAcknowledged` since the last flush.
   */
  async flush(options?: Pick<CallOptions, 'signal'>): Promise<BulkFlushed> {
    const { isInCallback } = this.callbacks;
    if (this.broken === undefined && this.acknowledged < this.last) {
      const settled = new Promise<void>((resolve) => {
        this.flushing.push({ upTo: this.last, resolve });
        this.send(true);
      });
      await waitFor(settled, { signal: options?.signal });
    }
    if (this.broken !== undefined) throw this.takeFailure();
    const { unreportedRejection } = this;
    this.unreportedRejection = undefined;
    if (unreportedRejection !== undefined) throw unreportedRejection;
    const { flushed } = this;
    if (!isInCallback) await this.callbacks.settled(options?.signal, this.timeoutMs);
    return flushed;
  }

  /** Flushes, then closes the writer even if the flush fails. */
  async end(options?: Pick<CallOptions, 'signal'>): Promise<BulkFlushed> {
    try {
      const flushed = await this.flush(options);
      // A callback may have written something meanwhile, such as a record of the rejection.
      if (flushed.number === this.last) return flushed;
      const hasEndedCleanly = this.broken !== undefined && this.acknowledged === this.last;
      return hasEndedCleanly ? this.flushed : await this.flush(options);
    } finally {
      this.close();
    }
  }

  /** Closes the writer immediately. Unacknowledged operations may or may not be applied. */
  close(): void {
    this.isEndKnown = true;
    this.fail(cancelled('the bulk writer was closed'));
  }

  /** Calls `end()` at the end of an `await using` block, so that no write is lost unnoticed. */
  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.isEndKnown) await this.end();
  }

  private get flushed(): BulkFlushed {
    return { number: this.acknowledged, revision: this.revision, refused: this.rejected };
  }

  private readonly onAbort = (): void => this.fail(cancelled('the bulk writer was aborted', this.options.signal));

  private change(
    name: DocumentName,
    value: Bytes,
    action: OperationLabels['action'],
    contentType: string,
    ifVersion: number | undefined,
  ): Promise<void> {
    const ref = parseDocumentName(name);
    if (!ref) return rejectInvalidName(name);
    const { namespace, key } = ref;
    if (ifVersion !== undefined && !(Number.isSafeInteger(ifVersion) && ifVersion >= 0))
      return Promise.reject(new QuorateError('INVALID_FIELD', `if_version ${ifVersion} must not be negative`));
    return this.write(key, value, { action, lease: '', namespace, contentType, ifVersion });
  }

  private write(key: Bytes, value: Bytes, labels: OperationLabels): Promise<void> {
    if (this.broken !== undefined) return Promise.reject(this.takeFailure());
    try {
      checkStrings(labels);
      return this.add(textOrBytes(key, 'key'), textOrBytes(value, 'value'), labels);
    } catch (error) {
      // Return errors as a rejected promise. This method is not async because that would allocate a promise per write.
      return Promise.reject(error);
    }
  }

  private add(key: Bytes, value: Bytes, labels: OperationLabels): Promise<void> {
    const { packet } = this;
    const bytes = byteLength(key) + byteLength(value);
    if (bytes > limits.commandBytes && !mayBeLargeZnode(key, labels, bytes)) return Promise.reject(tooLarge(bytes));
    if (packet.count > 0 && !packet.hasRoomFor(PacketWriter.bytesOf(key, value, labels))) this.seal();
    packet.add(key, value, labels);
    this.last++;
    if (packet.isFull) this.send(false);
    else this.sendingSoon ??= setImmediate(this.sendSoon);
    return this.last - this.acknowledged < this.window ? accepted : this.waitForRoom();
  }

  private readonly sendSoon = (): void => {
    this.sendingSoon = undefined;
    this.send(false);
  };

  /** Sends full packets, and partial packets only while the stream is idle. Batches therefore grow with latency. */
  private send(all: boolean): void {
    const { packet } = this;
    if (packet.count > 0 && (all || packet.isFull || this.call.isQuiet)) this.seal();
    this.call.send();
  }

  private seal(): void {
    const { count } = this.packet;
    this.call.add(this.last - count + 1, count, this.packet.take());
  }

  /**
   * Waits until there is room for a batch of writes, so that a response does not wake the writer for just one
   * operation.
   */
  private waitForRoom(): Promise<void> {
    if (this.room === undefined) {
      const upTo = this.last - this.window + Math.min(limits.bulkOperations, Math.ceil(this.window / 4));
      this.room = new Promise((resolve, reject) => {
        this.roomWaiter = { upTo, resolve, reject };
      });
      // Avoid an unhandled rejection. Callers that do not await the write get the error from flush().
      this.room.catch(() => {});
    }
    return this.room;
  }

  private onAcknowledged(upTo: number, revision: number): void {
    this.acknowledged = upTo;
    this.revision = revision;
    if (this.options.onAcknowledged)
      this.callbacks.run('onAcknowledged', () => this.options.onAcknowledged?.({ number: upTo, revision }));
    if (this.broken !== undefined) return;
    this.send(this.flushing.length > 0);
    while (this.flushing[0] !== undefined && this.flushing[0].upTo <= upTo) this.flushing.shift()?.resolve();
    const { roomWaiter } = this;
    if (roomWaiter === undefined || roomWaiter.upTo > upTo) return;
    this.room = this.roomWaiter = undefined;
    roomWaiter.resolve();
  }

  private onRejection(number: number, { reason, message, metadata }: RejectionMessage): void {
    this.rejected++;
    const error = new QuorateError(isReason(reason) ? reason : 'UNKNOWN', message, { ...metadata });
    if (this.options.onRefused === undefined) {
      const text = `operation ${number} was rejected: ${message}`;
      this.unreportedRejection ??= new QuorateError(error.reason, text, { ...metadata, number: String(number) });
      return;
    }
    const rejection = { number, ...this.call.nameOf(number), error };
    this.callbacks.run('onRefused', () => this.options.onRefused?.(rejection));
  }

  private takeFailure(): QuorateError | undefined {
    this.isEndKnown = true;
    return this.broken;
  }

  private fail(error: QuorateError): void {
    if (this.broken !== undefined) return;
    this.broken = error;
    this.isEndKnown ||= this.roomWaiter !== undefined;
    removeAbortListener(this.options.signal, this.onAbort);
    clearImmediate(this.sendingSoon);
    this.call.close();
    this.callbacks.abandon(error);
    this.connection.release(this);
    for (const { resolve } of this.flushing.splice(0)) resolve();
    this.roomWaiter?.reject(error);
    this.roomWaiter = undefined;
  }
}

function checkStrings({ lease, contentType }: OperationLabels): void {
  text(lease, 'lease');
  text(contentType, 'contentType');
}

function isReason(text: string): text is Reason {
  return Object.hasOwn(reasons, text);
}

function rejectInvalidName(name: DocumentName): Promise<never> {
  return Promise.reject(new QuorateError('INVALID_KEY', `document name '${String(name)}' is not namespace/key`));
}

/** Only the member knows whether its `limits.zookeeperRequest` allows such a put. */
function mayBeLargeZnode(key: Bytes, labels: OperationLabels, bytes: number): boolean {
  const isPath = typeof key === 'string' ? key.startsWith('/') : key[0] === '/'.charCodeAt(0);
  return labels === plainPut && isPath && bytes <= limits.zookeeperMaxRequestBytes;
}

function tooLarge(bytes: number): QuorateError {
  return new QuorateError('REQUEST_TOO_LARGE', `the operation has ${bytes} bytes; the limit is ${limits.bulkBytes}`);
}
