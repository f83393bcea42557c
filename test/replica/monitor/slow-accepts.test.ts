import { expect, test, vi } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import type { RegistryChanges } from '../../../src/core/machine/types.js';
import { ListenBacklogs } from '../../../src/replica/monitor/listen-backlogs.js';
import { SlowAccepts } from '../../../src/replica/monitor/slow-accepts.js';
import { grant, keepAlive, leaseId, put, register, txn } from '../../core/machine/builders.js';

const [self, other] = [1, 2] as [MemberId, MemberId];

function setUp() {
  let now = 500;
  const options = { transport: { send: () => {} }, scheduler: { now: () => now } };
  const overload = { report: vi.fn(), onReport: vi.fn(), calmMs: () => Number.POSITIVE_INFINITY };
  const backlogs = new ListenBacklogs(self, options, { list: [{ id: self }, { id: other }] });
  /** Lets one turn of this length pass, and returns the wait that the leader would act on. */
  const turn = (ms: number) => {
    now += ms;
    backlogs.tick(now);
    return backlogs.longestWaitMs(now);
  };
  return { overload, turn, accepts: new SlowAccepts({ overload, backlogs, now: () => now }) };
}

const consul = (changes: Partial<RegistryChanges>): Command => ({
  ...txn([], []),
  registry: { grants: [], renewals: [], releases: [], instances: [], nodeFaults: [], ...changes },
});

test.each([
  ['a lease grant', grant('a', 5_000), true],
  ['a keep-alive', keepAlive('a'), true],
  ['a registration', register('a', {}, ''), true],
  ['a ZooKeeper session', { kind: 'znodeSession' } as Command, true],
  ['a new Consul session', consul({ grants: [{ id: leaseId('a'), ttlMs: 5_000 }] }), true],
  ["a Consul TTL check's update", consul({ renewals: [leaseId('a')] }), true],
  ['another Consul write', consul({}), false],
  ['a put', put('a', 'b'), false],
])('whether a wait is an overload after %s', (_name, command, isOverload) => {
  const { overload, accepts, turn } = setUp();
  accepts.onCommand(command);
  turn(500);
  accepts.report(500);
  expect([overload.report.mock.calls.length, turn(100)]).toEqual(isOverload ? [1, undefined] : [0, 600]);
});

test('renewals among the first connections are an overload only if there are many', () => {
  const { overload, accepts } = setUp();
  accepts.onCommand(keepAlive(...Array.from({ length: 31 }, (_, i) => `a${i}`)));
  accepts.report(0);
  expect(overload.report).not.toHaveBeenCalled();
  accepts.onCommand(keepAlive('b'));
  accepts.report(0);
  expect(overload.report).toHaveBeenCalled();
});

test('renewals that follow the last slow connection still make an overload', () => {
  const { overload, accepts, turn } = setUp();
  accepts.report(0);
  turn(100);
  accepts.onCommand(keepAlive(...Array.from({ length: 32 }, (_, i) => `a${i}`)));
  expect(overload.report).toHaveBeenCalledOnce();
});

test('a backlog outlasts long turns, in which the last handshakes make no progress', () => {
  const { accepts, turn } = setUp();
  accepts.report(0);
  expect([turn(3_000), turn(3_000)]).toEqual([3_500, 6_500]);
  for (let ms = 0; ms < 2_000; ms += 50) turn(50);
  expect(turn(50)).toBeUndefined();
});
