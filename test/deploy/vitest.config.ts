import { defineConfig } from 'vitest/config';

/**
 * `npm run verify -- deploy`. It is not part of `npm test`, because it needs root and other
 * programs.
 */
export default defineConfig({
  test: {
    include: ['test/deploy/*.verify.ts'],
    fileParallelism: false,
    // Each test continues with the cluster that the previous one left.
    bail: 1,
    reporters: 'verbose',
    testTimeout: 600_000,
    hookTimeout: 600_000,
  },
});
