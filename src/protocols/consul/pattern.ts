/** Regular expressions from callers, in Go's syntax. RE2 matches in linear time, but its compiled size must be bounded. */
import { RE2JS } from 're2js';

/** @param reject makes the error to throw for an invalid pattern */
export function compilePattern(pattern: string, reject: (why: string) => Error): RE2JS {
  try {
    return RE2JS.compile(pattern);
  } catch {
    throw reject(`${pattern} is no regular expression`);
  }
}

/**
 * An upper bound on the length of a pattern with its counted repetitions written out, which is what RE2 compiles:
 * a pattern of 1,000 characters can expand to a million instructions.
 */
export function expandedLength(pattern: string): number {
  let length = pattern.length;
  let factor = 1;
  for (const { index, 1: min, 2: max } of pattern.matchAll(/\{(\d+)(?:,(\d*))?\}/g)) {
    const count = Math.max(1, Number(min), Number(max ?? 0));
    // An empty \Q\E may stand between a group and its repetition.
    if (pattern.endsWith(')', index) || pattern.endsWith('\\E', index)) factor *= count;
    else length += count;
  }
  return length * factor;
}
