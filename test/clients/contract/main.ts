/**
 * Runs the cells of the contract whose titles match every PATTERN, ignoring case. It needs a build.
 *
 *   npx tsx test/clients/contract/main.ts [PATTERN...] [--list] [--once] [--quiet] [--libraries CHECKOUT] [--members CHECKOUT]
 *
 * --once does not repeat a cell after a failure that a busy host could explain.
 */
import path from 'node:path';
import { parseArgs } from 'node:util';
import { sourcesIn } from './libraries.js';
import { Runner } from './runner.js';
import { allCells } from './table.js';

const { values, positionals } = parseArgs({
  options: {
    list: { type: 'boolean' },
    once: { type: 'boolean' },
    quiet: { type: 'boolean' },
    libraries: { type: 'string' },
    members: { type: 'string' },
  },
  allowPositionals: true,
});
const chosen = allCells.filter(({ title }) => positionals.every((pattern) => new RegExp(pattern, 'i').test(title)));

if (values.list) console.log(chosen.map(({ title }) => title).join('\n'));
else {
  const runner = new Runner({
    sources: values.libraries === undefined ? undefined : sourcesIn(values.libraries),
    attempts: values.once ? 1 : undefined,
    members: values.members && path.resolve(values.members, 'dist/cli/main.js'),
  });
  const totals = { passed: 0, failed: 0, skipped: 0 };
  const reports = [...(await runner.start(chosen))].map(async ([{ title }, outcome]) => {
    const { state, message, tookMs } = await outcome;
    totals[state]++;
    if (values.quiet && state === 'passed') return;
    console.log(`${state}  ${title} (${Math.round(tookMs / 1_000)} s)`);
    if (state !== 'passed') console.log(message.replace(/^/gm, '    '));
  });
  await Promise.all(reports).finally(() => runner.close());
  console.log(`${totals.passed} passed, ${totals.failed} failed, ${totals.skipped} skipped`);
  process.exit(totals.failed > 0 || totals.passed === 0 ? 1 : 0);
}
