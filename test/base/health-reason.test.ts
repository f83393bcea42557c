import { expect, it } from 'vitest';
import { healthReasonText } from '../../src/base/registry/health-reason.js';

it.each([
  [
    'its lease of 120000 ms was not renewed, as those of most of its service',
    /^no heartbeat within its 2m TTL; .* keeps it listed$/,
  ],
  ['its host was lost together with most hosts of its service', /^its host stopped responding; .* keeps it listed$/],
  ['returned HTTP 503', /^returned HTTP 503$/],
])('shows the stored health reason "%s" in plain words', (stored, shown) => {
  expect(healthReasonText(stored)).toMatch(shown);
});

it('says since when an instance has been kept listed, but adds nothing to the result of a check', () => {
  const expired = 'its lease of 1000 ms was not renewed, as those of most of its service';
  expect(healthReasonText(expired, '09:41')).toMatch(/within its 1s TTL; .* keeps it listed \(since 09:41\)$/);
  expect(healthReasonText('returned HTTP 503', '09:41')).toBe('returned HTTP 503');
});
