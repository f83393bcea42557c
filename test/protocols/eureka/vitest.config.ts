import { defineConfig } from 'vitest/config';
import { startingWith } from '../../support/file-order.js';

/** Config for `npm run verify -- eureka`. These tests are not part of `npm test`, because they need Java and Maven. */
export default defineConfig({
  test: {
    include: ['test/protocols/eureka/*.verify.ts'],
    globalSetup: 'test/support/build.ts',
    // The files mostly wait for polls and leases, and the first takes as long as the others together.
    maxWorkers: 2,
    sequence: { sequencer: startingWith('peer') },
    reporters: 'verbose',
    // Each test builds on the previous one.
    bail: 1,
    testTimeout: 400_000,
    hookTimeout: 900_000,
    expect: { poll: { timeout: 45_000, interval: 200 } },
  },
});
