/** Counts the round trips of linearizable reads between distant members, in virtual time. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../src/base/random.js';
import { median } from '../support/median.js';
import type { TestMember } from './harness.js';
import { Scene } from './lasting-faults/scene.js';

const roundTripMs = 1_000;

/** Each caller pauses at random for up to two round trips between its reads. Returns the medians. */
async function roundTrips(size: number, callersOf: (members: TestMember[]) => TestMember[]) {
  const scene = await Scene.start(5_000, 60_000, { size });
  const { cluster, leader } = scene;
  for (const from of cluster.running)
    for (const to of cluster.running) if (from !== to) scene.slowDown(from, to, { latencyMs: roundTripMs / 2 });
  const random = seededRandom(1);
  const times = { leader: [] as number[], follower: [] as number[] };
  const callers = callersOf([leader, ...cluster.followers]).map((member) => ({ member, readsAt: 0 }));
  scene.observe = () => {
    for (const caller of callers.filter(({ readsAt }) => readsAt <= cluster.now)) {
      const startedAt = cluster.now;
      caller.readsAt = Number.POSITIVE_INFINITY;
      caller.member.running.readBarrier(startedAt + 60_000, (error) => {
        const took = error ? Number.POSITIVE_INFINITY : (cluster.now - startedAt) / roundTripMs;
        times[caller.member === leader ? 'leader' : 'follower'].push(took);
        caller.readsAt = cluster.now + random() * 2 * roundTripMs;
      });
    }
  };
  await scene.run(30 * roundTripMs, { isIdle: true });
  return { leader: median(times.leader), follower: median(times.follower) };
}

const sixteen = (members: TestMember[]) =>
  Array.from({ length: 16 }, (_, caller) => members[caller % members.length] as TestMember);

it('a read at a follower of three voters takes one round trip', async () => {
  expect((await roundTrips(3, (members) => members.slice(1, 2))).follower).toBeLessThan(1.2);
});

it.each([
  [3, 1.5],
  [5, 2.5],
])('16 callers on %i voters hardly wait for each other', async (size, atFollower) => {
  const { leader, follower } = await roundTrips(size, sixteen);
  expect(leader).toBeLessThan(1.5);
  expect(follower).toBeLessThan(atFollower);
});
