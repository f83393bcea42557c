/** Bounds how long a query waits for the members when the agent has a cached response (as in RFC 8767 §5). */
import { within } from '../../base/async/timers.js';
import type { Members } from './members.js';
import { ageOf, type CachedResponse } from './response-cache.js';

const recentMs = 10_000;

/**
 * Resolves to the members' response, or to the cached one if that takes too long. The request continues, and refreshes
 * the cache. An old response must wait for one failover, unless the members are known to be down.
 * @param normalMs the time that one member may take
 */
export async function orCached<T>(
  request: Promise<T>,
  cached: CachedResponse | undefined,
  { areDown }: Pick<Members, 'areDown'>,
  normalMs: number,
): Promise<T | undefined> {
  if (!cached) return request;
  const patienceMs = areDown ? 100 : normalMs * (ageOf(cached) < recentMs ? 1 : 4);
  return (await within(request, patienceMs)) ? request : undefined;
}
