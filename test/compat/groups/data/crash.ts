/** Leaves the data directories of a release's three members, which were killed under writes while one was trailing. */
import path from 'node:path';
import { present } from '../../../../src/base/assert.js';
import { MixedCluster, membersOnFreePorts } from '../../mixed-cluster.js';
import type { Versions } from '../../versions.js';
import { type Write, Writers } from './writers.js';

/** The number of writes before the follower is frozen, and again after that. */
const writesPerPhase = 300;

export interface Crash {
  /** None of its members is running. */
  readonly cluster: MixedCluster;
  /** Its log has every acknowledged write. */
  readonly leader: string;
  /** It lacks half of them. */
  readonly trailing: string;
  readonly acknowledged: readonly Write[];
}

export async function crash(versions: Versions, name: string): Promise<Crash> {
  const cluster = new MixedCluster(versions, path.join(versions.work, name), await membersOnFreePorts());
  await cluster.up('old');
  await cluster.untilLevel(versions.release.level);
  const leader = await cluster.leader();
  const trailing = present(
    cluster.names.find((each) => each !== leader),
    'a follower',
  );
  const writers = new Writers(cluster.names.filter((each) => each !== trailing).map((each) => cluster.raw(each)));
  try {
    await writers.untilMore(writesPerPhase);
    cluster.signal(trailing, 'SIGSTOP');
    await writers.untilMore(writesPerPhase);
  } finally {
    await cluster.kill();
    // Closing the clients ends the requests that were in flight.
    await Promise.all([writers.end(), cluster.down()]);
  }
  return { cluster, leader, trailing, acknowledged: writers.acknowledged };
}
