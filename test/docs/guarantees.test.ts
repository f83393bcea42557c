/** The tests that the pages of guarantees name exist. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { expect, it } from 'vitest';
import { Page, root } from './page.js';

const pages = ['docs/internals/guarantees.md', 'docs/reference/guarantees.md'].map((file) => new Page(file));

it.each(pages)('every guarantee in $file names test files that exist', ({ text }) => {
  const rows = text.split('\n').filter((line) => /^\| (?!Guarantee )/.test(line));
  expect(rows.length).toBeGreaterThan(10);
  for (const row of rows) {
    const files = [...row.matchAll(/`(test\/[^`]+)`/g)].map(([, file = '']) => file);
    expect(files, row).not.toEqual([]);
    for (const file of files) expect(existsSync(path.join(root, file)), file).toBe(true);
  }
});
