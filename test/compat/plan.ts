/** The groups of checks, and the releases that each one covers. */
import type { Group } from './group.js';
import { cli } from './groups/cli.js';
import { client } from './groups/client.js';
import { libraryUpgrade, oldLibraries, oldMembers } from './groups/contract.js';
import { data } from './groups/data.js';
import { histories } from './groups/histories.js';
import { publicInterface } from './groups/interface.js';
import { libraries } from './groups/libraries.js';
import { masterKey } from './groups/master-key.js';
import { openReleases } from './groups/open-releases.js';
import { poisoned } from './groups/poisoned.js';
import { protocol, protoFilesStay } from './groups/protocol.js';
import { quota } from './groups/quota.js';
import { rolling } from './groups/rolling.js';
import { state } from './groups/state.js';
import { settingsFiles } from './protocol/settings-files.js';
import { type Release, releases } from './releases.js';

interface Entry {
  readonly play: Group;
  /** The releases that the group checks (see Release.isRecorded). Defaults to all. */
  readonly only?: 'recorded' | 'live';
  /** The releases that the group checks with --short. Defaults to all. */
  readonly short?: 'newest' | 'none';
  /** The one release that the group checks. */
  readonly version?: string;
  /** False if the group reads only the release's .proto files and cluster.yml, which need no build. */
  readonly runsRelease?: false;
  /** True if the group starts so many programs that another one beside it would miss its deadlines. */
  readonly runsAlone?: true;
}

/** The longest first, so that the workers finish together. */
export const groups: Readonly<Record<string, Entry>> = {
  'old-members': { play: oldMembers, only: 'live', short: 'none' },
  'open-releases': { play: openReleases, only: 'live', short: 'none', runsAlone: true },
  rolling: { play: rolling, short: 'newest' },
  state: { play: state, only: 'live', short: 'newest' },
  interface: { play: publicInterface, only: 'live', short: 'newest' },
  'old-libraries': { play: oldLibraries, only: 'live', short: 'none' },
  client: { play: client, short: 'newest' },
  cli: { play: cli, only: 'recorded', short: 'none' },
  libraries: { play: libraries, only: 'live', short: 'newest' },
  'library-upgrade': { play: libraryUpgrade, only: 'live', short: 'none' },
  data: { play: data, only: 'recorded' },
  protocol: { play: protocol, only: 'recorded' },
  poisoned: { play: poisoned, version: '0.2.0' },
  'master-key': { play: masterKey, version: '0.2.0' },
  histories: { play: histories, version: '0.8.0', short: 'none' },
  quota: { play: quota, only: 'live', short: 'newest' },
  settings: { play: settingsFiles, runsRelease: false },
  proto: { play: protoFilesStay, runsRelease: false },
};

export function applies({ only, short, version }: Entry, release: Release, isShort: boolean): boolean {
  if (version !== undefined) return version === release.version && !(isShort && short === 'none');
  if (only === (release.isRecorded ? 'live' : 'recorded')) return false;
  return !isShort || short === undefined || (short === 'newest' && release === releases.at(-1));
}

/** With --short, the number of builds does not grow with the number of releases. */
export function needsBuild(release: Release, isShort: boolean, names = Object.keys(groups)): boolean {
  return Object.entries(groups).some(
    ([name, entry]) => names.includes(name) && entry.runsRelease !== false && applies(entry, release, isShort),
  );
}
