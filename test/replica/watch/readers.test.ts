import { expect, test } from 'vitest';
import { ReconnectWindow } from '../../../src/replica/reconnect-window.js';
import { Readers, type RefreshPolicy } from '../../../src/replica/watch/readers.js';

test.each<[string, Omit<RefreshPolicy, 'protocol'>, number[], number, number[]]>([
  ['a TTL', { ttlMs: 5_000 }, [0], 1, [6_000, 1_000]],
  ['a default interval', { pollMs: 30_000 }, [0], 29, [1_000, 31_000]],
  ['a poller', { pollMs: 'observed' }, [0, 7, 14], 15, [1_000, 8_000]],
  ['two manual reads', { pollMs: 'observed' }, [0, 40], 41, [1_000, 1_000]],
  ['a quiet long poll', { pollMs: 'observed', waits: true }, [0, 60, 120], 700, [1_000, 1_000]],
  ['a reader that is gone', { pollMs: 30_000 }, [0], 91, [0, 0]],
])('the time that a drain allows for %s', (_, refresh, readsAt, drainAt, times) => {
  let seconds = 0;
  const readers = new Readers(() => seconds * 1_000);
  for (seconds of readsAt) readers.note('prod/web', '::1', { protocol: 'X', ...refresh });
  seconds = drainAt;
  const { cachedMs, polledMs } = readers.state('prod', 'web');
  expect([cachedMs, polledMs]).toEqual(times);
  expect(readers.state('prod', 'other').readers).toEqual([]);
});

test('many addresses take bounded memory, and do not displace another protocol', () => {
  const readers = new Readers(() => 0);
  for (let i = 0; i < 1_000; i++) readers.note('prod/web', `::${i}`, { protocol: 'DNS' });
  readers.note('prod/web', '::1', { protocol: 'Nacos', ttlMs: 10_000 });
  expect(readers.state('prod', 'web')).toMatchObject({ readers: { length: 18 }, cachedMs: 11_000 });
});

test.each([
  ['a new cluster', false, undefined, true, 0],
  ['an ordinary election', false, 2, true, 0],
  ['the restart of one member', true, undefined, false, 0],
  ['a partition of one member', false, 20, false, 0],
  ['a lost quorum', false, 20, true, 30],
  ['a long outage of all members', true, undefined, true, 70],
])('the time for subscribers to reconnect after %s', (_, isRestart, leaderlessFor, isElected, expected) => {
  let seconds = 0;
  const window = new ReconnectWindow(() => seconds * 1_000, isRestart, { downMs: 3_600_000, maxBackoffMs: 60_000 });
  if (leaderlessFor) window.onLeader(false);
  seconds = leaderlessFor ?? 0;
  window.onLeader(isElected);
  while (window.isOpen) seconds++;
  expect(seconds - (leaderlessFor ?? 0)).toBe(expected);
});
