import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CommitNotices } from '../../../src/replica/transport/commit-notices.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';

const message = (fields: object) => fields as PeerMessage;
const entries = message({ kind: 'appendRequest', entries: [{}], quiet: false });
const notice = message({ kind: 'appendRequest', entries: [], quiet: true });
const probe = message({ kind: 'appendRequest', entries: [], quiet: false });
const heartbeat = message({ kind: 'heartbeat' });

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Simulates five writes, each `pauseMs` after the previous commit. */
function afterWrites(pauseMs: number) {
  const passed: PeerMessage[] = [];
  const notices = new CommitNotices((each) => passed.push(each));
  for (let n = 0; n < 5; n++) {
    notices.send(notice);
    vi.advanceTimersByTime(pauseMs);
    notices.send(entries);
  }
  expect(passed.splice(0)).toHaveLength(10);
  return { notices, passed };
}

test('sends a commit notice immediately when writes are spaced out', () => {
  const { notices, passed } = afterWrites(5);
  notices.send(notice);
  expect(passed).toEqual([notice]);
});

test.each([entries, heartbeat, probe, notice])(
  'during a burst of writes, defers the notice until the next message: %o',
  (next) => {
    const { notices, passed } = afterWrites(0);
    notices.send(notice);
    expect(passed).toEqual([]);
    notices.send(next);
    expect(passed).toEqual([notice, next]);
  },
);

test('sends the last notice of a burst after 2 ms, and the next one immediately', () => {
  const { notices, passed } = afterWrites(0);
  notices.send(notice);
  vi.advanceTimersByTime(2);
  expect(passed).toEqual([notice]);
  notices.send(entries);
  notices.send(notice);
  expect(passed).toEqual([notice, entries, notice]);
});

test('notifies a follower immediately if it forwards writes', () => {
  const { notices, passed } = afterWrites(0);
  notices.onForward();
  notices.send(notice);
  expect(passed).toEqual([notice]);
});

test('an urgent flush sends the delayed notice, and only once', () => {
  const { notices, passed } = afterWrites(0);
  notices.send(notice);
  notices.release();
  expect(passed).toEqual([notice]);
  vi.advanceTimersByTime(2);
  expect(passed).toEqual([notice]);
});
