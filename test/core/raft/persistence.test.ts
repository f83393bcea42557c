import { describe, expect, it } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import { Persistence } from '../../../src/core/raft/persistence.js';
import type { HardState, RaftMessage } from '../../../src/core/raft/types.js';
import { at, id, inTerm } from './harness.js';

const reply: RaftMessage = { kind: 'timeoutNow', from: id(1), to: id(2), term: inTerm(1) };

function state(term: number, votedFor?: MemberId): HardState {
  return { term: inTerm(term), votedFor, commit: at(0), recovering: false };
}

describe('persistence', () => {
  it('completing a write also completes all earlier writes', () => {
    const persistence = new Persistence(state(1));
    persistence.begin(at(3), state(1), 0);
    const token = persistence.begin(at(5), state(2, id(2)), 0);
    persistence.begin(at(9), state(3), 0);
    expect(persistence.complete(token, [], 0)).toBe(5);
    expect([persistence.term, persistence.votedFor, persistence.idle]).toEqual([2, 2, false]);
    expect(persistence.complete(token, [], 0)).toBe(0);
  });

  it('an in-flight write does not count for entries that were truncated, even if they are appended again', () => {
    const persistence = new Persistence(state(2));
    const first = persistence.begin(at(7), state(2), 0);
    persistence.lower(at(4));
    persistence.begin(at(5), state(3), 0);
    persistence.begin(at(7), state(4), 0);
    expect(persistence.complete(first, [], 0)).toBe(4);
  });

  it('holds messages until the latest write completes', () => {
    const persistence = new Persistence(state(1));
    const first = persistence.begin(at(3), state(1), 0);
    const second = persistence.begin(at(4), state(1), 0);
    persistence.hold([reply]);
    const out: RaftMessage[] = [];
    persistence.complete(first, out, 0);
    expect(out).toEqual([]);
    persistence.complete(second, out, 0);
    expect(out).toEqual([reply]);
  });
});
