/** The jobs of the content thread, done in this one. */
import type { Candidate } from '../../src/content/jobs.js';
import { answer } from '../../src/content/work.js';

export function document(key: string, value: string | Uint8Array, more: Partial<Candidate> = {}): Candidate {
  return { name: key, key, contentType: '', value: Buffer.from(value), confidential: false, ...more };
}

/** The text of the last result, `ok` if nothing is merged, or the sentence of the refusal. */
export function outcome(input: readonly Candidate[], timeoutMs = 30_000): string {
  const answered = answer({ kind: 'publication', input }, timeoutMs);
  if (!('output' in answered)) return answered.message;
  return Buffer.from([...answered.output.values()].at(-1)?.value ?? 'ok').toString();
}

/** Nine lines that stand for a billion values. */
export const yamlBomb = Array.from(
  { length: 9 },
  (_, i) =>
    `a${i}: &a${i} [${Array(10)
      .fill(i === 0 ? 'lol' : `*a${i - 1}`)
      .join(', ')}]`,
).join('\n');
