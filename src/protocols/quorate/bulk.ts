/** `quorate.v1.BulkService`: many small writes over one stream, acknowledged in order. */

import { assert } from '../../base/assert.js';
import { asBuffer } from '../../base/bytes.js';
import { reasons } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { processMemory } from '../../base/memory/process-memory.js';
import { asError, forDisplay } from '../../core/machine/failure.js';
import type { BulkFailure, Outcome } from '../../core/machine/types.js';
import { need } from '../../core/model/grant.js';
import type { ConfigChange } from '../../core/model/publication.js';
import type { OutcomeCallback, RequestHandle } from '../../replica/types.js';
import { headerOf } from '../../server/call/header.js';
import type { BidiHandler } from '../../server/call/message-stream.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import { prepareOperations } from '../../server/config/bulk-changes.js';
import { needsPreparing } from '../../server/config/prepare.js';
import type { Handlers } from '../../server/grpc/handlers.js';
import { type BulkRefusalIn, BulkWriteResponse, bulkService } from '../../wire/proto/gen/quorate.js';
import type { Message } from '../../wire/proto/schema.js';
import { type BulkPacket, readPacket, type Substitute } from './bulk-packet.js';

/** Leaves room for the largest packet in the connection's queue, which `bulkPackets` of them could overflow. */
function maxWaitingBytes(): number {
  const queueBytes = processMemory.budget('queueBytes') - limits.entryBytes;
  return Math.min(limits.bulkPackets * limits.bulkBytes, queueBytes) - limits.zookeeperMaxRequestBytes;
}

/** Skips protobuf decoding: `readPacket` parses the raw request bytes. */
const asBytes: Message<object, Buffer> = {
  name: bulkService.write.request.name,
  encode: bulkService.write.request.encode,
  decode: asBuffer,
};

export function serveBulk(table: Handlers): void {
  table.bidi({ ...bulkService.write, request: asBytes }, (call) => new BulkStreamHandler(call));
}

/** One bulk write stream. Packets commit in arrival order, so their outcomes arrive in the same order. */
class BulkStreamHandler implements BidiHandler<Buffer> {
  /** Packets in flight, oldest first. */
  private readonly waiting: RequestHandle[] = [];
  private waitingBytes = 0;
  private halfClosed = false;
  private closed = false;
  private paused = false;
  /** True while a packet's documents are being validated. No other packet is accepted meanwhile. */
  private preparing = false;
  /** False while the client is not reading responses (backpressure). */
  private writable = true;

  constructor(private readonly call: StreamingCall) {
    call.require(need.lease);
    call.onDrain(() => {
      this.writable = true;
      this.applyBackpressure();
    });
  }

  onMessage(request: Buffer): void {
    if (this.closed) return;
    const unprepared = new Map<number, ConfigChange>();
    const packet = this.read(request, (change, position) => {
      if (needsPreparing(this.call.machine, change)) unprepared.set(position, change);
      return undefined;
    });
    if (unprepared.size === 0) this.send(packet);
    else this.prepareAndSend(request, unprepared);
  }

  private read(request: Buffer, substitute: Substitute): BulkPacket {
    return readPacket(request, Date.now(), substitute, this.call.limits.zookeeperRequestBytes);
  }

  private prepareAndSend(request: Buffer, changes: ReadonlyMap<number, ConfigChange>): void {
    this.preparing = true;
    this.call.after(prepareOperations(this.call, changes), (prepared) => {
      this.preparing = false;
      if (!this.closed) this.send(this.read(request, (_change, position) => prepared.get(position)));
    });
  }

  private send(packet: BulkPacket): void {
    const deadline = performance.now() + limits.bulkDeadlineMs;
    const onOutcome: OutcomeCallback = (error, outcome) => {
      if (this.closed) return;
      if (outcome) this.onOutcome(packet, outcome);
      else this.call.fail(error);
    };
    this.call.caller.usage.onRequest();
    this.call.caller.usage.onRequired([packet.subject]);
    const waiting = this.call.replicatePacked(packet.command, deadline, onOutcome);
    if (this.closed) return;
    this.waiting.push(waiting);
    this.waitingBytes += packet.command.length;
    this.applyBackpressure();
  }

  onHalfClose(): void {
    this.halfClosed = true;
    if (this.waiting.length === 0 && !this.preparing) this.end();
  }

  /** Abandons the packets in flight. The client resends them to another member. */
  cancel(): void {
    this.closed = true;
    for (const waiting of this.waiting) waiting.cancel();
    this.waiting.length = 0;
  }

  private onOutcome({ first, last, command }: BulkPacket, { result }: Outcome): void {
    this.waiting.shift();
    this.waitingBytes -= command.length;
    if (result.kind === 'error') {
      this.call.fail(asError(result));
      return;
    }
    assert(result.kind === 'bulk', `unexpected ${result.kind} result for a bulk command`);
    for (const { error } of result.refusals) this.call.caller.usage.meters.rejections.note(error);
    const header = headerOf(this.call.replica, result.revision);
    const rejections = result.refusals.map((failure) => toRejection(first, failure));
    this.writable = this.call.write(BulkWriteResponse.encode({ header, upTo: last, refusals: rejections }));
    if (this.halfClosed && this.waiting.length === 0 && !this.preparing) this.end();
    else this.applyBackpressure();
  }

  private end(): void {
    if (this.closed) return;
    this.closed = true;
    this.call.end();
  }

  /** Backpressure: pauses input while too many packets are in flight or the client is not reading responses. */
  private applyBackpressure(): void {
    const shouldPause =
      !this.writable || this.waiting.length >= limits.bulkPackets || this.waitingBytes >= maxWaitingBytes();
    if (shouldPause === this.paused || this.closed) return;
    this.paused = shouldPause;
    if (shouldPause) this.call.pause();
    else this.call.resume();
  }
}

function toRejection(first: number, { position, error }: BulkFailure): BulkRefusalIn {
  const { reason, message, metadata } = forDisplay(error);
  return { number: first + position, code: reasons[reason], reason, message, metadata: { ...metadata } };
}
