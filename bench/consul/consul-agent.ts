import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { freePorts, until } from 'quorate/testing';
import { Api } from './api.js';

/** A real single-server Consul that keeps its data on disk. */
export class ConsulAgent {
  private constructor(
    private readonly child: ChildProcess,
    private readonly directory: string,
    readonly address: string,
  ) {}

  static async start(binary: string): Promise<ConsulAgent> {
    const directory = await mkdtemp(path.join(tmpdir(), 'consul-'));
    const [http, serf, wan, server, grpc] = await freePorts(5);
    const ports = { http, dns: -1, serf_lan: serf, serf_wan: wan, server, grpc, grpc_tls: -1, https: -1 };
    const limits = { http_max_conns_per_client: 10_000 };
    const settings = {
      server: true,
      bootstrap: true,
      bind_addr: '127.0.0.1',
      data_dir: directory,
      disable_update_check: true,
      ports,
      limits,
    };
    const file = path.join(directory, 'consul.json');
    await writeFile(file, JSON.stringify(settings));
    const child = spawn(binary, ['agent', '-config-file', file, '-log-level', 'error'], { stdio: 'ignore' });
    const agent = new ConsulAgent(child, directory, `127.0.0.1:${http}`);
    const api = new Api(agent.address);
    await until('Consul has a leader', () =>
      api.ask('GET', 'status/leader').then(
        ({ text }) => text.length > 4,
        () => false,
      ),
    );
    return agent;
  }

  get pid(): number {
    return this.child.pid ?? 0;
  }

  async stop(): Promise<void> {
    const ended = once(this.child, 'exit');
    this.child.kill('SIGKILL');
    await ended;
    await rm(this.directory, { recursive: true, force: true });
  }
}
