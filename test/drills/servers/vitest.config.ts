import { defineConfig } from 'vitest/config';

/** Config for `npm run verify -- servers`. RECIPES is a pattern that selects some. */
export default defineConfig({
  test: { include: ['test/drills/servers/*.verify.ts'], reporters: 'verbose', testTimeout: 900_000 },
});
