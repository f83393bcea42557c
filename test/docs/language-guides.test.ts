/** The Python, Go and Java guides show the programs that `npm run verify -- languages` runs. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { grants } from '../clients/example.js';
import { Page, root } from './page.js';

describe.each([
  { language: 'python', file: 'greeter.py' },
  { language: 'go', file: 'main.go' },
  { language: 'java', file: 'src/main/java/example/Greeter.java' },
])('the $language guide', ({ language, file }) => {
  const page = new Page(`docs/guides/${language}.md`);

  it('shows its whole example', () => {
    const source = readFileSync(path.join(root, 'examples', language, file), 'utf8');
    expect(page.blocks(language, 'A complete program')).toEqual([source]);
  });

  it('has no command that needs a checkout', () => {
    expect(page.blocks('sh').join('')).not.toMatch(/\b(?:clients|examples)\//);
  });

  it('has the same sections as the other guides', () => {
    expect(page.anchors.slice(1)).toEqual(new Page('docs/guides/python.md').anchors.slice(1));
  });
});

it('the common guide creates an account with the grants that the examples are tested with', () => {
  const { text } = new Page('docs/guides/libraries.md');
  const [, service, extra] = /^quorate service account (\S+) --grant '(.+?)'/m.exec(text) ?? [];
  expect([`service register ${service}`, extra, `config read ${service}.json`]).toEqual(grants);
});
