import { expect, it } from 'vitest';
import { runRestoreDrill } from './run.js';

it('every client agrees with three members after they are restored or re-created', async () => {
  const { table, problems } = await runRestoreDrill(3, ['restore', 'again, with a write', 're-created']);
  console.log(`The time until each client and the cluster agreed:\n\n${table}`);
  expect(problems).toEqual([]);
});
