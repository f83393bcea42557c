import { defineConfig } from 'vitest/config';

/** `npm run verify -- consul`: no part of `npm test`, since it needs programs that install.mjs brings. */
export default defineConfig({
  test: {
    include: ['test/protocols/consul/tools/*.verify.ts'],
    globalSetup: 'test/support/build.ts',
    fileParallelism: false,
    testTimeout: 180_000,
    hookTimeout: 120_000,
  },
});
