import { describe, expect, test } from 'vitest';
import { Code, QuorateError } from '../../../src/base/errors.js';
import { percentDecoded, trailersOf } from '../../../src/net/grpc/response-headers.js';
import { statusOf } from '../../../src/server/call/status.js';
import { ErrorInfo, RetryInfo, Status } from '../../../src/wire/proto/gen/rpc.js';

const detailsOf = (error: QuorateError) =>
  Status.decode(statusOf(error).metadata?.['grpc-status-details-bin'] ?? Buffer.alloc(0)).details;

describe('the gRPC status of an error', () => {
  test('includes RetryInfo if the error has a retry delay', () => {
    const error = new QuorateError('OVERLOADED', 'too much waits', { retryAfterMs: '1300' });
    expect(statusOf(error)).toMatchObject({ code: Code.RESOURCE_EXHAUSTED, details: 'too much waits' });
    const details = detailsOf(error);
    expect(details.map(({ type_url }) => type_url)).toEqual([
      'type.googleapis.com/google.rpc.ErrorInfo',
      'type.googleapis.com/google.rpc.RetryInfo',
    ]);
    const { value } = details[1] ?? {};
    if (!(value instanceof Uint8Array)) throw new Error('it has no bytes');
    expect(RetryInfo.decode(value)).toEqual({ retryDelay: { seconds: 1, nanos: 300_000_000 } });
  });

  test('has no RetryInfo otherwise', () => {
    expect(detailsOf(new QuorateError('LEASE_NOT_FOUND', 'gone'))).toHaveLength(1);
  });

  test('is cached per error', () => {
    const [error, other] = [new QuorateError('OVERLOADED', 'a'), new QuorateError('OVERLOADED', 'b')];
    expect(statusOf(error)).toBe(statusOf(error));
    expect([statusOf(other).details, statusOf(error).details]).toEqual(['b', 'a']);
  });
});

describe('the trailers of a long error', () => {
  /** nginx's buffer, less the frames that precede the response. */
  const maxBytes = 4_096 - 200;
  const texts = ['a', '%', '\n', 'ü', '配置', '😀', 'a😀', '\ud83d'];

  function sent(error: QuorateError) {
    const status = statusOf(error);
    const trailers = trailersOf(status, true);
    const { message, details } = Status.decode(status.metadata?.['grpc-status-details-bin'] ?? Buffer.alloc(0));
    const value = details[0]?.value;
    if (!(value instanceof Uint8Array)) throw new Error('it has no bytes');
    expect(trailers.length).toBeLessThanOrEqual(maxBytes);
    // Python's grpcio-status raises an error if the two messages differ.
    expect(percentDecoded(trailers.toString('latin1').replace(/[^ -~]|%(?![0-9A-F]{2})/g, ''))).toContain(message);
    return { message, ...ErrorInfo.decode(value) };
  }

  test.each(texts)('fit, and keep the reason, the metadata and both ends of the message: %j', (text) => {
    const metadata = { document: `prod/${'k'.repeat(1_024)}`, retryAfterMs: '100' };
    for (const count of [1, 100, 300, 1_000, 2_000, 100_000])
      expect(sent(new QuorateError('SCHEMA_MISMATCH', `failed: ${text.repeat(count)}; fix it`, metadata))).toEqual({
        message: expect.stringMatching(/^failed: .+; fix it$/s),
        reason: 'SCHEMA_MISMATCH',
        domain: 'quorate',
        metadata,
      });
  });

  test.each(texts)('fit if the metadata quotes long input, and keep its other values: %j', (text) => {
    const long = text.repeat(50_000);
    const found = sent(new QuorateError('SCHEMA_MISMATCH', `failed: ${long}`, { path: `/a${long}`, schema: 'app.*' }));
    expect(found).toMatchObject({ reason: 'SCHEMA_MISMATCH', metadata: { schema: 'app.*' } });
    expect(found.metadata.path).toMatch(/^\/a.+\.\.\./s);
    expect(found.message).toMatch(/^failed: /);
  });

  test.each(texts)('fit without details too, as in the other protocols: %j', (text) => {
    expect(trailersOf({ code: 3, details: text.repeat(5_000) }, true).length).toBeLessThanOrEqual(maxBytes);
  });

  test('leave a message of ordinary length alone', () => {
    const message = `${'a'.repeat(1_000)}${'配'.repeat(50)}`;
    expect(sent(new QuorateError('INVALID_FIELD', message, { field: 'key' })).message).toBe(message);
  });
});
