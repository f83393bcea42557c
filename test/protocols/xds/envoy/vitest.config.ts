import { defineConfig } from 'vitest/config';

/** Config for `npm run verify -- envoy`. */
export default defineConfig({
  test: {
    include: ['test/protocols/xds/envoy/*.verify.ts'],
    reporters: 'verbose',
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
});
