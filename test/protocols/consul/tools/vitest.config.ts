import { defineConfig } from 'vitest/config';

/**
 * Config for `npm run verify -- consul`. These tests are not part of `npm test`, because they need the tools from
 * install.mjs.
 */
export default defineConfig({
  test: {
    include: ['test/protocols/consul/tools/*.verify.ts'],
    globalSetup: 'test/support/build.ts',
    fileParallelism: false,
    testTimeout: 180_000,
    hookTimeout: 120_000,
  },
});
