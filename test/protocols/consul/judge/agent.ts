/** A real Consul agent on free ports, in server or client mode. It is stopped by pid even if the test fails. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import path from 'node:path';
import type { Hosts } from '../../../support/hosts.js';
import { freePorts } from '../../../support/ports.js';
import { until } from '../../../support/until.js';
import type { Server } from '../server.js';
import { agrees } from './catalog.js';

const startMs = 60_000;
const settleMs = 10_000;

/** The Consul binary: $CONSUL_PROGRAM, or the output of judge/build.mjs. */
export const program =
  process.env.CONSUL_PROGRAM ??
  path.join(process.env.XDG_CACHE_HOME ?? path.join(homedir(), '.cache'), 'quorate-consul/consul');

/** Returns the reason for skipping comparisons, or undefined if the Consul binary exists. */
export function missingConsul(): string | undefined {
  if (existsSync(program)) return undefined;
  return `NOT COMPARED WITH CONSUL: ${program} is missing (build it with node test/protocols/consul/judge/build.mjs; needs Go)`;
}

export interface AgentOptions {
  readonly name?: string;
  readonly node?: string;
  readonly address?: string;
  /** Runs a client agent of `server` on the simulated host that has the agent's address. */
  readonly client?: { readonly server: ConsulAgent; readonly machines: Hosts };
  /** Enables ACLs, with the default policy `deny`. */
  readonly managementToken?: string | undefined;
}

export class ConsulAgent implements Server {
  output = '';

  private constructor(
    readonly name: string,
    readonly url: string,
    private readonly gossipAddress: string,
    private readonly node: string,
    private readonly managementToken: string | undefined,
    private readonly directory: string,
    private readonly child: ChildProcess,
  ) {
    const collect = (chunk: Buffer) => {
      this.output = (this.output + chunk.toString()).slice(-16_384);
    };
    child.stdout?.on('data', collect);
    child.stderr?.on('data', collect);
  }

  /** Starts the agent and waits until its node is in the catalog. */
  static async start(options: AgentOptions = {}): Promise<ConsulAgent> {
    const { name = 'consul', node = 'n1', address = '127.0.0.1', client, managementToken } = options;
    const directory = await mkdtemp(path.join(tmpdir(), 'consul-'));
    const [http, server, serf] = await freePorts(3);
    const settings = {
      ...commonSettings,
      ...(client ? { retry_join: [client.server.gossipAddress], retry_interval: '1s' } : serverSettings),
      ...(managementToken !== undefined && aclSettings(managementToken)),
      data_dir: directory,
      node_name: node,
      bind_addr: address,
      client_addr: address,
      ports: { dns: -1, grpc: -1, grpc_tls: -1, serf_wan: -1, http, server, serf_lan: serf },
    };
    const file = path.join(directory, 'consul.json');
    await writeFile(file, JSON.stringify(settings));
    const args = ['agent', `-config-file=${file}`];
    const pipes: SpawnOptions = { stdio: ['ignore', 'pipe', 'pipe'] };
    const child = client ? client.machines.start(address, [program, ...args], pipes) : spawn(program, args, pipes);
    const url = `http://${address}:${http}`;
    const agent = new ConsulAgent(name, url, `${address}:${serf}`, node, managementToken, directory, child);
    try {
      await until('the node is in the catalog', () => agent.isReady(), startMs, 100);
    } catch (error) {
      await agent.stop();
      throw new Error(`Consul did not start:\n${agent.output}`, { cause: error });
    }
    return agent;
  }

  /** Waits for anti-entropy, because an agent updates the catalog only after it has responded. */
  async settled(): Promise<void> {
    const read = (path: string) => this.request('GET', path);
    await until("the catalog matches the agent's state", () => agrees(read, this.node), settleMs);
  }

  /**
   * Sends a request with the management token, and returns the JSON of the response.
   * @throws if the status is not 200
   */
  async request(method: 'GET' | 'PUT', path: string, body?: object): Promise<unknown> {
    const response = await fetch(`${this.url}/v1/${path}`, {
      method,
      headers: { 'X-Consul-Token': this.managementToken ?? '' },
      ...(body && { body: JSON.stringify(body) }),
    });
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${await response.text()}`);
    return response.json();
  }

  async stop(): Promise<void> {
    const { child } = this;
    if (child.pid !== undefined && child.exitCode === null && child.signalCode === null) {
      const exit = once(child, 'exit');
      child.kill('SIGKILL');
      await exit;
    }
    await rm(this.directory, { recursive: true, force: true });
  }

  /** The leader registers the node with `serfHealth`; the agent's first sync adds the tagged addresses. */
  private async isReady(): Promise<boolean> {
    if (this.child.exitCode !== null || this.child.pid === undefined) throw new Error('Consul has exited');
    try {
      const paths = [`health/node/${this.node}`, `catalog/node/${this.node}`];
      const text = JSON.stringify(await Promise.all(paths.map((path) => this.request('GET', path))));
      return text.includes('"serfHealth"') && text.includes('"lan_ipv4"');
    } catch {
      return false;
    }
  }
}

const commonSettings = {
  limits: { http_max_conns_per_client: 10_000 },
  disable_update_check: true,
  // Otherwise an output change without a status change reaches the catalog minutes later.
  check_update_interval: '0s',
  // On a busy host, the default failure detector would mark healthy agents as failed.
  gossip_lan: { probe_interval: '10s', probe_timeout: '5s' },
  log_level: 'warn',
};

const serverSettings = { server: true, bootstrap: true, performance: { raft_multiplier: 1 } };

function aclSettings(token: string): object {
  return { acl: { enabled: true, default_policy: 'deny', tokens: { initial_management: token, agent: token } } };
}
