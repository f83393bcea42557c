/** Allows the differences in corrected.json, where a release's response was wrong. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { differenceOf } from './difference.js';

interface Correction {
  /** A regular expression for the check's name, as printed on failure. */
  readonly where: string;
  /** A regular expression for the reported difference. */
  readonly says: string;
  readonly why: string;
}

const corrections: readonly Correction[] = JSON.parse(
  readFileSync(path.join(import.meta.dirname, 'corrected.json'), 'utf8'),
);

/** Throws the first difference unless a correction allows it. */
export function expectCompatible(where: string, actual: unknown, expected: unknown): void {
  const found = differenceOf(actual, expected);
  if (found === undefined) return;
  const corrected = corrections.some((each) => new RegExp(each.where).test(where) && new RegExp(each.says).test(found));
  if (!corrected) throw new Error(found);
}
