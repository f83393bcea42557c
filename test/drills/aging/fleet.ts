/** The programs that run from the first day to the last: one for each library, and one under `quorate run --sync`. */
import type { ChildProcess } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { type LibraryName, libraries, libraryNames, type Sources } from '../../clients/contract/libraries.js';
import { Program } from '../../clients/contract/program.js';
import type { Launch } from '../../clients/languages.js';
import { collect, launch, stop } from '../../compat/processes.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';
import { type AgingCluster, probe } from './cluster.js';

export const namespace = 'prod';
const document = `${namespace}/value`;
const grants = [`config read ${namespace}`, `service register ${namespace}`];
const idleMs = 5_000;

/** It is also the name of its user, its client certificate, its service and its directory. */
export type ProgramName = Lowercase<LibraryName> | 'run';

export async function buildPrograms(sources: Sources, cluster: AgingCluster): Promise<Map<ProgramName, Launch>> {
  const launches = new Map<ProgramName, Launch>();
  for (const library of libraryNames) {
    const name = library.toLowerCase() as ProgramName;
    mkdirSync(cluster.path(`build/${name}`), { recursive: true });
    launches.set(name, await libraries[library].build(sources, cluster.path(`build/${name}`)));
  }
  return launches;
}

export class Fleet {
  readonly names: readonly ProgramName[];
  readonly programs = new Map<ProgramName, Program>();
  private supervisor: { readonly child: ChildProcess; readonly log: () => string } | undefined;
  private value = 'first';

  constructor(
    private readonly cluster: AgingCluster,
    private readonly launches: ReadonlyMap<ProgramName, Launch>,
  ) {
    this.names = [...launches.keys(), 'run'];
  }

  async start(): Promise<void> {
    const { admin, certificates } = this.cluster;
    await admin.config.put(document, this.value);
    await admin.auth.addRole('program', grants);
    for (const name of this.names) {
      mkdirSync(this.cluster.path(name));
      await admin.auth.addUser(name, { roles: ['program'] });
      await this.cluster.quorate(`token create ${name}-1 --for ${name} --out ${name}/token`);
      await certificates.addClient(name);
    }
    for (const [name, { command, env }] of this.launches) {
      const own = { PORT: String(await freePort()), NODE_OPTIONS: `--import ${probe.href}` };
      const program = new Program(command, this.cluster.path(name), { ...this.environmentOf(name), ...own, ...env });
      this.programs.set(name, program);
      await program.run('connect', { service: `${namespace}/${name}`, cacheDir: 'cache' });
      await program.run('register');
      await program.run('watch', { name: document });
    }
    const port = await freePort();
    const server = `require('node:net').createServer((socket) => socket.destroy()).listen(${port}, '127.0.0.1')`;
    const line = `run --service ${namespace}/run --port ${port} --sync ${namespace} --sync-dir conf --reload true`;
    const words = [...line.split(' '), '--', process.execPath, '--eval', server];
    const env = { PATH: process.env.PATH, ...this.environmentOf('run') };
    const child = launch([process.execPath, this.cluster.script, ...words], { cwd: this.cluster.path('run'), env });
    this.supervisor = { child, log: collect(child.stderr) };
  }

  logOf(name: ProgramName): string {
    return (this.programs.get(name) ?? this.supervisor)?.log() ?? '';
  }

  async hasCurrentValue(name: ProgramName): Promise<boolean> {
    const program = this.programs.get(name);
    if (program) return (await program.run('value', { name: document }).catch(String)) === this.value;
    try {
      return readFileSync(this.cluster.path('run/conf/value'), 'utf8') === this.value;
    } catch {
      return false;
    }
  }

  /** Publishes a new value. Returns the programs that do not get it, or that are not registered. */
  async stragglersAfter(value: string): Promise<ProgramName[]> {
    const { config, registry } = this.cluster.admin;
    this.value = value;
    await config.put(document, value);
    const isRegistered = async (name: ProgramName) =>
      (await registry.listInstances(namespace, name)).some(({ health }) => health === 'PASSING');
    return this.failing(async (name) => (await this.hasCurrentValue(name)) && isRegistered(name));
  }

  /** Returns the programs for which a condition does not become true. */
  async failing(holds: (name: ProgramName) => boolean | Promise<boolean>, waitMs = 45_000): Promise<ProgramName[]> {
    const waitFor = (name: ProgramName) =>
      until(name, () => holds(name), waitMs, 250).then(
        () => [],
        () => [name],
      );
    return (await Promise.all(this.names.map(waitFor))).flat();
  }

  cacheFilesOf(name: ProgramName): number {
    const entries = readdirSync(this.cluster.path(name), { recursive: true, withFileTypes: true });
    return entries.filter((entry) => entry.isFile()).length;
  }

  async stop(): Promise<void> {
    await Promise.all([...this.programs.values()].map((program) => program.end('SIGKILL')));
    // It must stop its own child.
    if (this.supervisor) await stop(this.supervisor.child);
  }

  private environmentOf(name: ProgramName): NodeJS.ProcessEnv {
    const { cluster } = this;
    const endpoints = cluster.members.endpoints.map((each) => `https://${each}`).join();
    return {
      HOME: cluster.path(name),
      QUORATE_ENDPOINTS: endpoints,
      QUORATE_CACERT: cluster.path('certs/ca.crt'),
      QUORATE_CERT: cluster.path(`certs/client-${name}.crt`),
      QUORATE_KEY: cluster.path(`certs/client-${name}.key`),
      QUORATE_TOKEN_FILE: cluster.path(`${name}/token`),
      QUORATE_TEST_IDLE_MS: String(idleMs),
      QUORATE_PROBE_DIR: cluster.members.directory,
    };
  }
}
