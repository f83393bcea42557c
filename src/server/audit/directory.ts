/** The files of a member's audit. Each is named by the time at which it was begun, so names sort by age and never come again. */
import { readdir, rm } from 'node:fs/promises';
import path from 'node:path';

export interface FileSettings {
  /** Of this member alone. */
  readonly directory: string;
  readonly fileBytes: number;
  readonly files: number;
}

const namePattern = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d\.\d{3})Z\.jsonl$/;

/** NaN: it is no file of the audit. */
export function begunAtMs(name: string): number {
  return namePattern.test(name) ? Date.parse(name.replace(namePattern, '$1-$2-$3T$4:$5:$6Z')) : Number.NaN;
}

/** For `catch`: undefined if there is no such file. */
export function ifMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
  return undefined;
}

export class AuditDirectory {
  private lastBegunMs = 0;

  constructor(readonly settings: FileSettings) {}

  pathOf(name: string): string {
    return path.join(this.settings.directory, name);
  }

  /** Oldest first. */
  async names(): Promise<string[]> {
    const entries = (await readdir(this.settings.directory, { withFileTypes: true }).catch(ifMissing)) ?? [];
    return entries.flatMap((entry) => (entry.isFile() && begunAtMs(entry.name) > 0 ? [entry.name] : [])).sort();
  }

  /** Later than all others, also if the clock was set back. */
  async nextName(): Promise<string> {
    const newest = begunAtMs((await this.names()).at(-1) ?? '') || 0;
    this.lastBegunMs = Math.max(Date.now(), newest + 1, this.lastBegunMs + 1);
    return `${new Date(this.lastBegunMs).toISOString().replace(/[-:]/g, '')}.jsonl`;
  }

  async removeBefore(oldest: string): Promise<void> {
    for (const name of await this.names()) if (name < oldest) await rm(this.pathOf(name), { force: true });
  }
}
