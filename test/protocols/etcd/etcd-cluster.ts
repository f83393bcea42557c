/** A real etcd cluster on free loopback ports. It is stopped by pid even if the test fails. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { buildEtcd } from '../../support/etcd-programs.js';
import { freePorts } from '../../support/ports.js';
import { until } from '../../support/until.js';
import type { Store } from './store.js';

/** Returns the reason for skipping comparisons, or undefined if etcd and etcdctl are installed. */
export function missingEtcd(): string | undefined {
  const missing = ['etcd', 'etcdctl'].filter((program) => spawnSync(program, ['--version']).error);
  if (missing.length === 0) return undefined;
  return `NOT COMPARED WITH ETCD: ${missing.join(' and ')} not installed (Debian: etcd-server and etcd-client)`;
}

interface EtcdOptions {
  readonly program?: string;
  /** Returns additional or overriding flags for the member with this client URL. */
  readonly flags?: (url: string) => readonly string[];
}

/** Even an up-to-date build takes Go a second to check. */
let pinned: string | undefined;

/** Starts the pinned etcd version. `EtcdCluster.start` uses the installed one by default. */
export function startPinnedEtcd(members: number, flags: readonly string[] = []): Promise<Store> {
  pinned ??= buildEtcd();
  return EtcdCluster.start(members, { program: pinned, flags: () => flags });
}

export class EtcdCluster implements Store {
  readonly name = 'etcd';
  private readonly processes: ChildProcess[] = [];
  /** The tail of the members' output. */
  output = '';

  private constructor(
    readonly endpoints: readonly string[],
    private readonly directory: string,
  ) {}

  /** Starts the members and waits until each of them has a leader. */
  static async start(members: number, { program = 'etcd', flags }: EtcdOptions = {}): Promise<EtcdCluster> {
    const directory = await mkdtemp(path.join(tmpdir(), 'etcd-'));
    const ports = await freePorts(2 * members);
    const names = Array.from({ length: members }, (_, i) => `n${i + 1}`);
    const clients = names.map((_, i) => `127.0.0.1:${ports[i]}`);
    const peers = names.map((_, i) => `http://127.0.0.1:${ports[members + i]}`);
    const cluster = new EtcdCluster(clients, directory);
    const founders = names.map((name, i) => `${name}=${peers[i]}`).join(',');
    try {
      names.forEach((name, i) => {
        cluster.boot(program, [
          ...['--name', name, '--data-dir', path.join(directory, name), '--initial-cluster', founders],
          ...['--listen-client-urls', `http://${clients[i]}`, '--advertise-client-urls', `http://${clients[i]}`],
          ...['--listen-peer-urls', `${peers[i]}`, '--initial-advertise-peer-urls', `${peers[i]}`],
          ...['--logger', 'zap', '--log-level', 'error'],
          ...(flags?.(`http://${clients[i]}`) ?? []),
        ]);
      });
      for (const client of clients) await until(`etcd at ${client} is healthy`, () => isHealthy(client));
    } catch (error) {
      await cluster.stop();
      throw new Error(`etcd did not start:\n${cluster.output}`, { cause: error });
    }
    return cluster;
  }

  get pids(): number[] {
    return this.processes.flatMap(({ pid }) => pid ?? []);
  }

  async stop(): Promise<void> {
    await Promise.all(this.processes.map(end));
    await rm(this.directory, { recursive: true, force: true });
  }

  private boot(program: string, args: readonly string[]): void {
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    this.processes.push(child);
    const collect = (chunk: Buffer) => {
      this.output = (this.output + chunk.toString()).slice(-16_384);
    };
    child.stdout.on('data', collect);
    child.stderr.on('data', collect);
  }
}

async function isHealthy(client: string): Promise<boolean> {
  try {
    return (await fetch(`http://${client}/health`)).ok;
  } catch {
    return false;
  }
}

async function end(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exit = once(child, 'exit');
  child.kill('SIGKILL');
  await exit;
}
