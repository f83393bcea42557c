/** The replicas of a sync are instances of `quorate-sync/NAME`. The oldest one that is UP is active. */

interface Replica {
  readonly status: string;
  readonly health: string;
  readonly createRevision: number;
}

/** Returns the replicas whose leases are alive, oldest first. */
export function liveReplicas<T extends Replica>(registered: Iterable<T>): T[] {
  return [...registered]
    .filter(({ health }) => health === 'PASSING')
    .sort((a, b) => a.createRevision - b.createRevision);
}

/** @param replicas live replicas, oldest first */
export function activeOf<T extends Replica>(replicas: readonly T[]): T | undefined {
  return replicas.find(({ status }) => status === 'UP');
}

/** Reads the part of a region sync's report that members use too. The replica publishes it in its metadata. */
export function replicaHealthOf({ always, lastContactAtMs, problem = '' }: Readonly<Record<string, string>>) {
  const atMs = new Date(Number(lastContactAtMs)).getTime();
  return { always: always === 'true', lastContactAtMs: atMs > 0 ? atMs : null, problem };
}
