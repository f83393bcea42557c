import { describe, expect, test } from 'vitest';
import { Code, QuorateError } from '../../../src/base/errors.js';
import { statusOf } from '../../../src/server/call/status.js';
import { RetryInfo, Status } from '../../../src/wire/proto/gen/rpc.js';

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
