import { defineConfig } from 'vitest/config';

/** `npm run verify -- eureka`: no part of `npm test`, since it needs Java and Maven. */
export default defineConfig({
  test: {
    include: ['test/protocols/eureka/*.verify.ts'],
    globalSetup: 'test/support/build.ts',
    fileParallelism: false,
    reporters: 'verbose',
    // Each step goes on from the one before.
    bail: 1,
    testTimeout: 400_000,
    hookTimeout: 900_000,
    expect: { poll: { timeout: 45_000, interval: 200 } },
  },
});
