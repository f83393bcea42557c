import { defineConfig } from 'vitest/config';

/**
 * Config for `npm run verify -- dns`. These tests are not part of `npm test`, because they start external proxies and
 * name servers.
 */
export default defineConfig({
  test: {
    include: ['test/protocols/dns/programs/*.verify.ts'],
    globalSetup: 'test/support/build.ts',
    // The files mostly wait for their programs' DNS caches.
    maxWorkers: 3,
    // Debian installs servers in sbin, which is not on an ordinary user's PATH.
    env: { PATH: `${process.env.PATH}:/usr/local/sbin:/usr/sbin` },
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
});
