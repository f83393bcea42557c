/** Implements `KV.RangeStream`, which streams a range at one revision, page by page, as fast as the client reads. */
import { Code } from '../../base/errors.js';
import { revision as revisionOf } from '../../base/ids.js';
import { restrictRange } from '../../core/machine/auth/key-permissions.js';
import { isKeyOrderScan } from '../../core/machine/kv/range.js';
import type { RangeQuery } from '../../core/machine/types.js';
import { need } from '../../core/model/grant.js';
import type { RequestHandle } from '../../replica/types.js';
import type { Running } from '../../server/call/message-stream.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import { type RangeRequest, RangeResponse } from '../../wire/proto/gen/etcd.js';
import { sectionSize } from '../../wire/proto/varint.js';
import { WireWriter } from '../../wire/proto/wire-writer.js';
import { etcdError, otherEtcdError } from './errors.js';
import { encodeItems } from './fast-responses.js';
import { etcdHeader } from './header.js';
import { rangeQueryOf } from './range.js';
import { PlainPages } from './range-pages.js';
import { checkLeader } from './watch-leader.js';

/** The only field of RangeStreamResponse. */
const RANGE_RESPONSE = 1;

export function streamRange(request: RangeRequest, call: StreamingCall): Running {
  checkLeader(call);
  const query = streamedQueryOf(request);
  call.require(need.keys('read', query.key, query.end));
  return new RangeStream(call, query).start(request.serializable);
}

/**
 * Rejects unsupported options. Kubernetes takes UNIMPLEMENTED to mean that the server lacks this method, so no other
 * failure may use that code.
 */
function streamedQueryOf(request: RangeRequest): RangeQuery {
  const query = rangeQueryOf(request);
  if (query.sortTarget !== 'key' || query.sortOrder === 'descend')
    throw otherEtcdError(Code.UNIMPLEMENTED, 'RangeStream does not support custom sort orders');
  if (!isKeyOrderScan(query)) throw otherEtcdError(Code.UNIMPLEMENTED, 'RangeStream does not support revision filters');
  return { ...query, revision: revisionOf(Math.max(0, query.revision)) };
}

class RangeStream implements Running {
  private waiting: RequestHandle | undefined;
  private hasStarted = false;
  private showsReserved = false;
  private over = false;

  constructor(
    private readonly call: StreamingCall,
    private readonly query: RangeQuery,
  ) {}

  start(serializable: boolean): this {
    const { call, query } = this;
    if (serializable && query.revision <= call.revision && !call.replica.isBehind) this.read();
    else this.waiting = call.readBarrier(call.waitUntil, (error) => (error ? call.fail(error) : this.read()));
    return this;
  }

  cancel(): void {
    this.over = true;
    this.waiting?.cancel();
  }

  /**
   * Fails the stream if the caller loses access to /quorate/. Continuing without those keys would present a partial
   * range as complete.
   */
  checkPermissions(): void {
    if (this.showsReserved && this.call.permissions.hidesReserved(this.query)) throw etcdError('PermissionDenied');
  }

  private read(): void {
    const { call } = this;
    const query = restrictRange(call.permissions, this.query);
    this.showsReserved = !query.hidesReserved;
    const pages = new PlainPages(query, call.revision);
    const step = (): boolean => {
      if (this.over) return true;
      if (call.room.has(this.hasStarted)) return !this.sendPage(pages);
      this.waiting = call.whenRoom(this.hasStarted, () => this.sendPage(pages) && sendPages());
      return true;
    };
    const sendPages = () => call.inTurns(step);
    call.onDrain(sendPages);
    sendPages();
  }

  /** Sends one page. Returns true if there is another page and the stream has room for it. */
  private sendPage(pages: PlainPages): boolean {
    const { call } = this;
    const isLast = pages.next(call.machine);
    // Once the request's limit is reached, hold back the last keys until the rest of the range has been counted.
    // Kubernetes stops reading at the message that reaches the limit, and takes the revision and count from it.
    if (!isLast && pages.wanted === 0) return true;
    const items = encodeItems(pages.take());
    this.hasStarted = true;
    if (!isLast) return call.writePart(messageOf(items));
    const { more, count } = pages.result;
    const summary = RangeResponse.encode({ header: etcdHeader(call.replica, pages.current), more, count });
    this.over = true;
    call.writePart(messageOf(items, summary));
    call.end();
    return false;
  }
}

/** @param parts encoded fields of one RangeResponse */
function messageOf(...parts: readonly Buffer[]): Buffer {
  const length = parts.reduce((sum, part) => sum + part.length, 0);
  const writer = new WireWriter(sectionSize(length));
  writer.section(RANGE_RESPONSE, length);
  for (const part of parts) writer.bytes(part);
  return writer.written;
}
