/** No check definition and no reply of a checked service makes a member throw. */
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { systemClock } from '../../../src/probes/clock.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';
import { ConsulApi } from './consul-api.js';
import { runChecks } from './run-checks.js';

const redirect = (location: string) => `HTTP/1.1 302 Found\r\nLocation: ${location}\r\nContent-Length: 0\r\n\r\n`;
/** Raw HTTP responses by request path. */
const replies: Readonly<Record<string, string>> = {
  '/ok': 'HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n',
  '/no-host': redirect('https://:8443/login'),
  '/other-scheme': redirect('ftp://127.0.0.1/'),
  '/bad-escape': redirect('http://%zz:%zz@127.0.0.1:1/'),
  '/loop': redirect('/loop'),
  '/endless-redirect': 'HTTP/1.1 302 Found\r\nLocation: /ok\r\nContent-Length: 1000\r\n\r\n',
  '/upgrade': 'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n',
  '/bad-header': 'HTTP/1.1 200 OK\r\nBad Name: \x01\r\n\r\n',
  '/huge-header': `HTTP/1.1 200 OK\r\nA: ${'x'.repeat(100_000)}\r\n\r\n`,
};

let consul: ConsulApi;
let checks: { stop(): void };
let server: Server;
let address: string;
let requests: string[];
const sockets = new Set<Socket>();
const clock = { ...systemClock };

beforeEach(async () => {
  consul = await ConsulApi.start();
  const { replica } = consul.api;
  checks = runChecks(replica, { clock });
  requests = [];
  server = createServer((socket) => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket)).on('error', () => {});
    socket.once('data', (request) => {
      requests.push(request.toString());
      socket.write(replies[request.toString().split(' ')[1] ?? ''] ?? 'this is not HTTP or HTTP/2\r\n\r\n');
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterEach(async () => {
  vi.restoreAllMocks();
  checks.stop();
  for (const socket of sockets) socket.destroy();
  server.close();
  await consul.stop();
  expect(consul.api.replica.caught).toEqual([]);
});

/** Registers a check that is not probed again and does not time out, and returns its first result. */
async function resultOf(check: object, Status = 'passing'): Promise<{ Status: string; Output: string }> {
  const Name = `s${consul.api.replica.machine.revision}`;
  const Check = { Status, Interval: '720h', Timeout: '720h', ...check };
  expect((await consul.put('agent/service/register', { Name, Check })).status).toBe(200);
  return until(`${JSON.stringify(check)} has a result`, async () => {
    const [found] = (await consul.get(`health/checks/${Name}`)).json;
    return found.Output !== '' && found;
  });
}

const critical = (output: string) => ({ Status: 'critical', Output: expect.stringContaining(output) });

it.each([
  ['/no-host', 'redirected to an invalid URL: https://:8443/login'],
  ['/other-scheme', 'ftp:'],
  ['/bad-escape', 'URI malformed'],
  ['/loop', 'stopped after 10 redirects'],
  ['/upgrade', 'without an HTTP response'],
  ['/bad-header', 'Parse Error'],
  ['/huge-header', 'too large'],
  ['/garbage', 'Parse Error'],
])('an HTTP check is critical after the reply %s', async (path, output) => {
  expect(await resultOf({ HTTP: `http://${address}${path}` })).toMatchObject(critical(output));
});

it('a check that cannot be run is critical', async () => {
  const HTTP = `http://${address}/ok`;
  const cases: readonly (readonly [object, string])[] = [
    [{ HTTP: 'http://[' }, 'Invalid URL'],
    [{ HTTP: 'file:///ok' }, 'file:'],
    [{ HTTP: `https://${address}/ok` }, 'SSL'],
    [{ HTTP, Method: 'G T' }, 'Method'],
    [{ HTTP, Header: { 'a b': ['c'] } }, 'Header name'],
    [{ HTTP, Header: { a: ['b\r\nc: d'] } }, 'Invalid character'],
    [{ TCP: '9900' }, 'invalid address'],
    [{ TCP: '127.0.0.1:70000' }, 'invalid address'],
    [{ GRPC: '[::1' }, 'invalid address'],
    [{ GRPC: `${address}/a b\n` }, 'gRPC check'],
    [{ GRPC: address, GRPCUseTLS: true }, 'gRPC check'],
    // The UDP port with the server's ephemeral number may be open, for example as a lock of freePort().
    [{ UDP: `127.0.0.1:${await freePort()}` }, 'connection refused'],
    [{ H2PING: address }, 'HTTP2 ping of'],
    [{ AliasService: 'none/%', Interval: null }, 'service none/% does not exist'],
  ];
  for (const [check, output] of cases) expect(await resultOf(check)).toMatchObject(critical(output));
});

it('an HTTP check sends a Host header, and ignores a negative timeout', async () => {
  const check = { HTTP: `http://${address}/ok`, Header: { Host: ['web.example'] }, Timeout: '-1s' };
  expect(await resultOf(check, 'critical')).toMatchObject({ Status: 'passing' });
  expect(requests[0]).toContain('Host: web.example\r\n');
  expect(await resultOf(check)).toMatchObject({ Timeout: '10s' });
});

it('an HTTPS check does not send an IP address as the server name', async () => {
  await resultOf({ HTTP: `https://${address}/ok`, TLSServerName: 'web.example' });
  await resultOf({ HTTP: `https://${address}/ok`, TLSServerName: '127.0.0.9' });
  expect(requests).toEqual([expect.stringContaining('web.example'), expect.not.stringContaining('127.0.0.9')]);
});

it('an HTTP check closes the connection of a redirect whose body never ends', async () => {
  expect(await resultOf({ HTTP: `http://${address}/endless-redirect` }, 'critical')).toMatchObject({
    Status: 'passing',
  });
  await until('all connections are closed', () => sockets.size === 0);
});

it('durations of 720 hours do not elapse at once', async () => {
  const { replica } = consul.api;
  const after = vi.spyOn(clock, 'after');
  await resultOf({ HTTP: `http://${address}/garbage`, DeregisterCriticalServiceAfter: '720h' });
  await consul.put('agent/service/register', { Name: 'ttl', Check: { TTL: '720h', Status: 'passing' } });
  const submitted = replica.submitted.length;
  // An overflowing timer fires after 1 ms, so long before two more rounds of the member's 250 ms timer.
  const rounds = () => after.mock.calls.filter(([ms]) => ms === 250).length;
  const before = rounds();
  await until('two rounds have passed', () => rounds() >= before + 2);
  expect(requests).toHaveLength(1);
  expect(replica.submitted).toHaveLength(submitted);
  const status = async () => (await consul.get('health/checks/ttl')).json[0].Status;
  replica.advance(719 * 3_600_000);
  expect(await status()).toBe('passing');
  replica.advance(3_600_000);
  await until('the TTL has expired', async () => (await status()) === 'critical');
});
