import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { onTestFinished } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import { Audit, type AuditSettings } from '../../../src/server/audit/audit.js';
import type { ListAuditRequest } from '../../../src/wire/proto/gen/quorate.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { Users } from '../../support/users.js';

export const everything: ListAuditRequest = {
  who: '',
  what: '',
  tokenName: '',
  sinceMs: 0,
  refused: false,
  logins: true,
  limit: 0,
  pageToken: '',
};

/** A member's audit log in a temporary directory that is removed after the test. */
export class AuditFixture {
  readonly replica = new FakeReplica();
  readonly users = new Users(this.replica);
  readonly directory = path.join(mkdtempSync(path.join(tmpdir(), 'quorate-audit-')), 'audit');
  private readonly runs: Audit[] = [];
  audit: Audit;

  constructor(private readonly settings: Partial<AuditSettings> = {}) {
    this.audit = this.restart();
    onTestFinished(async () => {
      for (const run of this.runs) await run.stop();
      rmSync(path.dirname(this.directory), { recursive: true });
    });
  }

  /** Restarts the audit log. Unless it was stopped first, this simulates kill -9. */
  restart(): Audit {
    const usual = { mode: 'auto', reads: false, directory: this.directory, fileBytes: 1 << 26, files: 3 } as const;
    this.audit = new Audit(this.replica, silentLog, { ...usual, ...this.settings });
    this.runs.push(this.audit);
    return this.audit;
  }

  get files(): string[] {
    return readdirSync(this.directory)
      .sort()
      .map((name) => path.join(this.directory, name));
  }

  get text(): string {
    return this.files.map((file) => readFileSync(file, 'latin1')).join('');
  }

  /** Returns the entries, oldest first. */
  async entries(filter: Partial<ListAuditRequest> = {}) {
    return (await this.audit.list({ ...everything, ...filter })).entries.reverse();
  }

  async summaries(): Promise<string[]> {
    return (await this.entries()).map(({ user, via, action, name, detail, outcome, count }) =>
      [`${user || via}:`, action, name, detail, outcome, count > 1 && `x${count}`].filter(Boolean).join(' '),
    );
  }
}
