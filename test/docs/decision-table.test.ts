import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { decisionTable } from '../../src/server/releases/decision-table.js';

it('the reference shows the decision table of canary analysis', () => {
  const rows = decisionTable.map(({ condition, verdict }, at) => `| ${at + 1} | ${condition} | ${verdict} |\n`);
  expect(readFileSync('docs/reference/canary-analysis.md', 'utf8')).toContain(`|---|\n${rows.join('')}\n`);
});
