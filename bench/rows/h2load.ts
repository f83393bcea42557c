/**
 * Confirms our put throughput with h2load, an independent load generator. It repeats one put without checking the
 * responses, so the revision must rise by exactly the number of puts.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Pairs } from '../loads/requests.js';
import type { Measured, Row, Setting } from './row.js';

const [put] = new Pairs(1, 256, 'h2load/').puts();
const connections = 8;
const callsPerConnection = 64;
/** Requests per second of measuring time, roughly the expected throughput. */
const callsPerSecond = 12_000;

export function missingH2load(): string | undefined {
  if (!spawnSync('h2load', ['--version']).error) return undefined;
  return 'h2load is not installed: Debian and Ubuntu: sudo apt-get install nghttp2-client';
}

export interface H2loadReport {
  readonly seconds: number;
  readonly succeeded: number;
}

/** Parses h2load's summary. @throws Error if the output has none */
export function parseH2load(output: string): H2loadReport {
  const finished = /finished in ([\d.]+)(us|ms|s|m),/.exec(output);
  const succeeded = /requests: .* (\d+) succeeded/.exec(output);
  if (!finished || !succeeded) throw new Error(`unexpected h2load output:\n${output}`);
  const unit = { us: 1e-6, ms: 1e-3, s: 1, m: 60 }[finished[2] ?? ''] ?? Number.NaN;
  return { seconds: Number(finished[1]) * unit, succeeded: Number(succeeded[1]) };
}

async function load(address: string, calls: number, body: string): Promise<H2loadReport> {
  const child = spawn('h2load', [
    ...['-n', String(calls), '-c', String(connections), '-m', String(callsPerConnection), '-d', body],
    ...['-H', 'content-type: application/grpc', '-H', 'te: trailers', `http://${address}${put?.path}`],
  ]);
  let output = '';
  const collect = (chunk: Buffer) => {
    output += chunk.toString();
  };
  child.stdout.on('data', collect);
  child.stderr.on('data', collect);
  await once(child, 'exit');
  return parseH2load(output);
}

async function measure({ cluster, ms }: Setting): Promise<Measured> {
  const missing = missingH2load();
  if (missing || !put) return { value: Number.NaN, failures: [missing ?? 'there is nothing to put'] };
  const directory = await mkdtemp(path.join(tmpdir(), 'bench-h2load-'));
  try {
    const body = path.join(directory, 'put');
    await writeFile(body, put.message);
    const { client } = await cluster.leader();
    const calls = Math.round((callsPerSecond * ms) / 1_000);
    const before = await cluster.state();
    const { seconds, succeeded } = await load(client, calls, body);
    const after = await cluster.state();
    const moved = after.revision - before.revision;
    const failures: string[] = [];
    if (succeeded !== calls) failures.push(`${calls - succeeded} of ${calls} h2load requests failed`);
    if (moved !== calls) failures.push(`h2load sent ${calls} puts, but the revision rose by ${moved}`);
    return { value: calls / seconds, details: { calls, seconds }, failures };
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

export const h2load: Row = {
  name: 'put-512-leader-h2load',
  about: 'puts of 256 bytes, 512 in flight, to the leader, from the independent load generator h2load',
  unit: '/s',
  better: 'higher',
  measure,
};
