/**
 * Commands from each origin member are applied exactly once and in sequence order, so a member can safely retransmit.
 */
import { expect, test } from 'vitest';
import { clusterTime, index, type MemberId, term } from '../../../src/base/ids.js';
import { put } from './builders.js';
import { Driver } from './driver.js';

const ORIGIN = 5 as MemberId;

class Sender {
  private readonly driver = new Driver();

  /** Sends `count` consecutive commands and returns the sequence numbers that were applied. */
  send(incarnation: number, firstSequence: number, count: number): number[] {
    const requests = Array.from({ length: count }, () => ({ command: put('a', '1'), requestId: '' }));
    const { machine } = this.driver;
    const run = { member: ORIGIN, incarnation, firstSequence, requests };
    const batch = {
      index: index(machine.appliedIndex + 1),
      term: term(1),
      clock: clusterTime(0),
      wallMs: 0,
      runs: [run],
    };
    const { outcomes } = machine.apply(batch, (member, started) => member === ORIGIN && started === incarnation);
    return outcomes.map(({ sequence }) => sequence);
  }

  get state() {
    return this.driver.machine.originState(ORIGIN);
  }
  get revision() {
    return this.driver.machine.revision;
  }
}

test('sequence numbers continue across runs', () => {
  const sender = new Sender();
  expect(sender.state).toBeUndefined();
  expect(sender.send(1, 1, 2)).toEqual([1, 2]);
  expect(sender.send(1, 3, 1)).toEqual([3]);
  expect(sender.state).toEqual({ incarnation: 1, lastSequence: 3 });
});

test('skips duplicates and applies the new commands in the same run', () => {
  const sender = new Sender();
  sender.send(1, 1, 3);
  expect(sender.send(1, 1, 3)).toEqual([]);
  expect(sender.send(1, 2, 4)).toEqual([4, 5]);
  expect(sender.revision).toBe(6);
});

test('a run after a gap is not applied', () => {
  const sender = new Sender();
  sender.send(1, 1, 1);
  expect(sender.send(1, 3, 1)).toEqual([]);
  expect(sender.state).toEqual({ incarnation: 1, lastSequence: 1 });
  expect(sender.send(1, 2, 2)).toEqual([2, 3]);
});

test('a new incarnation starts at sequence 1 and fences the old one', () => {
  const sender = new Sender();
  sender.send(3, 1, 2);
  expect(sender.send(4, 2, 1), 'sequence 1 is missing').toEqual([]);
  expect(sender.send(3, 3, 1), 'the old incarnation is still active').toEqual([3]);
  expect(sender.send(4, 1, 1)).toEqual([1]);
  expect(sender.send(3, 4, 1)).toEqual([]);
  expect(sender.state).toEqual({ incarnation: 4, lastSequence: 1 });
});

test('a new origin must start at sequence 1', () => {
  const sender = new Sender();
  expect(sender.send(1, 2, 1)).toEqual([]);
  expect(sender.state).toBeUndefined();
});
