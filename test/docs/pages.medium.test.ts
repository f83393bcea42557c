/** No page has a broken link, and every page can be reached from README.md. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { Page } from './page.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const docs = readdirSync(path.join(root, 'docs'), { recursive: true }).map((name) => `docs/${name}`);
const pages = [
  'README.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  ...docs.filter((name) => name.endsWith('.md')),
];

interface Link {
  readonly text: string;
  /** Relative to the project root. */
  readonly file: string;
  readonly heading: string | undefined;
}

const read = (page: string) => readFileSync(path.join(root, page), 'utf8').replace(/^```[\s\S]*?^```$/gm, '');

function linksOf(page: string): Link[] {
  return [...read(page).matchAll(/\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]*))?\)/g)].map(([text, file = '', heading]) => ({
    text,
    file: file === '' ? page : path.join(path.dirname(page), file),
    heading,
  }));
}

const headingsOf = (page: string) => new Page(page).anchors;

it.each(pages)('%s has no broken links', (page) => {
  const broken = linksOf(page).filter(
    ({ file, heading }) =>
      !existsSync(path.join(root, file)) || (heading !== undefined && !headingsOf(file).includes(heading)),
  );
  expect(broken.map(({ text }) => text)).toEqual([]);
});

it('every page is reachable from README.md', () => {
  const found = new Set(['README.md']);
  for (const page of found)
    for (const { file } of linksOf(page)) if (pages.includes(file) && !found.has(file)) found.add(file);
  expect(pages.filter((page) => !found.has(page))).toEqual([]);
});
