import { expect, test } from 'vitest';
import { revision } from '../../../src/base/ids.js';
import { pageToken, parsePageToken } from '../../../src/protocols/quorate/page-token.js';
import { thrownError } from '../../support/thrown-error.js';

const position = { revision: revision(42), key: 'db/url' };
const token = pageToken('prod/db', position);

test('a page token round-trips its position', () => {
  expect(parsePageToken('prod/db', token, '')).toEqual(position);
  expect(token).toMatch(/^[A-Za-z0-9_-]+$/);
});

test('a page token of another list is rejected', () => {
  expect(thrownError(() => parsePageToken('prod/', token, '')).reason).toBe('INVALID_PAGE_TOKEN');
});

test('a page token with any single character changed is rejected', () => {
  for (let i = 0; i < token.length - 1; i++) {
    const other = token[i] === 'A' ? 'B' : 'A';
    const changed = token.slice(0, i) + other + token.slice(i + 1);
    expect(thrownError(() => parsePageToken('prod/db', changed, '')).reason).toBe('INVALID_PAGE_TOKEN');
  }
});

test.each(['x', '!!!', 'AAAA', Buffer.from('1 0 0 a').toString('base64url')])(
  '%j is not a valid page token',
  (text) => {
    expect(thrownError(() => parsePageToken('prod/db', text, '')).reason).toBe('INVALID_PAGE_TOKEN');
  },
);
