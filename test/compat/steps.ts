import { type Checks, expectEqual } from './checks.js';
import type { Ran } from './processes.js';

/** Reports each step of one of the `programs` as a separate check. */
export async function expectSteps(checks: Checks, title: string, { code, output, errors }: Ran): Promise<void> {
  const lines = output.trim().split('\n');
  for (const line of lines) {
    if (line.startsWith('ok ')) checks.pass(`${title}: ${line.slice(3)}`);
    else if (line.startsWith('FAIL ')) checks.fail(title, line.slice(5));
  }
  await checks.check(`${title}: the program completes all its steps and exits`, () =>
    expectEqual(
      /^end \d+$/.test(lines.at(-1) ?? ''),
      true,
      `exit code ${code} after "${lines.at(-1)}", ${errors.slice(-300)}: whether it completed`,
    ),
  );
}
