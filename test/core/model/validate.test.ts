import { describe, expect, test } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import {
  checkAddress,
  checkComment,
  checkConfigKey,
  checkConfigPrefix,
  checkConfigValue,
  checkInstanceId,
  checkLabel,
  checkLease,
  checkLimit,
  checkMetadata,
  checkNamespace,
  checkNotNegative,
  checkPort,
  checkRequestId,
  checkServiceName,
  checkTtl,
  checkWeight,
  shown,
} from '../../../src/core/model/validate.js';
import { thrownError } from '../../support/thrown-error.js';

const { nameLength, configKeyLength } = limits;

describe('names (proto: [A-Za-z0-9][A-Za-z0-9._-]{0,127})', () => {
  test.each(['a', '7', 'prod', 'A.b_c-9', 'a'.repeat(nameLength)])('accepts %s', (name) => {
    expect(() => checkNamespace(name)).not.toThrow();
    expect(() => checkServiceName(name)).not.toThrow();
    expect(() => checkInstanceId(name)).not.toThrow();
  });

  test.each(['', '.a', '-a', '_a', 'a/b', 'a b', 'ä', 'a\n', 'a\0', '../x', 'a'.repeat(nameLength + 1)])(
    'rejects %j',
    (name) => {
      for (const check of [checkNamespace, checkServiceName, checkInstanceId])
        expect(thrownError(() => check(name)).reason).toBe('INVALID_NAME');
    },
  );
});

describe('config keys', () => {
  test.each(['a', 'db/url', 'a//b', 'a/', '0', 'a'.repeat(configKeyLength)])('accepts %s', (key) => {
    expect(() => checkConfigKey(key)).not.toThrow();
    expect(() => checkConfigPrefix(key)).not.toThrow();
  });

  test.each(['/a', '.a', 'a b', 'a\n', 'é', 'a'.repeat(configKeyLength + 1)])('rejects %j', (key) => {
    expect(thrownError(() => checkConfigKey(key)).reason).toBe('INVALID_KEY');
    expect(thrownError(() => checkConfigPrefix(key)).reason).toBe('INVALID_KEY');
  });

  test('rejects an empty key but accepts an empty prefix', () => {
    expect(thrownError(() => checkConfigKey('')).reason).toBe('INVALID_KEY');
    expect(() => checkConfigPrefix('')).not.toThrow();
  });
});

test('the error for a non-ASCII key lists the allowed characters and where Unicode is allowed', () => {
  expect(thrownError(() => checkConfigKey('größe')).message).toBe(
    'key "größe" must be 1 to 512 characters long, start with an ASCII letter or digit, and contain only ASCII letters, digits and . _ - /; Unicode is allowed in the value, the comment and raw keys',
  );
});

test('an error states the field, value and rule, and has the field in its metadata', () => {
  const error = thrownError(() => checkNamespace('no spaces', 'instance.namespace'));
  expect(error.message).toMatch(
    /^instance\.namespace "no spaces" must be 1 to \d+ characters long, start with an ASCII letter or digit/,
  );
  expect(error.metadata).toEqual({ field: 'instance.namespace' });
});

test('truncates a long value without splitting a surrogate pair', () => {
  const cutInsideAPair = `${'x'.repeat(63)}😀${'y'.repeat(1000)}`;
  const text = shown(cutInsideAPair);
  expect(text.length).toBeLessThan(120);
  expect(text).toContain('(1065 characters)');
  expect(() => encodeURI(text)).not.toThrow();
});

test.each([
  ['value', () => checkConfigValue(Buffer.alloc(limits.configValueBytes + 1)), 'VALUE_TOO_LARGE'],
  ['label', () => checkLabel('x'.repeat(limits.labelLength + 1), 'author'), 'INVALID_FIELD'],
  ['line break in a label', () => checkLabel('text/plain\nX', 'content_type'), 'INVALID_FIELD'],
  ['comment', () => checkComment('x'.repeat(limits.commentLength + 1)), 'INVALID_FIELD'],
  ['request id', () => checkRequestId('x'.repeat(limits.requestIdLength + 1)), 'INVALID_FIELD'],
  ['negative number', () => checkNotNegative(-1, 'version'), 'INVALID_FIELD'],
  ['negative limit', () => checkLimit(-1, 'limit', 10, 100), 'INVALID_FIELD'],
  ['limit', () => checkLimit(101, 'limit', 10, 100), 'INVALID_FIELD'],
  ['negative ttl', () => checkTtl(-5), 'INVALID_TTL'],
  ['no ttl', () => checkTtl(0), 'INVALID_TTL'],
  ['short ttl', () => checkTtl(limits.minTtlMs - 1), 'INVALID_TTL'],
  ['huge ttl', () => checkTtl(limits.maxTtlMs + 1), 'INVALID_TTL'],
  ['empty lease', () => checkLease(''), 'INVALID_FIELD'],
  ['lease with capitals', () => checkLease('AB'), 'INVALID_FIELD'],
  ['padded lease', () => checkLease('01'), 'INVALID_FIELD'],
  ['lease over 64 bits', () => checkLease('1'.repeat(17)), 'INVALID_FIELD'],
  ['empty address', () => checkAddress(''), 'INVALID_FIELD'],
  ['address with blanks', () => checkAddress('my host'), 'INVALID_FIELD'],
  ['address with a control character', () => checkAddress('host\0'), 'INVALID_FIELD'],
  ['port', () => checkPort(65_536), 'INVALID_FIELD'],
  ['weight', () => checkWeight(limits.maxWeight + 1), 'INVALID_FIELD'],
  ['metadata entries', () => checkMetadata(entries(limits.metadataEntries + 1)), 'INVALID_FIELD'],
  ['metadata bytes', () => checkMetadata({ a: 'x'.repeat(limits.metadataBytes) }), 'INVALID_FIELD'],
  ['empty metadata key', () => checkMetadata({ '': 'x' }), 'INVALID_FIELD'],
] as const)('rejects invalid input: %s', (_what, check, reason) => {
  expect(thrownError(check).reason).toBe(reason);
});

test('accepts values exactly at the limits', () => {
  checkConfigValue(Buffer.alloc(limits.configValueBytes));
  checkLabel('x'.repeat(limits.labelLength), 'author');
  checkTtl(limits.minTtlMs);
  checkTtl(limits.maxTtlMs);
  checkPort(65_535);
  checkWeight(limits.maxWeight);
  checkMetadata(entries(limits.metadataEntries));
  checkMetadata({ a: 'x'.repeat(limits.metadataBytes - 1) });
  expect(checkLease('ffffffffffffffff')).toBe('ffffffffffffffff');
  expect(checkLimit(0, 'limit', 10, 100)).toBe(10);
  expect(checkLimit(100, 'limit', 10, 100)).toBe(100);
});

function entries(count: number): Record<string, string> {
  return Object.fromEntries(Array.from({ length: count }, (_, i) => [`k${i}`, 'v']));
}
