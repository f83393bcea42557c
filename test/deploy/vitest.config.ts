import { defineConfig } from 'vitest/config';

/** `npm run verify -- deploy`: no part of `npm test`, since it needs root and boots machines. */
export default defineConfig({
  test: {
    include: ['test/deploy/*.verify.ts'],
    fileParallelism: false,
    // A test goes on with the cluster that the one before has left.
    bail: 1,
    reporters: 'verbose',
    testTimeout: 600_000,
    hookTimeout: 600_000,
  },
});
