import { describe, expect, it } from 'vitest';
import { index, term } from '../../../src/base/ids.js';
import type { AppendReply } from '../../../src/core/raft/types.js';
import { isOutdated, PeerRuns, type ProcessRun } from '../../../src/replica/transport/runs.js';
import type { PeerMessage } from '../../../src/replica/transport/transport.js';
import { A, B, heartbeat } from './fixture.js';

it.each([
  ['of an earlier run', { incarnation: 4, term: 3, index: 100 }, true],
  ['copied in an earlier term of the run', { incarnation: 5, term: 2, index: 200 }, true],
  ['copied before its last acknowledgement', { incarnation: 5, term: 3, index: 99 }, true],
  ['as it was seen', { incarnation: 5, term: 3, index: 100 }, false],
  ['whose entries a later leader has replaced', { incarnation: 5, term: 4, index: 90 }, false],
  ['of a run that this peer has missed', { incarnation: 6, term: 3, index: 90 }, false],
])('isOutdated classifies a data directory %s', (_what, stored, outdated) => {
  expect(isOutdated(stored, { incarnation: 5, term: 3, index: 100 })).toBe(outdated);
});

it('reports the last incarnation that took part, never the one that is asking', () => {
  const runs = new PeerRuns();
  const hints = { hintIndex: index(0), hintTerm: term(0) };
  const reply: AppendReply = {
    kind: 'appendReply',
    from: B,
    to: A,
    term: term(3),
    index: index(9),
    rejected: false,
    ...hints,
  };
  runs.onMessage(reply, { incarnation: 5, bootstrapped: true, recovering: false });
  expect(runs.before(B, 5)).toBeUndefined();
  runs.onMessage({ ...reply, rejected: true }, { incarnation: 6, bootstrapped: false, recovering: true });
  runs.onMessage(reply, { incarnation: 7, bootstrapped: true, recovering: false });
  expect(runs.before(B, 7)).toEqual({ incarnation: 5, term: 3, index: 9 });
});

it('a clock that was set back neither marks a new data directory as stale nor hides a stale one', () => {
  const runs = new PeerRuns();
  runs.onMessage(heartbeat(B, A, 0), { incarnation: 9, bootstrapped: true, recovering: false });
  runs.onCall(B, { incarnation: 3, bootstrapped: true, recovering: false });
  expect(runs.before(B, 3)).toMatchObject({ incarnation: 9 });
  runs.onCall(B, { incarnation: 4, bootstrapped: false, recovering: false });
  expect(runs.before(B, 5)).toBeUndefined();
});

describe('an incarnation started from a stale copy, at a peer that cannot tell', () => {
  const copy = { incarnation: 5, term: 3, index: 100 };
  const current = [
    { ...copy, index: 200 },
    { incarnation: 6, term: 3, index: 100 },
  ];
  const addressed = { from: B, to: A, term: term(4) };
  const log = { lastIndex: index(100), lastTerm: term(3) };

  function rejectsAfter(message: PeerMessage): (stored: ProcessRun) => boolean {
    const runs = new PeerRuns();
    runs.onMessage(message, { incarnation: 7, bootstrapped: true, recovering: false, lastRun: copy });
    const seen = runs.before(B, 8);
    return (stored) => seen !== undefined && isOutdated(stored, seen);
  }

  it.each<PeerMessage>([
    { kind: 'clock', from: B, to: A, token: 1, isResponse: true, data: new Uint8Array() },
    { kind: 'preVoteRequest', ...addressed, ...log },
    { kind: 'voteReply', ...addressed, granted: false },
  ])('does not lock out the current data directory with a $kind, which commits to nothing', (message) => {
    expect([copy, ...current].map(rejectsAfter(message))).toEqual([true, false, false]);
  });

  it.each<PeerMessage>([
    { kind: 'voteRequest', ...addressed, ...log, transfer: false },
    { kind: 'voteReply', ...addressed, granted: true },
    heartbeat(B, A, 0),
  ])('makes all other data directories stale with a $kind', (message) => {
    const own = { incarnation: 7, term: 4, index: 100 };
    expect([copy, ...current, own].map(rejectsAfter(message))).toEqual([true, true, true, false]);
  });
});
