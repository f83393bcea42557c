/** The setups in which Consul and Quorate are compared. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { nodeOfAddress } from '../../../../src/protocols/consul/names.js';
import { TestCluster } from '../../../support/cluster.js';
import { Hosts } from '../../../support/hosts.js';
import { freePorts } from '../../../support/ports.js';
import { ConsulAgent } from '../judge/agent.js';
import { serverOf } from '../quorate.js';
import type { Server } from '../server.js';
import { consulTokens, quorateTokens } from './acl.js';
import { type CheckedPorts, startCheckedServers } from './checked-server.js';
import type { Deployment, Endpoint, Host } from './deployment.js';

export interface Setup {
  readonly sides: readonly [consul: Deployment, other: Deployment];
  /** Variables that calls can reference with `$`. */
  readonly variables: Readonly<Record<string, string>>;
}

/** Registers a cleanup function, which runs even if the setup fails halfway. */
export type Defer = (stop: () => unknown) => void;

/** `servers` is the host of this process, Consul's server and Quorate's members. */
const addresses = { a: '10.0.0.1', b: '10.0.0.2', servers: '10.0.0.200' };
const hostProgram = fileURLToPath(new URL('host-main.ts', import.meta.url));

/** Runs both servers on loopback. */
export async function oneHost(startOther: () => Promise<Server>, defer: Defer): Promise<Setup> {
  const [http = 0, tls = 0, loopbackOnly = 0, closed] = await freePorts(4);
  defer(await startCheckedServers('a', '127.0.0.1', { http, tls, loopbackOnly }));
  const consul = await ConsulAgent.start();
  defer(() => consul.stop());
  const other = await startOther();
  defer(() => other.stop());
  return { sides: [consul, other], variables: { checked: `127.0.0.1:${http}`, closed: `127.0.0.1:${closed}` } };
}

/**
 * Each host has a Consul client agent, and calls a member of its own. This process must be in an empty network
 * namespace.
 */
export async function twoHosts(options: { members: number; acl: boolean }, defer: Defer): Promise<Setup> {
  const machines = Hosts.make([addresses.a, addresses.b]);
  defer(() => machines.remove());
  machines.enter(addresses.servers);
  const [http = 0, tls = 0, loopbackOnly = 0] = await freePorts(3);
  const ports = { http, tls, loopbackOnly };
  // A member that probes its own host by mistake finds a server there, too.
  defer(await startCheckedServers('servers', '::', ports));
  const consul = await startConsul(machines, options.acl, defer);
  const quorate = await startMembers(machines, ports, options, defer);
  const variables = {
    nodeA: nodeOfAddress(addresses.a),
    nodeB: nodeOfAddress(addresses.b),
    http: String(http),
    tls: String(tls),
    loopbackOnly: String(loopbackOnly),
  };
  return { sides: [consul, quorate], variables };
}

async function startConsul(machines: Hosts, acl: boolean, defer: Defer): Promise<Deployment> {
  const managementToken = acl ? randomUUID() : undefined;
  const server = await ConsulAgent.start({ address: addresses.servers, managementToken });
  defer(() => server.stop());
  const startClient = async (address: string) => {
    const node = nodeOfAddress(address);
    const agent = await ConsulAgent.start({ address, node, managementToken, client: { server, machines } });
    defer(() => agent.stop());
    return agent;
  };
  const [a, b] = [await startClient(addresses.a), await startClient(addresses.b)];
  const tokens = managementToken === undefined ? undefined : await consulTokens(server, managementToken);
  return Object.assign(a, { secondHost: b, tokens });
}

async function startMembers(
  machines: Hosts,
  { http, tls, loopbackOnly }: CheckedPorts,
  { members, acl }: { members: number; acl: boolean },
  defer: Defer,
): Promise<Deployment> {
  const host = addresses.servers;
  const cluster = await TestCluster.start({ members, host, settings: 'insecure: true', timers: 'patient' });
  defer(() => cluster.stop());
  const server = serverOf(cluster);
  const startHost = async (name: Host, member: number): Promise<Endpoint> => {
    const [relayPort] = await freePorts(1);
    const { port } = new URL(`http://${cluster.endpoints[member % members]}`);
    const args = [name, host, port, relayPort, http, tls, loopbackOnly].map(String);
    const line = [process.execPath, ...process.execArgv, hostProgram, ...args];
    const child = machines.start(addresses[name], line, { stdio: ['ignore', 'pipe', 'inherit'] });
    await Promise.race([once(child, 'exit'), child.stdout && once(child.stdout, 'data')]);
    if (child.exitCode !== null) throw new Error(`the program on host ${name} exited with ${child.exitCode}`);
    const url = `http://${addresses[name]}:${relayPort}`;
    await createNode(url);
    return { url, settled: server.settled };
  };
  const [a, b] = [await startHost('a', 0), await startHost('b', 1)];
  const tokens = acl ? await quorateTokens(cluster.client()) : undefined;
  return Object.assign(server, a, { secondHost: b, tokens });
}

/** Consul's node exists once its agent has joined; Quorate's once its host has registered something. */
async function createNode(url: string): Promise<void> {
  for (const [path, body] of [
    ['register', '{"Name": "first"}'],
    ['deregister/first', ''],
  ] as const) {
    const response = await fetch(`${url}/v1/agent/service/${path}`, { method: 'PUT', body });
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
  }
}
