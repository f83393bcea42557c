/** Finds out when a cluster answers. */
import { setTimeout as pause } from 'node:timers/promises';
import type { ReadyAnswer } from '../../member/parent-channel.js';
import type { Fleet } from './fleet.js';

export interface Ready {
  readonly leader: string;
  /** Client addresses of the members that answer. */
  readonly endpoints: readonly string[];
}

const pollMs = 25;
/** How long the last members may take to answer once a majority has a leader. */
const stragglersMs = 2_000;

/**
 * Resolves when a majority of the members agrees on a leader and a linearizable read works; undefined when aborted first.
 *
 * @param addresses client addresses of the fleet's members, in its order
 */
export async function ready(
  addresses: readonly string[],
  fleet: Fleet,
  signal: AbortSignal,
): Promise<Ready | undefined> {
  let majoritySince: number | undefined;
  while (!signal.aborted) {
    const seen = agreed(addresses, fleet.look());
    if (seen && seen.endpoints.length > addresses.length / 2) {
      majoritySince ??= performance.now();
      if (seen.endpoints.length >= fleet.running || performance.now() - majoritySince > stragglersMs) return seen;
    }
    await pause(pollMs, undefined, { signal }).catch(() => undefined);
  }
  return undefined;
}

/** The leader of the newest term, and who names it. */
function agreed(addresses: readonly string[], answers: readonly (ReadyAnswer | undefined)[]): Ready | undefined {
  const newest = Math.max(...answers.map((answer) => (answer?.leader ? answer.term : 0)));
  const leaders = answers.map((answer) => (answer?.term === newest ? answer.leader : undefined));
  const leader = leaders.find((name) => name);
  return leader ? { leader, endpoints: addresses.filter((_, i) => leaders[i]) } : undefined;
}
