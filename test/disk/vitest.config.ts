import { defineConfig } from 'vitest/config';

/** Config for `npm run verify -- disk`. These tests are not part of `npm test`, because they mount file systems. */
export default defineConfig({
  test: {
    include: ['test/disk/*.verify.ts'],
    globalSetup: 'test/support/build.ts',
    fileParallelism: false,
    testTimeout: 600_000,
    hookTimeout: 120_000,
  },
});
