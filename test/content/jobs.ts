/** Runs the content worker's jobs on the test's own thread. */
import type { MergeRules } from '../../src/base/documents/merge-rules.js';
import type { Candidate, MergeResult } from '../../src/content/jobs.js';
import { runJob } from '../../src/content/work.js';

export function document(key: string, value: string | Uint8Array, more: Partial<Candidate> = {}): Candidate {
  return { name: key, key, contentType: '', value: Buffer.from(value), confidential: false, ...more };
}

/** Returns the text of the last merge result, `ok` if nothing is merged, or the error message. */
export function outcome(input: readonly Candidate[], timeoutMs = 30_000): string {
  const result = runJob({ kind: 'publication', input }, timeoutMs);
  if (!('output' in result)) return result.message;
  return Buffer.from([...result.output.values()].at(-1)?.value ?? 'ok').toString();
}

/** Texts by key, lowest layer first. The last entry holds the own values. */
export type Parts = Readonly<Record<string, string>>;

function candidatesOf(parts: Parts, merge?: MergeRules): Candidate[] {
  const keys = Object.keys(parts);
  return Object.entries(parts).map(([key, text]) =>
    document(key, text, key === keys.at(-1) ? { layers: keys.slice(0, -1), merge } : {}),
  );
}

export function merged(parts: Parts, rules?: MergeRules): string {
  return outcome(candidatesOf(parts, rules));
}

/** Returns undefined if the parts are rejected. */
export function mergeResult(parts: Parts, rules?: MergeRules): MergeResult | undefined {
  const result = runJob({ kind: 'publication', input: candidatesOf(parts, rules) }, 30_000);
  return 'output' in result ? [...result.output.values()].at(-1) : undefined;
}

export function partsOf(ending: string, texts: readonly string[]): Parts {
  return Object.fromEntries(texts.map((text, i) => [`layer${i}.${ending}`, text]));
}

/** Nine lines that expand to a billion values. */
export const yamlBomb = Array.from(
  { length: 9 },
  (_, i) =>
    `a${i}: &a${i} [${Array(10)
      .fill(i === 0 ? 'lol' : `*a${i - 1}`)
      .join(', ')}]`,
).join('\n');
