import { defineConfig } from 'vitest/config';
import { startingWith } from '../../../support/file-order.js';

/** Config for `npm run verify -- nacos`. These tests are not part of `npm test`, because they need other languages. */
export default defineConfig({
  test: {
    include: ['test/protocols/nacos/clients/*.verify.ts'],
    // Each file runs in both modes side by side. The SDKs mostly wait, and the frameworks need a core each to start.
    projects: (['off', 'on'] as const).map((auth) => ({ extends: true, test: { name: auth, provide: { auth } } })),
    maxWorkers: 2,
    sequence: { sequencer: startingWith('sdks', 'dubbo', 'spring') },
    maxConcurrency: 10,
    reporters: 'verbose',
    testTimeout: 400_000,
    hookTimeout: 120_000,
    // An HTTP client adds a document to its long poll only after the current poll ends, within 30 s.
    expect: { poll: { timeout: 45_000, interval: 100 } },
  },
});
