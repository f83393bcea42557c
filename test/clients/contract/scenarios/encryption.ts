import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { expectSoon, ifPrompt } from '../expectations.js';
import { sources } from '../fixtures.js';
import { type MemberProxy, responding } from '../proxy.js';
import type { Scenario } from '../scenario.js';
import type { Stage } from '../stage.js';
import { name, resolvingTo } from './addresses.js';

const tlsHandshake = 0x16;

/** Stands in front of the secure cluster, which sees `source` as the caller. It records each connection's first byte. */
async function tap(s: Stage, source: string) {
  const [member, port] = [(await s.fixtures.secure()).endpoint, await s.fixtures.freePort()];
  const state = { endpoint: `127.0.0.1:${port}`, source, firstBytes: [] as (number | undefined)[] };
  const sockets: Socket[] = [];
  const relay = createServer((socket) => {
    sockets.push(socket.once('data', (chunk: Buffer) => state.firstBytes.push(chunk[0])));
    const upstream = connect({ host: '127.0.0.1', port: Number(member.split(':')[1]), localAddress: state.source });
    pipeline(socket, upstream, socket, () => {});
  });
  s.defer(() => {
    relay.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(relay.listen(port, '127.0.0.1'), 'listening');
  return state;
}

/** Starts a program with a token and without TLS. To a library, a host name is beyond loopback wherever it leads. */
async function startByName(s: Stage, { endpoint }: MemberProxy, QUORATE_TOKEN: string) {
  const via = [{ endpoint: endpoint.replace('127.0.0.1', name) }];
  return s.start({ launcher: await resolvingTo(s, ['127.0.0.1']), via, env: { QUORATE_TOKEN } });
}

function expectNoCredentials({ requests }: MemberProxy): void {
  assert.deepEqual(
    requests.filter(({ hasCredentials }) => hasCredentials).map(({ path }) => path),
    [],
  );
}

/** Checks that a member gets several requests from now on, and all of them anonymous. */
async function expectOnlyProbes(member: MemberProxy): Promise<void> {
  member.requests.length = 0;
  await expectSoon(() => assert.ok(member.requests.length >= 2, 'the client has not tried again'));
  expectNoCredentials(member);
}

export const encryption: readonly Scenario[] = [
  {
    name: 'an https endpoint uses TLS in any spelling',
    covers: ['never falls back'],
    async run(s) {
      const { env } = await s.login([`config read ${s.document}`]);
      const { endpoint, firstBytes } = await tap(s, sources.plain);
      const lists = [[`HTTPS://${endpoint}`], [endpoint, ` Https://${endpoint}/`]];
      await Promise.all(
        lists.map(async (endpoints) => {
          const program = await s.start({ endpoints, env: { QUORATE_TOKEN: env.QUORATE_TOKEN } });
          // Without the cluster's CA, a request gets through only in plain text.
          await ifPrompt(() => assert.rejects(program.picks(s.db), /certif|PKIX/i));
        }),
      );
      const trusting = await s.start({ via: [{ endpoint: `HTTPS://${endpoint}` }], env });
      assert.equal(await trusting.run('watch', { name: s.document }), 'one');
      assert.deepEqual(new Set(firstBytes), new Set([tlsHandshake]));
    },
  },
  {
    name: 'sends its token in plain text only while the member accepts that',
    covers: ['after an anonymous request'],
    async run(s) {
      const { admin, env } = await s.login([`config read ${s.document}`]);
      const [secure, way] = [await s.fixtures.secure(), await tap(s, sources.tlsOnly)];
      const member = await s.proxy(secure, way.endpoint);
      const program = await startByName(s, member, env.QUORATE_TOKEN);
      await ifPrompt(() => assert.rejects(program.picks(s.db), /does not use TLS.*use https/));
      expectNoCredentials(member);

      way.source = sources.plain;
      await member.recover();
      assert.equal(await program.run('watch', { name: s.document }), 'one');
      const { callers } = await admin.auth.anonymousCallers(secure.endpoint);
      const { entries } = await admin.audit.list(secure.endpoint, { who: 'anonymous', logins: true });
      const traces = [...callers.map(({ address }) => address), ...entries.map(({ from }) => from)];
      assert.ok(!traces.includes(sources.plain), `the probe has left a trace: ${JSON.stringify({ callers, entries })}`);

      way.source = sources.tlsOnly;
      member.refuse();
      await expectSoon(() => assert.equal(member.connections.open, 0));
      member.dropUpstream();
      await member.recover();
      await expectOnlyProbes(member);
    },
  },
  {
    name: "takes any response to its probe as consent, except a proxy's demand for TLS",
    covers: ['or a proxy'],
    except: ['Uses gRPC'],
    async run(s) {
      const isProbe = (path: string) => path === '/api/v1/';
      s.member.inject(responding(400, 'The plain HTTP request was sent to HTTPS port'));
      const program = await startByName(s, s.member, 'secret');
      await program.run('follow', { name: s.db });
      await expectOnlyProbes(s.member);
      s.member.inject(responding(308, '', { location: `https://${name}/api/v1/` }));
      await expectOnlyProbes(s.member);
      s.member.inject(responding(403, '', { connection: 'close' }), isProbe);
      assert.equal(await program.run('watch', { name: s.document }), 'one');
    },
  },
];
