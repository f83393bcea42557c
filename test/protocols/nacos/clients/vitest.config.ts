import { defineConfig } from 'vitest/config';

/** Config for `npm run verify -- nacos`. These tests are not part of `npm test`, because they need other languages. */
export default defineConfig({
  test: {
    include: ['test/protocols/nacos/clients/*.verify.ts'],
    fileParallelism: false,
    maxConcurrency: 10,
    reporters: 'verbose',
    testTimeout: 400_000,
    hookTimeout: 120_000,
    // An HTTP client adds a document to its long poll only after the current poll ends, within 30 s.
    expect: { poll: { timeout: 45_000, interval: 100 } },
  },
});
