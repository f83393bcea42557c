/** The trial of changed health checks and the minimum of usable instances, through every interface of a real member. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { QuorateClient } from '../../src/client/index.js';
import { listen } from '../probes/targets.js';
import { TestCluster } from '../support/cluster.js';
import { freePorts } from '../support/ports.js';
import { runCli } from './run-cli.js';

let cluster: TestCluster;
let registry: QuorateClient['registry'];
beforeAll(async () => {
  cluster = await TestCluster.start({ members: 1 });
  ({ registry } = cluster.client());
});
afterAll(() => cluster?.stop());

const quorate = (line: string) => runCli(line, { endpoints: cluster.endpoints });

async function http(method: string, route: string, body?: object) {
  const response = await fetch(`http://${cluster.endpoints[0]}${route}`, {
    method,
    headers: { 'content-type': 'application/json' },
    body: body && JSON.stringify(body),
  });
  return { status: response.status, text: await response.text() };
}

/** Registers instances that serve /ready and never respond to /hang. Only i0 serves /rare. */
async function fleet(service: string, size: number, namespace = 'prod'): Promise<void> {
  for (let at = 0; at < size; at++) {
    const server = createServer(({ url }, response) => {
      if (url !== '/hang') response.writeHead(url === '/ready' || (url === '/rare' && at === 0) ? 200 : 404).end();
    });
    const instance = { namespace, service, id: `i${at}`, address: '127.0.0.1', port: await listen(server) };
    await registry.grant({ ...instance, version: at === 0 ? '2.0.0' : '1.0.0' }, { ttlMs: 600_000 });
  }
}

const settings = (service: string) => registry.getService('prod', service);

describe('a changed check', () => {
  it('is rejected if no instance passes it, unless it is forced', async () => {
    await fleet('typo', 4);
    const rejected = await quorate('service set prod/typo --check http/raedy --policy round_robin');
    expect(rejected.code).toBe(4);
    expect(rejected.errors).toMatch(/no usable instance: a trial failed on 4 of 4 .*\/raedy.*404.*--force/);
    const checks = [{ kind: 'http', path: '/raedy' }] as const;
    const route = '/api/v1/services/prod/typo/settings';
    expect((await http('PUT', route, { checks })).text).toContain('CHECK_TRIAL_FAILED');
    await expect(registry.putService('prod', 'typo', { checks })).rejects.toMatchObject({
      reason: 'CHECK_TRIAL_FAILED',
    });
    expect(await quorate('service set prod/typo --check http/ready --check http/raedy')).toMatchObject({ code: 4 });
    expect(await settings('typo')).toMatchObject({ version: 0, healths: { PASSING: 4 } });

    expect(await quorate('service set prod/typo --check http/rare')).toMatchObject({ code: 0 });
    expect(await quorate('service set prod/typo --check http/raedy --force')).toMatchObject({ code: 0 });
    expect(await quorate('service set prod/typo --check-interval 1h')).toMatchObject({ code: 0 });
    expect(await http('PUT', route, { checks: [{ kind: 'grpc' }], force: true })).toMatchObject({ status: 200 });
  });

  it.each([
    ['tcp', 'tcp check'],
    ['http', 'http check of /'],
    ['https', 'http check of /'],
    ['grpc', 'grpc check'],
    ['grpcs', 'grpc check'],
  ])('is named in the rejection of --check %s', async (kind, name) => {
    const [port = 0] = await freePorts(1);
    await registry.grant({ namespace: 'prod', service: kind, id: 'a', address: '127.0.0.1', port }, { ttlMs: 60_000 });
    const { errors } = await quorate(`service set prod/${kind} --check ${kind}`);
    expect(errors).toContain(`(a, ${name} on port ${port}: `);
    expect(errors).not.toContain('undefined');
  });

  it('is rejected if it times out, or has no result before the deadline', async () => {
    await fleet('slow', 2);
    const timedOut = await quorate('service set prod/slow --check http/hang --check-timeout 100ms');
    expect(timedOut).toMatchObject({ code: 4, errors: expect.stringContaining('timed out after 100 ms') });
    const undecided = await quorate('service set prod/slow --check http/hang --check-timeout 1m --timeout 3s');
    expect(undecided).toMatchObject({ code: 4, errors: expect.stringContaining('no result in time on 2 of 2') });
  });

  it('is tried on more instances than are probed at once', async () => {
    await fleet('large', 40);
    expect((await quorate('service set prod/large --check http/raedy')).errors).toContain('failed on 40 of 40');
    expect(await quorate('service set prod/large --check http/ready --min-usable 40')).toMatchObject({ code: 0 });
  });

  it('must pass on the minimum of usable instances', async () => {
    await fleet('few', 3);
    await registry.putService('prod', 'few', { minUsable: 2 });
    expect((await quorate('service set prod/few --check http/rare')).errors).toContain('1 of the 2 usable instances');
  });

  it('must pass on a local instance, whatever the remote ones', async () => {
    await fleet('shared', 1);
    const remote = { namespace: 'prod', service: 'shared', id: 'eu.a', address: '127.0.0.1', port: 1 };
    await registry.grant({ ...remote, origin: { kind: 'region', name: 'eu' } }, { ttlMs: 60_000 });
    expect(await quorate('service set prod/shared --check http/raedy')).toMatchObject({ code: 4 });
  });

  it('is accepted if it takes no service away', async () => {
    expect(await quorate('service set prod/empty --check http/raedy')).toMatchObject({ code: 0 });
    await fleet('drained', 1);
    await quorate('service status prod/drained/i0 DOWN');
    expect(await quorate('service set prod/drained --check http/raedy')).toMatchObject({ code: 0 });
    await fleet('copied', 1);
    const copy = { namespace: 'prod', service: 'copied', id: 'own', address: '127.0.0.1' };
    await registry.grant({ ...copy, port: await listen(createServer()), checks: [{ kind: 'tcp' }] }, { ttlMs: 60_000 });
    await quorate('service wait prod/copied/own');
    expect(await quorate('service set prod/copied --check http/raedy')).toMatchObject({ code: 0 });
  });

  it('stops a plan and an apply before they change anything', async () => {
    await fleet('web', 2, 'git');
    const directory = mkdtempSync(path.join(tmpdir(), 'quorate-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const manifest = (web: object) =>
      writeFileSync(
        path.join(directory, 'quorate.yaml'),
        JSON.stringify({ name: 'shop', services: { 'git/api': { policy: 'round_robin' }, 'git/web': web } }),
      );
    manifest({ minUsable: 1, checks: [{ kind: 'http', path: '/raedy' }] });
    for (const command of ['plan', 'apply'])
      expect(await quorate(`${command} ${directory}`)).toMatchObject({
        code: 4,
        errors: expect.stringMatching(/quorate\.yaml:1: .*CHECK_TRIAL_FAILED/),
      });
    expect(await registry.getService('git', 'api')).toMatchObject({ version: 0 });
    expect(await quorate(`apply ${directory} --force`)).toMatchObject({ code: 0 });
    expect(await registry.getService('git', 'web')).toMatchObject({ minUsable: 1, checks: [{ path: '/raedy' }] });
    const described = path.join(directory, 'described');
    await quorate(`describe ${described} --namespace git`);
    expect(readFileSync(path.join(described, 'quorate.yaml'), 'utf8')).toContain('minUsable: 1');
    rmSync(described, { recursive: true });
    manifest({});
    expect(await quorate(`apply ${directory}`)).toMatchObject({ code: 0 });
    expect(await registry.getService('git', 'web')).not.toHaveProperty('minUsable');
  });
});

describe('taking instances out of service', () => {
  it.each(['drain prod/NAME/ID', 'status prod/NAME/ID DOWN', 'deregister prod/NAME/ID'])(
    '%s warns about the last usable instance',
    async (line) => {
      const [name = ''] = line.split(' ');
      await fleet(name, 2);
      const takeOut = (id: string) => quorate(`service ${line.replace('NAME', name).replace('ID', id)}`);
      expect(await takeOut('i0')).toMatchObject({ code: 0, errors: '' });
      expect(await takeOut('i1')).toMatchObject({
        code: 0,
        errors: expect.stringContaining(`warning: i1 is the last usable instance of prod/${name}`),
      });
    },
  );

  it('keeps the minimum under concurrent drains', async () => {
    await fleet('race', 4);
    expect((await quorate('service set prod/race --min-usable 3')).output).toMatch(/min\. usable +3 instances/);
    const drains = await Promise.all([0, 1, 2, 3].map((at) => quorate(`service drain prod/race/i${at}`)));
    expect(drains.map(({ code }) => code).sort()).toEqual([0, 4, 4, 4]);
    expect((await settings('race')).statuses).toEqual({ UP: 3, DRAINING: 1 });
  });

  it('keeps the minimum in every protocol, unless it is forced or the instance itself leaves', async () => {
    await registry.putService('default', 'kept', { minUsable: 5 });
    await fleet('kept', 3, 'default');
    const instance = '/api/v1/services/default/kept/instances/i0';
    await http('PUT', '/v1/agent/service/register', { Name: 'kept', ID: 'consul', Address: '127.0.0.1', Port: 9 });
    const attempts = [
      await http('PUT', `${instance}/status`, { status: 'DOWN' }),
      await http('POST', `${instance}/drain`, {}),
      await http('PUT', '/eureka/apps/KEPT/i0/status?value=OUT_OF_SERVICE'),
      await http('PUT', '/v1/agent/service/maintenance/consul?enable=true'),
    ];
    for (const { status, text } of attempts)
      expect([status >= 400, text]).toEqual([true, expect.stringContaining('its minimum is 5')]);
    const name = { namespace: 'default', service: 'kept' };
    await expect(registry.drain({ ...name, id: 'i0' })).rejects.toMatchObject({ reason: 'BELOW_MIN_USABLE' });
    expect((await registry.getService('default', 'kept')).statuses).toEqual({ UP: 4 });

    const own = await registry.register({ ...name, id: 'own', address: '127.0.0.1', port: 10 });
    await own.drain();
    expect(await http('POST', `${instance}/drain`, { force: true })).toMatchObject({ status: 200 });
    expect(await quorate('service drain default/kept/i1 --force')).toMatchObject({ code: 0 });
    expect(await quorate('service status default/kept/i2 DOWN --force')).toMatchObject({ code: 0 });
    expect((await registry.getService('default', 'kept')).statuses).toEqual({ UP: 1, DRAINING: 3, DOWN: 1 });
  });
});

it('the CLI and the HTTP API show the shares that a load balancer gets, and why an instance has none', async () => {
  await fleet('split', 4);
  await quorate('service set prod/split --split 2.0.0=0%');
  await quorate('service weight prod/split/i1 300');
  await quorate('service status prod/split/i3 DOWN --reason repair');
  const route = '/api/v1/services/prod/split';
  expect(JSON.parse((await http('GET', `${route}?balanced`)).text).instances).toMatchObject([
    { id: 'i1', share: 0.75 },
    { id: 'i2', share: 0.25 },
  ]);
  expect(JSON.parse((await http('GET', `${route}/instances`)).text)).toMatchObject({
    summary: { called: 2 },
    instances: [
      { state: 'usable', called: false, share: 0, excludedBy: 'split' },
      { called: true, share: 0.75 },
      { called: true, share: 0.25 },
      { called: false, share: 0 },
    ],
  });
  const { output } = await quorate('service instances prod/split');
  expect(output).toMatch(
    /\ni0 .* 0% +the traffic split .*\ni1 .* 75% +weight set by tester \(its own is 100\)\ni2 .* 25% +-\ni3 .* 0% +repair \(set by tester\)/,
  );
  expect((await quorate('service instances prod/split --version 2.0.0')).output).toMatch(/\ni0 .* 0% /);
});

it('status and doctor wait for a slow member as long as --timeout says', async () => {
  process.kill(cluster.pid('n1'), 'SIGSTOP');
  const patient = Promise.all([quorate('status --timeout 1m'), quorate('doctor --timeout 1m')]);
  const hasty = await quorate('status').finally(() => process.kill(cluster.pid('n1'), 'SIGCONT'));
  expect(hasty.code).toBe(5);
  const [status, doctor] = await patient;
  expect(status.code).toBe(0);
  expect(doctor.output).toMatch(/ok +disk +n1/);
});
