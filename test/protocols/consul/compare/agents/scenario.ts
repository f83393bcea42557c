/** What programs on two hosts observe through localhost:8500 and localhost:8600. */

import type { ChildProcess } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { consulRequest } from '../../../../support/agent.js';
import type { Hosts } from '../../../../support/hosts.js';
import { httpGet } from '../../../../support/http-get.js';
import { untilSucceeds } from '../../../../support/until.js';
import { kill, type System } from './systems.js';

export const hostAddresses = { 'host-a': '10.0.0.1', 'host-b': '10.0.0.2' } as const;
const hostProgram = fileURLToPath(new URL('host-program.ts', import.meta.url));
const definitionFile = `
service {
  name = "db"
  port = 5432
  tags = ["primary"]
  check {
    id       = "disk"
    args     = ["sh", "-c", "echo low on disk; exit 1"]
    interval = "1s"
  }
}
`;

type Item = Readonly<Record<string, string>>;

class Host {
  private agent: ChildProcess | undefined;
  private readonly resolver = new Resolver({ timeout: 2_000, tries: 2 });
  readonly address: string;

  constructor(
    private readonly network: Hosts,
    private readonly system: System,
    private readonly definitions: string,
    readonly node: keyof typeof hostAddresses,
  ) {
    this.address = hostAddresses[node];
    this.resolver.setServers([`${this.address}:8600`]);
  }

  async start(): Promise<void> {
    const line = [process.execPath, ...process.execArgv, hostProgram, this.node, this.address];
    const { stdout } = this.network.start(this.address, line, { stdio: ['ignore', 'pipe', 'inherit'] });
    if (stdout) await once(stdout, 'data');
    await this.restartAgent();
  }

  async restartAgent(): Promise<void> {
    await this.killAgent();
    const line = await this.system.agentLine(this.node, this.address, this.definitions);
    this.agent = this.network.start(this.address, line, { stdio: ['ignore', 'ignore', 'inherit'] });
    // Until then the relay closes connections at once, which can hang a process's first fetch() on Node.js 20.
    await untilSucceeds(`${this.node} listens`, () =>
      httpGet(`http://${this.address}:8500/v1/agent/self`).then(Boolean),
    );
    await untilSucceeds(`${this.node} has joined`, async () => (await this.get(`health/node/${this.node}`)).length > 1);
  }

  /** Waits for fresh results, because Consul's agent restarts its checks as critical. */
  async untilChecked(): Promise<void> {
    for (const target of ['agent/checks', `health/node/${this.node}`])
      await untilSucceeds(
        'its checks have run',
        async () => !(await this.checks(target)).join().includes('critical'),
      ).catch(async (cause) => {
        throw new Error(`${target} returns ${(await this.request(`GET ${target}`)).text}`, { cause });
      });
  }

  killAgent(): Promise<void> {
    return kill(this.agent);
  }

  request(line: string, body?: unknown) {
    return consulRequest(`${this.address}:8500`, line, body);
  }

  async get(target: string) {
    return (await this.request(`GET ${target}`)).json;
  }

  /** Returns the sorted addresses of a name, or the error code. */
  resolve(name: string): Promise<unknown> {
    return this.resolver.resolve4(name).then(
      (addresses) => addresses.sort(),
      ({ code }) => code,
    );
  }

  async checks(target: string, ...fields: string[]): Promise<string[]> {
    const checks: Item[] = Object.values(await this.get(target));
    return checks.map((check) => ['Node', 'CheckID', 'Status', ...fields].map((name) => check[name]).join(' ')).sort();
  }

  async passing(service: string): Promise<string[]> {
    const entries: { Node: Item }[] = await this.get(`health/service/${service}?passing`);
    return entries.map(({ Node }) => `${Node.Node} ${Node.Address}`);
  }
}

export interface Outcome {
  readonly observed: ReadonlyMap<string, unknown>;
  readonly secondsToNoticeLostHost: number;
}

export async function runScenario(system: System, network: Hosts): Promise<Outcome> {
  const observed = new Map<string, unknown>();
  const definitions = await mkdtemp(path.join(tmpdir(), 'definitions-'));
  await writeFile(path.join(definitions, 'db.hcl'), definitionFile);
  const [a, b] = [new Host(network, system, definitions, 'host-a'), new Host(network, system, definitions, 'host-b')];
  await Promise.all([a, b].map((host) => host.start()));

  for (const host of [a, b]) {
    const { Config, Member } = await host.get('agent/self');
    observed.set(`agent/self on ${host.node}`, [Config.NodeName, Config.Server, Member.Name, Member.Addr]);
    const Checks = [{ HTTP: 'http://localhost:8080/ok' }, { TCP: '127.0.0.1:8080' }];
    await host.request('PUT agent/service/register', {
      Name: 'web',
      Port: 8080,
      Checks: Checks.map((check) => ({ ...check, Interval: '1s' })),
    });
  }
  const failing = { HTTP: 'http://localhost:8080/broken', Interval: '1s', Status: 'passing' };
  await a.request('PUT agent/service/register', { Name: 'broken', Check: failing });
  await untilSucceeds('all checks have run', async () => {
    const checks: Item[] = await a.get('health/state/any');
    return checks.filter(({ ServiceID, Output }) => ServiceID && Output).length === 7;
  });
  observed.set('checks of localhost', await a.checks('health/checks/web', 'Type', 'Output'));
  observed.set('a failing check', await b.checks('health/checks/broken', 'Output'));
  observed.set('a script check from a file', await b.checks('health/checks/db', 'Type', 'Output', 'ServiceTags'));
  observed.set('node names and addresses', await a.passing('web'));
  observed.set("each host's own services", [
    Object.keys(await a.get('agent/services')),
    Object.keys(await b.get('agent/services')),
  ]);
  const script = await a.request('PUT agent/check/register', { Name: 'x', Args: ['true'], Interval: '1s' });
  observed.set('a script check from the API', [script.status, script.text.split(';')[0]]);
  observed.set("another host's service ID", (await b.request('PUT agent/service/deregister/broken')).status);
  for (const name of ['host-b.node.consul', 'web.service.consul', 'primary.db.service.consul', 'broken.service.consul'])
    observed.set(name, await a.resolve(name));
  const members = async () =>
    (await a.get('agent/members'))
      .filter(({ Name }: Item) => Name?.startsWith('host-'))
      .map(({ Name, Addr, Status }: Item) => `${Name} ${Addr} ${Status}`)
      .sort();
  observed.set('agent/members', await members());

  const { ID } = (await b.request('PUT session/create', { LockDelay: '1ms' })).json;
  await b.request(`PUT kv/leader?acquire=${ID}`, 'b');
  const lock = async () => [
    (await a.get(`session/info/${ID}`)).map(({ Node }: Item) => Node),
    (await a.get('kv/leader'))[0].Session === ID,
  ];
  observed.set('a session and its lock', await lock());

  await a.request('PUT kv/watched', 'before');
  const { index } = await a.request('GET kv/watched');
  const blocked = a.request(`GET kv/watched?raw&index=${index}`);
  await a.get('agent/self');
  await system.killLeader();
  await untilSucceeds('a write succeeds', async () => (await b.request('PUT kv/watched', 'after')).status === 200);
  // Either system may fail a query that was in flight, which a client then repeats.
  let response = await blocked;
  await untilSucceeds('the query succeeds', async () => {
    if (response.status !== 200) response = await a.request(`GET kv/watched?raw&index=${index}`);
    return response.status === 200;
  });
  observed.set('a killed server: a blocking query', response.text);
  observed.set('a killed server: services, DNS and the lock', [
    await a.passing('web'),
    await b.resolve('web.service.consul'),
    await lock(),
  ]);

  await b.restartAgent();
  await b.untilChecked();
  observed.set('a restarted agent: its checks and lock', [await b.checks('agent/checks'), await lock()]);

  const killedAt = performance.now();
  await b.killAgent();
  await untilSucceeds('the host is lost', async () =>
    (await a.checks('health/node/host-b')).includes('host-b serfHealth critical'),
  );
  const secondsToNoticeLostHost = (performance.now() - killedAt) / 1_000;
  observed.set('a killed host: its checks', await a.checks('health/node/host-b', 'Output'));
  observed.set('a killed host: services and DNS', [await a.passing('web'), await a.resolve('web.service.consul')]);
  observed.set('a killed host: its node in DNS', await a.resolve('host-b.node.consul'));
  observed.set('a killed host: its lock', await lock());
  await untilSucceeds('the agent has noticed', async () => (await members()).at(-1).endsWith(' 4'));
  observed.set('a killed host: agent/members', await members());

  await b.restartAgent();
  await b.untilChecked();
  await untilSucceeds('the host has returned', async () => (await a.passing('web')).length === 2);
  observed.set('a returned host', [await a.checks('health/node/host-b'), await lock()]);
  return { observed, secondsToNoticeLostHost };
}
