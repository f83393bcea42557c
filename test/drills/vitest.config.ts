import { defineConfig } from 'vitest/config';

/** Config for `npm run verify -- drills`. */
export default defineConfig({
  test: {
    include: ['test/drills/**/*.verify.ts'],
    exclude: ['test/drills/git', 'test/drills/servers'],
    reporters: 'verbose',
    fileParallelism: false,
    testTimeout: 900_000,
  },
});
