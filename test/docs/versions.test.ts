/** The manual describes today's product. Only the upgrade pages, the stored formats and the changelog speak of earlier versions. */
import { expect, it } from 'vitest';
import { KNOWN_LEVEL } from '../../src/base/levels.js';
import { allPages } from './manual.js';
import { Page } from './page.js';

const changelog = new Page('CHANGELOG.md');
const sections = changelog.text.split(/^## /m).slice(1);
const versions = sections.map((section) => /^\[([\d.]+)\]/.exec(section)?.[1] ?? '');

/** Matches one of Quorate's version numbers, but not a part of an address or of another product's version. */
const version = new RegExp(`(?<![\\w.])(?:${versions.join('|').replaceAll('.', '\\.')})(?!\\w|\\.\\d)`);

const exempt = /^docs\/(?:operations\/upgrade\.md|reference\/(?:upgrade-notes|stored-formats)\.md|guides\/)/;

it.each(allPages().filter(({ file }) => !exempt.test(file)))('$file names no version of Quorate', ({ text }) => {
  expect(text.split('\n').filter((line) => version.test(line))).toEqual([]);
});

it('a version number is told apart from similar numbers', () => {
  const lines = ['Version 0.2.0 rejects it.', 'from 0.1.0.', '10.0.1.0', '0.2.0.1', 'Envoy 10.3.0', '0.1.05'];
  expect(lines.filter((line) => version.test(line))).toEqual(lines.slice(0, 2));
});

/** The pages about upgrades, the internals, and the generated references, whose fields say since when they work. */
const mayNameLevels =
  /^docs\/(?:operations\/upgrade\.md|reference\/(?:upgrade-notes|grpc|client|stored-formats)\.md|internals\/(?!guarantees))/;

/** Searches a page's text without its links' targets and line breaks, either of which can split a phrase. */
function mentions({ file, text }: Page, phrase: RegExp): string[] {
  const prose = text.replace(/\]\([^)]*\)/g, '').replace(/\s+/g, ' ');
  return (prose.match(phrase) ?? []).map((found) => `${file}: ${found}`);
}

it('only the pages about upgrades say which feature level something needs', () => {
  const pages = allPages().filter(({ file }) => !mayNameLevels.test(file));
  expect(pages.flatMap((page) => mentions(page, /\blevels? \d+/gi))).toEqual([]);
});

it('sample outputs show the feature level that a user sees', () => {
  const shown = /(?<=^n\d .*iB +)\d+(?= +[\d.]+:\d+$)|(?<=the cluster is at feature level )\d+/gm;
  const levels = allPages().flatMap(({ codeBlocks }) => codeBlocks.flatMap(({ code }) => code.match(shown) ?? []));
  expect(new Set(levels)).toEqual(new Set([`${KNOWN_LEVEL}`]));
});

it('no guide mentions feature levels', () => {
  const guides = allPages().filter(({ file }) => /^docs\/(?:start|guides|compatibility)\//.test(file));
  expect(guides.flatMap((page) => mentions(page, /feature levels?/gi))).toEqual([]);
});

it('each section of the changelog opens with its highlights', () => {
  expect(versions.filter((_, i) => !/^.*\n\n\*\*Highlights\.\*\* /.test(sections[i] ?? ''))).toEqual([]);
});

it("the platform page names CI's versions of Node.js", () => {
  const find = (file: string, pattern: RegExp) => pattern.exec(new Page(file).text)?.[1];
  const all = find('.ci/run', /^ *lts=(\d+)/m);
  const oldest = find('package.json', /"node": ">=(\d+)/);
  const image = find('deploy/Containerfile', /^ARG BASE=.*node:(\d+)/m);
  const { text } = new Page('docs/operations/platforms.md');
  for (const row of [`| ${oldest} | The [gate]`, `| ${all} | All of \`.ci/run --full\`.`, `| ${image} | The build`])
    expect(text).toContain(row);
});
