import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { networkInterfaces } from 'node:os';
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import { packageFile } from '../../../src/base/package.js';
import { consulRequest, TestAgent } from '../../support/agent.js';
import { TestCluster } from '../../support/cluster.js';
import { RunningCommand, start } from '../../support/command.js';
import { canCreateHosts } from '../../support/hosts.js';
import { freePort } from '../../support/ports.js';
import { RemoteHosts, remoteMember } from '../../support/remote-hosts.js';
import { until } from '../../support/until.js';

const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'));

describe.skipIf(!hasIpv6)('on an IPv6 host', () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1, host: '::1', settings: "http: { hosts: ['fd77:0::1'] }" });
  });
  afterAll(() => cluster.stop());

  async function prepare(node: string, ...flags: string[]): Promise<TestAgent> {
    const agent = await TestAgent.prepareOn('[::1]', cluster, '--node', node, ...flags);
    onTestFailed(() => console.error(agent.output));
    onTestFinished(async () => void (await agent.stop()));
    return agent;
  }

  it.each([
    ['found', []],
    ['plain', ['--address=::1']],
    ['bracketed', ['--address=[::1]']],
  ])('joins with a %s address', async (node, flags) => {
    const agent = await (await prepare(node, ...flags)).start();
    expect((await agent.request(`GET catalog/node/${node}`)).json.Node).toMatchObject({
      Address: '::1',
      TaggedAddresses: { lan_ipv6: '::1', wan_ipv6: '::1' },
    });
    expect(agent.output).not.toMatch(/warn/i);
  });

  it('runs checks, and serves DNS', async () => {
    const port = await freePort();
    const target = createServer((_request, response) => response.end());
    const echo = createSocket('udp6').on('message', (data, from) => echo.send(data, from.port, from.address));
    await Promise.all([once(target.listen(port, '::1'), 'listening'), once(echo.bind(port, '::1'), 'listening')]);
    onTestFinished(() => void target.close().closeAllConnections());
    onTestFinished(() => void echo.close());
    const agent = await (await prepare('web-1', '--address', '::1')).start();
    const at = `[::1]:${port}`;
    const Checks = [{ HTTP: `http://${at}/` }, { TCP: at }, { UDP: at }, { TCP: `localhost:${port}` }];
    const service = { Name: 'web', Port: port, Checks: Checks.map((check) => ({ ...check, Interval: '1s' })) };
    expect((await agent.request('PUT agent/service/register', service)).status).toBe(200);
    await until('all checks pass', async () => (await agent.request('GET health/service/web?passing')).json.length > 0);
    expect(await agent.resolver.resolve6('web.service.consul')).toEqual(['::1']);
    expect(await agent.resolver.resolve6('web-1.node.consul')).toEqual(['::1']);
    expect(await agent.resolver.resolveSrv('web.service.consul')).toMatchObject([{ name: 'web-1.node.dc1.consul' }]);
    expect(await agent.resolver.resolvePtr(`1${'.0'.repeat(31)}.ip6.arpa`)).toEqual(['web.service.dc1.consul']);
  });

  it.each([
    ['--address=::', 'that other hosts can connect to'],
    ['--address=fe80::1%eth0', 'that other hosts can connect to'],
    ['--endpoints=fd77::1:7101', 'in brackets, as in [fd77::1]:7101'],
    ['--dns=fd77::1:8600', 'in brackets, as in [fd77::1]:8600'],
  ])('rejects %s', async (flag, message) => {
    const result = await (await prepare('rejected', flag)).boot().ended();
    expect(result).toMatchObject({ code: 2, errors: expect.stringContaining(message) });
  });

  it.each(['0.0.0.0', '[::]'])('warns if DNS listens on %s', async (host) => {
    const agent = await (await prepare('wildcard', '--dns', `${host}:${await freePort()}`)).start();
    expect(agent.output).toMatch(/DNS listens on a wildcard address.*set --dns to the address that clients use/);
  });

  it.each(['0.0.0.0', '[::]'])('the CLI replaces %s, and doctor reports it from other clients', async (host) => {
    const name = { namespace: 'prod', service: `web${host.length}` };
    const [service, { registry }] = [`prod/${name.service}`, cluster.pinned('n1')];
    const registered = await start(cluster, 'service', 'register', service, `${host}:80`, '--detach', '--yes').ended();
    expect(registered.code).toBe(0);
    const [id, address] = host === '0.0.0.0' ? ['127.0.0.1-80', '127.0.0.1'] : ['1-80', '::1'];
    expect(await registry.listInstances('prod', name.service)).toMatchObject([{ id, address }]);
    const registration = await registry.register({ ...name, id: 'own', address: host, port: 81 });
    expect(registration.instance.address).toBe(address);
    await registration.update({ address: host });
    await registry.grant({ ...name, id: 'copy', address: host, port: 80 });
    const { output } = await start(cluster, 'doctor').ended();
    expect(output.replace(/\s+/g, ' ')).toContain(`1 instance of ${service} has a wildcard address`);
  });

  it.skipIf(!canCreateHosts)("the agent and run find an IPv6-only host's address for a dual-stack name", async () => {
    const member = cluster.member('n1').client;
    const hosts = await RemoteHosts.start(member);
    onTestFinished(() => hosts.remove());
    const [launcher = '', ...words] = hosts.add('10.77.0.2', 'fd77::2');
    const endpoints = `${remoteMember.name}:${remoteMember.port}`;
    const env = { ...process.env, CACHE_DIRECTORY: cluster.directory, QUORATE_ENDPOINTS: endpoints };
    const cli = [...words, process.execPath, packageFile('dist/bin/quorate.cjs')];
    const server = [process.execPath, '-e', "require('node:net').createServer().listen(process.env.PORT, '::')"];
    const running = [
      ['agent', '--node', 'only-6'],
      ['run', '--service', 'prod/only-6', '--port', '80', '--', ...server],
      ['run', '--service', 'prod/only-6', '--port', '81', '--address', '::', '--', ...server],
    ].map((line) => new RunningCommand(spawn(launcher, [...cli, ...line], { env })));
    onTestFinished(async () => {
      for (const each of running) each.signal('SIGTERM');
      await Promise.all(running.map((each) => each.ended()));
    });
    const { registry } = cluster.pinned('n1');
    const node = async () => (await consulRequest(member, 'GET catalog/node/only-6')).json?.Node;
    await until('all have registered', async () => {
      expect(running.map(({ errors }) => errors).join()).not.toContain('no route');
      return (await registry.listInstances('prod', 'only-6')).length === 2 && Boolean(await node());
    });
    expect(await node()).toMatchObject({ Address: 'fd77::2' });
    expect(await registry.listInstances('prod', 'only-6')).toMatchObject([
      { id: 'fd77-2-80', address: 'fd77::2' },
      { id: 'fd77-2-81', address: 'fd77::2' },
    ]);
  });

  it('lets http.hosts allow the pages of an IPv6 address', async () => {
    const statusFrom = async (origin: string) =>
      (await fetch(`http://${cluster.member('n1').client}/v1/status/leader`, { headers: { origin } })).status;
    expect([await statusFrom('http://[fd77::1]:8080'), await statusFrom('http://[fd77::2]:8080')]).toEqual([200, 403]);
  });
});
