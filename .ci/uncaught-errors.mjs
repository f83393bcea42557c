/**
 * A Vitest reporter, because the JSON report omits uncaught errors. For each, it writes a line to the file that
 * QUORATE_ERRORS_FILE names, with the test file that was running, if any.
 */
import { writeFileSync } from 'node:fs';

export default class UncaughtErrors {
  onTestRunEnd(_modules, errors) {
    const lines = errors.map(({ VITEST_TEST_PATH: file, message }) => `${JSON.stringify({ file, message })}\n`);
    writeFileSync(process.env.QUORATE_ERRORS_FILE, lines.join(''));
  }
}
