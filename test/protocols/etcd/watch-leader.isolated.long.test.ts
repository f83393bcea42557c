import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { checkLeader, LeaderMonitor } from '../../../src/protocols/etcd/watch-leader.js';
import { FakeReplica } from '../../support/fake-replica.js';

/** etcd ends streams after three election timeouts without a leader. */
describe('streams that require a leader', () => {
  let replica: FakeReplica;
  let monitor: LeaderMonitor;
  const lost = vi.fn();

  /** @param hasLeader the values of the `hasleader` metadata key */
  function caller(...hasLeader: string[]) {
    return { replica, metadata: { get: (key: string) => (key === 'hasleader' ? hasLeader : []) }, fail: lost };
  }

  beforeEach(() => {
    vi.useFakeTimers();
    lost.mockReset();
    replica = new FakeReplica();
    monitor = new LeaderMonitor(replica);
  });

  afterEach(() => {
    vi.useRealTimers();
    replica.hub.close();
  });

  /** Advances one second, with the last leader contact this long ago. */
  function second(leaderContactAgeMs: number): void {
    replica.leader = undefined;
    replica.leaderContactAgeMs = leaderContactAgeMs;
    vi.advanceTimersByTime(1_000);
  }

  it('end once, after three seconds without a leader', () => {
    monitor.watch(caller('true'));
    second(1_400);
    second(2_400);
    second(300);
    second(2_999);
    expect(lost).not.toHaveBeenCalled();
    second(3_000);
    second(4_000);
    expect(lost).toHaveBeenCalledOnce();
    expect(vi.getTimerCount()).toBe(0);
  });

  it('are not monitored after they end, and other streams never are', () => {
    monitor.watch(caller('true')).cancel();
    monitor.watch(caller());
    expect(vi.getTimerCount()).toBe(0);
    second(60_000);
    expect(lost).not.toHaveBeenCalled();
  });

  it('can start during an election and get the same grace period', () => {
    second(500);
    expect(checkLeader(caller('true'))).toBe(true);
    monitor.watch(caller('true'));
    second(2_900);
    expect(lost).not.toHaveBeenCalled();
    second(3_900);
    expect(lost).toHaveBeenCalledOnce();
  });

  it('are rejected after a long time without a leader', () => {
    replica.loseLeader();
    expect(() => monitor.watch(caller('true'))).toThrow('etcdserver: no leader');
  });
});
