import { describe, expect, test } from 'vitest';
import type { BulkCommand } from '../../../src/core/machine/commands/bulk.js';
import { decodeBulk, encodeBulk, packBulk, writesOf } from '../../../src/replica/codec/bulk-codec.js';
import { decodeCommand, encodeCommand } from '../../../src/replica/codec/command-codec.js';
import { DecodeError } from '../../../src/wire/proto/decode-error.js';
import * as wire from '../../../src/wire/proto/gen/internal.js';
import { bulk, del, document, leaseId, publish, put } from '../../core/machine/builders.js';

const everything = bulk(
  'ström',
  2 ** 40,
  [
    put('a', 'one'),
    put('ключ', 'two', { lease: leaseId('a1') }),
    put('\xff\0', ''),
    del('b'),
    publish([document('app/x', 'three', 0)]),
    publish([document('app/y', 'four')]),
    publish([document('app/z', 'delete', 7)]),
    { kind: 'error', reason: 'INVALID_KEY', message: 'why', metadata: { field: 'key' } },
  ],
  2 ** 40 - 1,
);

describe('a bulk command', () => {
  test('round-trips', () => {
    const bytes = encodeCommand(everything, '');
    const { command, requestId } = decodeCommand(bytes);
    expect(requestId).toBe('');
    expect(normal(command)).toEqual(normal(everything));
  });

  test('matches the message in the .proto file', () => {
    const message = wire.Command.decode(encodeCommand(everything, ''));
    expect(message.bulk).toMatchObject({ count: 8, stream: 'ström', first: 2 ** 40, acknowledged: 2 ** 40 - 1 });
    expect(message.bulk?.operations.map(({ action }) => action)).toEqual([0, 0, 0, 1, 2, 2, 3, 0]);
    expect(message.bulk?.operations[7]?.refused).toMatchObject({ reason: 'INVALID_KEY', metadata: { field: 'key' } });
  });

  test('reports its write count, like any other command', () => {
    expect(writesOf(encodeCommand(everything, ''))).toBe(8);
    const large = Array.from({ length: 512 }, () => put('k', 'x'.repeat(300)));
    expect(writesOf(encodeCommand(bulk('s', 1, large), ''))).toBe(512);
    expect(writesOf(encodeCommand(put('a', '1'), 'id'))).toBe(1);
    expect(writesOf(Buffer.alloc(0))).toBe(1);
  });

  test('fails to decode when truncated', () => {
    const bytes = Buffer.from(encodeCommand(everything, ''));
    let failures = 0;
    for (let end = 3; end < bytes.length; end++) {
      try {
        decodeBulk(bytes.subarray(0, end));
      } catch (error) {
        expect(error).toBeInstanceOf(DecodeError);
        failures++;
      }
    }
    expect(failures).toBeGreaterThan(bytes.length * 0.8);
  });

  test('skips unknown fields', () => {
    const head = { stream: 's', first: 1, acknowledged: 0, author: '', comment: '', publishedAtMs: 0 };
    // Field 7, an operation: key 'k', an unknown field 15, value 'v'.
    const operation = Buffer.from([0x3a, 9, 0x12, 1, 0x6b, 0x7a, 1, 0x21, 0x1a, 1, 0x76]);
    expect(decodeBulk(packBulk(head, 1, [operation])).command.operations).toMatchObject([{ kind: 'put', key: 'k' }]);
  });

  test('with many operations decodes the same with the handwritten codec and protobufjs', () => {
    const operations = Array.from({ length: 500 }, (_, i) => put(`key ${i}`, `value ${i}`.repeat(i % 7)));
    const command = bulk('s', 1, operations) as BulkCommand;
    const byHand = decodeBulk(encodeBulk(command)).command.operations;
    const message = wire.Command.decode(encodeBulk(command)).bulk;
    expect(byHand.map((operation) => ('key' in operation ? operation.key : ''))).toEqual(
      message?.operations.map(({ key }) => key.toString('latin1')),
    );
  });
});

/** Normalizes a command so that Buffer and Uint8Array values compare equal. */
function normal(command: object): unknown {
  const text = JSON.stringify(command, (_, value: unknown) => {
    // Buffer.toJSON() has already turned a Buffer into an object.
    if (typeof value === 'object' && value !== null && 'data' in value && 'type' in value) return value.data;
    return value instanceof Uint8Array ? [...value] : value;
  });
  return JSON.parse(text);
}
