/** Finds out what takes the space on this member's disk, for the `disk` and `diskfull` alarms. */
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { within } from '../base/async/timers.js';
import type { Log } from '../base/log.js';
import { FileSizes, pathsIn, volumeOf } from '../base/system/volume.js';
import type { DiskUse } from '../replica/monitor/disk-use.js';
import { HardLinks } from '../storage/leveldb-files/hard-links.js';
import { INFO_LOG, numberOf, OLD_INFO_LOG } from '../storage/leveldb-files/names.js';
import { PinnedTables } from '../storage/leveldb-files/pinned-tables.js';
import { QUARANTINE } from '../storage/leveldb-files/repair.js';
import { SYNC_MARKER } from '../storage/leveldb-files/synced-lengths.js';
import { auditDirectoryOf, type MemberSettings, membersOnHostOf, type Settings } from './settings/settings.js';

const intervalMs = 2_000;
/** An older result is no longer reported. */
const maxAgeMs = 10_000;
/** How long the report of a low disk may wait for a first result. */
const waitMs = 200;
/** The data directory's parent may be a busy directory, such as /tmp. */
const maxSiblings = 1_000;

export class DiskSurvey {
  private latest: { readonly use: DiskUse | undefined; readonly at: number } | undefined;
  private isRunning = false;

  constructor(
    private readonly settings: Settings,
    private readonly self: MemberSettings,
    private readonly log: Log,
  ) {}

  /** Returns a recent result, and starts a survey if one is due. Never waits for a slow or hung file system. */
  readonly largestUse = async (): Promise<DiskUse | undefined> => {
    if (!this.isRunning && this.ageMs >= intervalMs) {
      const survey = this.run();
      if (this.ageMs > maxAgeMs) await within(survey, waitMs, { ref: false });
    }
    return this.ageMs > maxAgeMs ? undefined : this.latest?.use;
  };

  private get ageMs(): number {
    return performance.now() - (this.latest?.at ?? Number.NEGATIVE_INFINITY);
  }

  private async run(): Promise<void> {
    this.isRunning = true;
    const bytes = await measureUses(this.settings, this.self);
    const use = bytes && (Object.keys(bytes) as DiskUse[]).reduce((a, b) => (bytes[b] > bytes[a] ? b : a));
    if (bytes && use !== this.latest?.use) this.log.info({ bytes }, 'measured what takes the space on the disk');
    this.latest = { use, at: performance.now() };
    this.isRunning = false;
  }
}

/** Returns the bytes of each use on a member's data volume, including those of other members on its host. */
export async function measureUses(
  settings: Settings,
  self: MemberSettings,
): Promise<Record<DiskUse, number> | undefined> {
  const volume = await volumeOf(self.dataDirectory);
  if (!volume) return undefined;
  const members = membersOnHostOf(settings, self);
  const directories = members.map(({ dataDirectory }) => dataDirectory);
  const { snapshots } = settings;
  const sizes = new FileSizes(volume.device);
  let database = 0;
  for (const directory of directories) database += await sizes.add((await pathsIn(directory)).filter(isDatabaseFile));
  const audit = await sizes.add(members.map((member) => auditDirectoryOf(settings, member)));
  const backups = await sizes.add(snapshots ? members.map(({ name }) => path.join(snapshots.directory, name)) : []);
  const quarantines = directories.map((directory) => path.join(directory, QUARANTINE));
  const setAside = await sizes.add([...quarantines, ...(await formerDirectories(self.dataDirectory, directories))]);
  const other = Math.max(0, volume.usedBytes - database - audit - backups - setAside);
  return { database, audit, backups, setAside, other };
}

function isDatabaseFile(file: string): boolean {
  const name = path.basename(file);
  if ([HardLinks.folder, PinnedTables.folder, INFO_LOG, OLD_INFO_LOG].includes(name)) return true;
  return (['log', 'table', 'manifest'] as const).some((kind) => numberOf(kind, name));
}

/** Returns the siblings that a member left behind, such as `n1.damaged`, and data directories that were moved away. */
async function formerDirectories(own: string, inUse: readonly string[]): Promise<string[]> {
  const found: string[] = [];
  for (const sibling of (await pathsIn(path.dirname(own))).slice(0, maxSiblings)) {
    if (inUse.includes(sibling)) continue;
    const isLeftBehind = inUse.some((directory) => sibling.startsWith(`${directory}.`));
    if (isLeftBehind || (await stat(path.join(sibling, SYNC_MARKER)).catch(() => undefined))) found.push(sibling);
  }
  return found;
}
