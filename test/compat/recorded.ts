/** What c747e0b answered and stored (`recorded`), and which of its answers were wrong. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import { differenceOf } from './difference.js';

/** A difference that is no break: the recorded answer was wrong. */
interface Correction {
  /** Matches group and name of the check, as it is told when it fails. */
  readonly where: string;
  /** Matches the difference. */
  readonly says: string;
  readonly why: string;
}

export function recorded(file: string): string {
  return path.join(import.meta.dirname, 'recorded', file);
}

export function recordedBytes(file: string): Buffer {
  return gunzipSync(readFileSync(recorded(file)));
}

const corrections: readonly Correction[] = JSON.parse(readFileSync(recorded('corrected.json'), 'utf8'));

/** @throws Error with the first difference that no correction explains */
export function expectRecorded(where: string, actual: unknown, expected: unknown): void {
  const found = differenceOf(actual, expected);
  if (found !== undefined) expectCorrected(where, found);
}

export function expectCorrected(where: string, found: string): void {
  const corrected = corrections.some((each) => new RegExp(each.where).test(where) && new RegExp(each.says).test(found));
  if (!corrected) throw new Error(found);
}
