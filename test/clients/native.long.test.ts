/** Runs each library's tests in its own language. They use a fake member. */
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';
import { languages } from './languages.js';

const probes = {
  python: ['python3', '-c', 'import sys; sys.exit(sys.version_info < (3, 10))'],
  go: ['go', 'version'],
  java: ['sh', '-c', 'command -v mvn && command -v javac'],
} as const;

for (const name of ['python', 'go', 'java'] as const) {
  const [program, ...words] = probes[name];
  it.skipIf(spawnSync(program, words).status !== 0).concurrent(
    `the ${name} library passes its own tests`,
    { timeout: 600_000 },
    async ({ onTestFinished }) => {
      const directory = temporaryDirectory();
      onTestFinished(() => removeDirectory(directory));
      await expect(languages[name].test(directory)).resolves.toBeDefined();
    },
  );
}
