import { defineConfig } from 'vitest/config';

/** `npm run verify -- dns`: no part of `npm test`, since it starts proxies and name servers of the system. */
export default defineConfig({
  test: {
    include: ['test/protocols/dns/programs/*.verify.ts'],
    globalSetup: 'test/support/build.ts',
    fileParallelism: false,
    // Where Debian has servers, and ordinary users do not look.
    env: { PATH: `${process.env.PATH}:/usr/local/sbin:/usr/sbin` },
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
});
