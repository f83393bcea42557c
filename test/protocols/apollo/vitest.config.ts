import { defineConfig } from 'vitest/config';

/** Config for `npm run verify -- apollo`. These tests are not part of `npm test`, because they need other languages. */
export default defineConfig({
  test: {
    include: ['test/protocols/apollo/*.verify.ts'],
    globalSetup: 'test/support/build.ts',
    // The files mostly wait for the clients' retries.
    maxWorkers: 2,
    reporters: 'verbose',
    // Each test builds on the previous one.
    bail: 1,
    testTimeout: 400_000,
    hookTimeout: 900_000,
    expect: { poll: { timeout: 45_000, interval: 200 } },
  },
});
