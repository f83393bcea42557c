/**
 * Measures what a fleet costs the members with each real client library, with TLS and authentication. One process runs
 * all programs of a language: it reads their plans from its input, and prints a line once they have started.
 */
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { connect } from 'quorate';
import { table } from '../../../src/terminal/output/table.js';
import { buildProgram, languages, type Program } from '../../../test/compat/languages.js';
import { launch, stop } from '../../../test/compat/processes.js';
import { Cluster, type StoreKind } from '../../cluster/cluster.js';
import type { FleetOptions } from '../phases.js';
import { documentKey, documentValue, namespace, programPlan } from '../plan.js';

export const libraryNames = ['typescript', 'python', 'go', 'java'];

export interface LibraryPlan {
  readonly service: string;
  readonly id: string;
  readonly address: string;
  readonly zone: string;
  readonly document: string;
  readonly services: readonly string[];
  /** When the program starts. */
  readonly atMs: number;
}

export interface LibraryOptions extends Pick<FleetOptions, 'programs' | 'services' | 'startMs' | 'idleMs'> {
  /** The directory that has the Python, Go and Java libraries. */
  readonly clients: string;
  around(cluster: Cluster, library: string): Promise<FleetOptions['around']>;
}

interface Cost {
  readonly startCpuMs: number;
  readonly startSeconds: number;
  readonly idleCores: number;
  readonly emptyCores: number;
  readonly connections: number;
  /** The programs that are registered and listed as consumers at the end. */
  readonly served: number;
}

const sources: Readonly<Record<string, string>> = { python: 'program.py', go: 'program.go', java: 'Program.java' };
const root = { user: 'root', password: 'of root' };
const goal = 1.5;
const settleMs = 3_000;
const startTimeoutMs = 120_000;

/** Prints the table, and returns false if a program was not served. */
export async function compareLibraries(store: StoreKind, names: readonly string[], options: LibraryOptions) {
  const costs = new Map<string, Cost>();
  for (const name of names) {
    console.error(`${name}: ${options.programs} programs`);
    const cluster = await Cluster.start(store, tmpdir());
    costs.set(name, await measure(cluster, name, options).finally(() => cluster.stop()));
  }
  const baseline = costs.get('typescript');
  const withRatio = (digits: number, of: (cost: Cost) => number) => (cost: Cost) =>
    `${of(cost).toFixed(digits)}${baseline && cost !== baseline ? ` (${(of(cost) / of(baseline)).toFixed(2)})` : ''}`;
  const rows: Readonly<Record<string, (cost: Cost) => string>> = {
    'CPU to start one program, ms': withRatio(2, ({ startCpuMs }) => startCpuMs),
    'time to start all programs, s': ({ startSeconds }) => startSeconds.toFixed(1),
    'idle CPU, cores': withRatio(3, ({ idleCores }) => idleCores),
    "  without the empty cluster's": withRatio(3, ({ idleCores, emptyCores }) => idleCores - emptyCores),
    'connections per program': ({ connections }) => (connections / options.programs).toFixed(1),
    'programs served': ({ served }) => String(served),
  };
  const lines = Object.entries(rows).map(([title, cell]) => [title, ...[...costs.values()].map(cell)]);
  const titles = [`${options.programs} PROGRAMS`, ...names.map((name) => name.toUpperCase())];
  console.log(`\n${table(titles, lines)}\n\nThe goal for each ratio to TypeScript is at most ${goal}.\n`);
  return [...costs.values()].every(({ served }) => served === options.programs);
}

async function measure(cluster: Cluster, name: string, options: LibraryOptions): Promise<Cost> {
  const endpoints = cluster.addresses.map((address) => `https://${address}`);
  const caFile = path.join(cluster.directory, 'certs/ca.crt');
  const tls = { ca: readFileSync(caFile) };
  // Finding the leader needs no credentials yet.
  const around = await options.around(cluster, name);
  const anonymous = connect({ endpoints, tls, anonymous: true });
  await anonymous.auth.enable(root.user, root.password).finally(() => anonymous.close());
  const admin = connect({ endpoints, tls, ...root, timeoutMs: 60_000 });
  const grants = ['service register', 'service read', 'config read'].map((verb) => `${verb} ${namespace}/*`);
  await admin.auth.addRole('fleet', grants);
  await admin.auth.addUser('fleet', { roles: ['fleet'] });
  await admin.config.put(`${namespace}/${documentKey}`, documentValue(0));
  const { secret } = await admin.auth.createToken('fleet', { user: 'fleet' });
  const { command, env } = await programOf(name, options.clients, path.join(cluster.directory, 'program'));
  const connection = { QUORATE_ENDPOINTS: endpoints.join(), QUORATE_CACERT: caFile, QUORATE_TOKEN: secret };
  const child = launch(command, { env: { PATH: process.env.PATH, ...env, ...connection }, stdio: ['pipe', 'pipe', 2] });
  const spent = async (act: () => Promise<unknown>) => {
    const [before, startedAt] = [await cluster.cpuSeconds(), performance.now()];
    await act();
    return { cpuSeconds: (await cluster.cpuSeconds()) - before, seconds: (performance.now() - startedAt) / 1_000 };
  };
  try {
    await pause(settleMs);
    const empty = await spent(() => pause(settleMs));
    const start = await around('start', () =>
      spent(async () => {
        child.stdin?.write(`${JSON.stringify(plansOf(options))}\n`);
        const timeout = pause(options.startMs + startTimeoutMs, undefined, { ref: false });
        await Promise.race([child.stdout && once(child.stdout, 'data'), once(child, 'exit'), timeout]);
        await pause(settleMs);
      }),
    );
    await pause(settleMs);
    const idle = await around('idle', () => spent(() => pause(options.idleMs)));
    const connections = connectionsTo(cluster.addresses);
    const { total } = await admin.config.consumers(`${namespace}/${documentKey}`);
    const registered = (await admin.registry.listServices(namespace)).reduce((sum, each) => sum + each.instances, 0);
    return {
      startCpuMs: (1_000 * start.cpuSeconds) / options.programs,
      startSeconds: start.seconds - settleMs / 1_000,
      idleCores: idle.cpuSeconds / idle.seconds,
      emptyCores: empty.cpuSeconds / empty.seconds,
      connections,
      served: Math.min(total, registered),
    };
  } finally {
    await Promise.all([stop(child, 'SIGKILL'), admin.close()]);
  }
}

async function programOf(name: string, clients: string, directory: string): Promise<Program> {
  const source = path.join(import.meta.dirname, sources[name] ?? 'program.ts');
  if (!(name in languages)) return { command: [process.execPath, '--import', 'tsx', source] };
  mkdirSync(directory);
  return buildProgram(name, path.resolve(clients, name), directory, source);
}

function plansOf({ programs, services, startMs }: LibraryOptions): LibraryPlan[] {
  return Array.from({ length: programs }, (_, n) => {
    const plan = programPlan(n, programs, services);
    const { service = '', id = '', zone = '' } = plan.instances[0] ?? {};
    return {
      service: `${namespace}/${service}`,
      id,
      // Members probe an instance whose lease has expired.
      address: `127.${1 + (n >> 16)}.${(n >> 8) & 255}.${n & 255}`,
      zone,
      document: `${namespace}/${documentKey}`,
      services: plan.services.map((each) => `${namespace}/${each}`),
      atMs: Math.round((startMs * n) / programs),
    };
  });
}

/** Counts the established connections at the members' ends. See proc_net(5). */
function connectionsTo(addresses: readonly string[]): number {
  const ports = new Set(addresses.map((address) => Number(address.split(':').at(-1))));
  return readFileSync('/proc/net/tcp', 'utf8')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, local = '', , state]) => state === '01' && ports.has(Number.parseInt(local.slice(-4), 16))).length;
}
