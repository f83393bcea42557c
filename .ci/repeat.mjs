/** Tells a test that was starved or lost a race from one that a change broke, by running its file again. */
import { appendFileSync } from 'node:fs';
import { failedSteps, readStep } from './results.mjs';

/** More failures than this are no accident. */
const maxFiles = 5;

/**
 * Runs each failed file twice more, alone, and records the outcome in repeated-files.jsonl. Runs nothing if that could not
 * make the pipeline pass.
 * @param mayRepeat whether a pass may outweigh the failure of this file in this step
 * @param vitest the command that runs the file after it
 */
export async function repeatFailedFiles(steps, mayRepeat, vitest) {
  const results = failedSteps(steps.directory).map((step) => ({ step, ...readStep(steps.directory, step) }));
  const failures = results.flatMap(({ step, failedFiles }) => failedFiles.map((file) => ({ step, file })));
  if (results.some(({ otherFailures }) => otherFailures > 0)) return;
  if (failures.length > maxFiles || !failures.every(mayRepeat)) return;
  for (const [index, { step, file }] of failures.entries()) {
    const options = { isLive: true, env: steps.counted.get(step) };
    const passes = (run) => steps.test(`repeat-${index + 1}${run}`, [...vitest, file], options);
    const hasPassed = (await passes('a')) && (await passes('b'));
    appendFileSync(steps.fileOf('repeated-files', 'jsonl'), `${JSON.stringify({ file, hasPassed })}\n`);
  }
}
