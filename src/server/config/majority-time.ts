import type { Replica } from '../../replica/types.js';

/** Returns the wall clock of each member that answers, by name. */
export type AskClocks = () => Promise<ReadonlyMap<string, number>>;

/** The latest time that the clocks of more than half of the voters have reached. Returns undefined if too few answer. */
export async function majorityTime(
  replica: Pick<Replica, 'members'>,
  askClocks: AskClocks,
): Promise<number | undefined> {
  const clocks = await askClocks();
  const voters = replica.members.filter(({ learner }) => !learner);
  const times = voters.flatMap(({ name }) => clocks.get(name) ?? []);
  return times.sort((a, b) => b - a)[Math.floor(voters.length / 2)];
}
