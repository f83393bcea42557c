import { expect, test } from 'vitest';
import { AssertionFailure } from '../../../src/base/assert.js';
import { clusterTime, index, type MemberId, term } from '../../../src/base/ids.js';
import { StateMachine } from '../../../src/core/machine/state-machine.js';
import { compact, del, grant, key, put } from './builders.js';
import { batchFor, Driver, SELF } from './driver.js';
import { MemoryReader } from './memory-reader.js';

test('starts empty', () => {
  const { machine } = new Driver();
  expect([machine.revision, machine.compactedRevision, machine.clock, machine.appliedIndex]).toEqual([1, 0, 0, 0]);
  expect(machine.status()).toEqual({ keys: 0, leases: 0, nextDeadline: undefined, backlog: false });
});

test('each entry is applied once and in order', () => {
  const { machine } = new Driver();
  const entry = (at: number) => ({ index: index(at), term: term(1), clock: clusterTime(0), wallMs: 0, runs: [] });
  expect(() => machine.apply(entry(2), () => true)).toThrowError(AssertionFailure);
  machine.apply(entry(1), () => true);
  expect(() => machine.apply(entry(1), () => true)).toThrowError(AssertionFailure);
});

test('the metadata records the applied position', () => {
  const driver = new Driver();
  driver.run(put('a', '1'));
  driver.clock = 70;
  driver.run(compact(2));
  expect(driver.last?.meta).toEqual({
    appliedIndex: 2,
    appliedTerm: 1,
    revision: 2,
    compactedRevision: 2,
    compactionCursor: undefined,
    clock: 70,
    level: 1,
  });
});

test('an empty entry still advances the index, term and clock', () => {
  const driver = new Driver();
  driver.apply({ index: index(1), term: term(4), clock: clusterTime(50), wallMs: 0, runs: [] });
  expect(driver.last?.meta).toMatchObject({ appliedIndex: 1, appliedTerm: 4, clock: 50 });
  expect(driver.last?.writes).toEqual([]);
});

test('returns outcomes with sequence numbers only for local runs', () => {
  const { machine } = new Driver();
  const request = { command: put('a', '1'), requestId: '' };
  const run = (member: number, incarnation: number) => ({
    member: member as MemberId,
    incarnation,
    firstSequence: 1,
    requests: [request, request],
  });
  const batch = { ...batchFor(machine, []), runs: [run(1, 1), run(SELF, 2), run(3, 1)] };
  const { outcomes } = machine.apply(batch, (member, incarnation) => member === SELF && incarnation === 2);
  expect(outcomes.map(({ sequence, outcome }) => [sequence, outcome.revision])).toEqual([
    [1, 4],
    [2, 5],
  ]);
});

test('each mutating command creates its own revision', () => {
  const driver = new Driver();
  driver.requests(
    [put('a', '1'), put('b', '1'), del('x'), del('a', '\0')].map((command) => ({ command, requestId: '' })),
  );
  expect(
    driver.last?.changes.map(({ revision, changes }) => [revision, changes.map(({ current }) => current.key)]),
  ).toEqual([
    [2, ['a']],
    [3, ['b']],
    [4, ['a', 'b']],
  ]);
});

test('a failed command changes no state', () => {
  const driver = new Driver();
  driver.run(grant('1', 5000));
  driver.run(grant('1', 5000));
  expect(driver.last?.writes.map(({ kind }) => kind)).toEqual(['origin']);
});

test('emitted changes match the written versions', () => {
  const driver = new Driver();
  driver.run(put('a', '1'));
  const written = driver.last?.writes.flatMap((write) => (write.kind === 'version' ? [write.version] : []));
  expect(written).toEqual(driver.last?.changes.flatMap(({ changes }) => changes.map(({ current }) => current)));
});

test('status reports the next lease deadline and the backlog', () => {
  const driver = new Driver();
  driver.run(grant('1', 5000));
  driver.run(grant('2', 3000));
  expect(driver.machine.status()).toMatchObject({ nextDeadline: 3000, backlog: false });
  driver.advance(3000);
  expect(driver.machine.status()).toMatchObject({ nextDeadline: 5000, backlog: false });
});

test('a restored state machine resumes at the persisted position', () => {
  const driver = new Driver();
  driver.clock = 9;
  driver.run(put('a', '1'), 'id-1');
  const rebuilt = driver.rebuilt();
  expect([rebuilt.revision, rebuilt.compactedRevision, rebuilt.clock, rebuilt.appliedIndex]).toEqual([2, 0, 9, 1]);
  expect(rebuilt.originState(SELF)).toEqual({ incarnation: 1, lastSequence: 1 });
  expect(rebuilt.versionBefore(key('a'), rebuilt.revision)).toBeUndefined();
});

test('a state machine restored from empty storage is empty', () => {
  const machine = new StateMachine({ reader: new MemoryReader(), cacheBytes: 0 });
  machine.finishLoad(undefined);
  expect(machine.revision).toBe(1);
});
