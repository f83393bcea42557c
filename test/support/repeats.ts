import { appendFileSync } from 'node:fs';

/**
 * Call this before running a failed check again. A repeat that is not reported would hide a bug that shows only
 * sometimes. `.ci/run` counts the repeats in the file that QUORATE_REPEATS_FILE names.
 */
export function reportRepeat(subject: string, cause: string): void {
  const [reason = ''] = cause.trim().split('\n', 1);
  console.error(`repeating ${subject} after: ${reason}`);
  const file = process.env.QUORATE_REPEATS_FILE;
  if (file) appendFileSync(file, `${JSON.stringify({ subject, reason })}\n`);
}
