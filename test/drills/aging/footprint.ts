/** Measures what the members and the programs hold, and compares two rounds. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import type { AgingCluster } from './cluster.js';
import type { Scene } from './expiries.js';

export const MiB = 2 ** 20;

export interface Figure {
  readonly value: number;
  /** How much higher it may be after the second round. */
  readonly margin: number;
}

/** By name, with the unit. */
export type Footprint = Map<string, Figure>;

export async function measure({ cluster, fleet }: Scene): Promise<Footprint> {
  const footprint: Footprint = new Map();
  const add = (name: string, value: number, margin: number) => footprint.set(name, { value, margin });
  await cluster.quorate('snapshot save aged.snapshot');
  add('backup, MiB', statSync(cluster.path('aged.snapshot')).size / MiB, 2);
  for (const name of cluster.names) {
    const series = await seriesOf(cluster, name);
    // The Raft log's tail and several caches have a fixed size, but take more than one round to fill.
    const heap = (await cluster.liveBytes(cluster.members.pid(name))) / MiB;
    add(`${name}: heap, MiB`, heap, heap * 0.15);
    // LevelDB reclaims space only now and then.
    const disk = sizeOf(cluster.members.dataDirectory(name)) / MiB;
    add(`${name}: disk, MiB`, disk, disk / 2);
    add(`${name}: keys`, series.get('quorate_keys') ?? Number.NaN, 0);
    add(`${name}: leases`, series.get('quorate_leases') ?? Number.NaN, 0);
    // A histogram appears with the first request of its kind, or when a member first leads. A series for each preview
    // would exceed the margin.
    add(`${name}: metric series`, series.size, 150);
    add(`${name}: open files`, readdirSync(`/proc/${cluster.members.pid(name)}/fd`).length, 30);
  }
  for (const name of fleet.names) add(`${name}: files`, fleet.cacheFilesOf(name), 0);
  const node = fleet.programs.get('typescript')?.child.pid;
  if (node) add('typescript: heap, MiB', (await cluster.liveBytes(node)) / MiB, 1);
  return footprint;
}

/** Returns the names of the figures that have grown by more than their margin. */
export function grown(first: Footprint, second: Footprint): string[] {
  const isWithin = (name: string, { value, margin }: Figure) => (second.get(name)?.value ?? 0) <= value + margin;
  return [...first].flatMap(([name, figure]) => (isWithin(name, figure) ? [] : name));
}

/** Returns a member's live heap and buffers beyond the data that its quota counts. */
export async function unaccountedBytes(cluster: AgingCluster, name: string): Promise<number> {
  const counted = (await seriesOf(cluster, name)).get('quorate_data_bytes') ?? Number.NaN;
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

function sizeOf(directory: string): number {
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  const sizes = files.map((file) => statSync(path.join(directory, file), { throwIfNoEntry: false })?.size ?? 0);
  return sizes.reduce((sum, size) => sum + size, 0);
}
