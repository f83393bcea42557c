/** Measures what the change log adds to a write, and how long a member takes to page through a full one. */

import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { KNOWN_LEVEL, since } from '../src/base/levels.js';
import { limits } from '../src/base/limits.js';
import type { ChangeQuery } from '../src/client/index.js';
import type { Command } from '../src/core/machine/commands/all.js';
import { StateMachine } from '../src/core/machine/state-machine.js';
import { Permissions } from '../src/core/model/permissions.js';
import { worstServices } from '../src/server/changes/worst-services.js';
import { table } from '../src/terminal/output/table.js';
import { compact, deregister, document, publish, put, register } from '../test/core/machine/builders.js';
import { batchFor } from '../test/core/machine/driver.js';
import { MemoryReader } from '../test/core/machine/memory-reader.js';
import { TestCluster } from '../test/support/cluster.js';
import { median } from '../test/support/median.js';
import { usage } from './usage.js';

setFlagsFromString('--expose-gc');
const collectGarbage: () => void = runInNewContext('gc');
const entries = limits.changeLogEntries;
const perBatch = 100;
const nameOf = (n: number) => `team${n % 10}/app${n % 100}/${n % 1_000}.txt`;

const writes: Record<string, (n: number) => Command> = {
  'raw put': (n) => put(`key${n % 1_000}`, `${n}`),
  document: (n) => publish([document(nameOf(n), `${n}`)]),
  // Every write changes the service's counts, which is the worst case.
  registration: (n) => {
    const instance = { version: '1.0', address: '127.0.0.1', status: Math.floor(n / 1_000) % 2 ? 'DOWN' : 'UP' };
    return { ...register(`i${n % 1_000}`, instance, ''), service: `s${n % 100}` } as Command;
  },
};

/** Returns the state machine's median CPU time per write, and the heap that it retains. */
function applyCost(commandOf: (n: number) => Command, count: number, level: number) {
  const reader = new MemoryReader();
  const heapBytes = () => {
    collectGarbage();
    collectGarbage();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    return heapUsed + arrayBuffers;
  };
  const before = heapBytes();
  const machine = new StateMachine({ reader, cacheBytes: 64_000_000 });
  machine.finishLoad(undefined);
  const samples: number[] = [];
  for (let from = 0; from < count; from += perBatch) {
    const requests = Array.from({ length: perBatch }, (_, n) => ({ command: commandOf(from + n), requestId: '' }));
    const batch = { ...batchFor(machine, requests), wallMs: Date.now(), level };
    const start = process.cpuUsage();
    const applied = machine.apply(batch, () => false);
    const { user, system } = process.cpuUsage(start);
    samples.push((user + system) / perBatch);
    reader.feed(applied.writes.filter(({ kind }) => kind === 'version'));
    machine.persisted(batch.index);
  }
  const retained = heapBytes() - before;
  // Reading the revision keeps the machine alive until the heap is measured.
  return { microseconds: median(samples), retained, revision: machine.revision };
}

function measureWrites(): void {
  const rows = Object.entries(writes).map(([name, commandOf]) => {
    const count = name === 'document' ? entries : 20_000;
    applyCost(commandOf, 5_000, since.changeLog);
    const without = applyCost(commandOf, count, since.changeLog - 1);
    const logged = applyCost(commandOf, count, since.changeLog);
    const mebibytes = (logged.retained - without.retained) / 2 ** 20;
    return [name, count, ...[without.microseconds, logged.microseconds, mebibytes].map((each) => each.toFixed(1))];
  });
  console.log(table(['WRITE', 'COUNT', 'APPLY µs WITHOUT THE LOG', 'WITH IT', 'MORE MEMORY, MiB'], rows));
}

const queries: Record<string, ChangeQuery> = {
  'the newest 100': {},
  'the newest 1,000': { limit: 1_000 },
  'the oldest 100': { pageToken: '101' },
  'one document': { namespace: 'team7', key: 'app7/7.txt' },
  'one service': { namespace: 'team7', service: 'app7' },
  'no match': { kinds: ['outage'] },
};

async function measurePages(): Promise<void> {
  const cluster = await TestCluster.start({ members: 1, timers: 'patient' });
  try {
    const client = cluster.client();
    await client.changes.list();
    const before = await usage(cluster.pid('n1'));
    const writer = client.bulk();
    for (let n = 0; n < entries; n++) await writer.publish(nameOf(n), `${n}`);
    await writer.end();
    const cpuSeconds = (await usage(cluster.pid('n1'))).cpuSeconds - before.cpuSeconds;
    const [newest] = (await client.changes.list({ limit: 1 })).changes;
    console.log(
      `\n${newest?.id} entries, at ${Math.round((1e6 * cpuSeconds) / entries)} µs of CPU time per bulk write\n`,
    );
    const rows = [];
    for (const [name, query] of Object.entries(queries)) {
      const samples: number[] = [];
      let found = 0;
      while (samples.length < 11) {
        const start = performance.now();
        found = (await client.changes.list(query)).changes.length;
        samples.push(Math.round(performance.now() - start));
      }
      rows.push([name, found, median(samples), Math.max(...samples)]);
    }
    console.log(table(['PAGE', 'ENTRIES', 'MEDIAN ms', 'MAX'], rows));
  } finally {
    await cluster.stop();
  }
}

/** Preview environments: each has its own namespace, registers with a version, and deregisters. */
async function measurePreviews(): Promise<void> {
  const usedBytes = () => {
    collectGarbage();
    collectGarbage();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    return heapUsed + arrayBuffers;
  };
  const before = usedBytes();
  const reader = new MemoryReader();
  const machine = new StateMachine({ reader, cacheBytes: 0 });
  machine.finishLoad(undefined);
  const apply = (commands: readonly Command[]) => {
    const requests = commands.map((command) => ({ command, requestId: '' }));
    const batch = { ...batchFor(machine, requests), wallMs: Date.now(), level: KNOWN_LEVEL };
    machine.apply(batch, () => false);
    machine.persisted(batch.index);
  };
  for (let n = 0; n < 60_000; n++) {
    const namespace = `pr-${n}`;
    const both = [register('a', { version: '1.0', address: '127.0.0.1' }, ''), deregister('a')];
    apply(both.map((command) => ({ ...command, namespace }) as Command));
    if (n % 1_000 === 999) apply([compact(machine.revision)]);
  }
  const mebibytes = (usedBytes() - before) / 2 ** 20;
  const samples: number[] = [];
  while (samples.length < 21) {
    const start = process.cpuUsage();
    const worst = await worstServices(machine.changeLog, Permissions.all, { namespace: '', service: '' });
    const scopes = worst.flatMap(({ namespace, service }) => [namespace, `${namespace}/${service}`]);
    Array.from(machine.changeLog.recent(0, scopes));
    const { user, system } = process.cpuUsage(start);
    samples.push((user + system) / 1_000);
  }
  const row = [machine.changeLog.size, mebibytes.toFixed(1), median(samples).toFixed(1)];
  console.log(`\n${table(['ENTRIES OF PREVIEWS', 'MEMORY, MiB', 'SCANS FOR /degradations, CPU ms'], [row])}`);
}

measureWrites();
await measurePreviews();
await measurePages();
