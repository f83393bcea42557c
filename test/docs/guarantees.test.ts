/** Every test that docs/internals/guarantees.md names is there. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { limits } from '../../src/base/limits.js';

const root = fileURLToPath(new URL('../..', import.meta.url));

const text = readFileSync(path.join(root, 'docs/internals/guarantees.md'), 'utf8');
const [promises = '', limited = ''] = text.split('\n## Limits\n');

it('every promise of docs/internals/guarantees.md names test files that exist', () => {
  const rows = promises.split('\n').filter((line) => /^\| (?!promise)/.test(line));
  expect(rows.length).toBeGreaterThan(10);
  for (const row of rows) {
    const files = [...row.matchAll(/`(test\/[^`]+)`/g)].map(([, file = '']) => file);
    expect(files, row).not.toEqual([]);
    for (const file of files) expect(existsSync(path.join(root, file)), file).toBe(true);
  }
});

it('its table of limits has the numbers of the product', () => {
  const MiB = 1024 * 1024;
  const said = (start: string) => limited.split('\n').find((line) => line.startsWith(`| ${start}`));
  const { commandBytes, configValueBytes, metadataBytes, queueBytes, pendingBytes } = limits;
  expect(said('Value of a document')).toContain(` ${configValueBytes / MiB} MiB `);
  expect(said('A write as a whole')).toContain(` ${commandBytes / MiB} MiB `);
  expect(said('Changes of a publication')).toContain(` ${limits.changesPerPublish} `);
  expect(said('Message of bulk writes')).toContain(` ${limits.bulkOperations} operations`);
  expect(said('Versions of a document')).toContain(` last ${limits.keptVersions} `);
  expect(said('Name of a namespace')).toContain(` ${limits.nameLength} characters`);
  expect(said('Key of a document')).toContain(` ${limits.configKeyLength} characters`);
  expect(said('Metadata of an instance')).toContain(` ${limits.metadataEntries} entries, ${metadataBytes / 1024} KiB`);
  expect(said('Services of one watch')).toContain(` ${limits.servicesPerWatch} `);
  const waiting = [limits.queueCommands, limits.pendingCommands, limits.pendingReads].map((n) =>
    n.toLocaleString('en'),
  );
  for (const number of [...waiting, `${queueBytes / MiB} MiB`, `${pendingBytes / MiB} MiB`])
    expect(said('Waiting writes')).toContain(number);
  expect(said('Members')).toContain(` ${limits.members}, ${limits.voters} of them voters`);
});
