/** `npm run verify -- languages` also installs this library, and tests those for Go and Java. */
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { languages, pythonFromSource } from './languages.js';
import { runScenario } from './scenario.js';

const hasPython = spawnSync('python3', ['-c', 'import sys; sys.exit(sys.version_info < (3, 10))']).status === 0;

it.skipIf(!hasPython)(
  'the Python library passes the conformance scenario, with TLS and authentication',
  async () => {
    await expect(runScenario(pythonFromSource, languages.python.exitCode, { secure: true })).resolves.toBeUndefined();
  },
  240_000,
);
