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
  const complaints = new ThrottledLog(log);
  const tell = () => {
    complaints.warn('cluster', {}, 'other cluster');
    complaints.warn('sender', {}, 'other sender');
  };
  for (let second = 0; second < 60; second++) {
    tell();
    vi.advanceTimersByTime(1_000);
  }
  expect(log.lines).toEqual(['other cluster', 'other sender']);
  tell();
  expect(log.lines).toHaveLength(4);
  complaints.reset('sender');
  tell();
  expect(log.lines.slice(4)).toEqual(['other sender']);
});

it('logs a different kind of the same cause immediately', () => {
  const log = new Warnings();
  const complaints = new ThrottledLog(log);
  for (const kind of ['reset', 'untrusted', 'reset', 'untrusted']) complaints.warn('tls', {}, kind, kind);
  expect(log.lines).toEqual(['reset', 'untrusted']);
});
