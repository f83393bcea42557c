/** A Vitest setup file. Many tests make the client warn on purpose, so only a test that fails prints those warnings. */
import { beforeEach } from 'vitest';
import { divertClientWarnings } from './client-warnings.js';

declare global {
  var clientWarnings: string[] | undefined;
}

// This file runs again for each test file, also in a shared process.
if (!globalThis.clientWarnings)
  divertClientWarnings((code, message) => globalThis.clientWarnings?.push(`[${code}] QuorateWarning: ${message}`));
const warnings: string[] = [];
globalThis.clientWarnings = warnings;

beforeEach(({ onTestFailed }) => {
  const start = warnings.length;
  onTestFailed(() => {
    if (warnings.length > start) console.warn(warnings.slice(start).join('\n'));
  });
});
