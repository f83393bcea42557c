/**
 * Compares Quorate with etcd on this host: three members each, with the same API and requests. See `npm run bench --
 * --help` for the options, and docs/internals/performance.md for the rows.
 */
import { parseBenchArguments, usageText } from './arguments.js';
import { etcdWith } from './cluster/etcd.js';
import { quorateWith } from './cluster/quorate.js';
import { comparedRows, compareWith } from './compare/main.js';
import { Results } from './results.js';
import { runAll, wantedRows } from './run.js';
import { stages } from './stages.js';
import { tableOf } from './table.js';

async function main(): Promise<number> {
  const options = parseBenchArguments(process.argv.slice(2));
  if (options.help) {
    console.log(usageText);
    return 0;
  }
  const { against } = options;
  if (options.list) {
    const rows = against ? comparedRows : stages.flatMap(({ rows }) => rows);
    for (const { name, about } of rows) console.log(`${name.padEnd(22)} ${about}`);
    return 0;
  }
  if (against) return compareWith(against, options);
  if (!stages.some((stage) => wantedRows(stage, options).length > 0)) {
    console.error('no row matches; list the rows with --list');
    return 2;
  }
  const stores = [etcdWith(options.tls), quorateWith({ encrypts: options.tls })].filter(
    ({ name }) => options.store === undefined || options.store === name,
  );
  for (const store of stores) {
    const missing = store.missing();
    if (missing === undefined) continue;
    console.error(missing);
    return 2;
  }
  const results = new Results();
  await runAll(stages, stores, options, results, (line) => console.error(line));
  const { rows, failures } = results;
  const costs = rows.filter(({ isCost }) => isCost);
  if (rows.length > costs.length) console.log(`\n${tableOf(rows.filter(({ isCost }) => !isCost))}`);
  if (costs.length > 0) console.log(`\n${tableOf(costs, 'etcd / Quorate')}`);
  if (failures.length > 0) console.log(`\nThe run is invalid because of these failures:\n${failures.join('\n')}`);
  results.save(options, stores);
  return failures.length > 0 ? 1 : 0;
}

main().then(
  (code) => {
    process.exitCode = code;
  },
  (error: unknown) => {
    console.error(error);
    process.exitCode = 1;
  },
);
