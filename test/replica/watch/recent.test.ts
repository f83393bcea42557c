import { expect, it } from 'vitest';
import type { RevisionChanges } from '../../../src/core/machine/types.js';
import { RecentChanges } from '../../../src/replica/watch/recent.js';
import { at, version } from './fixture.js';

/** A change whose value is a view of `entry`. */
function small(revision: number, entry: Uint8Array): RevisionChanges {
  const current = { ...version('a', revision), value: entry.subarray(0, 10) };
  return { revision: at(revision), changes: [{ current, previous: undefined }] };
}

it('counts a large log entry pinned by several changes only once', () => {
  const recent = new RecentChanges(at(1));
  const entry = new Uint8Array(1_000_000);
  for (let revision = 2; revision <= 11; revision++) recent.push(small(revision, entry));
  recent.trim(1_100_000, at(100));
  expect(recent.length).toBe(10);
  recent.push(small(12, new Uint8Array(1_000_000)));
  recent.trim(1_100_000, at(100));
  expect(recent.length).toBe(10);
  expect(recent.after).toBe(2);
});
