/** Fetches and formats the contents of compared documents. */
import { checkHasValue } from '../../../../client/config/document.js';
import type { ComparedDocument, ComparedVersion } from '../../../../client/index.js';
import { type Difference, difference, diffText } from '../../../../terminal/output/diff-text.js';
import type { Terminal } from '../../../../terminal/terminal.js';
import { notFound } from '../../../not-found.js';
import type { End, Ends } from './ends.js';

export interface Side extends End {
  readonly key: string;
  /** Undefined if the document does not exist. */
  readonly stored: ComparedVersion | undefined;
}

/** Returns the source and the target. */
export function sidesOf(ends: Ends, { key, source, target }: ComparedDocument): [Side, Side] {
  return [
    { ...ends.source, key, stored: source },
    { ...ends.target, key, stored: target },
  ];
}

/** Diffs the versions that were compared. Returns undefined if one is a secret, which is then not even fetched. */
export async function diffOf(
  sides: readonly [Side, Side],
  part: 'value' | 'overrides',
): Promise<Difference | undefined> {
  if (sides.some(({ stored }) => stored?.secret)) return undefined;
  return difference(...(await Promise.all(sides.map((side) => contentOf(side, part)))));
}

export async function contentOf({ config, namespace, key, stored }: Side, part: 'value' | 'overrides') {
  if (!stored) return undefined;
  const name = { namespace, key };
  const { version, layers } = stored;
  if (part === 'overrides' && layers.length > 0) return Buffer.from((await config.source(name, { version })).own);
  const document = await config.get(name, { version });
  if (!document) throw notFound(name, version);
  checkHasValue(document);
  return document.value;
}

export function patchText(
  [before, after]: readonly [Side, Side],
  found: Difference,
  part: 'value' | 'overrides',
  terminal: Terminal,
): string {
  const title = ({ label, key, stored }: Side) => {
    const suffix = part === 'overrides' && stored?.layers.length ? ', own values' : '';
    return `${label}/${key} ${stored ? `version ${stored.version}${suffix}` : '(nothing)'}`;
  };
  return `--- ${title(before)}\n+++ ${title(after)}\n${diffText(found, terminal)}\n`;
}

/** Describes the differences that a diff of the values does not show. */
export function notesOf({ state, differences }: ComparedDocument, [before, after]: readonly [Side, Side]): string[] {
  const sides = [before, after];
  const both = (of: (stored: ComparedVersion) => string) =>
    sides.map(({ stored }) => (stored && of(stored)) || 'none').join(' -> ');
  const secrets = sides.filter(({ stored }) => stored?.secret);
  return [
    state === 'UNKNOWN' && 'values not compared',
    secrets.length > 0 && (differences.includes('secret') ? `secret only in ${secrets[0]?.label}` : 'secret'),
    differences.includes('type') && `type ${both(({ contentType }) => contentType)}`,
    differences.includes('overrides') && 'own values differ',
    differences.includes('layers') && `layers or merge rules differ: ${both(({ layers }) => layers.join(' '))}`,
    ...sides.map(({ label, stored }) => stored?.openRelease && `release ${stored.openRelease} is open in ${label}`),
  ].filter((note) => typeof note === 'string');
}
