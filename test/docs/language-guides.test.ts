/** The Python, Go and Java guides show only code from their examples, which `npm run verify -- languages` runs. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { grants } from '../../examples/languages/scenario.js';
import { Page, root } from './page.js';

/** Whether the source has these consecutive lines, all indented by the same additional amount. */
function hasExcerpt(source: string, excerpt: string): boolean {
  const indents = new Set(source.match(/^[ \t]*/gm));
  return [...indents].some((indent) => source.includes(`\n${excerpt.replace(/^(?=.)/gm, indent)}`));
}

describe.each([
  { language: 'python', extension: '.py' },
  { language: 'go', extension: '.go' },
  { language: 'java', extension: '.java' },
])('the $language guide', ({ language, extension }) => {
  const page = new Page(`docs/guides/${language}.md`);

  it('shows only excerpts of its example', () => {
    const directory = path.join(root, 'examples', language);
    const sources = readdirSync(directory, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith(extension))
      .map((file) => readFileSync(path.join(directory, file), 'utf8'));
    // `npm run verify -- xds` runs this block itself.
    const [xds] = page.blocks(language, 'Load balance gRPC calls');
    const excerpts = page.blocks(language).filter((block) => block !== xds);
    expect(excerpts.length).toBeGreaterThan(4);
    expect(excerpts.filter((excerpt) => !sources.some((source) => hasExcerpt(source, excerpt)))).toEqual([]);
  });

  it('lists the grants that the example is tested with', () => {
    expect([...page.text.matchAll(/--grant '(.+?)'/g)].map(([, grant]) => grant)).toEqual(grants);
  });

  it('has the same sections as the other guides', () => {
    expect(page.anchors.slice(1)).toEqual(new Page('docs/guides/python.md').anchors.slice(1));
  });
});
