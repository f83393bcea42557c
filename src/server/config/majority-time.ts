import type { Replica } from '../../replica/types.js';

/** Returns the wall-clock time of each member that responds, keyed by member name. */
export type QueryClocks = () => Promise<ReadonlyMap<string, number>>;

/** Returns the latest time that the clocks of a majority of voters have reached, or undefined if too few respond. */
export async function majorityTime(
  replica: Pick<Replica, 'members'>,
  queryClocks: QueryClocks,
): Promise<number | undefined> {
  const clocks = await queryClocks();
  const voters = replica.members.filter(({ learner }) => !learner);
  const times = voters.flatMap(({ name }) => clocks.get(name) ?? []);
  return times.sort((a, b) => b - a)[Math.floor(voters.length / 2)];
}
