/** One host name with an address for each member, none of which advertises an address that the client can use. */
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { createSecureServer } from 'node:http2';
import { createServer } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import { certifyMember } from '../../../src/cli/pki/authority.js';
import { Connection } from '../../../src/client/connection/connection.js';
import { NameAddresses } from '../../../src/client/connection/name-addresses.js';
import { defaultTuning } from '../../../src/client/options.js';
import { QuorateClient } from '../../../src/client/quorate-client.js';
import { Members } from '../../../src/programs/agent/members.js';
import { memberViews } from '../../../src/terminal/connect/member-views.js';
import { clusterService, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { authority } from '../../support/certificates.js';
import { resolveWith } from '../../support/faulty-host.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';
import { FakeMember, fastTuning } from '../fake-server.js';
import { call, echo, hello, transports } from './http2-server.js';

const hosts = ['127.0.0.1', '127.0.0.2', '127.0.0.4'];

async function name(): Promise<{ endpoint: string; port: number }> {
  const port = await freePort();
  resolveWith(async () => hosts);
  return { endpoint: `members.test:${port}`, port };
}

async function fake(host: string, port: number): Promise<FakeMember> {
  const member = await FakeMember.start(host, port);
  onTestFinished(() => member.kill());
  return member;
}

it('keeps each address in its slot while the resolver rotates them, and gives a new one the free slot', () => {
  const slots: number[] = [];
  const addresses = new NameAddresses((slot) => slots.push(slot));
  const arranged = (slot: number, ...found: string[]) => addresses.arrangeFor(slot)(found, String).join(' ');
  expect(arranged(0, '::1', 'a')).toBe('::1 a');
  expect(slots).toEqual([]);
  expect(arranged(0, '::1', 'a', '::2', 'b', 'c')).toBe('::1 a ::2 b c');
  expect(arranged(1, '::1', 'c', '::2', 'a', 'b')).toBe('::2 b ::1 c a');
  expect(arranged(0, 'b', 'c', 'd')).toBe('d b c');
  expect(slots).toEqual([1, 2]);
});

// Only Linux has further loopback addresses by default.
describe.runIf(process.platform === 'linux')('a name', () => {
  describe.each(transports)('with %s', (_name, transport) => {
    it('leads a watch, a call and a lease past members that are cut off', async () => {
      const { endpoint, port } = await name();
      const served = new Set<string>();
      for (const host of hosts) {
        const member = await fake(host, port);
        const staleMs = host === hosts[2] ? 0 : 60_000;
        const header = { revision: 5, staleMs };
        member.onStream(registryService.watch, ({ afterRevision }, stream) => {
          if (afterRevision === undefined) stream.send({ header, snapshot: {} });
          stream.send({ header, progress: { leaderContactAgeMs: staleMs } });
          if (staleMs === 0) served.add('watch');
        });
        member.onUnary(registryService.register, (_, call) => {
          if (staleMs === 0) call.respond({ header, lease: 'a1', ttlMs: 300 });
          else call.reject('NO_QUORUM');
        });
        member.onKeepAlive(() => staleMs === 0 && served.add('lease'));
      }
      const connect = () => {
        const client = new QuorateClient(
          new Connection({ endpoints: endpoint }, transport, { ...fastTuning, closeMs: 1 }),
        );
        onTestFinished(() => client.close());
        return client.registry;
      };
      connect().view('prod', 'db');
      await connect().register({ namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 1 });
      await until('the last member serves both', () => served.size === 2);
    });

    it('is still the name that TLS sends and verifies', async () => {
      const { endpoint, port } = await name();
      const ca = await authority();
      const server = createSecureServer(await certifyMember(ca, ca.cluster, 'n1', ['members.test'])).on('stream', echo);
      const names: unknown[] = [];
      server.on('secureConnection', (socket: TLSSocket) => names.push(socket.servername));
      await once(server.listen(port, hosts[1]), 'listening');
      const opened = transport(endpoint, { ca: ca.cert }, defaultTuning, new NameAddresses(() => {}).arrangeFor(1));
      onTestFinished(() => {
        opened.close();
        server.close();
      });
      expect(await call(opened)).toEqual(hello);
      expect(names).toEqual(['members.test']);
    });
  });

  it('leads `status` past a member that hangs', async () => {
    const { endpoint, port } = await name();
    const hung = createServer((socket) => socket.on('error', () => {}).resume());
    await once(hung.listen(port, hosts[0]), 'listening');
    onTestFinished(() => void hung.close());
    const member = await fake('127.0.0.2', port);
    member.onUnary(clusterService.listMembers, (_, call) => call.respond({}));
    member.onUnary(clusterService.status, (_, call) => call.respond({ name: 'n2' }));
    expect(await memberViews({ endpoints: [endpoint], tls: undefined }, 2_000, false)).toMatchObject([{ name: 'n2' }]);
  });

  it("leads the agent's heartbeats and reads past members that are cut off", async () => {
    const { endpoint, port } = await name();
    for (const host of hosts) {
      const server = createHttpServer((_, response) => response.end(host));
      await once(server.listen(port, host), 'listening');
      onTestFinished(() => void server.close().closeAllConnections());
    }
    const members = new Members([endpoint], undefined);
    onTestFinished(() => members.close());
    const reached: string[] = [];
    for (const _ of hosts) {
      const { member, body } = await members.put('internal/agent/heartbeat/a', {}, '', 60_000);
      members.abandonUnresponsive(member);
      const read = await members.read({ method: 'GET', path: '/v1/kv/a', headers: {}, body: '' }, 60_000);
      reached.push(`${body} ${read.body}`);
      members.avoid(member);
    }
    expect(reached).toEqual(hosts.map((host) => `${host} ${host}`));
  });
});
