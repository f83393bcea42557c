/** Runs the libraries' contract. `contract/main.ts` does the same without Vitest, also for other versions. */
import { afterAll, expect, it } from 'vitest';
import { isInstalled, libraryNames } from './contract/libraries.js';
import { Runner } from './contract/runner.js';
import { cells } from './contract/table.js';

const installed = libraryNames.filter(isInstalled);
let runner: Runner | undefined;
let outcomes: ReturnType<Runner['start']> | undefined;

afterAll(() => runner?.close());

for (const cell of cells)
  it.skipIf(!installed.includes(cell.library))(cell.title, { timeout: 1_200_000 }, async ({ task, skip }) => {
    // Vitest runs only five tests at a time, so the first test starts all that are selected.
    const selected = task.file.tasks.filter(({ mode }) => mode === 'run').map(({ name }) => name);
    runner ??= new Runner();
    outcomes ??= runner.start(cells.filter(({ title }) => selected.includes(title)));
    const outcome = await (await outcomes).get(cell);
    skip(outcome?.state === 'skipped', outcome?.message);
    expect(outcome?.state, outcome?.message).toBe('passed');
  });
