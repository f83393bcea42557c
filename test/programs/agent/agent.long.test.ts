import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import path from 'node:path';
import dnsPacket from 'dns-packet';
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import { CertificateFolder } from '../../../src/cli/pki/folder.js';
import { consulRequest, TestAgent } from '../../support/agent.js';
import { TestCluster } from '../../support/cluster.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';

let cluster: TestCluster;

async function prepare(node: string, ...flags: string[]): Promise<TestAgent> {
  const agent = await TestAgent.prepare(cluster, '--node', node, ...flags);
  onTestFailed(() => console.error(agent.output));
  onTestFinished(async () => void (await agent.stop()));
  return agent;
}

const startAgent = async (node: string, ...flags: string[]) => (await prepare(node, ...flags)).start();

/** Writes files into a directory in the cluster's directory, and returns its path. */
function directoryWith(name: string, files: Record<string, string>): string {
  const directory = path.join(cluster.directory, name);
  mkdirSync(directory, { recursive: true });
  for (const [file, text] of Object.entries(files)) writeFileSync(path.join(directory, file), text);
  return directory;
}

function untilCheck(agent: TestAgent, id: string, status: string, output = '', headers = {}) {
  return until(`${id} is ${status}`, async () => {
    const check = (await agent.request('GET agent/checks', undefined, headers)).json?.[id];
    return check?.Status === status && check.Output.includes(output) && check;
  });
}

describe('with three members', () => {
  beforeAll(async () => {
    // A member that ran one of these checks would fail it.
    cluster = await TestCluster.start({ timers: 'default', settings: 'checks: { deny: [0.0.0.0/0, "::/0"] }' });
  });
  afterAll(() => cluster.stop());

  it("serves the API and DNS under its host's name and address", async () => {
    const agent = await startAgent('web-1', '--address', '127.0.0.11', '--node-meta', 'rack=r1');
    expect((await agent.request('GET agent/self')).json).toMatchObject({
      Config: { NodeName: 'web-1', Server: false },
      Member: { Addr: '127.0.0.11' },
      Meta: { rack: 'r1' },
    });
    await agent.request('PUT agent/service/register', { Name: 'web', Port: 80 }, { 'x-quorate-node': 'other' });
    expect((await agent.request('GET catalog/service/web')).json).toMatchObject([
      { Node: 'web-1', Address: '127.0.0.11' },
    ]);
    expect((await consulRequest(cluster.member('n1').client, 'GET agent/services')).json).toEqual({});
    expect(await agent.resolver.resolve4('web-1.node.consul')).toEqual(['127.0.0.11']);
    expect(await agent.resolver.resolveSrv('web.service.consul')).toMatchObject([
      { name: 'web-1.node.dc1.consul', port: 80 },
    ]);
    await expect(agent.resolver.resolve4('none.service.consul')).rejects.toMatchObject({ code: 'ENOTFOUND' });
    const socket = connect(Number(agent.dns.split(':')[1]), '127.0.0.1');
    socket.end(dnsPacket.streamEncode({ type: 'query', questions: [{ type: 'A', name: 'web.service.consul' }] }));
    expect(dnsPacket.streamDecode(Buffer.concat(await socket.toArray())).answers).toMatchObject([
      { data: '127.0.0.11' },
    ]);

    expect((await agent.request('PUT kv/large', 'x'.repeat(600_000))).status).toBe(413);
    expect((await agent.request('PUT kv/a', '1', { origin: 'https://example.com' })).status).toBe(403);
    expect((await fetch(`http://${agent.http}/api/v1/cluster`)).status).toBe(404);

    const twin = await (await prepare('web-1', '--address', '127.0.0.12')).boot().ended();
    expect(twin).toMatchObject({ code: 1, errors: expect.stringContaining('in use by the agent at 127.0.0.11') });

    await agent.request('PUT catalog/deregister', { Node: 'web-1' });
    expect((await agent.request('PUT agent/service/register', { Name: 'again' })).status).toBe(200);
  });

  it('passes on a scope that the members reject, from a request or a file', async () => {
    const files = { 'a.json': JSON.stringify({ service: { name: 'scoped', partition: 'team' } }) };
    const agent = await startAgent('scope-1', '--config-dir', directoryWith('scopes', files));
    await until('the file is rejected', () => agent.output.includes('Unsupported scope in Partition'));
    for (const line of ['PUT kv/scoped', 'GET health/service/scoped'])
      expect((await agent.request(line, undefined, { 'x-consul-partition': 'team' })).status).toBe(400);
    expect((await agent.request('PUT kv/scoped?ns=team')).status).toBe(400);
  });

  it('follows a traffic split in blocking queries and DNS', async () => {
    const agent = await startAgent('split-1');
    const { registry } = cluster.client();
    for (const n of [1, 2]) {
      const instance = { id: `v${n}`, version: `v${n}`, address: `127.0.0.${n}`, port: 80 };
      await registry.grant({ namespace: 'default', service: 'canary', ...instance }, { ttlMs: 600_000 });
    }
    const addresses = async () =>
      (await agent.resolver.resolve4('canary.service.consul').catch(() => [])).sort().join();
    await until('both versions resolve', async () => (await addresses()) === '127.0.0.1,127.0.0.2');
    const { index } = await agent.request('GET health/service/canary');
    const blocked = agent.request(`GET health/service/canary?index=${index}`);
    await registry.putService('default', 'canary', { routing: { split: [{ version: 'v2', percent: 0 }] } });
    expect((await blocked).json).toMatchObject([{ Service: { ID: 'v1' } }]);
    await until('only v1 resolves', async () => (await addresses()) === '127.0.0.1');
  });

  it('runs checks on its host, and keeps them and the sessions across a restart', async () => {
    let status = 200;
    const target = createServer((_request, response) => response.writeHead(status).end('local'));
    const port = await freePort();
    await once(target.listen(port, '127.0.0.1'), 'listening');
    onTestFinished(() => void target.close().closeAllConnections());
    const agent = await startAgent('api-1', '--address', '127.0.0.13');
    const Check = { HTTP: `http://localhost:${port}/`, Interval: '1s' };
    await agent.request('PUT agent/service/register', { Name: 'api', Check });
    await untilCheck(agent, 'service:api', 'passing', 'local');
    const { ID } = (await agent.request('PUT session/create', { Checks: ['serfHealth', 'service:api'] })).json;
    const { index } = await agent.request('GET health/service/api');

    expect((await agent.stop('SIGUSR2'))?.code).toBe(0);
    await agent.start();
    expect((await agent.request(`GET session/info/${ID}`)).json).toMatchObject([{ Node: 'api-1' }]);
    expect((await agent.request('GET health/service/api')).index).toBe(index);
    const changed = agent.request(`GET health/service/api?passing&index=${index}`);
    status = 500;
    expect((await changed).json).toEqual([]);
    expect((await agent.request(`GET session/info/${ID}`)).json).toEqual([]);
  });

  it('loads definition files, and runs only their scripts, and only if enabled', async () => {
    const marker = path.join(cluster.directory, 'marker');
    const args = [process.execPath, '-e', 'console.log("low on disk"); process.exit(1)'];
    const directory = directoryWith('consul.d', {
      'db.hcl': `service {\n  name = "db"\n  check {\n    id = "disk"\n    args = ${JSON.stringify(args)}\n    interval = "1h"\n  }\n}`,
      'cache.json': '{"services": [{"name": "cache", "port": 6379}]}',
    });
    const agent = await prepare('db-1', '--config-dir', directory);
    expect(await agent.boot().ended()).toMatchObject({
      code: 2,
      errors: expect.stringMatching(/db\.hcl.*--enable-local-script-checks/),
    });
    await agent.start('--enable-local-script-checks');
    expect(await untilCheck(agent, 'disk', 'warning')).toMatchObject({ Type: 'script', Output: 'low on disk\n' });

    const touch = { Name: 'remote', Args: ['touch', marker], Interval: '1s' };
    expect((await agent.request('PUT agent/check/register', touch)).text).toContain('Scripts are disabled');
    await agent.request('PUT agent/check/register', { Name: 'remote', LocalScript: true, Interval: '1s' });
    await untilCheck(agent, 'remote', 'critical', "not in the agent's definition files");
    expect(existsSync(marker)).toBe(false);

    const services = async () => Object.keys((await agent.request('GET agent/services')).json).join();
    await agent.request('PUT agent/service/register', { Name: 'own' });
    writeFileSync(path.join(directory, 'cache.json'), '{');
    agent.signal('SIGHUP');
    await until('the reload fails', () => agent.output.includes('failed to reload'));
    expect(await services()).toBe('cache,db,own');
    rmSync(path.join(directory, 'cache.json'));
    agent.signal('SIGHUP');
    await until('the service of the removed file is gone', async () => (await services()) === 'db,own');
  });

  it('moves blocking queries, writes and DNS to another member that it has learned of', async () => {
    const first = cluster.member('n1').client;
    const agent = await startAgent('app-1', '--endpoints', first);
    await agent.request('PUT agent/service/register', { Name: 'app', Check: { TCP: first, Interval: '1s' } });
    await untilCheck(agent, 'service:app', 'passing');
    const serving = async (): Promise<string> => (await agent.request('GET agent/self')).json.Stats.quorate.member;
    for (const signal of ['SIGSTOP', 'SIGKILL'] as const) {
      await agent.request('PUT kv/watched', 'before');
      const { index } = await agent.request('GET kv/watched');
      const blocked = agent.request(`GET kv/watched?raw&index=${index}`);
      const member = await serving();
      await cluster.signal(member, signal);
      await until('it uses another member', async () => (await serving()) !== member);
      await until('a write succeeds', async () => (await agent.request('PUT kv/watched', signal)).status === 200);
      expect((await blocked).text).toBe(signal);
      expect(await agent.resolver.resolve4('app-1.node.consul')).toEqual(['127.0.0.1']);
      if (signal === 'SIGSTOP') await cluster.signal(member, 'SIGCONT');
    }
  });
});

describe('with a short lease', () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1, limits: { agentLeaseMs: 2_500 } });
  });
  afterAll(() => cluster.stop());

  it("fails a lost host's services and ends its sessions, until it returns", async () => {
    const direct = (line: string, body?: object) => consulRequest(cluster.member('n1').client, line, body);
    const agent = await startAgent('web-1');
    await agent.request('PUT agent/service/register', { Name: 'web' });
    const { ID } = (await agent.request('PUT session/create')).json;
    await agent.request(`PUT kv/leader?acquire=${ID}`);

    agent.signal('SIGSTOP');
    await until('the service is critical', async () => (await direct('GET health/service/web?passing')).text === '[]');
    expect((await direct('GET health/node/web-1')).json).toMatchObject([{ CheckID: 'serfHealth', Status: 'critical' }]);
    expect((await direct('GET kv/leader')).json[0].Session).toBeUndefined();
    expect((await direct('GET agent/members')).json).toContainEqual(
      expect.objectContaining({ Name: 'web-1', Status: 4 }),
    );
    expect((await direct('PUT session/create', { Node: 'web-1' })).text).toContain('critical');

    agent.signal('SIGCONT');
    expect((await agent.request('PUT session/create')).status).toBe(200);
    expect((await direct('GET health/service/web?passing')).json).toHaveLength(1);
  });

  it("keeps a service's instances in use if most of their hosts are lost at once", async () => {
    const member = cluster.member('n1').client;
    const { registry } = cluster.client();
    await registry.putService('default', 'strict', { guard: { off: true } });
    const Key = 'k'.repeat(32);
    const join = (node: string) =>
      consulRequest(member, `PUT internal/agent/join/${node}`, { Key, Address: '127.0.0.1' });
    for (const node of ['h1', 'h2', 'h3']) {
      await join(node);
      for (const Service of ['shop', 'strict'])
        await consulRequest(member, 'PUT catalog/register', { Node: node, SkipNodeUpdate: true, Service: { Service } });
    }
    const passing = async (name: string) => (await consulRequest(member, `GET health/service/${name}?passing`)).json;
    const health = async () => (await registry.listInstances('default', 'shop')).map((each) => each.health).join();
    await until('all are suspect', async () => (await health()) === 'SUSPECT,SUSPECT,SUSPECT');
    expect(await passing('shop')).toHaveLength(3);
    expect(await passing('strict')).toEqual([]);

    await registry.putService('default', 'shop', { guard: { off: true } });
    await until('the holds end', async () => (await health()) === 'FAILING,FAILING,FAILING');
    await join('h1');
    expect(await health()).toBe('PASSING,FAILING,FAILING');
  });
});

describe('with TLS and authentication', () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1, tls: { clients: 'optional' } });
  });
  afterAll(() => cluster.stop());

  it("needs a grant for its node, and forwards only the caller's identity", async () => {
    const { auth } = cluster.client();
    const certificates = path.join(cluster.directory, 'certs');
    const { cert, key } = await new CertificateFolder(certificates).addClient('host');
    const grants = ['node write web-*', 'service register default/web', 'key readwrite *'];
    await auth.addRole('host', grants);
    await auth.addUser('host', { roles: ['host'] });
    await auth.addRole('app', ['service register default/web', 'key readwrite app/*']);
    await auth.addUser('app', { roles: ['app'] });
    await auth.grant('dns', 'service read default/web');
    const app = { 'x-consul-token': (await auth.createToken('t', { user: 'app' })).secret };
    const tokenFile = path.join(cluster.directory, 'token');
    writeFileSync(tokenFile, (await auth.createToken('t', { user: 'host', grants })).secret, { mode: 0o600 });
    await auth.enable('root', 'a long password');
    const tls = ['--settings', cluster.settingsPath];

    expect(await (await prepare('db-1', ...tls, '--token-file', tokenFile)).boot().ended()).toMatchObject({
      code: 6,
      errors: expect.stringContaining('"node write db-1"'),
    });
    const check = { id: 'up', tcp: cluster.member('n1').client, interval: '1s' };
    const files = directoryWith('consul.d', { 'web.json': JSON.stringify({ service: { name: 'web' }, check }) });
    const agents = await Promise.all([
      startAgent('web-1', ...tls, '--token-file', tokenFile, '--config-dir', files),
      startAgent('web-2', ...tls, '--cert', cert, '--key', key),
    ]);
    for (const agent of agents) {
      for (const headers of [{}, { authorization: '' }, { token: '' }, app] as Record<string, string>[])
        expect((await agent.request('PUT kv/other?token=', 'x', headers)).status).toBe(403);
      expect((await agent.request('PUT kv/app/a', 'x', app)).text).toBe('true');
      expect((await agent.request('PUT internal/agent/join/web-3', {}, app)).status).toBe(403);
    }
    const [first, second] = agents;
    await untilCheck(first, 'up', 'passing', '', app);
    expect(await second.resolver.resolve4('web.service.consul')).toEqual(['127.0.0.1']);
    const foreign = { Node: 'web-1', ServiceID: 'web' };
    expect((await second.request('PUT catalog/deregister', foreign, app)).status).toBe(403);
    expect((await first.request('PUT catalog/deregister', foreign, app)).status).toBe(200);
    expect(first.output).not.toContain(readFileSync(tokenFile, 'utf8'));
  });
});
