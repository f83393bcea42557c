/** The tests that docs/internals/guarantees.md names exist. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));

const guarantees = readFileSync(path.join(root, 'docs/internals/guarantees.md'), 'utf8');

it('every guarantee names test files that exist', () => {
  const rows = guarantees.split('\n').filter((line) => /^\| (?!Guarantee )/.test(line));
  expect(rows.length).toBeGreaterThan(10);
  for (const row of rows) {
    const files = [...row.matchAll(/`(test\/[^`]+)`/g)].map(([, file = '']) => file);
    expect(files, row).not.toEqual([]);
    for (const file of files) expect(existsSync(path.join(root, file)), file).toBe(true);
  }
});
