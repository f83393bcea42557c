import { defineConfig } from 'vitest/config';

/** Config for `npm run verify -- offsite`. */
export default defineConfig({
  test: { include: ['test/member/backup/*.verify.ts'], reporters: 'verbose', testTimeout: 120_000 },
});
