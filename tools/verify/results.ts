/** Stores each task's latest result and log. Every task has its own files, so several runs can share a directory. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { z } from 'zod';

const schema = z.object({
  status: z.enum(['passed', 'failed', 'skipped']),
  note: z.string(),
  seconds: z.number(),
  commit: z.string().regex(/^[0-9a-f]{40,}$/),
});

export type Result = z.infer<typeof schema>;
export type Outcome = Pick<Result, 'status' | 'note'>;

export class Results {
  constructor(readonly directory: string) {
    mkdirSync(directory, { recursive: true });
  }

  /** Returns undefined if the task has no readable result. */
  get(task: string): Result | undefined {
    try {
      return schema.parse(JSON.parse(readFileSync(this.file(task, 'json'), 'utf8')));
    } catch {
      return undefined;
    }
  }

  set(task: string, result: Result): void {
    writeFileSync(this.file(task, 'json'), `${JSON.stringify(result)}\n`);
  }

  /** Creates an empty log and returns its path. Keeps the previous one, which may be the only trace of a rare failure. */
  newLog(name: string): string {
    const log = this.file(name, 'log');
    if (existsSync(log)) renameSync(log, this.file(name, 'previous.log'));
    writeFileSync(log, '');
    return log;
  }

  private file(name: string, extension: string): string {
    return path.join(this.directory, `${name}.${extension}`);
  }
}
