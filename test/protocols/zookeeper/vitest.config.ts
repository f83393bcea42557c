import { defineConfig } from 'vitest/config';

/** `npm run verify -- zookeeper`: no part of `npm test`, since it needs ZooKeeper, kazoo and Maven. */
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
