/**
 * Runs the cells whose titles match every PATTERN, ignoring case. It needs a build, and an otherwise idle host.
 *
 *   npm run verify -- ways [PATTERN...] [--leader] [--members CHECKOUT]
 */
import path from 'node:path';
import { parseArgs } from 'node:util';
import { type ProgramName, programs } from './programs.js';
import { type Cell, type EventName, events, type Outcome } from './round.js';
import { lackOf, WayRunner } from './runner.js';
import { type WayName, ways } from './ways.js';

const maxCurrentMs = 15_000;
/** A lease of 30 s that is renewed every 10 s lasts at least this long after a fault. */
const maxUnleasedMs = 20_000;

const { values, positionals } = parseArgs({
  options: { leader: { type: 'boolean' }, members: { type: 'string' } },
  allowPositionals: true,
});

function problemOf({ way, program }: Cell, event: EventName, outcome: Outcome): string | undefined {
  const { problem, currentMs = 0, unleasedMs } = outcome;
  if (problem) return problem;
  if (currentMs > maxCurrentMs) return 'it was not current in time';
  // Its lease is only 10 s, and the GOAWAY takes about 7 s.
  const waitsForGoAway = way.startsWith('a balancer') && event === 'cut off' && programs[program].usesGrpc;
  if (unleasedMs !== undefined && !(waitsForGoAway && unleasedMs <= maxUnleasedMs)) return 'it lost its lease';
  return undefined;
}

const seconds = (label: string, ms: number | undefined) =>
  ms === undefined ? '' : `, ${label} after ${(ms / 1_000).toFixed(1)} s`;

const runner = new WayRunner(values.members && path.resolve(values.members, 'dist/cli/main.js'));
const totals = { passed: 0, failed: 0, skipped: 0 };
for (const way of Object.keys(ways) as WayName[])
  for (const event of events) {
    if (event === 'no member is ready' && !way.startsWith('a balancer')) continue;
    const titleOf = ({ program }: Cell) => `${program}: through ${way}: ${event}`;
    const cells = (Object.keys(programs) as ProgramName[])
      .map((program) => ({ way, program }))
      .filter((cell) => positionals.every((pattern) => new RegExp(pattern, 'i').test(titleOf(cell))))
      .filter((cell) => {
        const lack = lackOf(cell);
        if (lack) console.log(`NOT TRIED  ${titleOf(cell)}: needs ${lack}`);
        totals.skipped += Number(lack !== undefined);
        return !lack;
      });
    if (cells.length === 0) continue;
    for (const [at, outcome] of (await runner.run(cells, event, values.leader)).entries()) {
      const cell = cells[at] as Cell;
      const problem = problemOf(cell, event, outcome);
      const state = problem ? 'failed' : 'passed';
      totals[state]++;
      const times = seconds('current', outcome.currentMs) + seconds('registered again', outcome.unleasedMs);
      console.log(`${state}  ${titleOf(cell)}${times}`);
      if (problem) console.log(problem.replace(/^/gm, '    '));
    }
  }
await runner.close();
console.log(`${totals.passed} passed, ${totals.failed} failed, ${totals.skipped} skipped`);
process.exit(totals.failed > 0 || totals.passed === 0 ? 1 : 0);
