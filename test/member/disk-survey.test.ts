import { linkSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { present } from '../../src/base/assert.js';
import { measureUses } from '../../src/member/disk-survey.js';
import { parseSettings } from '../../src/member/settings/settings.js';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';

it('attributes each file on the volume to one use', async () => {
  const root = temporaryDirectory();
  onTestFinished(() => removeDirectory(root));
  const files = {
    'data/n1/000005.ldb': 1,
    'data/n1/000006.log': 2,
    'data/n2/MANIFEST-000004': 4,
    'data/n1/audit/a.jsonl': 10,
    'data/n1/backups/n1/a': 100,
    'data/n1/aside/000003.log': 1_000,
    'data/n1.damaged/000001.ldb': 2_000,
    'data/old-1700000000/synced': 4_000,
    'data/n1/links/000002': 8,
    'data/n1/LOG': 16,
    'data/n1/LOG.old': 32,
    'data/n1/obsolete/3': 64,
    'data/n1/core.dump': 50_000,
    'data/photos/a': 50_000,
  };
  for (const [name, bytes] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
    writeFileSync(path.join(root, name), Buffer.alloc(bytes));
  }
  linkSync(path.join(root, 'data/n1/000006.log'), path.join(root, 'data/n1/links/000006'));
  const members = [1, 2].map((n) => `{ name: n${n}, client: "127.0.0.1:710${n}", peer: "127.0.0.1:720${n}" }`);
  const text = `cluster: c\nmembers: [${members.join()}]\nsnapshots: { directory: data/n1/backups }`;
  const settings = parseSettings(text, path.join(root, 'cluster.yml'));
  const bytes = await measureUses(settings, present(settings.members[0], 'n1 is listed'));
  expect(bytes).toMatchObject({ database: 127, audit: 10, backups: 100, setAside: 7_000 });
  expect(bytes?.other).toBeGreaterThanOrEqual(100_000);
});
