/** Waits until a cluster is ready to serve requests. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ReadyResponse } from '../../base/system/parent-channel.js';
import type { MemberProcesses } from './member-processes.js';

export interface Ready {
  readonly leader: string;
  /** Client addresses of the members that are ready. */
  readonly endpoints: readonly string[];
}

const pollMs = 25;
/** How long to wait for the remaining members once a majority has a leader. */
const stragglersMs = 2_000;

/**
 * Resolves when a majority of the members agrees on a leader and a linearizable read succeeds. Resolves with undefined
 * if aborted first.
 *
 * @param addresses client addresses of the members, in the same order
 */
export async function ready(
  addresses: readonly string[],
  processes: MemberProcesses,
  signal: AbortSignal,
): Promise<Ready | undefined> {
  let majoritySince: number | undefined;
  while (!signal.aborted) {
    const seen = agreed(addresses, processes.poll());
    if (seen && seen.endpoints.length > addresses.length / 2) {
      majoritySince ??= performance.now();
      if (seen.endpoints.length >= processes.running || performance.now() - majoritySince > stragglersMs) return seen;
    }
    await sleep(pollMs, undefined, { signal }).catch(() => undefined);
  }
  return undefined;
}

/** Returns the leader of the latest term, and the members that recognize it. */
function agreed(addresses: readonly string[], responses: readonly (ReadyResponse | undefined)[]): Ready | undefined {
  const newest = Math.max(...responses.map((response) => (response?.leader ? response.term : 0)));
  const leaders = responses.map((response) => (response?.term === newest ? response.leader : undefined));
  const leader = leaders.find((name) => name);
  return leader ? { leader, endpoints: addresses.filter((_, i) => leaders[i]) } : undefined;
}
