import { defineConfig } from 'vitest/config';

/** Config for `npm run verify -- servers`. The patterns RECIPES and EVENTS select cells; AT_ONCE recipes run at a time. */
export default defineConfig({
  test: {
    include: ['test/drills/servers/*.verify.ts'],
    fileParallelism: false,
    reporters: 'verbose',
    testTimeout: 1_800_000,
  },
});
