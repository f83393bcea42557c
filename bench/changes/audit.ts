/** A search of the audit log for its oldest entry. The size is the number of entries; the default retention holds millions. */
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { AUDIT_DIRECTORY } from '../../src/base/settings/audit-directory.js';
import { Actor, entryText, TimeField } from '../../src/server/audit/entry.js';
import { auditService } from '../../src/wire/proto/gen/quorate.js';
import { ask } from '../driver/ask.js';
import type { Group } from './group.js';
import { cpuMsOf, orClose, startMember } from './servers.js';

const filters: Readonly<Record<string, { who?: string; what?: string }>> = {
  'audit-who': { who: 'auditor' },
  'audit-what': { what: '/rare/*' },
};

function logOf(entries: number): string {
  const actorOf = (user: string) =>
    new Actor('n1', { user, via: 'token', token: 'deploy', from: '127.0.0.1', protocol: 'etcd', call: 'Put' });
  const [rare, usual] = [actorOf('auditor'), actorOf('app')];
  const [time, startMs] = [new TimeField(), Date.now() - entries];
  return Array.from({ length: entries }, (_, n) => {
    const action = { action: 'key put', name: n === 0 ? '/rare/key' : `/data/${n}` };
    return time.at(startMs + n) + entryText(n === 0 ? rare : usual, action, 'ok', n + 1);
  }).join('');
}

export const auditSearch: Group = {
  rows: Object.keys(filters),
  sizes: [20_000, 200_000],
  async prepare(checkout, size) {
    const { client, data, pid, stop } = await startMember({ checkout });
    const search = async (row: string) => {
      for (let pageToken = ''; ; ) {
        const page = await ask(client, auditService.list, { ...filters[row], pageToken });
        if (page.entries.length === 1) return;
        pageToken = page.nextPageToken;
        if (pageToken === '') throw new Error('the search has not found the entry');
      }
    };
    return orClose(stop, async () => {
      await mkdir(path.join(data, AUDIT_DIRECTORY), { recursive: true });
      await writeFile(path.join(data, AUDIT_DIRECTORY, '20250101T000000.000Z.jsonl'), logOf(size));
      return { measure: async (row) => ({ 'server CPU, ms': await cpuMsOf(pid, () => search(row)) }), close: stop };
    });
  },
};
