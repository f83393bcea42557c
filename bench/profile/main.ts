/** Profiles one Quorate member under a benchmark load. Prints a summary, and writes the profile for a flame graph. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { Cluster } from '../cluster/cluster.js';
import { quorateWith } from '../cluster/quorate.js';
import { callRows, measureCalls, operations, prepareCalls } from '../rows/calls.js';
import type { Setting } from '../rows/row.js';
import { stages } from '../stages.js';
import { Profiler, profiledIn } from './profiler.js';

/** The rows of the calls stage other than the plain closed-loop ones. */
const rows = (stages.find(({ name }) => name === 'calls')?.rows ?? []).filter((row) => !callRows.includes(row));

const usageText = `npm run bench -- profile LOAD [options]
LOAD is an operation: ${operations.map(({ name }) => name).join(', ')},
or a benchmark row: ${rows.map(({ name }) => name).join(', ')}
  --callers N        concurrent callers of an operation (default 512)
  --to TARGET        where an operation is sent: leader or spread (default spread)
  --of MEMBER        the member to profile: leader or follower (default leader)
  --seconds S        duration (default 8)
  --users            enable authentication and the audit log
  --top N            number of functions to list (default 40)
  --file FILE        output file (default LOAD.cpuprofile); open it in Chrome DevTools or speedscope for a flame graph`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    callers: { type: 'string', default: '512' },
    to: { type: 'string', default: 'spread' },
    of: { type: 'string', default: 'leader' },
    seconds: { type: 'string', default: '8' },
    top: { type: 'string', default: '40' },
    users: { type: 'boolean', default: false },
    file: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
});

const warmUpMs = 3_000;

async function main(): Promise<number> {
  const operation = operations.find(({ name }) => name === positionals[0]);
  const row = rows.find(({ name }) => name === positionals[0]);
  const load = operation ?? row;
  if (values.help || !load) {
    console.log(usageText);
    return values.help ? 0 : 2;
  }
  const directory = await mkdtemp(path.join(tmpdir(), 'bench-profile-'));
  const kind = quorateWith({ ...profiledIn(directory), hasUsers: values.users });
  const cluster = await Cluster.start(kind, directory);
  try {
    await prepareCalls({ cluster, warmUpMs: 500 });
    const profiler = await Profiler.of(cluster, values.of, directory);
    const { toggle } = profiler;
    const setting: Setting = {
      ...{ cluster, warmUpMs, ms: Number(values.seconds) * 1_000, quick: false, runs: 1 },
      ...{ earlier: () => undefined, notes: new Map(), onBegin: toggle, onEnd: toggle },
    };
    const to = values.to === 'leader' ? 'leader' : 'spread';
    const callers = Number(values.callers);
    const measured = operation
      ? await measureCalls(setting, operation.requests, callers, to)
      : await row?.measure(setting);
    console.log(`${load.about}${operation ? `, ${callers} callers, to ${values.to}` : ''}; of the ${values.of}\n`);
    const file = values.file ?? `${load.name}.cpuprofile`;
    console.log(await profiler.report(file, Number(values.top), measured?.details ?? {}));
    const failures = measured?.failures ?? [];
    for (const sentence of failures) console.log(`FAILED: ${sentence}`);
    return failures.length > 0 ? 1 : 0;
  } finally {
    await cluster.stop();
    await rm(directory, { recursive: true, force: true });
  }
}

process.exitCode = await main();
