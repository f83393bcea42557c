/** A member's audit files. Each is named after its creation time, so names sort by age and are never reused. */
import { readdir, rm, stat } from 'node:fs/promises';
import path from 'node:path';

export interface Retention {
  readonly fileBytes: number;
  readonly files: number;
}

export interface FileSettings extends Retention {
  /** The directory of the audit files. Members must not share it. */
  readonly directory: string;
}

const namePattern = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z\.jsonl(?:\.kept)?$/;

/** Returns the name of the excerpt that ends with a file (see excerpt.ts). It sorts right after that file. */
export function excerptOf(name: string): string {
  return `${name}.kept`;
}

export function isExcerpt(name: string): boolean {
  return name.endsWith('.kept');
}

/** Returns the creation time in a file name, or NaN if it is not the name of an audit file. */
export function begunAtMs(name: string): number {
  return namePattern.test(name) ? Date.parse(name.replace(namePattern, '$1-$2-$3T$4:$5:$6Z')) : Number.NaN;
}

/** A `catch` handler that returns undefined for ENOENT and rethrows other errors. */
export function ifMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
  return undefined;
}

export class AuditDirectory {
  private lastCreatedMs = 0;

  /** @param settings replaced once the retention has been fitted to the volume */
  constructor(public settings: FileSettings) {}

  pathOf(name: string): string {
    return path.join(this.settings.directory, name);
  }

  /** Returns the audit file names, oldest first. */
  async names(): Promise<string[]> {
    const entries = (await readdir(this.settings.directory, { withFileTypes: true }).catch(ifMissing)) ?? [];
    return entries.flatMap((entry) => (entry.isFile() && begunAtMs(entry.name) > 0 ? [entry.name] : [])).sort();
  }

  /** Returns a name that sorts after all existing names, even if the clock has gone backward. */
  async nextName(): Promise<string> {
    const newest = begunAtMs((await this.names()).at(-1) ?? '') || 0;
    this.lastCreatedMs = Math.max(Date.now(), newest + 1, this.lastCreatedMs + 1);
    return `${new Date(this.lastCreatedMs).toISOString().replace(/[-:]/g, '')}.jsonl`;
  }

  /** Returns the size of the files on disk, without excerpts. */
  async bytes(): Promise<number> {
    let bytes = 0;
    for (const name of await this.names())
      if (!isExcerpt(name)) bytes += (await stat(this.pathOf(name)).catch(ifMissing))?.size ?? 0;
    return bytes;
  }

  async removeBefore(oldest: string): Promise<void> {
    for (const name of await this.names()) if (name < oldest) await rm(this.pathOf(name), { force: true });
  }
}
