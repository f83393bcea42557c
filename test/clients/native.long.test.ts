/** Runs the tests of the API that only one language has. They use a fake member. */
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { languages } from './languages.js';

const probes = {
  python: ['python3', '-c', 'import sys; sys.exit(sys.version_info < (3, 10))'],
  go: ['go', 'version'],
} as const;

for (const name of ['python', 'go'] as const) {
  const [program, ...words] = probes[name];
  it.skipIf(spawnSync(program, words).status !== 0).concurrent(
    `the ${name} library passes its own tests`,
    { timeout: 600_000 },
    async () => {
      await expect(languages[name].test()).resolves.toBeDefined();
    },
  );
}
