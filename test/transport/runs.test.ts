import { expect, it } from 'vitest';
import { index, term } from '../../src/base/ids.js';
import type { AppendReply } from '../../src/raft/types.js';
import { isOutdated, PeerRuns } from '../../src/transport/runs.js';
import { A, B, heartbeat } from './fixture.js';

it.each([
  ['of an earlier run', { incarnation: 4, term: 3, index: 100 }, true],
  ['copied in an earlier term of the run', { incarnation: 5, term: 2, index: 200 }, true],
  ['copied before its last acknowledgement', { incarnation: 5, term: 3, index: 99 }, true],
  ['as it was seen', { incarnation: 5, term: 3, index: 100 }, false],
  ['whose entries a later leader has replaced', { incarnation: 5, term: 4, index: 90 }, false],
  ['of a run that this peer has missed', { incarnation: 6, term: 3, index: 90 }, false],
])('a directory %s', (_what, stored, outdated) => {
  expect(isOutdated(stored, { incarnation: 5, term: 3, index: 100 })).toBe(outdated);
});

it('a peer tells of the last run that took part, never of the one that asks', () => {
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
  runs.onMessage(reply, { incarnation: 5, founded: true, recovering: false });
  expect(runs.before(B, 5)).toBeUndefined();
  runs.onMessage({ ...reply, rejected: true }, { incarnation: 6, founded: false, recovering: true });
  runs.onMessage(reply, { incarnation: 7, founded: true, recovering: false });
  expect(runs.before(B, 7)).toEqual({ incarnation: 5, term: 3, index: 9 });
});

it('a clock that was set back makes no old copy of a new directory, and hides none', () => {
  const runs = new PeerRuns();
  runs.onMessage(heartbeat(B, A, 0), { incarnation: 9, founded: true, recovering: false });
  runs.onCall(B, { incarnation: 3, founded: true, recovering: false });
  expect(runs.before(B, 3)).toMatchObject({ incarnation: 9 });
  runs.onCall(B, { incarnation: 4, founded: false, recovering: false });
  expect(runs.before(B, 5)).toBeUndefined();
});
