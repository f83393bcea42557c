import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ThrottledLog } from '../../src/base/throttled-log.js';
import { Warnings } from '../replica/transport/fixture.js';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['performance'] });
});
afterEach(() => {
  vi.useRealTimers();
});

it('logs each cause at most once a minute, and immediately after a reset', () => {
  const log = new Warnings();
  const throttled = new ThrottledLog(log);
  const warn = () => {
    throttled.warn('cluster', {}, 'other cluster');
    throttled.warn('sender', {}, 'other sender');
  };
  for (let second = 0; second < 60; second++) {
    warn();
    vi.advanceTimersByTime(1_000);
  }
  expect(log.lines).toEqual(['other cluster', 'other sender']);
  warn();
  expect(log.lines).toHaveLength(4);
  throttled.reset('sender');
  warn();
  expect(log.lines.slice(4)).toEqual(['other sender']);
});

it('logs a different kind of the same cause immediately', () => {
  const log = new Warnings();
  const throttled = new ThrottledLog(log);
  for (const kind of ['reset', 'untrusted', 'reset', 'untrusted']) throttled.warn('tls', {}, kind, kind);
  expect(log.lines).toEqual(['reset', 'untrusted']);
});
