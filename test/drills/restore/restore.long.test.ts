import { expect, it } from 'vitest';
import { runRestoreDrill } from './run.js';

it('every client agrees with the cluster after a restore', { timeout: 900_000 }, async () => {
  const { table, problems } = await runRestoreDrill(1, ['restore', 'again, with a write']);
  console.log(`The time until each client and the cluster agreed:\n\n${table}`);
  expect(problems).toEqual([]);
});
