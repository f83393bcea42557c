import { afterEach, expect, it, vi } from 'vitest';
import { describeInstant, parseInstant } from '../../../src/base/text/instant.js';

const now = Date.parse('2027-02-28T23:00Z');

afterEach(() => vi.unstubAllEnvs());

it.each([
  ['2027-03-01T09:00:00+01:00', '2027-03-01T08:00Z'],
  ['2027-03-01t09:00:01.250z', '2027-03-01T09:00:01.250Z'],
  ['2027-03-01 09:00 -0330', '2027-03-01T12:30Z'],
  ['2028-02-29 09:00 UTC', '2028-02-29T09:00Z'],
  ['2027-03-01 09:00 Europe/Paris', '2027-03-01T08:00Z'],
  ['2027-03-28 01:59 Europe/Paris', '2027-03-28T00:59Z'],
  ['2027-03-28 03:00 Europe/Paris', '2027-03-28T01:00Z'],
  ['2027-03-01 09:00 Europe/London', '2027-03-01T09:00Z'],
  ['2027-03-01 00:00 Asia/Kathmandu', '2027-02-28T18:15Z'],
  ['2027-11-07 02:00 America/New_York', '2027-11-07T07:00Z'],
  ['+90m', '2027-03-01T00:30Z'],
])('parses %s', (text, utc) => {
  expect(parseInstant(text, 'at', now)).toBe(Date.parse(utc));
});

it.each([
  ['2027-03-01 09:00', 'has no time zone or UTC offset'],
  ['2027-03-01', 'must be a time such as'],
  ['2027-02-29 09:00Z', 'is not a valid calendar date or time'],
  ['2027-03-01 24:00Z', 'is not a valid calendar date or time'],
  ['2027-03-28 02:30 Europe/Paris', 'does not exist in that time zone: a clock change skips it'],
  ['2027-10-03 02:15 Australia/Lord_Howe', 'does not exist in that time zone: a clock change skips it'],
  ['2027-10-31 02:30 Europe/Paris', 'is ambiguous, because a clock change repeats it: specify +02:00 or +01:00'],
  ['2027-03-01 09:00 CST', 'has an unknown time zone'],
  ['2027-03-01 09:00 Europe/Atlantis', 'has an unknown time zone'],
  ['2027-03-01 09:00 +25:00', 'has an unknown time zone'],
])('rejects %s', (text, message) => {
  expect(() => parseInstant(text, 'at', now)).toThrow(`at "${text}" ${message}`);
});

it('formats a time in UTC, in local time and relative to now', () => {
  vi.stubEnv('TZ', 'Europe/Paris');
  expect(describeInstant(now + 9 * 3_600_000, now)).toBe(
    '2027-03-01 08:00 UTC (2027-03-01 09:00 +01:00 local time, in 9 h)',
  );
  vi.stubEnv('TZ', 'UTC');
  expect(describeInstant(now - 5_000, now)).toBe('2027-02-28 22:59:55 UTC (5 s ago)');
});

it('accepts a single-digit hour', () => {
  expect(parseInstant('2027-03-01 9:00 Europe/Paris', 'at', 0)).toBe(Date.UTC(2027, 2, 1, 8));
});
