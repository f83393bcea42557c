import { expect, test } from 'vitest';
import { type Index, index, type MemberId } from '../../../src/base/ids.js';
import type { ChangeResponse } from '../../../src/replica/membership/change-request.js';
import { PendingChanges } from '../../../src/replica/membership/pending-changes.js';

const timeoutMs = 1_000;
const id = 4 as MemberId;
const promote = { kind: 'promote' as const, id };
const notReady: ChangeResponse = { index: 0, refused: 'notCaughtUp', why: 'it lacks 5 entries' };
const membership = { voters: [id], outgoing: [], learners: [] };

function waiting(isAbandoned = () => false) {
  const changes = new PendingChanges(timeoutMs);
  const promoted = changes.add(promote, () => id, 60_000, 0, isAbandoned);
  /** Returns the token of the only request that is due at `now`. */
  const ask = (now: number): number => {
    const [question, ...others] = changes.due(now);
    if (!question || others.length > 0) throw new Error(`one question is due at ${now}`);
    return question.token;
  };
  return { changes, promoted, ask };
}

test('a rejection is final only after an election timeout and only for the latest attempt', async () => {
  const { changes, promoted, ask } = waiting();
  const first = ask(0);
  expect(changes.due(timeoutMs - 1)).toEqual([]);
  const second = ask(timeoutMs);
  changes.onResponse(first, notReady, timeoutMs + 1);
  changes.onResponse(second, { index: 7 as Index, refused: undefined, why: '' }, timeoutMs + 2);
  changes.onApplied({ index: index(7), membership, level: 1 });
  expect(await promoted).toBe(id);
});

test('an acceptance of any attempt counts', async () => {
  const { changes, promoted, ask } = waiting();
  const first = ask(0);
  const second = ask(timeoutMs);
  changes.onResponse(first, { index: 7, refused: undefined, why: '' }, timeoutMs + 1);
  changes.onApplied({ index: index(7), membership, level: 1 });
  changes.onResponse(second, notReady, timeoutMs + 2);
  expect(await promoted).toBe(id);
});

test('retries a temporarily rejected change soon', async () => {
  const { changes, promoted, ask } = waiting();
  changes.onResponse(ask(0), notReady, 1);
  expect(changes.due(timeoutMs / 4 - 1)).toEqual([]);
  changes.onResponse(ask(timeoutMs / 4), notReady, timeoutMs);
  await expect(promoted).rejects.toMatchObject({ reason: 'MEMBER_NOT_READY', message: notReady.why });
});

test('does not retry a rejected change after its caller has gone', async () => {
  let hasGone = false;
  const { changes, promoted, ask } = waiting(() => hasGone);
  changes.onResponse(ask(0), notReady, 1);
  hasGone = true;
  expect(changes.due(timeoutMs / 4)).toEqual([]);
  await expect(promoted).rejects.toMatchObject({ reason: 'MEMBER_NOT_READY', message: notReady.why });
});

test('follows an accepted change to its end after its caller has gone, for the audit log', async () => {
  const { changes, promoted, ask } = waiting(() => true);
  changes.onResponse(ask(0), { index: 7, refused: undefined, why: '' }, 1);
  expect(changes.due(2)).toEqual([]);
  changes.onApplied({ index: index(7), membership, level: 1 });
  expect(await promoted).toBe(id);
});
