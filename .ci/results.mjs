/** Reads what the steps of a pipeline have left in its directory (see steps.mjs). */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

export function readOptional(directory, name) {
  const file = path.join(directory, name);
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}

export const readLines = (directory, name) => readOptional(directory, name).split('\n').filter(Boolean).map(JSON.parse);

export const failedSteps = (directory) =>
  readdirSync(directory).flatMap((file) => (file.endsWith('.failed') ? path.basename(file, '.failed') : []));

/**
 * Reads STEP.json, which is a Vitest report or `{ passed, failed }`.
 * @returns the test files with their numbers of failures, and as `otherFailures` those that no file accounts for
 */
export function readStep(directory, step) {
  const report = readReport(path.join(directory, `${step}.json`));
  const { passed = report.numPassedTests ?? 0, failed = 0, testResults = [] } = report;
  const files = testResults.map((file) => ({ ...file, name: path.relative('.', file.name), failed: failuresIn(file) }));
  const failedFiles = files.filter(({ failed }) => failed > 0).map(({ name }) => name);
  // An error that surfaces in a file that passes may come from an earlier file of the same worker.
  const errors = readLines(directory, `${step}.errors`).filter(
    ({ file }) => !file || !failedFiles.includes(path.relative('.', file)),
  );
  const isUnexplained = failedFiles.length === 0 && (passed === 0 || failedSteps(directory).includes(step));
  return { passed, files, failedFiles, errors, otherFailures: failed + errors.length || Number(isUnexplained) };
}

function readReport(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return {};
  }
}

/** A file can fail without a failed test: in a hook, or while it loads. */
function failuresIn({ status, assertionResults }) {
  return assertionResults.filter((test) => test.status === 'failed').length || Number(status === 'failed');
}
