/** The options of Consul's checks, against servers on loopback. 127.0.0.2 stands in for another host. */
import { createSocket } from 'node:dgram';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createServer as createHttp2Server, createSecureServer } from 'node:http2';
import { createServer as createHttpsServer } from 'node:https';
import { createServer } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { certifyMember, type KeyPair, makeAuthority } from '../../../src/cli/pki/authority.js';
import type { CheckDefinition } from '../../../src/core/model/agent-record.js';
import { unusedCheckFields } from '../../../src/foreign/consul/unused-check-fields.js';
import { openProbe } from '../../../src/probes/probes.js';
import { planOf } from '../../../src/protocols/consul/checks/check-plan.js';
import type { HealthChecksOptions } from '../../../src/server/registry/checks/health-checks.js';
import { grpcTarget, httpTarget, listen, recorder } from '../../probes/targets.js';
import { until } from '../../support/until.js';
import { ConsulApi } from './consul-api.js';
import { runChecks } from './run-checks.js';

const trusted = vi.hoisted(() => ({ ca: '' }));
// Stands in for NODE_EXTRA_CA_CERTS, which Node reads only when it starts.
vi.mock('node:tls', async (original) => {
  const tls = await original<typeof import('node:tls')>();
  return { ...tls, connect: (options: ConnectionOptions) => tls.connect({ ...options, ca: trusted.ca }) };
});

const names: Readonly<Record<string, string>> = { 'host-b.test': '127.0.0.2', 'self.test': '127.0.0.1' };
let consul: ConsulApi;
let signed: KeyPair;
let untrusted: KeyPair;

beforeAll(async () => {
  const ca = await makeAuthority('test');
  trusted.ca = ca.cert;
  signed = await certifyMember(ca, 'test', 'a', ['shop.example', 'localhost']);
  untrusted = await certifyMember(await makeAuthority('other'), 'other', 'a', ['127.0.0.1']);
});
beforeEach(async () => {
  consul = await ConsulApi.start();
  const real = dns.lookup;
  vi.spyOn(dns, 'lookup').mockImplementation(((host: string, ...rest: [never, never]) =>
    real(names[host] ?? host, ...rest)) as typeof dns.lookup);
});
afterEach(async () => {
  vi.restoreAllMocks();
  await consul.stop();
  expect(consul.api.replica.caught).toEqual([]);
});

interface Setup extends Partial<HealthChecksOptions> {
  readonly nodeAddress?: string;
  readonly ofNode?: boolean;
}

/** Registers the checks, runs each once, and returns `status: output` of each. */
async function run(checks: readonly object[], { nodeAddress, ofNode, ...options }: Setup = {}): Promise<string[]> {
  const Checks = checks.map((check, at) => ({
    Name: `c${100 + at}`,
    CheckID: `c${100 + at}`,
    Interval: '1h',
    ...check,
  }));
  if (ofNode) for (const check of Checks) expect((await consul.put('agent/check/register', check)).status).toBe(200);
  else expect((await consul.put('agent/service/register', { Name: 'web', Checks })).status).toBe(200);
  if (nodeAddress) await consul.put('catalog/register', { Node: 'localhost', Address: nodeAddress });
  const running = runChecks(consul.api.replica, options);
  try {
    return await until('every check has a result', async () => {
      const all: { CheckID: string; Status: string; Output: string }[] = (await consul.get('health/state/any')).json;
      const found = all.filter(({ CheckID, Output }) => /^c\d+$/.test(CheckID) && Output !== '');
      return found.length === checks.length && found.map(({ Status, Output }) => `${Status}: ${Output}`);
    });
  } finally {
    running.stop();
  }
}

const passing = expect.stringMatching(/^passing/);
const critical = (reason: RegExp) => expect.stringMatching(new RegExp(`^critical.*(?:${reason.source})`));
const each = (checks: readonly object[], result: unknown) => checks.map(() => result);

describe('a check of "this host"', () => {
  const spellings = [
    ...['localhost', 'LOCALHOST.', 'app.localhost', 'ip6-localhost', 'localhost.localdomain', 'self.test', ''],
    ...['127.0.0.1', '127.0.0.3', '127.1', '0x7f000001', '2130706433', '0.0.0.0', '0'],
    ...['[::1]', '[::]', '[0:0:0:0:0:0:0:1]', '[::ffff:127.0.0.1]', '[::ffff:0.0.0.0]'],
  ];
  const checksOf = (hosts: readonly string[], http: number, grpc: number) =>
    hosts.flatMap((host) => [
      { HTTP: `http://${host}:${http}/` },
      { TCP: `${host}:${http}` },
      { GRPC: `${host}:${grpc}` },
    ]);

  it.each([false, true])('probes the host that registered it (node check: %s)', async (ofNode) => {
    const { port, received } = await httpTarget('127.0.0.2');
    const checks = checksOf(spellings, port, await grpcTarget('127.0.0.2'));
    expect(await run(checks, { nodeAddress: 'host-b.test', ofNode })).toEqual(each(checks, passing));
    expect(received.map(({ headers }) => headers.host)).toContain(`app.localhost:${port}`);
  });

  it("does not pass on the member's own port, and explains why it fails", async () => {
    const { port, received } = await httpTarget();
    const checks = checksOf(spellings, port, await grpcTarget());
    const explained = critical(/connection refused.*checked at host-b\.test.*bound only to loopback cannot be reached/);
    expect(await run(checks, { nodeAddress: 'host-b.test' })).toEqual(each(checks, explained));
    expect(received).toEqual([]);
  });

  it('explains a timeout too', async () => {
    const port = await listen(createServer(), '127.0.0.2');
    const results = await run([{ HTTP: `http://localhost:${port}`, Timeout: '100ms' }], { nodeAddress: 'host-b.test' });
    expect(results).toEqual([critical(/timed out after 100 ms.*bound only to loopback/)]);
  });

  it('follows a redirect to localhost to that host, and verifies the name as written', async () => {
    const secure = await listen(createHttpsServer(signed, recorder([])), '127.0.0.2');
    const { port } = await httpTarget('127.0.0.2');
    const check = { HTTP: `http://host-b.test:${port}/302?https://localhost:${secure}/` };
    expect(await run([check], { nodeAddress: 'host-b.test' })).toEqual([passing]);
  });

  it("reaches a service bound to loopback on the member's own host", async () => {
    const hosts = ['localhost', 'LOCALHOST.', 'app.localhost', '', '127.1', '0.0.0.0', '[::]', '[::ffff:127.0.0.1]'];
    const checks = checksOf(hosts, (await httpTarget()).port, await grpcTarget());
    expect(await run(checks)).toEqual(each(checks, passing));
  });
});

describe('an HTTP check', () => {
  it('sends a Host header, a body with GET, and headers as UTF-8', async () => {
    const { port, received } = await httpTarget();
    const Header = { Host: ['shop.example'], 'X-Team': ['Zürich 東京', 'b'], 'Content-Length': ['1'], Trailer: ['a'] };
    expect(await run([{ HTTP: `http://127.0.0.1:${port}/`, Header, Body: 'grüß' }])).toEqual([passing]);
    expect(received).toMatchObject([{ method: 'GET', body: 'grüß', headers: { host: 'shop.example' } }]);
    expect(Buffer.from(String(received[0]?.headers['x-team']), 'latin1').toString()).toBe('Zürich 東京, b');
  });

  it.each([
    [301, 'POST', 'GET', ''],
    [302, 'PUT', 'GET', ''],
    [303, 'POST', 'GET', ''],
    [307, 'POST', 'POST', 'ping'],
    [308, 'PUT', 'PUT', 'ping'],
  ])('follows %i after %s with %s', async (status, Method, method, body) => {
    const { port, received } = await httpTarget();
    const HTTP = `http://127.0.0.1:${port}/${status}?/ok`;
    expect(await run([{ HTTP, Method, Body: 'ping', Header: { Host: ['shop.example'] } }])).toEqual([
      `passing: HTTP ${Method} ${HTTP}: 200 OK Output: `,
    ]);
    expect(received[1]).toMatchObject({ url: '/ok', method, body, headers: { host: 'shop.example' } });
  });

  it('sends neither credentials nor its Host header to another host', async () => {
    const [first, other] = [await httpTarget(), await httpTarget('127.0.0.2')];
    const Header = { Authorization: ['Bearer a'], cookie: ['b=c'], Host: ['shop.example'], 'X-Team': ['d'] };
    const HTTP = `http://127.0.0.1:${first.port}/307?/307?http://127.0.0.2:${other.port}/`;
    expect(await run([{ HTTP, Header }])).toEqual([passing]);
    expect(first.received[1]?.headers).toMatchObject({ authorization: 'Bearer a', cookie: 'b=c' });
    expect(other.received[0]?.headers).toMatchObject({ host: `127.0.0.2:${other.port}`, 'x-team': 'd' });
    expect(other.received[0]?.headers).not.toHaveProperty('authorization');
    expect(other.received[0]?.headers).not.toHaveProperty('cookie');
  });

  it('keeps credentials out of its output, even if the server echoes them', async () => {
    const port = await listen(createHttpServer((request, response) => response.end(request.headers.authorization)));
    const checks = [
      { HTTP: `http://me:s3cret@127.0.0.1:${port}/` },
      { HTTP: `http://127.0.0.1:${port}/`, Header: { Authorization: ['Bearer s3cret'] } },
    ];
    expect(await run(checks)).toEqual([
      `passing: HTTP GET http://[hidden]@127.0.0.1:${port}/: 200 OK Output: [hidden]`,
      `passing: HTTP GET http://127.0.0.1:${port}/: 200 OK Output: [hidden]`,
    ]);
  });

  it('passes with 200 although the body never ends', async () => {
    const port = await listen(createHttpServer((_request, response) => response.write('a')));
    expect(await run([{ HTTP: `http://127.0.0.1:${port}/` }])).toEqual([passing]);
  });
});

describe('TLS', () => {
  async function checksOf(pair: KeyPair, options: object): Promise<object[]> {
    const port = await listen(createSecureServer({ ...pair, allowHTTP1: true }, (_request, reply) => reply.end()));
    return [
      { HTTP: `https://127.0.0.1:${port}/`, Header: { Host: ['shop.example'] }, ...options },
      { TCP: `127.0.0.1:${port}`, TCPUseTLS: true, ...options },
      { GRPC: `127.0.0.1:${await grpcTarget('127.0.0.1', pair)}`, GRPCUseTLS: true, ...options },
      { H2PING: `127.0.0.1:${port}`, ...options },
    ];
  }

  it('rejects an untrusted certificate', async () => {
    const checks = await checksOf(untrusted, {});
    expect(await run(checks)).toEqual(each(checks, critical(/certificate/)));
  });

  it('accepts it with TLSSkipVerify', async () => {
    const checks = await checksOf(untrusted, { TLSSkipVerify: true });
    expect(await run(checks)).toEqual(each(checks, passing));
  });

  it('accepts a certificate for TLSServerName', async () => {
    const checks = await checksOf(signed, { TLSServerName: 'shop.example' });
    expect(await run(checks)).toEqual(each(checks, passing));
  });

  it('rejects a certificate for another name', async () => {
    const checks = await checksOf(signed, { TLSServerName: 'other.example' });
    expect(await run(checks)).toEqual(each(checks, critical(/does not match certificate/)));
  });

  it('fails TCPUseTLS against a server without TLS, and ignores the flag of another kind', async () => {
    const TCP = `127.0.0.1:${(await httpTarget()).port}`;
    const checks = [
      { TCP, TCPUseTLS: true, TLSSkipVerify: true },
      { TCP, GRPCUseTLS: true },
    ];
    expect(await run(checks)).toEqual([critical(/SSL/), passing]);
  });

  it('stays unverified for checks stored by 0.2.0', async () => {
    const definitions: CheckDefinition[] = [
      { grpc: `127.0.0.1:${await grpcTarget('127.0.0.1', untrusted)}`, tls: true, tlsServerName: 'other.example' },
      { tcp: `127.0.0.1:${(await httpTarget()).port}`, tls: true },
    ];
    for (const definition of definitions) {
      const record = { id: 'a', name: 'a', status: 'passing', changedAtMs: 0, definition } as const;
      const { check } = planOf('n', record, () => consul.api.replica.machine);
      const result = 'host' in check && (await new Promise((resolve) => openProbe(check).run(resolve)));
      expect(result).toEqual({ kind: 'passed' });
    }
  });
});

it('UDP and H2PING checks pass', async () => {
  const silent = createSocket('udp4').bind(0, '127.0.0.1');
  onTestFinished(() => void silent.close());
  await once(silent, 'listening');
  const checks = [
    { UDP: `127.0.0.1:${silent.address().port}` },
    { H2PING: `127.0.0.1:${await listen(createHttp2Server())}`, H2PingUseTLS: false },
  ];
  expect(await run(checks)).toEqual([
    `passing: UDP connect 127.0.0.1:${silent.address().port}: Success`,
    'passing: HTTP2 ping was successful',
  ]);
});

it.each([
  [{ HTTP: 'a', TCP: 'b', Interval: '1s', Method: 'PUT', GRPCUseTLS: true }, ['TCP', 'GRPCUseTLS']],
  [{ tcp: 'a', Interval: '1s', header: { a: ['b'] }, Body: '', TLSSkipVerify: true }, ['Header']],
  [{ TTL: '1s', Header: {}, FailuresBeforeCritical: 3 }, ['FailuresBeforeCritical']],
])('%j does not use %j', (check, fields) => {
  expect(unusedCheckFields(check)).toEqual(fields);
});

it('the results of many checks of one service share writes', async () => {
  const checks = Array(100).fill({ TCP: `127.0.0.1:${await listen(createServer())}` });
  expect(await run(checks)).toEqual(each(checks, passing));
  expect(consul.api.replica.submitted.length).toBeLessThan(20);
});

describe('the setting `checks`', () => {
  it.each([
    ['deny', { deny: ['127.0.0.1', '::1'] }],
    ['allow', { allow: ['127.0.0.2/32'] }],
  ])('%s applies to every kind of check, to resolved names and to redirects', async (setting, targets) => {
    let connections = 0;
    const port = await listen(createServer(() => connections++));
    const allowed = await httpTarget('127.0.0.2');
    const denied = ['127.0.0.1', 'localhost', 'self.test', '0.0.0.0', '127.1', '[::ffff:127.0.0.1]'].flatMap((host) => [
      ...['TCP', 'UDP', 'GRPC', 'H2PING'].map((kind) => ({ [kind]: `${host}:${port}` })),
      { HTTP: `https://${host}:${port}/` },
      { HTTP: `http://127.0.0.2:${allowed.port}/302?http://${host}:${port}/` },
    ]);
    const results = await run([{ HTTP: `http://127.0.0.2:${allowed.port}/` }, ...denied], { targets });
    const reason = new RegExp(`connecting to 127.0.0.1:${port} is not allowed by the setting checks.${setting}`);
    expect(results).toEqual([passing, ...each(denied, critical(reason))]);
    expect(connections).toBe(0);
  });

  it('applies to the address that replaces localhost, and to ports', async () => {
    const { port } = await httpTarget('127.0.0.2');
    const results = await run([{ TCP: `localhost:${port}` }], {
      nodeAddress: 'host-b.test',
      targets: { ports: [[1, 2]] },
    });
    expect(results).toEqual([critical(/127\.0\.0\.2:\d+ is not allowed by the setting checks\.ports$/)]);
  });
});
