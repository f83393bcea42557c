import { expect, it } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import { silentLog } from '../../../src/base/log.js';
import { RecoveryWatch } from '../../../src/replica/membership/recovery-watch.js';
import { at, inTerm, Lone, voters } from '../../core/raft/harness.js';

const patienceMs = 1_000;

/** Sets up a member that has lost data. By default, it is the only voter that it knows of. */
function onlyVoter(membership = voters(1)) {
  const refusals: (readonly string[])[] = [];
  const watch = new RecoveryWatch({
    log: silentLog,
    giveUpMs: patienceMs,
    silenceTicks: 20,
    nameOf: (id) => `n${id}`,
    isConnected: () => false,
    onUnrecoverable: (others) => refusals.push(others),
  });
  const { status } = new Lone({ recovering: true, membership });
  return { watch, refusals, status };
}

it('a sole voter gives up after hearing from no other member', () => {
  const { watch, refusals, status } = onlyVoter();
  watch.tick(0, status);
  watch.tick(patienceMs - 1, status);
  expect(refusals).toEqual([]);
  watch.tick(patienceMs, status);
  expect(refusals).toEqual([[]]);
});

it.each([
  ['campaign', { hasUnknownVoters: true }],
  ['lead', { leader: 2 as MemberId, leaderSilenceTicks: 0 }],
])('a sole voter according to its own log does not give up while others %s', (_do, heard) => {
  const { watch, refusals, status } = onlyVoter();
  for (let now = 0; now < 100 * patienceMs; now += patienceMs / 2) watch.tick(now, { ...status, ...heard });
  expect(refusals).toEqual([]);
});

it('peers that had lost data count as recovered once they campaign', () => {
  const { watch, refusals, status } = onlyVoter(voters(1, 2, 3));
  const standing = { bootstrapped: true, recovering: true, knows: 1, format: 1 };
  for (const peer of [2, 3]) watch.onConnected(peer as MemberId, standing);
  watch.tick(0, status);
  const lone = new Lone();
  for (const peer of [2, 3])
    watch.onMessage(lone.from('preVoteRequest', peer, { term: inTerm(2), lastIndex: at(1), lastTerm: inTerm(1) }));
  watch.tick(patienceMs, status);
  expect(refusals).toEqual([]);
});
