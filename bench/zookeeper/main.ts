/**
 * Compares three members with three ZooKeeper servers, using one client with 64 connections. Runs alternate between the
 * two, and each row shows the medians.
 *
 *    npm run bench -- zookeeper [--runs 3] [--seconds 3] [--warm-up 15] [--tries 600] [--only setData|stale] [--profile]
 */

import { existsSync, readFileSync, rmSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { until } from 'quorate/testing';
import { OPEN_ACL } from '../../src/core/model/znode-acl.js';
import { Op, writeAcl } from '../../src/foreign/zookeeper/records.js';
import type { JuteWriter } from '../../src/foreign/zookeeper/writer.js';
import { Mode } from '../../test/protocols/zookeeper/calls.js';
import { Client } from '../../test/protocols/zookeeper/client.js';
import { missingZooKeeper, RealZooKeeper } from '../../test/protocols/zookeeper/real-zookeeper.js';
import { TestCluster } from '../../test/support/cluster.js';
import { median } from '../../test/support/median.js';
import { summarize } from '../profile/cpu-profile.js';
import { report } from '../profile/report.js';
import { aligned, quantity } from '../table.js';
import { secondsSinceStart } from '../usage.js';
import { countStaleReads } from './stale-reads.js';

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '3' },
    'warm-up': { type: 'string', default: '15' },
    tries: { type: 'string', default: '600' },
    only: { type: 'string' },
    profile: { type: 'boolean' },
  },
});
const seconds = Number(values.seconds);
const connections = 64;
/** Requests in flight per connection. */
const depths = [1, 16];
const staleTries = Number(values.tries);
const value = Buffer.alloc(256, 'v');

interface Load {
  readonly op: keyof typeof Op;
  /** The load accumulates znodes, so its warm-up is short. The previous load has warmed up nearly the same code. */
  readonly grows?: boolean;
  write(out: JuteWriter, ownPath: string): unknown;
}

const loads: readonly Load[] = [
  { op: 'getData', write: (out, path) => out.path(path).bool(false) },
  { op: 'setData', write: (out, path) => out.path(path).bytes(value).int(-1) },
  {
    op: 'create',
    grows: true,
    write: (out) => writeAcl(out.path('/0/n-').bytes(value), OPEN_ACL).int(Mode.sequential),
  },
];

interface Store {
  readonly clients: readonly Client[];
  readonly pids: readonly number[];
}

interface Sample {
  readonly rate: number;
  /** CPU time per request, summed over the three servers. */
  readonly cpuMicroseconds: number;
}

async function connectTo(endpoints: readonly string[], pids: readonly number[]): Promise<Store> {
  const open = async (_: unknown, at: number) => {
    const client = await Client.openWithRetry(endpoints[at % endpoints.length] ?? '');
    client.wire.keepAlive(client.terms.timeoutMs);
    client.wire.onReply = () => {};
    await client.must('create', `/${at}`, { data: value.toString() });
    return client;
  };
  return { clients: await Promise.all(Array.from({ length: connections }, open)), pids };
}

async function measure({ clients, pids }: Store, load: Load, depth: number, forSeconds = seconds): Promise<Sample> {
  const cpuSeconds = async () => (await Promise.all(pids.map(secondsSinceStart))).reduce((a, b) => a + b);
  const cpuBefore = await cpuSeconds();
  const begunAt = performance.now();
  let calls = 0;
  const keepCalling = async ({ wire }: Client, path: string) => {
    const write = (out: JuteWriter) => load.write(out, path);
    for (; performance.now() - begunAt < forSeconds * 1_000; calls++) {
      const { code } = await wire.call(Op[load.op], write);
      if (code !== 0) throw new Error(`${load.op} failed with code ${code}`);
    }
  };
  await Promise.all(
    clients.flatMap((client, at) => Array.from({ length: depth }, () => keepCalling(client, `/${at}`))),
  );
  const rate = (1_000 * calls) / (performance.now() - begunAt);
  return { rate, cpuMicroseconds: (1e6 * ((await cpuSeconds()) - cpuBefore)) / calls };
}

async function rowOf(stores: readonly Store[], load: Load, depth: number): Promise<string[]> {
  for (const store of stores) await measure(store, load, depth, load.grows ? seconds : Number(values['warm-up']));
  const samples = stores.map((): Sample[] => []);
  for (let run = 0; run < Number(values.runs); run++)
    for (const [at, store] of stores.entries()) samples[at]?.push(await measure(store, load, depth));
  const medians = (field: keyof Sample) => samples.map((runs) => median(runs.map((sample) => sample[field])));
  const [theirs = 0, ours = 0] = medians('rate');
  const rates = [quantity(theirs, '/s'), quantity(ours, '/s'), `${(ours / theirs).toFixed(2)} ×`];
  return [load.op, String(depth), ...rates, ...medians('cpuMicroseconds').map((each) => `${each.toFixed(1)} µs`)];
}

/** Profiles the leader while `run` executes. */
async function profileOf(cluster: TestCluster, run: () => Promise<unknown>): Promise<string> {
  const pid = cluster.pid(await cluster.leader());
  const file = `${cluster.directory}/${pid}`;
  process.kill(pid, 'SIGUSR2');
  await run();
  process.kill(pid, 'SIGUSR2');
  await until('the profile is written', () => existsSync(`${file}.json`), 60_000);
  rmSync(`${file}.json`);
  return report(summarize(JSON.parse(readFileSync(`${file}.cpuprofile`, 'utf8'))), 25);
}

async function staleRowOf(stores: readonly { readonly endpoints: string[] }[], burst: number): Promise<string[]> {
  const samples = stores.map((): number[] => []);
  // The first run is the warm-up.
  for (let run = 0; run <= Number(values.runs); run++)
    for (const [at, { endpoints }] of stores.entries())
      samples[at]?.push(await countStaleReads(endpoints, staleTries, burst));
  return [
    burst === 1 ? 'after one write' : `after ${burst} writes in a row`,
    ...samples.map((counts) => `${median(counts.slice(1))} of ${staleTries}`),
  ];
}

if (missingZooKeeper) throw new Error(missingZooKeeper);
const chosen = loads.filter(({ op }) => op === (values.only ?? op));
const countsStale = (values.only ?? 'stale') === 'stale';
if (chosen.length === 0 && !countsStale)
  throw new Error(`--only must be one of ${loads.map(({ op }) => op).join(', ')}, stale`);

// Setting `faults` makes members run unbundled, so that the profile shows file names.
const cluster = await TestCluster.prepare({ timers: 'default', ...(values.profile && { faults: [] }) });
if (values.profile) {
  process.env.NODE_OPTIONS = `--import ${new URL('../profile/agent.mjs', import.meta.url)}`;
  process.env.QUORATE_PROFILE = cluster.directory;
}
let real: RealZooKeeper | undefined;
try {
  for (const { name } of cluster.members) cluster.boot(name);
  await cluster.leader();
  // The default heap size of ZooKeeper's start script.
  real = await RealZooKeeper.start(3, ['-Xmx1000m']);
  const pids = cluster.members.map(({ name }) => cluster.pid(name));
  const [theirs, ours] = [await connectTo(real.endpoints, real.pids), await connectTo(cluster.endpoints, pids)];
  const rows = [['', 'in flight', 'ZooKeeper', 'Quorate', 'ratio', 'ZooKeeper CPU', 'Quorate CPU']];
  for (const load of chosen) {
    for (const depth of depths) {
      console.log(`${load.op}, ${depth} in flight`);
      rows.push(await rowOf([theirs, ours], load, depth));
      if (values.profile) console.log(await profileOf(cluster, () => measure(ours, load, depth)));
    }
  }
  if (chosen.length > 0) console.log(aligned(rows));
  if (countsStale) {
    const stale = [['stale reads at a follower', 'ZooKeeper', 'Quorate']];
    for (const burst of [1, 10]) stale.push(await staleRowOf([real, cluster], burst));
    console.log(aligned(stale));
  }
} catch (error) {
  console.error(cluster.started.map((name) => cluster.output(name)).join('\n'));
  throw error;
} finally {
  await Promise.all([real?.stop(), cluster.stop()]);
}
