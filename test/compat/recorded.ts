/** Reads the responses and data recorded from 0.1.0, and the list of responses that were corrected since. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';
import { differenceOf } from './difference.js';

/** An allowed difference, where the recorded response was wrong. */
interface Correction {
  /** A regular expression for the check's group and name, as printed on failure. */
  readonly where: string;
  /** A regular expression for the reported difference. */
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

/** Throws the first difference unless a correction allows it. */
export function expectRecorded(where: string, actual: unknown, expected: unknown): void {
  const found = differenceOf(actual, expected);
  if (found !== undefined) expectCorrected(where, found);
}

export function expectCorrected(where: string, found: string): void {
  const corrected = corrections.some((each) => new RegExp(each.where).test(where) && new RegExp(each.says).test(found));
  if (!corrected) throw new Error(found);
}
