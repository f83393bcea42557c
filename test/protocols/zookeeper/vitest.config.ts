import { defineConfig } from 'vitest/config';

/**
 * Config for `npm run verify -- zookeeper`. These tests are not part of `npm test`, because they need ZooKeeper, kazoo
 * and Maven.
 */
export default defineConfig({
  test: {
    include: ['test/protocols/zookeeper/*.verify.ts'],
    globalSetup: 'test/support/build.ts',
    fileParallelism: false,
    reporters: 'verbose',
    testTimeout: 900_000,
    hookTimeout: 900_000,
  },
});
