/** Measures how long `quorate agent` takes to start, and what it uses while idle. Exits with 1 if it misses a target. */

import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { table } from '../src/terminal/output/table.js';
import { TestAgent } from '../test/support/agent.js';
import { TestCluster } from '../test/support/cluster.js';
import { median } from '../test/support/median.js';
import { usage } from './usage.js';

const { values } = parseArgs({
  options: { seconds: { type: 'string', default: '60' }, starts: { type: 'string', default: '9' } },
});
const targets = { startMs: 1_500, residentMiB: 100, cpuPercent: 1 };
const warmUpMs = 10_000;

/** @param services the number of services in definition files, each with an HTTP check every 10 s */
async function measure(cluster: TestCluster, services: number) {
  const directory = path.join(cluster.directory, `definitions-${services}`);
  mkdirSync(directory);
  const check = { http: `http://${cluster.member('n1').client}/livez`, interval: '10s' };
  for (let i = 0; i < services; i++)
    writeFileSync(path.join(directory, `${i}.json`), JSON.stringify({ service: { name: `service-${i}`, check } }));
  const agent = await TestAgent.prepare(cluster, '--node', `host-${services}`, '--config-dir', directory);
  try {
    const starts: { ms: number; cpuMs: number }[] = [];
    for (let run = 0; run < Number(values.starts); run++) {
      await agent.stop('SIGTERM');
      const startedAt = performance.now();
      await agent.start();
      starts.push({ ms: performance.now() - startedAt, cpuMs: 1_000 * (await usage(agent.pid)).cpuSeconds });
    }
    await pause(warmUpMs);
    const before = await usage(agent.pid);
    await pause(1_000 * Number(values.seconds));
    const after = await usage(agent.pid);
    const passing = (await agent.request('GET health/state/passing')).json.filter(
      ({ Node }: { Node: string }) => Node === `host-${services}`,
    );
    if (passing.length !== services + 1) throw new Error(`only ${passing.length} checks pass:\n${agent.output}`);
    return {
      services,
      startMs: median(starts.map(({ ms }) => ms)),
      startCpuMs: median(starts.map(({ cpuMs }) => cpuMs)),
      residentMiB: after.residentMiB,
      cpuPercent: (100 * (after.cpuSeconds - before.cpuSeconds)) / Number(values.seconds),
    };
  } finally {
    await agent.stop();
  }
}

const cluster = await TestCluster.start({ timers: 'default' });
try {
  const rows = [await measure(cluster, 0), await measure(cluster, 10)];
  console.log(
    table(
      ['SERVICES', 'START MS', 'START CPU MS', 'IDLE MIB', 'IDLE % OF A CORE'],
      rows.map((row) => [
        row.services,
        ...[row.startMs, row.startCpuMs, row.residentMiB].map(Math.round),
        row.cpuPercent.toFixed(2),
      ]),
    ),
  );
  const names = ['startMs', 'residentMiB', 'cpuPercent'] as const;
  const missed = names.filter((name) => rows.some((row) => row[name] >= targets[name]));
  for (const name of missed) console.log(`MISSED: ${name} is not below ${targets[name]}`);
  process.exitCode = missed.length > 0 ? 1 : 0;
} finally {
  await cluster.stop();
}
