/** The two systems that are compared: three servers on this process's host, and an agent with default ports on others. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { packageFile } from '../../../../../src/base/package.js';
import { consulRequest } from '../../../../support/agent.js';
import { TestCluster } from '../../../../support/cluster.js';
import { freePorts } from '../../../../support/ports.js';
import { until } from '../../../../support/until.js';
import { program } from '../../judge/agent.js';

export interface System {
  /** Returns the command line of a host's agent. */
  agentLine(node: string, address: string, definitions: string): Promise<string[]>;
  killLeader(): Promise<unknown>;
  stop(): Promise<unknown>;
}

export async function kill(child: ChildProcess | undefined): Promise<void> {
  if (child?.kill('SIGKILL')) await once(child, 'exit');
}

export async function startQuorate(host: string): Promise<System> {
  const cluster = await TestCluster.start({ host, settings: 'insecure: true', timers: 'default' });
  return {
    // The only endpoint is the leader, so the agent is sure to lose the member that it uses.
    agentLine: async (node, _address, definitions) => [
      ...[process.execPath, packageFile('dist/cli/main.js'), 'agent', '--node', node],
      ...['--endpoints', cluster.member(await cluster.leader()).client],
      ...['--config-dir', definitions, '--enable-local-script-checks'],
    ],
    killLeader: async () => cluster.kill(await cluster.leader()),
    stop: () => cluster.stop(),
  };
}

/** Consul keeps its default failure detector. */
export async function startConsul(host: string): Promise<System> {
  const directory = await mkdtemp(path.join(tmpdir(), 'consul-'));
  const ports = await freePorts(9);
  const servers = [0, 3, 6].map((at) => ({ http: ports[at], server: ports[at + 1], serf_lan: ports[at + 2] }));
  const lineOf = async (node: string, settings: object): Promise<string[]> => {
    const file = path.join(directory, `${node}.json`);
    const retry_join = servers.map(({ serf_lan }) => `${host}:${serf_lan}`);
    const common = { node_name: node, data_dir: path.join(directory, node), retry_join, retry_interval: '1s' };
    await writeFile(file, JSON.stringify({ ...common, disable_update_check: true, ...settings }));
    return [program, 'agent', `-config-file=${file}`];
  };
  const children: ChildProcess[] = [];
  for (const [at, own] of servers.entries()) {
    const [, ...args] = await lineOf(`n${at + 1}`, {
      ...{ server: true, bootstrap_expect: 3, bind_addr: host, performance: { raft_multiplier: 1 } },
      ports: { dns: -1, grpc: -1, grpc_tls: -1, serf_wan: -1, ...own },
    });
    children.push(spawn(program, args, { stdio: 'ignore' }));
  }
  const leader = () =>
    until('Consul has a leader', async () => {
      const response = await consulRequest(`127.0.0.1:${ports[0]}`, 'GET status/leader').catch(() => undefined);
      return children[servers.findIndex(({ server }) => response?.json === `${host}:${server}`)];
    });
  await leader();
  return {
    agentLine: async (node, address, definitions) => [
      // By default, DNS answers may come from a server that lags behind the HTTP responses before them.
      ...(await lineOf(node, {
        bind_addr: address,
        enable_local_script_checks: true,
        dns_config: { allow_stale: false },
      })),
      `-config-dir=${definitions}`,
    ],
    killLeader: async () => kill(await leader()),
    stop: () => Promise.all(children.map(kill)),
  };
}
