/**
 * A sample of the ways in which programs reach the cluster, while their member is cut off. `npm run verify -- ways` runs
 * every program, way and event, and also checks the times.
 */
import { afterAll, expect, it } from 'vitest';
import { libraryNames } from './contract/libraries.js';
import type { Cell, Outcome } from './ways/round.js';
import { lackOf, WayRunner } from './ways/runner.js';

const sample: Cell[] = [
  { way: "every member's address", program: 'plain gRPC' },
  { way: 'a balancer', program: 'Python' },
  // Each library resolves names in its own way.
  ...libraryNames.map((program): Cell => ({ way: 'a DNS name', program })),
  { way: 'a tunnel', program: 'config sync' },
  { way: 'IPv6', program: 'agent' },
];
const cells = sample.filter((cell) => !lackOf(cell));
let runner: WayRunner | undefined;
let outcomes: Promise<Outcome[]> | undefined;

afterAll(() => runner?.close());

for (const cell of sample)
  it.skipIf(!cells.includes(cell))(`${cell.program} through ${cell.way}`, { timeout: 600_000 }, async () => {
    runner ??= new WayRunner();
    outcomes ??= runner.run(cells, 'cut off');
    const { problem } = (await outcomes)[cells.indexOf(cell)] as Outcome;
    expect(problem, problem).toBeUndefined();
  });
