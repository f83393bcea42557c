import { defineConfig } from 'vitest/config';
import { startingWith } from '../../../support/file-order.js';

/**
 * Config for `npm run verify -- consul`. These tests are not part of `npm test`, because they need the tools from
 * install.mjs.
 */
export default defineConfig({
  test: {
    include: ['test/protocols/consul/tools/*.verify.ts'],
    globalSetup: 'test/support/build.ts',
    // Patroni mostly waits for its TTLs, so the other programs run beside it.
    maxWorkers: 2,
    sequence: { sequencer: startingWith('patroni') },
    reporters: 'verbose',
    testTimeout: 180_000,
    hookTimeout: 120_000,
  },
});
