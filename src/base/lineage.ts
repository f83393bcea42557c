/**
 * A lineage is a cluster's first era and all of its forks. Caches use it to recognize their cluster: the cluster ID
 * is only a hash of the name, and the era ID changes with every restore.
 *
 * It is the upper half of the 48-bit era ID. The leader chooses that ID, so this needs no feature level.
 */
import type { Random } from './random.js';

/** The HTTP response header that carries the result of lineageOf(). */
export const lineageHeader = 'quorate-cluster';
/** The HTTP response header that carries the result of eraOf(). */
export const eraHeader = 'quorate-era';

interface Ids {
  readonly clusterId: number;
  readonly eraId: number;
}

const half = 2 ** 24;

/** @param parentId the era that the new one forks from, or 0 to start a lineage */
export function newEraId(parentId: number, random: Random): number {
  if (parentId === 0) return 1 + Math.floor(random() * (half * half - 1));
  const lower = 1 + Math.floor(random() * (half - 2));
  return parentId - (parentId % half) + (lower === parentId % half ? half - 1 : lower);
}

/** Returns 0 for era 0. */
export function lineageNumberOf(eraId: number): number {
  return eraId === 0 ? 0 : 1 + Math.floor(eraId / half);
}

/** Returns undefined if the cluster has no era yet. A copy under another name is another lineage. */
export function lineageOf(ids: Ids): string | undefined {
  if (!ids.eraId) return undefined;
  return `${ids.clusterId.toString(16)}-${Math.floor(ids.eraId / half).toString(16)}`;
}

/** Like lineageOf(), with a third part that tells a cluster from the copies that were restored from it. */
export function eraOf(ids: Ids): string | undefined {
  return ids.eraId ? `${lineageOf(ids)}-${(ids.eraId % half).toString(16)}` : undefined;
}

export function lineageHeaders(ids: Ids): Record<string, string> {
  const [lineage, era] = [lineageOf(ids), eraOf(ids)];
  return lineage && era ? { [lineageHeader]: lineage, [eraHeader]: era } : {};
}
