import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Code } from '../../../src/base/errors.js';
import { limits } from '../../../src/base/limits.js';
import { readPacket } from '../../../src/protocols/quorate/bulk-packet.js';
import { decodeBulk } from '../../../src/replica/codec/bulk-codec.js';
import { BulkAction } from '../../../src/wire/proto/gen/quorate/v1/BulkAction.js';
import { BulkWriteRequest, type BulkWriteRequestIn, bulkService } from '../../../src/wire/proto/gen/quorate.js';
import { type Api, collect, startApi } from '../../server/api-client.js';
import { until } from '../../support/until.js';

const put = (key: string, value: string | Buffer = 'v', lease = '') => ({
  key: Buffer.from(key),
  value: Buffer.from(value),
  lease,
});
const publish = (name: string, value: string, ifVersion?: number) => {
  const [namespace = '', key = ''] = name.split('/');
  return { action: BulkAction.PUBLISH, namespace, ...put(key, value), contentType: 'text/plain', ifVersion };
};

describe('Bulk.Write', () => {
  let api: Api;
  beforeEach(async () => {
    api = await startApi();
  });
  afterEach(() => api.stop());

  async function send(...requests: BulkWriteRequestIn[]) {
    const stream = api.client.bidi(bulkService.write);
    const collected = collect(stream);
    for (const request of requests) stream.write(request);
    stream.end();
    return collected;
  }

  test('acknowledges packets in order with the revision of their last operation, and ends on half-close', async () => {
    const { messages, error } = await send(
      { stream: 's', first: 1, operations: [put('a', '1'), put('b', '2')] },
      { stream: 's', first: 3, operations: [{ action: BulkAction.DELETE, key: Buffer.from('a') }] },
    );
    expect(error).toBeUndefined();
    expect(messages.map(({ upTo, header, refusals }) => [upTo, header?.revision, refusals])).toEqual([
      [2, 3, []],
      [3, 4, []],
    ]);
    expect(messages[0]?.header).toMatchObject({ clusterId: 77, memberId: 1 });
    expect(api.replica.machine.status().keys).toBe(1);
  });

  test('reports operations rejected by validation or by the state machine, and applies the rest', async () => {
    const operations = [
      put('a'),
      put(''),
      put('/quorate/x'),
      put('b', 'v', 'NOT HEX'),
      put('c', 'v', '77'),
      publish('app/one', 'text'),
      publish('app/one', 'text', 5),
      publish('no good/x', 'text'),
      publish('app/x', 'x'.repeat(limits.configValueBytes + 1)),
      { action: BulkAction.UNPUBLISH, namespace: 'app', key: Buffer.from('none') },
      { action: 9 as 0, key: Buffer.from('k') },
      put('z'),
    ];
    const { messages } = await send({ stream: 's', first: 1, author: 'ann', comment: 'why', operations });
    expect(messages[0]?.refusals.map(({ number, code, reason }) => [number, code, reason])).toEqual([
      [2, Code.INVALID_ARGUMENT, 'INVALID_KEY'],
      [3, Code.INVALID_ARGUMENT, 'RESERVED_KEY'],
      [4, Code.INVALID_ARGUMENT, 'INVALID_FIELD'],
      [5, Code.NOT_FOUND, 'LEASE_NOT_FOUND'],
      [7, Code.FAILED_PRECONDITION, 'VERSION_MISMATCH'],
      [8, Code.INVALID_ARGUMENT, 'INVALID_NAME'],
      [9, Code.INVALID_ARGUMENT, 'VALUE_TOO_LARGE'],
      [10, Code.NOT_FOUND, 'CONFIG_NOT_FOUND'],
      [11, Code.INVALID_ARGUMENT, 'INVALID_FIELD'],
    ]);
    expect(messages[0]?.refusals[0]).toMatchObject({ message: expect.any(String), metadata: { field: 'key' } });
    expect(api.replica.machine.config('app', 'one')).toMatchObject({
      author: 'ann',
      comment: 'why',
      contentType: 'text/plain',
      sha256: '982d9e3eb996f559e633f4d194def3761d909f5a3b647d1a851fead67c32c9d1',
    });
    expect(messages[0]?.header?.revision).toBe(4);
  });

  test('deduplicates packets resent on another call and returns the same response', async () => {
    const packet = { stream: 's', first: 1, operations: [put('a'), put('')] };
    const first = await send(packet);
    const again = await send(packet, { stream: 's', first: 3, acknowledged: 2, operations: [put('b')] });
    expect(again.messages[0]).toEqual(first.messages[0]);
    expect(again.messages[1]?.header?.revision).toBe(3);
  });

  test('ends the call on a sequence gap or an unknown stream', async () => {
    await send({ stream: 's', first: 1, operations: [put('a')] });
    const gap = await send({ stream: 's', first: 3, operations: [put('b')] });
    expect(gap.error).toMatchObject({ code: Code.ABORTED, reason: 'STREAM_GAP', metadata: { last: '1' } });
    const unknown = await send({ stream: 't', first: 3, operations: [put('b')] });
    expect(unknown.error).toMatchObject({ code: Code.FAILED_PRECONDITION, reason: 'STREAM_EXPIRED' });
    expect(api.replica.machine.revision).toBe(2);
  });

  test.each([
    ['no stream', { first: 1, operations: [put('a')] }, 'INVALID_FIELD'],
    ['a long name', { stream: 'x'.repeat(129), first: 1, operations: [put('a')] }, 'INVALID_FIELD'],
    ['no number', { stream: 's', operations: [put('a')] }, 'INVALID_FIELD'],
    [
      'an acknowledgment that was never sent',
      { stream: 's', first: 1, acknowledged: 1, operations: [put('a')] },
      'INVALID_FIELD',
    ],
    ['nothing', { stream: 's', first: 1 }, 'INVALID_FIELD'],
    ['a bad author', { stream: 's', first: 1, author: '\n', operations: [put('a')] }, 'INVALID_FIELD'],
    [
      'too many',
      { stream: 's', first: 1, operations: Array.from({ length: 513 }, () => put('a')) },
      'TOO_MANY_CHANGES',
    ],
    [
      'too much',
      { stream: 's', first: 1, operations: [put('a', Buffer.alloc(1_000_000)), put('b', Buffer.alloc(1_000_000))] },
      'REQUEST_TOO_LARGE',
    ],
  ])('%s ends the call', async (_, request, reason) => {
    expect((await send(request)).error).toMatchObject({ code: Code.INVALID_ARGUMENT, reason });
    expect(api.replica.submitted).toEqual([]);
  });

  test('rejects only the operation that is too large', async () => {
    const operations = [put('a', Buffer.alloc(limits.bulkBytes)), put('b')];
    const { messages } = await send({ stream: 's', first: 1, operations });
    expect(messages[0]?.refusals).toMatchObject([{ number: 1, reason: 'REQUEST_TOO_LARGE' }]);
    expect(messages[0]?.header?.revision).toBe(2);
  });

  test('releases pending writes when the client cancels', async () => {
    api.replica.quorum = false;
    const stream = api.client.bidi(bulkService.write);
    const collected = collect(stream);
    for (const first of [1, 2, 3]) stream.write({ stream: 's', first, operations: [put('a')] });
    await until('they wait', () => api.replica.waiting === 3);
    stream.cancel();
    expect((await collected).error?.code).toBe(Code.CANCELLED);
    await until('it is gone', () => api.replica.waiting === 0);
  });

  test('stops reading while too many packets are in flight', async () => {
    api.replica.quorum = false;
    const stream = api.client.bidi(bulkService.write);
    const collected = collect(stream);
    for (let first = 1; first <= 80; first++) stream.write({ stream: 's', first, operations: [put('a')] });
    await until('it is full', () => api.replica.waiting === limits.bulkPackets);
    for (let turn = 0; turn < 100; turn++) await new Promise((resolve) => setImmediate(resolve));
    expect(api.replica.waiting).toBe(limits.bulkPackets);
    api.replica.quorum = true;
    stream.end();
    expect((await collected).messages.map(({ upTo }) => upTo)).toEqual(Array.from({ length: 80 }, (_, i) => i + 1));
  });
});

describe('a packet being encoded for the log', () => {
  const encoded = (request: BulkWriteRequestIn) => BulkWriteRequest.encode(request);

  test('is copied unchanged if nothing needs to be added', () => {
    const request = encoded({ stream: 's', first: 5, acknowledged: 2, operations: [put('a', '1'), put('b', '2')] });
    const { first, last, command } = readPacket(request, 7);
    expect([first, last]).toEqual([5, 6]);
    expect(decodeBulk(command).command).toMatchObject({
      stream: 's',
      first: 5,
      acknowledged: 2,
      operations: [
        { kind: 'put', key: 'a' },
        { kind: 'put', key: 'b' },
      ],
    });
  });

  test('keeps its order when other fields are interleaved with the operations', () => {
    const part = (request: BulkWriteRequestIn) => encoded(request);
    const request = Buffer.concat([
      part({ operations: [put('a')] }),
      part({ stream: 's', first: 1 }),
      part({ operations: [put('b'), put('')] }),
      part({ comment: 'c' }),
      part({ operations: [put('c')] }),
    ]);
    const { operations } = decodeBulk(readPacket(request, 7).command).command;
    expect(operations.map((operation) => ('key' in operation ? operation.key : operation.kind))).toEqual([
      ...['a', 'b', 'error', 'c'],
    ]);
  });

  test('cannot set the internal rejection or hash fields', () => {
    const operation = Buffer.from([0x3a, 8, 0x12, 1, 0x6b, 0x4a, 3, 0x0a, 1, 0x58]);
    const request = Buffer.concat([encoded({ stream: 's', first: 1 }), operation]);
    expect(decodeBulk(readPacket(request, 7).command).command.operations).toMatchObject([{ kind: 'put', key: 'k' }]);
  });

  test('that is truncated is rejected entirely', () => {
    const request = encoded({ stream: 's', first: 1, operations: [put('a', '1')] });
    expect(() => readPacket(request.subarray(0, request.length - 1), 7)).toThrow('truncated');
  });
});
