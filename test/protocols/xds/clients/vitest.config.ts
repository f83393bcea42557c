import { defineConfig } from 'vitest/config';

/** Config for `npm run verify -- xds`. Run it through main.ts, which builds the clients and isolates the network. */
export default defineConfig({
  test: {
    include: ['test/protocols/xds/clients/*.verify.ts'],
    // A scenario keeps about one core busy, so the two modes run side by side.
    projects: [false, true].map((secure) => ({
      extends: true,
      test: { name: secure ? 'secure' : 'open', provide: { secure } },
    })),
    maxWorkers: 2,
    reporters: 'verbose',
    hideSkippedTests: true,
    testTimeout: 300_000,
    hookTimeout: 300_000,
  },
});
