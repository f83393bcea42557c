/** How a member runs the checks that Consul agents register. */

import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../src/probes/clock.js';
import { until } from '../../support/until.js';
import { Users } from '../../support/users.js';
import { ConsulApi } from './consul-api.js';
import { runChecks } from './run-checks.js';

let consul: ConsulApi;
let checks: { stop(): void };
/** Offset added to the clock. */
let aheadMs = 0;
let reply = 200;
let server: Server;
let port: number;

beforeEach(async () => {
  consul = await ConsulApi.start();
  const { replica } = consul.api;
  aheadMs = 0;
  const clock = { ...systemClock, wallMs: () => Date.now() + aheadMs };
  checks = runChecks(replica, { clock });
  server = createServer((request, response) => {
    response.statusCode = request.headers['x-test'] === 'no' ? 500 : reply;
    response.end('all well');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  port = (server.address() as AddressInfo).port;
});
afterEach(async () => {
  checks.stop();
  server.closeAllConnections();
  server.close();
  await consul.stop();
});

const checkOf = async (service: string) => (await consul.get(`health/checks/${service}`)).json[0];
const becomes = (service: string, status: string) =>
  until(`${service} is ${status}`, async () => (await checkOf(service))?.Status === status);
const add = (Name: string, Check: object) => consul.put('agent/service/register', { Name, Port: port, Check });

describe('an HTTP check', () => {
  it('passes, warns or fails according to the response status', async () => {
    reply = 200;
    await add('web', { HTTP: `http://127.0.0.1:${port}/health`, Interval: '1s' });
    await becomes('web', 'passing');
    expect((await checkOf('web')).Output).toBe(`HTTP GET http://127.0.0.1:${port}/health: 200 OK Output: all well`);
    reply = 429;
    await becomes('web', 'warning');
    expect((await consul.get('health/service/web?passing')).json).toEqual([]);
    reply = 503;
    await becomes('web', 'critical');
    reply = 200;
    await becomes('web', 'passing');
  });

  it('does not store the result of a definition that was replaced before the write', async () => {
    const { replica } = consul.api;
    const define = (path: string) => add('web', { HTTP: `http://127.0.0.1:${port}${path}`, Interval: '1s' });
    reply = 200;
    await define('/old');
    await becomes('web', 'passing');
    const { submit } = replica;
    const late = await new Promise<Parameters<typeof submit>>((resolve) => {
      replica.submit = (...write) => {
        replica.submit = submit;
        resolve(write);
        return { cancel() {} };
      };
      reply = 500;
    });
    checks.stop();
    await define('/new');
    const [command, requestId, deadlineMs, done, ...rest] = late;
    const outcome = await new Promise<Parameters<typeof done>>((resolve) =>
      replica.submit(command, requestId, deadlineMs, (...result) => resolve(result), ...rest),
    );
    // The conflict makes the writer plan again, from the new record.
    done(...outcome);
    await until('no write is left', () => replica.waiting === 0);
    expect((await checkOf('web')).Status).toBe('passing');
  });

  it('sends the configured headers, and is critical for an invalid URL', async () => {
    reply = 200;
    await add('strict', { HTTP: `http://127.0.0.1:${port}/`, Header: { 'X-Test': ['no'] }, Interval: '1s' });
    await until('the check has run', async () => (await checkOf('strict')).Output !== '');
    expect((await checkOf('strict')).Output).toContain('500');
    await add('broken', { HTTP: 'no url', Interval: '1s' });
    await until('the check has run', async () => (await checkOf('broken')).Output !== '');
    expect((await checkOf('broken')).Status).toBe('critical');
  });
});

describe('other checks', () => {
  it('probe a TCP port or alias another service', async () => {
    await add('tcp', { TCP: `127.0.0.1:${port}`, Interval: '1s' });
    await becomes('tcp', 'passing');
    await add('alias', { AliasService: 'tcp' });
    await becomes('alias', 'passing');
    server.close();
    server.closeAllConnections();
    await becomes('tcp', 'critical');
    await becomes('alias', 'critical');
  });

  it('with a TTL turn critical when they are not renewed', async () => {
    await add('told', { TTL: '10s' });
    await consul.put('agent/check/pass/service:told?note=fine');
    consul.api.replica.advance(9_000);
    await consul.put('agent/check/pass/service:told?note=fine');
    consul.api.replica.advance(9_000);
    expect((await checkOf('told')).Status).toBe('passing');
    consul.api.replica.advance(1_000);
    await becomes('told', 'critical');
    expect((await checkOf('told')).Output).toBe('TTL expired (last output before timeout follows): fine');
    await consul.put('agent/check/pass/service:told?note=again');
    expect(await checkOf('told')).toMatchObject({ Status: 'passing', Output: 'again' });
  });

  it('whose TTL expired before the member started checking turn critical', async () => {
    checks.stop();
    await add('told', { TTL: '10s', Status: 'passing' });
    consul.api.replica.advance(10_000);
    const { replica } = consul.api;
    checks = runChecks(replica);
    await becomes('told', 'critical');
  });
});

it('deregister a service and its checks after it has been critical too long', async () => {
  await add('web', { TTL: '10s', DeregisterCriticalServiceAfter: '1m' });
  aheadMs = 61_000;
  // The next deadline is computed when the check is written.
  await consul.put('agent/check/fail/service:web?note=still');
  await consul.put('agent/service/register', {
    Name: 'web',
    Port: port,
    Check: { TTL: '11s', DeregisterCriticalServiceAfter: '1m' },
  });
  await until('it is gone', async () => (await consul.get('agent/services')).json.web === undefined);
  expect((await consul.put('agent/check/pass/service:web')).status).toBe(404);
});

it('checks keep running with authentication enabled, and an alias then copies no output', async () => {
  const users = new Users(consul.api.replica).enable();
  consul = consul.withHeaders({ 'x-consul-token': users.with('service register default').secret });
  await add('db', { TTL: '10s', Status: 'passing' });
  consul.api.replica.advance(10_001);
  await becomes('db', 'critical');
  await add('web', { AliasService: 'db', Status: 'passing' });
  await becomes('web', 'critical');
  expect((await checkOf('web')).Output).toBe('Aliased check failing.');
});
