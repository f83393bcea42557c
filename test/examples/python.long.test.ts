/** Runs examples/python. `npm run verify -- languages` also runs the Go and Java examples. */
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { languages } from '../../examples/languages/languages.js';
import { runScenario } from '../../examples/languages/scenario.js';

const hasPython = spawnSync('python3', ['-c', 'import sys; sys.exit(sys.version_info < (3, 10))']).status === 0;

it.skipIf(!hasPython)(
  'examples/python does what its guide says, with TLS and authentication',
  async () => {
    await expect(runScenario(languages.python, { secure: true })).resolves.toBeUndefined();
  },
  240_000,
);
