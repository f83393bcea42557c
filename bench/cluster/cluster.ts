/** A cluster of etcd or Quorate processes with fresh data. The processes are always killed on exit. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { cp, mkdtemp, rm } from 'node:fs/promises';
import path from 'node:path';
import { CertificateFolder } from '../../src/cli/pki/folder.js';
import { kvService, maintenanceService } from '../../src/wire/proto/gen/etcd.js';
import { freePorts } from '../../test/support/ports.js';
import { until } from '../../test/support/until.js';
import { ask } from '../driver/ask.js';
import { encrypted, sessions } from '../driver/connection.js';
import { usage } from '../usage.js';
import { enableUsers } from './users.js';

const startMs = 180_000;
const statusTimeoutMs = 2_000;
const keptOutput = 16_384;

export interface MemberPlan {
  readonly name: string;
  /** host:port */
  readonly client: string;
  readonly peer: string;
  readonly data: string;
}

/** One of the stores that are compared. */
export interface StoreKind {
  readonly name: 'etcd' | 'quorate';
  /** Returns why the store cannot be started here and how to fix that, or undefined if it can. */
  missing(): string | undefined;
  /** Returns the store's version. */
  version(): string;
  /** Writes the files that the members need at startup. */
  prepare(directory: string, members: readonly MemberPlan[]): Promise<void>;
  /** Returns the command line that starts a member. */
  command(directory: string, members: readonly MemberPlan[], member: MemberPlan): readonly string[];
  /** Whether client and peer traffic use TLS. The certificates are in `certs`. */
  readonly encrypts?: boolean;
  /** Whether authentication is enabled, with the load running as a regular user. */
  readonly hasUsers?: boolean;
  /** Added to the environment of the members. */
  readonly environment?: Readonly<Record<string, string>>;
}

/** Clusters that are not stopped yet. */
const clusters = new Set<Cluster>();

/** Kill all members when this process exits. */
process.on('exit', () => {
  for (const cluster of clusters) cluster.stopSync();
});
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => process.exit(130));

export class Cluster {
  private readonly processes = new Map<string, ChildProcess>();
  private output = '';

  private constructor(
    readonly kind: StoreKind,
    readonly directory: string,
    readonly members: readonly MemberPlan[],
  ) {}

  /** Starts the members and waits until they agree on a leader. The cluster's directory is created in `parent`. */
  static async start(kind: StoreKind, parent: string, count = 3): Promise<Cluster> {
    const directory = await mkdtemp(path.join(parent, `bench-${kind.name}-`));
    const ports = await freePorts(2 * count);
    const members = Array.from({ length: count }, (_, i) => ({
      name: `n${i + 1}`,
      client: `127.0.0.1:${ports[i]}`,
      peer: `127.0.0.1:${ports[count + i]}`,
      data: path.join(directory, 'data', `n${i + 1}`),
    }));
    const cluster = new Cluster(kind, directory, members);
    clusters.add(cluster);
    try {
      if (kind.encrypts) await certify(path.join(directory, 'certs'), members);
      await kind.prepare(directory, members);
      for (const member of members) cluster.boot(member);
      await cluster.leader();
      if (kind.hasUsers) await enableUsers(cluster.addresses);
    } catch (error) {
      const { output } = cluster;
      await cluster.stop();
      throw new Error(`${kind.name} failed to start:\n${output}`, { cause: error });
    }
    return cluster;
  }

  /**
   * Returns a stopped cluster of another kind with a copy of the data. It has the same addresses, so only one of the
   * two may run at a time.
   */
  async copy(kind: StoreKind): Promise<Cluster> {
    const directory = await mkdtemp(path.join(path.dirname(this.directory), `bench-${kind.name}-`));
    const members = this.members.map((member) => ({
      ...member,
      data: path.join(directory, path.relative(this.directory, member.data)),
    }));
    const cluster = new Cluster(kind, directory, members);
    clusters.add(cluster);
    await cp(this.directory, directory, { recursive: true });
    return cluster;
  }

  get addresses(): string[] {
    return this.members.map(({ client }) => client);
  }

  get running(): MemberPlan[] {
    return this.members.filter(({ name }) => isRunning(this.processes.get(name)));
  }

  others(member: MemberPlan): MemberPlan[] {
    return this.members.filter((one) => one !== member);
  }

  /** Returns the total CPU time of all running members since they started. */
  async cpuSeconds(): Promise<number> {
    const used = await Promise.all(this.running.map((member) => usage(this.pid(member))));
    return used.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0);
  }

  pid(member: MemberPlan): number {
    const pid = this.processes.get(member.name)?.pid;
    if (pid === undefined) throw new Error(`${member.name} was never started`);
    return pid;
  }

  boot(member: MemberPlan): void {
    const [program = '', ...args] = this.kind.command(this.directory, this.members, member);
    const child = spawn(program, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...this.kind.environment },
    });
    const collect = (chunk: Buffer) => {
      this.output = (this.output + chunk.toString()).slice(-keptOutput);
    };
    child.stdout.on('data', collect);
    child.stderr.on('data', collect);
    child.on('error', (error) => collect(Buffer.from(error.message)));
    this.processes.set(member.name, child);
  }

  /** Sends a signal and, if `ended` is set, waits for the process to exit. */
  async signal(member: MemberPlan, signal: NodeJS.Signals, ended = true): Promise<void> {
    const child = this.processes.get(member.name);
    if (!child || !isRunning(child)) return;
    const exit = once(child, 'exit');
    child.kill(signal);
    if (ended) await exit;
  }

  /** The leader that all running members agree on. */
  async leader(): Promise<MemberPlan> {
    const { running } = this;
    return until(
      `${this.kind.name} has a leader`,
      async () => {
        const states = await Promise.all(
          running.map(({ client }) =>
            ask(client, maintenanceService.status, {}, statusTimeoutMs).catch(() => undefined),
          ),
        );
        const leaders = new Set(states.map((state) => state?.leader ?? '0'));
        const [leader] = leaders;
        const found = running[states.findIndex((state) => state?.header?.member_id === leader)];
        return leaders.size === 1 && leader !== '0' ? found : undefined;
      },
      startMs,
      50,
    );
  }

  /**
   * Returns the term and revision from a linearizable read. The leader's own status may lag behind writes that other
   * members have acknowledged.
   */
  async state(): Promise<{ term: string; revision: number }> {
    const { client } = await this.leader();
    const { header } = await ask(client, kvService.range, { key: Buffer.from('none') });
    return { term: header?.raft_term ?? '', revision: Number(header?.revision) };
  }

  /** Kills every process and removes the data. */
  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => this.signal(member, 'SIGKILL')));
    await rm(this.directory, { recursive: true, force: true });
    for (const address of this.addresses) sessions.delete(address);
    clusters.delete(this);
  }

  /** A synchronous stop(), for use while this process is exiting. */
  stopSync(): void {
    for (const child of this.processes.values()) child.kill('SIGKILL');
    rmSync(this.directory, { recursive: true, force: true });
  }
}

async function certify(directory: string, members: readonly MemberPlan[]): Promise<void> {
  const folder = new CertificateFolder(directory);
  await folder.createAuthority('bench');
  for (const { name, client } of members) {
    await folder.addMember(name);
    encrypted.add(client);
  }
}

function isRunning(child: ChildProcess | undefined): boolean {
  return child !== undefined && child.pid !== undefined && child.exitCode === null && child.signalCode === null;
}
