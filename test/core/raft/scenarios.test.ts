/**
 * Runs every script in testdata and compares its output. Set REWRITE=1 to update the expected output, then review the
 * diff.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { runScenario } from './scenario.js';

const folder = new URL('./testdata/', import.meta.url);
const rewrite = process.env.REWRITE === '1';

describe('scenario', () => {
  for (const name of readdirSync(folder).sort()) {
    it(name.replace(/\.txt$/, ''), () => {
      const file = new URL(name, folder);
      const script = readFileSync(file, 'utf8');
      const result = runScenario(script);
      if (rewrite && result !== script) writeFileSync(file, result);
      else expect(result).toBe(script);
    });
  }
});
