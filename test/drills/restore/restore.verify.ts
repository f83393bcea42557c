import { expect, it } from 'vitest';
import { runRestoreDrill } from './run.js';

it('every client agrees with three members after they are restored or re-created', async () => {
  const { table, problems } = await runRestoreDrill();
  console.log(`The time until each client and the cluster agreed:\n\n${table}`);
  expect(problems).toEqual([]);
});
