import { defineConfig } from 'vitest/config';

/** `npm run verify -- install`: not part of `npm test`, because it needs package registries and other languages. */
export default defineConfig({
  test: {
    include: ['test/install/*.verify.ts'],
    globalSetup: ['test/install/setup.ts'],
    maxWorkers: 2,
    reporters: ['verbose'],
    testTimeout: 900_000,
    hookTimeout: 900_000,
  },
});
