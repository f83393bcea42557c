/** The groups of checks, and the releases that each one covers. */
import type { Group } from './group.js';
import { caches } from './groups/data/caches.js';
import { heldOnOldData } from './groups/data/held.js';
import { killed } from './groups/data/killed.js';
import { noQuorum } from './groups/data/no-quorum.js';
import { oldQuota } from './groups/data/old-quota.js';
import { poisoned } from './groups/data/poisoned.js';
import { recordedData } from './groups/data/recorded.js';
import { settingsFiles } from './groups/data/settings.js';
import { state } from './groups/data/state.js';
import { client } from './groups/programs/client.js';
import { libraryUpgrade, oldLibraries, oldMembers } from './groups/programs/contract.js';
import { publicInterface } from './groups/programs/interface.js';
import { libraries } from './groups/programs/libraries.js';
import { openReleases } from './groups/programs/open-releases.js';
import { proto } from './groups/programs/proto.js';
import { quota } from './groups/programs/quota.js';
import { rolling } from './groups/programs/rolling.js';
import { lastRelease, type Release, releaseOf, releases } from './releases.js';

interface Entry {
  readonly play: Group;
  readonly releases: readonly Release[];
  /** The releases that the group checks with --short. */
  readonly short: readonly Release[];
  /** False if the group reads only the release's .proto files and cluster.yml, which need no build. */
  readonly runsRelease?: false;
  /** True if the group starts so many programs that another one beside it would miss its deadlines. */
  readonly runsAlone?: true;
}

/** One group with one release. */
export interface Task {
  readonly name: string;
  readonly entry: Entry;
  readonly release: Release;
}

const last = [lastRelease];
const only = (...versions: string[]) => versions.map(releaseOf);
const always = (covered: readonly Release[]) => ({ releases: covered, short: covered });
const inFullRun = (covered: readonly Release[]) => ({ releases: covered, short: [] });

/** In each job, the longest groups are first, so that the workers finish together. */
export const jobs: Readonly<Record<string, Readonly<Record<string, Entry>>>> = {
  programs: {
    'open-releases': { play: openReleases, ...inFullRun(last), runsAlone: true },
    'old-members': { play: oldMembers, ...inFullRun(last) },
    rolling: { play: rolling, ...always(last) },
    interface: { play: publicInterface, ...always(last) },
    'old-libraries': { play: oldLibraries, ...inFullRun(last) },
    client: { play: client, ...always(last) },
    libraries: { play: libraries, ...always(last) },
    'library-upgrade': { play: libraryUpgrade, ...inFullRun(last) },
    quota: { play: quota, ...always(last) },
    proto: { play: proto, ...always(last), runsRelease: false },
  },
  data: {
    // 0.1.0 lacks the HTTP API that the scenario uses. `recorded` has its data.
    state: { play: state, releases: releases.slice(1), short: last },
    'no-quorum': { play: noQuorum, ...inFullRun(releases) },
    'held-data': { play: heldOnOldData, ...inFullRun(only('0.2.0', '0.11.0')) },
    caches: { play: caches, releases, short: last },
    killed: { play: killed, releases, short: only('0.2.0') },
    recorded: { play: recordedData, ...always(only('0.1.0')), runsRelease: false },
    poisoned: { play: poisoned, ...always(only('0.2.0')) },
    'old-quota': { play: oldQuota, ...inFullRun(only('0.2.0')) },
    settings: { play: settingsFiles, ...always(releases), runsRelease: false },
  },
};

/**
 * Returns the tasks of the newest release first.
 * @param names of jobs and groups; none selects all
 */
export function plan(names: readonly string[], isShort: boolean): Task[] {
  const chosen = Object.entries(jobs).flatMap(([job, groups]) =>
    Object.entries(groups).filter(([name]) => names.length === 0 || names.includes(job) || names.includes(name)),
  );
  return releases
    .toReversed()
    .flatMap((release) =>
      chosen
        .filter(([, entry]) => (isShort ? entry.short : entry.releases).includes(release))
        .map(([name, entry]) => ({ name, entry, release })),
    );
}

export function needsBuild(release: Release, tasks: readonly Task[]): boolean {
  return tasks.some((task) => task.release === release && task.entry.runsRelease !== false);
}
