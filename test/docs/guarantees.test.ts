/** The tests that docs/internals/guarantees.md names exist, and docs/reference/limits.md matches the code. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { limits } from '../../src/base/limits.js';

const root = fileURLToPath(new URL('../..', import.meta.url));

const guarantees = readFileSync(path.join(root, 'docs/internals/guarantees.md'), 'utf8');
const limitsPage = readFileSync(path.join(root, 'docs/reference/limits.md'), 'utf8');

it('every guarantee names test files that exist', () => {
  const rows = guarantees.split('\n').filter((line) => /^\| (?!Guarantee )/.test(line));
  expect(rows.length).toBeGreaterThan(10);
  for (const row of rows) {
    const files = [...row.matchAll(/`(test\/[^`]+)`/g)].map(([, file = '']) => file);
    expect(files, row).not.toEqual([]);
    for (const file of files) expect(existsSync(path.join(root, file)), file).toBe(true);
  }
});

it('the documented limits match the code', () => {
  const MiB = 1024 * 1024;
  const said = (start: string) => limitsPage.split('\n').find((line) => line.startsWith(`| ${start}`));
  const { commandBytes, configValueBytes, metadataBytes, queueBytes, pendingBytes } = limits;
  expect(said('Document value')).toContain(` ${configValueBytes / MiB} MiB `);
  expect(said('Write request')).toContain(` ${commandBytes / MiB} MiB `);
  expect(said('Changes per publish request')).toContain(` ${limits.changesPerPublish} `);
  expect(said('Bulk write packet')).toContain(` ${limits.bulkOperations} operations`);
  expect(said('Version history')).toContain(` last ${limits.keptVersions} `);
  expect(said('Namespace, service or instance name')).toContain(` ${limits.nameLength} characters`);
  expect(said('Document key')).toContain(` ${limits.configKeyLength} characters`);
  expect(said('Instance metadata')).toContain(` ${limits.metadataEntries} entries, ${metadataBytes / 1024} KiB`);
  expect(said('Services per watch')).toContain(` ${limits.servicesPerWatch} `);
  const waiting = [limits.queueCommands, limits.pendingCommands, limits.pendingReads].map((n) =>
    n.toLocaleString('en'),
  );
  for (const number of [...waiting, `${queueBytes / MiB} MiB`, `${pendingBytes / MiB} MiB`])
    expect(said('Queued requests')).toContain(number);
  expect(said('Members')).toContain(` ${limits.members}, of which ${limits.voters} voters`);
});
