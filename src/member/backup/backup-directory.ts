/** The directory of one member's scheduled backups. Files from other clusters and manually named files are ignored. */

import { readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { makeDirectory } from '../../base/system/make-directory.js';
import { fileFailure } from './snapshot-error.js';

export interface SavedBackup {
  readonly file: string;
  /** Unix time in milliseconds. */
  readonly at: number;
}

const stamp = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/;

export class BackupDirectory {
  private readonly suffix: string;

  constructor(
    private readonly directory: string,
    clusterId: number,
  ) {
    this.suffix = `-${clusterId.toString(16)}.snapshot`;
  }

  /** File names sort chronologically: 20260301T120000Z-CLUSTER.snapshot */
  fileAt(time: number): string {
    return path.join(this.directory, new Date(time).toISOString().replaceAll(/[-:]|\.\d+/g, '') + this.suffix);
  }

  /** Creates the directory and removes partial files left by a crash. */
  async prepare(): Promise<void> {
    await makeDirectory(this.directory, 0o700).catch((error: unknown) => {
      throw fileFailure(this.directory, 'write', error);
    });
    for (const name of await readdir(this.directory))
      if (name.startsWith('.') && name.includes(`${this.suffix}.partial-`)) await rm(path.join(this.directory, name));
  }

  /**
   * Lists backups, newest first. Files dated after `now` (the clock was ahead) are skipped, so they never count as the
   * newest.
   */
  async list(now: number): Promise<SavedBackup[]> {
    const saved = (await readdir(this.directory)).flatMap((name) => {
      const time = name.slice(0, -this.suffix.length);
      if (!name.endsWith(this.suffix) || !stamp.test(time)) return [];
      return { file: path.join(this.directory, name), at: Date.parse(time.replace(stamp, '$1-$2-$3T$4:$5:$6Z')) };
    });
    return saved.filter(({ at }) => at <= now).sort((a, b) => b.at - a.at);
  }

  async prune(keep: number, now: number): Promise<void> {
    for (const { file } of (await this.list(now)).slice(keep)) await rm(file, { force: true });
  }
}
