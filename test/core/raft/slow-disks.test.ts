/** A cluster must elect and keep a leader even if a disk write takes up to three election timeouts. */
import { expect, it } from 'vitest';
import { voters } from './harness.js';
import { Network } from './network.js';
import { ticksPerElection, tickTime } from './sim-member.js';

it.each([1, 3, 5])('%i members with slow disks keep one leader and commit entries', (size) => {
  for (let seed = 1; seed <= 10; seed++) {
    const network = new Network(seed, voters(...Array.from({ length: size }, (_, i) => i + 1)));
    for (const member of network.members.values()) {
      member.gathersWrites = true;
      member.diskTime = 3 * ticksPerElection * tickTime;
    }
    // No member has measured its disk latency yet, so the first election may be contested.
    network.run(30 * ticksPerElection);
    const { leader } = network;
    const term = leader?.core.status().term;
    for (let proposal = 1; proposal <= 10; proposal++) {
      const index = leader?.propose(`${proposal}`) ?? Number.POSITIVE_INFINITY;
      const committed = network.run(8 * ticksPerElection, () => network.oracle.highest >= index);
      expect(committed, `seed ${seed}, proposal ${proposal}`).toBe(true);
    }
    expect([network.leader, leader?.core.status().term], `seed ${seed}`).toEqual([leader, term]);
  }
});
