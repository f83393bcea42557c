/** A new cluster that listens beyond loopback starts with authentication enabled. The requests come from loopback. */
import { Resolver } from 'node:dns/promises';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { type Api, ApiClient } from '../server/api-client.js';
import { allRows } from '../server/auth/table/all-rows.js';
import { TestCluster, type TestClusterOptions } from '../support/cluster.js';
import { quorate, start } from '../support/command.js';
import { freePorts } from '../support/ports.js';
import { until } from '../support/until.js';

const everywhere = { flags: ['--listen', '0.0.0.0'] };
const tls = ['--cacert', 'certs/ca.crt'];
const asRoot = [...tls, '--user', 'root', '--password-file', 'certs/root.password'];

let cluster: TestCluster;
afterEach(() => cluster.stop());

const file = (name: string) => path.join(cluster.directory, name);
const statusOf = (name: string, at: string) =>
  fetch(`http://${cluster.member(name).client}${at}`).then(
    ({ status }) => status,
    () => undefined,
  );
const ready = (name: string) => until(`${name} is ready`, async () => (await statusOf(name, '/readyz')) === 200);
const isOpen = async (name: string) => (await statusOf(name, '/v1/kv/absent')) === 404;

async function prepare(options: TestClusterOptions): Promise<void> {
  cluster = await TestCluster.prepare({ tls: true, ...options });
}

async function bootAll(): Promise<void> {
  for (const { name } of cluster.members) cluster.boot(name, everywhere);
  for (const { name } of cluster.members) await ready(name);
}

async function succeeds(...line: string[]): Promise<void> {
  expect(await quorate(cluster, ...line)).toMatchObject({ code: 0 });
}

/** A member without data describes itself to anyone, so that one can find out why its cluster does not form. */
const aboutItself =
  /status|metrics|v1\/cluster$|ListMembers|member\/?list|alarm|AnonymousCallers|agent\/(self|members)|\/operator\//i;
/** These affect at most the member's connections. */
const withoutEffect = /\/(Report|Acknowledge|wake|Rebalance|defragment|downgrade|console\/namespaces?)$/i;

it('serves no anonymous request, in any protocol, whether it arrives before or after root exists', async () => {
  await prepare({ dns: true, nacos: true, xds: true, settings: 'apollo: { enabled: true }' });
  cluster.boot('n1', everywhere);
  await until('n1 listens', () => statusOf('n1', '/livez'));
  const { client, nacos = '', xds, dns = '' } = cluster.member('n1');
  const port = Number(client.split(':')[1]);
  const api = { client: new ApiClient(port), server: { port } } as Api;
  const world = { api, nacos, xds, session: '00000000-0000-0000-0000-000000000001' };
  const served = async () => {
    const outcomes = allRows
      .filter(({ needs }) => needs !== 'nothing')
      .map(async (row) => {
        const exchange = row.send(world, undefined);
        const outcome = await until(`${row.route} responds`, () => exchange.outcome).finally(exchange.cancel);
        return outcome === 'ok' || row.fails?.test(outcome) ? row.route : [];
      });
    return (await Promise.all(outcomes)).flat();
  };
  const resolver = new Resolver({ tries: 1, timeout: 30_000 });
  resolver.setServers([dns]);
  const resolve = () => resolver.resolve4('web.service.quorate').catch(({ code }) => code);
  try {
    expect(await statusOf('n1', '/readyz')).toBe(503);
    expect(await resolve()).toBe('ESERVFAIL');
    const early = served();
    for (const name of ['n2', 'n3']) cluster.boot(name, everywhere);
    expect((await early).filter((route) => !aboutItself.test(route) && !withoutEffect.test(route))).toEqual([]);
    await ready('n1');
    expect(await served()).toEqual([]);
  } finally {
    api.client.close();
  }
  await succeeds('kv', 'put', 'a', '1', ...asRoot);

  // Nobody needs the hash again: not a member that is rebuilt, and not one that joins.
  await rm(file('certs/root.hash'));
  await succeeds('auth', 'disable', '--yes', ...asRoot);
  await cluster.kill('n3');
  await cluster.removeData('n3');
  cluster.boot('n3', everywhere);
  await cluster.prepareJoiner('n4');
  cluster.boot('n4', everywhere);
  for (const name of ['n3', 'n4']) {
    await ready(name);
    expect(await isOpen(name)).toBe(true);
  }
});

it('stops without the hash, starts as advised, and never undoes "auth disable"', async () => {
  await prepare({ members: 1 });
  const stops = async (problem: string) => {
    cluster.boot('n1', everywhere);
    expect(await cluster.exitCode('n1')).toBe(ExitCode.SETTINGS);
    expect(cluster.output('n1')).toMatch(new RegExp(`root\\.hash ${problem}.*quorate certs password.*auth: off`));
  };
  await rename(file('certs/root.password'), file('certs/root.hash'));
  await stops('holds no password hash');
  await rm(file('certs/root.hash'));
  await stops('does not exist');
  await succeeds('certs', 'password');
  await bootAll();
  expect(await isOpen('n1')).toBe(false);

  await succeeds('auth', 'disable', '--yes', ...asRoot);
  await cluster.signal('n1', 'SIGTERM');
  await bootAll();
  expect(await isOpen('n1')).toBe(true);
});

it('starts open with "auth: off", and stays open without it, also after a restore', async () => {
  await prepare({ members: 1, settings: 'auth: off' });
  await rm(file('certs/root.hash'));
  await bootAll();
  expect(await isOpen('n1')).toBe(true);
  await succeeds('backup', 'save', 'open.backup', ...tls);

  await cluster.signal('n1', 'SIGTERM');
  await writeFile(cluster.settingsPath, (await readFile(cluster.settingsPath, 'utf8')).replace('auth: off', ''));
  await bootAll();
  expect(await isOpen('n1')).toBe(true);

  await cluster.kill('n1');
  await cluster.removeData('n1');
  await succeeds('backup', 'restore', 'open.backup');
  await bootAll();
  expect(await isOpen('n1')).toBe(true);
});

it('takes the hash from the join file that bootstraps the cluster', async () => {
  await prepare({ members: 1 });
  const [peerPort] = await freePorts(1);
  const ports = ['--client-port', cluster.member('n1').client.split(':')[1] ?? '', '--peer-port', String(peerPort)];
  const invite = () => succeeds('invite', 'n1', '127.0.0.1', ...ports, '--bootstrap');
  const line = ['member', '--join-file', 'n1.join', ...everywhere.flags];
  await rm(file('certs/root.hash'));
  await invite();
  const { code, output, errors } = await quorate(cluster, ...line);
  expect(code).toBe(ExitCode.SETTINGS);
  expect(output + errors).toContain(`quorate invite n1 127.0.0.1 ${ports.join(' ')} --bootstrap`);

  await succeeds('certs', 'password');
  await invite();
  await rm(file('certs/root.hash'));
  const member = start(cluster, ...line);
  try {
    await ready('n1');
    expect(await isOpen('n1')).toBe(false);
    await succeeds('kv', 'put', 'a', '1', ...asRoot);
  } finally {
    member.signal('SIGKILL');
    await member.ended();
  }
});
