/**
 * Measures what the members and the programs hold, and compares the rounds. To find a leak, set QUORATE_PROBE_SNAPSHOTS to a
 * directory, which then keeps the heap snapshots of each round.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { KiB } from '../../../src/base/limits/units.js';
import type { AgingCluster } from './cluster.js';
import type { Scene } from './expiries.js';
import { namespace } from './fleet.js';
import { readHeap } from './heap.js';

export const MiB = 2 ** 20;

export interface Figure {
  readonly value: number;
  /** How much higher it may be after the next round. */
  readonly margin: number;
}

export interface Footprint {
  /** By name, with the unit. */
  readonly figures: Map<string, Figure>;
  /** The metric series of all members, each after its member's name. */
  readonly series: Set<string>;
  /** The number of objects, by process and class. */
  readonly instances: Map<string, number>;
}

/** Each member serves 66 previews in a round. */
const instancesMargin = 50;
/** These classes grow for more than three rounds, but not without end. */
const boundedClasses = [
  // The keyring caches 1,024 data keys.
  'DataKey',
  // The write queue keeps the shares of 1,024 idle users.
  ...['UserShare', 'RoundRobin', 'FlowList', 'CommandQueue'],
  // The fields of a protobuf message are loaded when a member first needs it.
  'Field',
];

export async function measure({ cluster, fleet }: Scene, round: number): Promise<Footprint> {
  const footprint: Footprint = { figures: new Map(), series: new Set(), instances: new Map() };
  const add = (name: string, value: number, margin: number) => footprint.figures.set(name, { value, margin });
  const addHeap = async (name: string, pid: number, dataKiB: number, buffersKiB: number) => {
    const file = path.resolve(
      process.env.QUORATE_PROBE_SNAPSHOTS ?? cluster.path('.'),
      `${name}-${round}.heapsnapshot`,
    );
    await cluster.writeHeapSnapshot(pid, file);
    const { dataBytes, nativeBytes, instances } = readHeap(file);
    add(`${name}: heap data, KiB`, dataBytes / KiB, dataKiB);
    add(`${name}: buffers, KiB`, nativeBytes / KiB, buffersKiB);
    // Every table uses the built-in classes, so only their bytes are compared.
    for (const [type, count] of instances)
      if (!(type in globalThis || type.startsWith('system /') || boundedClasses.includes(type)))
        footprint.instances.set(`${name}: ${type}`, count);
  };
  await cluster.quorate('snapshot save aged.snapshot');
  // The records of deleted keys grow to 1 MiB of memory, and are then merged. They are in backups too.
  add('backup, KiB', statSync(cluster.path('aged.snapshot')).size / KiB, 512);
  for (const name of cluster.names) {
    const series = await seriesOf(cluster, name);
    const metric = (name: string) => series.get(name) ?? Number.NaN;
    for (const each of series.keys()) footprint.series.add(`${name}: ${each}`);
    add(`${name}: keys`, metric('quorate_keys'), 0);
    add(`${name}: leases`, metric('quorate_leases'), 0);
    // The log is trimmed every 2,048 entries or so, and a round adds about 14,000.
    add(`${name}: log entries`, metric('quorate_raft_last_index') - metric('quorate_raft_first_index'), 3_000);
    const { database, others } = sizesOf(cluster.members.dataDirectory(name));
    // LevelDB keeps deleted data until it has flushed four write buffers of 8 MiB. The backup and the log show what is live.
    add(`${name}: LevelDB, MiB`, database / MiB, 32);
    add(`${name}: other files, KiB`, others / KiB, 512);
    // Clients move between the members.
    add(`${name}: open files`, readdirSync(`/proc/${cluster.members.pid(name)}/fd`).length, 20);
  }
  // The heaps come last, because a member that writes a snapshot loses its clients and its leadership. The entries of
  // the log's tail pin slabs of Node's buffer pool, up to 2.5 MiB.
  for (const name of cluster.names) await addHeap(name, cluster.members.pid(name), 1_024, 3_072);
  for (const name of fleet.names) add(`${name}: files`, fleet.cacheFilesOf(name), 0);
  const node = fleet.programs.get('typescript')?.child.pid;
  if (node) await addHeap('typescript', node, 128, 128);
  return footprint;
}

/** Describes the figures that have grown by more than their margin. */
export function grownFigures(before: Footprint, after: Footprint): string[] {
  return [...before.figures].flatMap(([name, { value, margin }]) => {
    const growth = (after.figures.get(name)?.value ?? Number.NaN) - value;
    return growth <= margin ? [] : `${name} (+${Math.round(growth)})`;
  });
}

/** Describes the classes that have gained instances in every round. */
export function grownClasses(rounds: readonly Footprint[]): string[] {
  return [...(rounds.at(-1)?.instances.keys() ?? [])].flatMap((name) => {
    const counts = rounds.map(({ instances }) => instances.get(name) ?? 0);
    const hasGrown = counts.slice(1).every((count, at) => count - (counts[at] ?? 0) > instancesMargin);
    return hasGrown ? `${name} (${counts.join(' → ')})` : [];
  });
}

/** Returns the new series, except those of a fixed set that depend on which member leads, or has which client. */
export function newSeries(before: Footprint, after: Footprint, { fleet }: Scene): string[] {
  const lasting = [namespace, '/quorate/', 'root', '(anonymous)', ...fleet.names];
  const isExpected = (series: string) =>
    // A member adds 18 series when it first serves a gRPC method: one for started requests, and one for each status.
    /: grpc_server_(started|handled)_total\{/.test(series) ||
    /: quorate_(services_in_failover$|alarm\{|condition_start_timestamp_seconds\{)/.test(series) ||
    (series.includes(': quorate_usage_') && lasting.some((name) => series.includes(`name="${name}"`)));
  return [...after.series].filter((series) => !before.series.has(series) && !isExpected(series));
}

/** Returns the size of the data that a member's quota counts. */
export async function dataBytes(cluster: AgingCluster, name: string): Promise<number> {
  return (await seriesOf(cluster, name)).get('quorate_data_bytes') ?? Number.NaN;
}

/** Returns a member's live heap and buffers beyond the data that its quota counts. */
export async function unaccountedBytes(cluster: AgingCluster, name: string): Promise<number> {
  const counted = await dataBytes(cluster, name);
  return (await cluster.liveBytes(cluster.members.pid(name))) - counted;
}

/** Restarts a member, and returns the CPU time that it has used when it is ready. */
export async function restartSeconds(cluster: AgingCluster, name: string): Promise<number> {
  await cluster.restart(name);
  // proc_pid_stat(5): utime and stime, in ticks of 10 ms.
  const fields = readFileSync(`/proc/${cluster.members.pid(name)}/stat`, 'utf8').replace(/^.*\) /, '');
  const [user = 0, system = 0] = fields.split(' ').slice(11, 13).map(Number);
  return (user + system) / 100;
}

async function seriesOf(cluster: AgingCluster, name: string): Promise<Map<string, number>> {
  const samples = (await cluster.metrics(name)).matchAll(/^([^#].*) (\S+)$/gm);
  return new Map([...samples].map(([, series = '', value]) => [series, Number(value)]));
}

/** `links` holds hard links to LevelDB's files. */
function sizesOf(directory: string): { database: number; others: number } {
  const sizes = { database: 0, others: 0 };
  for (const file of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    if (file.startsWith('links/')) continue;
    const kind = /^\d+\.(ldb|log)$/.test(file) ? 'database' : 'others';
    sizes[kind] += statSync(path.join(directory, file), { throwIfNoEntry: false })?.size ?? 0;
  }
  return sizes;
}
