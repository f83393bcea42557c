/** How much audit log a member keeps, and which files have expired. */
import { mebibytes } from '../../base/bytes.js';
import { KiB } from '../../base/limits/units.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { volumeOf } from '../../base/system/volume.js';
import type { AuditHead } from '../../core/model/audit-head.js';
import { excerptOf, type FileSettings, isExcerpt, type Retention } from './directory.js';

/**
 * The share of a volume that the default retention may take. Beside the data, it must leave room for the database and
 * for `disk.warning`. Alone, it needs room only for the open file and an excerpt.
 */
const shares = { besideData: 1 / 8, alone: 3 / 4 };
/** The least value of `audit.size`. */
const stepBytes = 64 * KiB;

export interface AuditVolume {
  readonly totalBytes: number;
  /** True if the data directory is on this volume too. */
  readonly holdsData: boolean;
  /** The number of members that run on this host, and so share a volume for audit logs. */
  readonly members: number;
}

/** Shrinks the files until the retention fits the volume. Free space plays no part: a full disk must not erase history. */
export function fitRetention({ files, fileBytes }: Retention, volume: AuditVolume): Retention {
  const share = volume.holdsData ? shares.besideData : shares.alone / volume.members;
  const steps = Math.floor((volume.totalBytes * share) / files / stepBytes);
  return { files, fileBytes: Math.min(fileBytes, Math.max(1, steps) * stepBytes) };
}

export interface RetentionSettings extends FileSettings {
  /** True if the operator has set neither `audit.size` nor `audit.files`. */
  readonly isDefault?: boolean;
  readonly dataDirectory?: string;
  /** See AuditVolume. */
  readonly members?: number;
}

/** Returns the retention to use: the operator's, or the default as far as it fits the volume. */
export async function retentionFor(settings: RetentionSettings, log: Log): Promise<Retention> {
  const { directory, isDefault, dataDirectory, members = 1 } = settings;
  if (dataDirectory === undefined) return settings;
  const volume = await volumeOf(directory);
  if (!volume) return settings;
  const holdsData = volume.device === (await volumeOf(dataDirectory))?.device;
  const fitted = fitRetention(settings, { totalBytes: volume.totalBytes, holdsData, members });
  if (fitted.fileBytes === settings.fileBytes) return settings;
  const [size, wanted] = [mebibytes(volume.totalBytes), totalText(settings)];
  if (isDefault)
    log.info(
      { directory },
      `the audit log keeps about ${totalText(fitted)} instead of ${wanted}, because its volume has only ${size}; to keep more, enlarge the volume or set audit.size and audit.files`,
    );
  else
    log.warn(
      { directory },
      `audit.size and audit.files keep about ${wanted} of audit log on a volume of ${size}; without them, it would keep at most ${totalText(fitted)}`,
    );
  return isDefault ? fitted : settings;
}

function totalText({ files, fileBytes }: Retention): string {
  return mebibytes(files * fileBytes);
}

/** The most that the closed files take, unless some were written with a larger `audit.size`. */
export function maxBytesOf({ files, fileBytes }: Retention): number {
  return (files + 1) * fileBytes;
}

export interface Expiry {
  /** The oldest audit file or excerpt to retain, or '' to retain all files. */
  readonly oldest: string;
  /** If `oldest` is to replace an oversized file, the bytes at the end of that file that have not expired. Otherwise 0. */
  readonly tailBytes: number;
}

/**
 * Retention is measured in bytes, so the short files left by restarts do not shorten the history. It uses the recorded
 * lengths instead of the sizes on disk, so files planted by an attacker cannot force a deletion.
 * @param heads oldest first
 * @param own the files of this process. They exceed `audit.size` by at most a block, so only others can be oversized.
 */
export function expiryOf(heads: readonly AuditHead[], retention: Retention, own: ReadonlyMap<string, unknown>): Expiry {
  const { files, fileBytes } = retention;
  const wantedBytes = (files - 1) * fileBytes;
  const isOversized = ({ file, closed, bytes }: AuditHead): boolean =>
    closed && !own.has(file) && bytes > 2 * fileBytes;
  const newestFirst = heads.filter(({ file }) => !isExcerpt(file)).reverse();
  let bytes = 0;
  for (const [at, head] of newestFirst.entries()) {
    // An oversized file cannot wait for a successor, because a member with a full disk may write no entries.
    if (at === 0 && !isOversized(head)) continue;
    if (isOversized(head) && bytes + head.bytes > maxBytesOf(retention))
      return { oldest: excerptOf(head.file), tailBytes: wantedBytes - bytes };
    bytes += head.bytes;
    if (bytes < wantedBytes && at + 1 < limits.auditFiles) continue;
    const before = heads[heads.indexOf(head) - 1];
    return { oldest: before && isExcerpt(before.file) ? before.file : head.file, tailBytes: 0 };
  }
  return { oldest: '', tailBytes: 0 };
}
