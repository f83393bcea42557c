import { expect, it } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import { silentLog } from '../../../src/base/log.js';
import { RecoveryWatch } from '../../../src/replica/membership/recovery-watch.js';
import { at, inTerm, TestNode, voters } from '../../core/raft/harness.js';

const timeoutMs = 1_000;

/** Sets up a member that has lost data. By default, it is the only voter that it knows of. */
function onlyVoter(membership = voters(1)) {
  const giveUps: (readonly string[])[] = [];
  const watch = new RecoveryWatch({
    log: silentLog,
    giveUpMs: timeoutMs,
    silenceTicks: 20,
    nameOf: (id) => `n${id}`,
    isConnected: () => false,
    onUnrecoverable: (others) => giveUps.push(others),
  });
  const { status } = new TestNode({ recovering: true, membership });
  return { watch, refusals: giveUps, status };
}

it('a sole voter gives up after hearing from no other member', () => {
  const { watch, refusals, status } = onlyVoter();
  watch.tick(0, status);
  watch.tick(timeoutMs - 1, status);
  expect(refusals).toEqual([]);
  watch.tick(timeoutMs, status);
  expect(refusals).toEqual([[]]);
});

it.each([
  ['campaign', { hasUnknownVoters: true }],
  ['lead', { leader: 2 as MemberId, leaderSilenceTicks: 0 }],
])('a sole voter according to its own log does not give up while others %s', (_do, heard) => {
  const { watch, refusals, status } = onlyVoter();
  for (let now = 0; now < 100 * timeoutMs; now += timeoutMs / 2) watch.tick(now, { ...status, ...heard });
  expect(refusals).toEqual([]);
});

it('peers that had lost data count as recovered once they campaign', () => {
  const { watch, refusals, status } = onlyVoter(voters(1, 2, 3));
  const standing = { bootstrapped: true, recovering: true, maxLevel: 1, format: 1 };
  for (const peer of [2, 3]) watch.onConnected(peer as MemberId, standing);
  watch.tick(0, status);
  const lone = new TestNode();
  for (const peer of [2, 3])
    watch.onMessage(lone.from('preVoteRequest', peer, { term: inTerm(2), lastIndex: at(1), lastTerm: inTerm(1) }));
  watch.tick(timeoutMs, status);
  expect(refusals).toEqual([]);
});
