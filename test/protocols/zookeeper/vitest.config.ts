import { defineConfig } from 'vitest/config';
import { startingWith } from '../../support/file-order.js';

/**
 * Config for `npm run verify -- zookeeper`. These tests are not part of `npm test`, because they need ZooKeeper, kazoo
 * and Maven.
 */
export default defineConfig({
  test: {
    include: ['test/protocols/zookeeper/*.verify.ts'],
    globalSetup: 'test/support/build.ts',
    // kazoo's tests mostly wait, so the files that need the CPU run beside them, and those that measure time run last.
    maxWorkers: 2,
    sequence: { sequencer: startingWith('kazoo', 'discovery', 'java', 'large-znodes', 'sasl', 'import', 'recovery') },
    reporters: 'verbose',
    testTimeout: 900_000,
    hookTimeout: 900_000,
  },
});
