/** The last release's listing of the JSON formats, the additions since then, and the check of the source against both. */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { formatsModule } from './declarations.js';
import { differencesOf, type Steps } from './shape.js';

export const listingFile = 'tools/formats/released.json';
export const additionsFile = 'tools/formats/additions.yml';

export interface Listing {
  readonly version: string;
  /** The release's highest feature level. */
  readonly level: number;
  readonly formats: Steps;
}

const paths = z.array(z.string()).min(1);
const addition = z.union([
  z.strictObject({ level: z.string(), paths }),
  z.strictObject({ needsNoLevel: z.string().trim().min(1), paths }),
  z.strictObject({ unread: z.string().trim().min(1), paths }),
]);
export type Addition = z.output<typeof addition>;

export function readListing(root: string): Listing {
  return JSON.parse(readFileSync(path.join(root, listingFile), 'utf8'));
}

export function readAdditions(root: string): Addition[] {
  const { data } = z.array(addition).safeParse(parse(readFileSync(path.join(root, additionsFile), 'utf8')) ?? []);
  if (data) return data;
  throw new Error(
    `${additionsFile} must be a list of entries that each have "paths", and "level", "needsNoLevel" or "unread"`,
  );
}

/** Writes one format per line, and removes all additions, which the listing now contains. */
export function writeListing(root: string, { version, level, formats }: Listing): void {
  const lines = Object.entries(formats).map(([name, shape]) => `${JSON.stringify(name)}:${JSON.stringify(shape)}`);
  const text = `{"version":"${version}","level":${level},"formats":{\n${lines.join(',\n')}\n}}\n`;
  writeFileSync(path.join(root, listingFile), text);
  const additions = path.join(root, additionsFile);
  writeFileSync(additions, /^(?:#.*\n)*/.exec(readFileSync(additions, 'utf8'))?.[0] ?? '');
}

/**
 * Returns a message for each kind of problem, or none if the formats are compatible with the release.
 * @param levels the feature levels by name
 */
export function compatibilityProblems(
  { version, level: releasedLevel, formats: released }: Listing,
  current: Steps,
  additions: readonly Addition[],
  levels: Readonly<Record<string, number>>,
): string[] {
  const all = differencesOf(released, current);
  const unread = additions.flatMap((each) => ('unread' in each ? each.paths : []));
  // Peer queries are never stored, so only the last release could miss a field of theirs.
  const dropped = all.filter(
    (each) => each.change === 'removed' && /^peer(Queries|Results)\[/.test(each.path) && unread.includes(each.path),
  );
  const differences = all.filter((each) => !dropped.includes(each));
  const added = differences.filter(({ change }) => change === 'added').map((each) => each.path);
  const declared = additions.flatMap((each) => ('unread' in each ? [] : each.paths));
  const undeclared = added.filter((each) => !declared.includes(each));
  const breaking = differences.filter(({ change }) => change !== 'added').map((each) => `${each.path}: ${each.change}`);
  // The new name of a renamed field is no addition to declare.
  if (breaking.length > 0)
    return [
      lines(
        `This changes JSON that Quorate ${version} stores or sends to its peers (${formatsModule}):`,
        [...breaking, ...undeclared.map((each) => `${each}: added`)],
        'Existing logs, backups and members still have the old form, so members would diverge or lose data in an upgrade.',
        'Restore the released names, types, values and key prefixes, and make new fields optional. You may rename a',
        'TypeScript type, or convert a field to a better name after parsing it. To replace a field, keep it and add another.',
        `Do not edit ${listingFile}.`,
      ),
    ];
  const stale = [
    ...declared.filter((each) => !added.includes(each)),
    ...unread.filter((each) => !dropped.some((difference) => difference.path === each)),
  ];
  const wrongLevels = additions.flatMap((each) =>
    'level' in each && !((levels[each.level] ?? 0) > releasedLevel) ? each.level : [],
  );
  return [
    undeclared.length > 0 &&
      lines(
        `This adds to the JSON that Quorate ${version} stores or sends to its peers. Declare it in ${additionsFile}:`,
        ['- level: NAME', '  paths:', ...undeclared.map((each) => `    - '${each.replaceAll("'", "''")}'`)],
        `Add NAME to src/base/levels.ts with a level above ${releasedLevel}, and write the addition only from that level on.`,
        'If older members can safely ignore it, replace "level: NAME" with "needsNoLevel: REASON". Then run "npm run docs".',
      ),
    wrongLevels.length > 0 &&
      lines(
        `${additionsFile} names feature levels that are unknown or already released:`,
        wrongLevels,
        `Use a name from src/base/levels.ts whose level is above ${releasedLevel}.`,
      ),
    stale.length > 0 &&
      lines(
        `${additionsFile} has paths that are no additions since ${version}, or no removals from peer queries:`,
        stale,
        'Correct or remove them.',
      ),
  ].filter((problem) => problem !== false);
}

/** A release contains its own listing, so that later commits are compared with it. */
export function releaseProblems(root: string, version: string): string[] {
  if (readListing(root).version === version && readAdditions(root).length === 0) return [];
  return [`${listingFile} is not the listing of ${version}: run "npm run release:formats" before you tag the commit`];
}

function lines(problem: string, items: readonly string[], ...advice: string[]): string {
  return [problem, '', ...items.map((item) => `  ${item}`), '', ...advice].join('\n');
}
