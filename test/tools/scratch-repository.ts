/** A small Git repository that is removed after the test. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { onTestFinished } from 'vitest';
import { Repository } from '../../tools/verify/repository.js';

export class ScratchRepository extends Repository {
  /** A directory for files that must not be in the repository. */
  readonly outside: string;

  constructor() {
    const outside = mkdtempSync(path.join(tmpdir(), 'quorate-runner-'));
    onTestFinished(() => rmSync(outside, { recursive: true }));
    super(path.join(outside, 'checkout'));
    this.outside = outside;
    mkdirSync(this.directory);
    this.git('init', '--quiet');
  }

  write(files: Record<string, string>): void {
    for (const [name, text] of Object.entries(files)) {
      const file = path.join(this.directory, name);
      mkdirSync(path.dirname(file), { recursive: true });
      writeFileSync(file, text);
    }
  }

  commit(files: Record<string, string>): string {
    this.write(files);
    this.git('add', '--all');
    const settings = '-c user.name=test -c user.email=test@example.com -c commit.gpgsign=false'.split(' ');
    this.git(...settings, 'commit', '--quiet', '--message=test');
    return this.head;
  }
}
