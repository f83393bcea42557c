/** Clients that have credentials and no TLS. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { status } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { Connection } from '../../../src/client/connection/connection.js';
import type { ConnectOptions } from '../../../src/client/options.js';
import { QuorateClient } from '../../../src/client/quorate-client.js';
import { ConnectionRejected, Members } from '../../../src/programs/agent/members.js';
import { authService, clusterService, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { runCli } from '../../cli/run-cli.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';
import { type FakeCall, FakeCluster, fastTuning } from '../fake-server.js';
import { transports } from './http2-server.js';

/** The resolver turns this into 127.0.0.1 without a query, but to a client it is a host name like any other. */
const beyondLoopback = (address: string) => address.replace('127.0.0.1', '0x7f000001');
/** As members word it. */
const refusal = 'this connection does not use TLS, and this port accepts plaintext only from addresses in tls.plain';

let cluster: FakeCluster;
let endpoints: string;
let requests: string[];
let onProbe: (call: FakeCall<object>) => void;
const refuse: typeof onProbe = (call) => call.fail(status.UNAUTHENTICATED, refusal);

beforeEach(async () => {
  cluster = await FakeCluster.start(1);
  const member = cluster.member(0);
  [endpoints, requests, onProbe] = [beyondLoopback(member.address), [], (call) => call.respond({})];
  const methods = { ...authService, ...clusterService, ...registryService };
  for (const name of ['logout', 'login', 'status', 'listMembers', 'listServices'] as const)
    member.onUnary<object, object>(methods[name], (_, call) => {
      requests.push(call.authorization ? `${name} with credentials` : name);
      if (name === 'logout') onProbe(call);
      else call.respond({ session: 'session' });
    });
  member.onStream(registryService.watch, (_, stream) => {
    requests.push('watch');
    stream.send({ header: { revision: 1 }, snapshot: {} });
  });
});
afterEach(() => cluster.stop());

describe.each(transports)('with %s', (_name, transport) => {
  function connected(options: Partial<ConnectOptions>) {
    const connection = new Connection({ endpoints, consumer: false, ...options }, transport, fastTuning);
    const client = new QuorateClient(connection);
    onTestFinished(() => client.close());
    return { client, connection, list: () => client.registry.listServices('prod') };
  }

  it.each([{ token: 'secret' }, { user: 'ann', password: 'secret' }])(
    'sends %o to no member that requires TLS, and reports why',
    async (credentials) => {
      onProbe = refuse;
      const rejected = { reason: 'CONNECTION_REJECTED', message: expect.stringContaining(refusal) };
      await expect(connected(credentials).list()).rejects.toMatchObject(rejected);
      expect(new Set(requests)).toEqual(new Set(['logout']));
    },
  );

  it('probes each connection once, before calls and streams', async () => {
    const { client, connection, list } = connected({ token: 'secret' });
    await Promise.all([list(), list()]);
    await list();
    expect(requests.splice(0)).toEqual(['logout', ...Array(3).fill('listServices with credentials')]);
    connection.selector.current.main.disconnect();
    await client.registry.view('prod', 'db').ready();
    expect(requests).toEqual(['logout', 'watch']);
  });

  it.each<[string, typeof onProbe]>([
    ["a member's error", (call) => call.reject('MEMBER_STARTING')],
    ["a proxy's demand for a token", (call) => call.fail(status.UNAUTHENTICATED, 'Jwt is missing')],
  ])('takes %s as consent', async (_, respond) => {
    onProbe = respond;
    await connected({ token: 'secret' }).list();
    expect(requests).toEqual(['logout', 'listServices with credentials']);
  });

  it('sends no probe on loopback, or without credentials', async () => {
    await connected({ token: 'secret', endpoints: cluster.member(0).address }).list();
    await connected({ anonymous: true }).list();
    expect(requests).toEqual(['listServices with credentials', 'listServices']);
  });
});

it.each(['status', 'service list'])('the CLI keeps its password from a member that requires TLS: %s', async (line) => {
  onProbe = refuse;
  const environment = { QUORATE_USER: 'ann', QUORATE_PASSWORD: 'secret' };
  const { code, output, errors } = await runCli(line, { endpoints, environment });
  expect(code).not.toBe(0);
  expect(output + errors).toContain('does not use TLS');
  expect(new Set(requests)).toEqual(new Set(['logout']));
});

it('the agent sends only probes, until a member has responded with anything but a demand for TLS', async () => {
  let probed: [status: number, headers: Record<string, string>, body?: string];
  const server = createServer(({ url, headers }, response) => {
    requests.push(headers.authorization ?? 'anonymous');
    if (url === '/v1/status/leader') response.writeHead(probed[0], probed[1]).end(probed[2]);
    else response.end();
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const members = new Members([beyondLoopback(`127.0.0.1:${port}`)], undefined);
  onTestFinished(() => {
    members.close();
    server.close().closeAllConnections();
  });
  const put = () => members.put('kv/a', { authorization: 'secret' }, '', 60_000);
  const demands: (typeof probed)[] = [
    [403, { 'x-quorate-reason': 'CONNECTION_REJECTED' }, refusal],
    [400, {}, 'The plain HTTP request was sent to HTTPS port'],
    [308, { location: 'https://members.test/' }],
  ];
  for (probed of demands) await expect(put()).rejects.toThrow(ConnectionRejected);
  expect(requests.splice(0)).toEqual(demands.map(() => 'anonymous'));

  probed = [404, {}];
  await put();
  await put();
  expect(requests.splice(0)).toEqual(['anonymous', 'secret', 'secret']);
  server.closeAllConnections();
  await until('the agent has reconnected', () => put().then(Boolean, () => false));
  expect(requests).toEqual(['anonymous', 'secret']);
});
