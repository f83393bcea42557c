import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { authority } from '../../../support/certificates.js';
import { expectSoon, ifPrompt, takes, throughout } from '../expectations.js';
import { type Fault, type MemberProxy, responding } from '../proxy.js';
import type { Scenario } from '../scenario.js';
import type { Stage } from '../stage.js';

function* endless() {
  for (;;) yield Buffer.alloc(1 << 16, ' ');
}

const unavailable = responding(503, '{"reason": "NO_QUORUM", "message": "no quorum"}');

function malformedResponses({ document, db }: Stage): Record<string, Fault> {
  const updates = (documents: unknown[], services: unknown[]) =>
    responding(200, JSON.stringify({ documents, services }));
  return {
    "another server's 404": responding(404, '<h1>Not Found</h1>'),
    'an unexpected 304': responding(304, ''),
    'JSON null': responding(200, 'null'),
    'an empty object': responding(200, '{}'),
    'a document without a tag': updates([{ name: document, version: 9, value: btoa('wrong') }], []),
    'a null instance': updates([], [{ name: db, tag: 'x', instances: [null] }]),
    'an incomplete instance': updates([], [{ name: db, tag: 'x', instances: [{ id: 'wrong' }] }]),
    'bytes that are not HTTP': ({ socket }) => socket?.end('\x00\xff\r\n\r\n'),
    'a truncated body': (response) => {
      response.writeHead(200, { 'content-length': 999 });
      response.write('{"documents": [], "services": []}', () => response.destroy());
    },
  };
}

/** Each member fails in turn, so the client's own is among them. */
async function checkFailover(s: Stage, failures: Record<string, (member: MemberProxy) => void>): Promise<void> {
  const via = [s.member, await s.proxy()];
  const program = await s.watching({ via });
  for (const [name, fail] of Object.entries(failures))
    for (const member of via) {
      fail(member);
      await s.put(`${name} at ${member.endpoint}`);
      await program.untilValue(s.document, `${name} at ${member.endpoint}`);
      await member.recover();
    }
}

/** Checks that a member gets no connections while `during` runs. A timeout at another member would justify one. */
async function expectNoDials({ connections }: MemberProxy, during: () => Promise<unknown>): Promise<void> {
  const { total } = connections;
  await during();
  await ifPrompt(() => assert.equal(connections.total, total, 'the client still dials'));
}

/** Stands in front of a member. After `restart`, each connection waits that long before it is served. */
async function slowRelay(s: Stage, { endpoint }: { readonly endpoint: string }) {
  const sockets: Socket[] = [];
  let acceptMs = 0;
  const relay = createServer(async (socket) => {
    sockets.push(socket.on('error', () => {}));
    await pause(acceptMs);
    if (!socket.destroyed) pipeline(socket, connect(Number(endpoint.split(':')[1]), '127.0.0.1'), socket, () => {});
  });
  const restart = (ms: number): void => {
    acceptMs = ms;
    for (const socket of sockets.splice(0)) socket.destroy();
  };
  const port = await s.fixtures.freePort();
  await once(relay.listen(port, '127.0.0.1'), 'listening');
  s.defer(() => {
    relay.close();
    restart(0);
  });
  return { endpoint: `127.0.0.1:${port}`, restart };
}

const pollsOf = ({ requests }: MemberProxy) => requests.filter(({ path }) => path.endsWith('/poll'));

function untilRenewed({ requests }: MemberProxy): Promise<void> {
  const isRenewed = () => requests.some(({ path }) => /(renew|KeepAlive)$/.test(path));
  return expectSoon(() => assert.ok(isRenewed(), 'the lease is not renewed'));
}

export const connecting: readonly Scenario[] = [
  {
    name: 'reads QUORATE_ENDPOINTS, and an explicit option wins',
    covers: ['Every member, separated by commas', 'An explicit option wins'],
    async run(s) {
      const [down, other] = [await s.proxy(), await s.fixtures.other()];
      down.refuse();
      await s.put('explicit', other.admin);
      const program = await s.start({ via: [down, s.member] });
      assert.equal(await program.run('watch', { name: s.document }), 'one');
      await program.run('connect', { endpoints: [other.endpoint] });
      assert.equal(await program.run('watch', { name: s.document }), 'explicit');
    },
  },
  {
    name: 'QUORATE_CACERT enables TLS, and is reread',
    covers: ['It is reread for every connection'],
    async run(s) {
      const { env } = await s.login([`config read ${s.document}`]);
      await s.write('ca.crt', (await authority()).cert);
      const via = [await s.fixtures.secure()];
      const program = await s.start({ via, env: { ...env, QUORATE_CACERT: 'ca.crt' } });
      await ifPrompt(() => assert.rejects(program.picks(s.db), /certif|PKIX/i));
      await s.write('ca.crt', await readFile(env.QUORATE_CACERT));
      assert.equal(await program.run('watch', { name: s.document }), 'one');
    },
  },
  {
    name: 'rereads the token file',
    covers: ['rotate it without a restart'],
    async run(s) {
      const { admin, via, env } = await s.login([`config read ${s.document}`]);
      await s.write('token', `${env.QUORATE_TOKEN}\n`);
      const program = await s.start({ via, env: { ...env, QUORATE_TOKEN: undefined, QUORATE_TOKEN_FILE: 'token' } });
      await program.run('watch', { name: s.document });
      await s.write('token', (await admin.auth.createToken('second', { user: s.namespace })).secret);
      await admin.auth.revokeToken('first', { user: s.namespace });
      for (const value of ['two', 'three']) {
        await s.put(value, admin);
        await program.untilValue(s.document, value);
      }
    },
  },
  {
    name: "a rejected call fails with the member's reason, and affects no other",
    covers: ['The cluster rejects the instance', 'An explicit option wins'],
    async run(s) {
      const { via, env } = await s.login([`config read ${s.document}`]);
      const token = env.QUORATE_TOKEN;
      const program = await s.start({ via, env: { ...env, QUORATE_TOKEN: 'wrong' }, token, service: s.web });
      const denied = { reason: 'PERMISSION_DENIED' };
      await assert.rejects(program.run('watch', { name: `${s.namespace}/private` }), denied);
      await assert.rejects(program.picks(s.db), denied);
      await ifPrompt(() => assert.rejects(program.run('register'), denied));
      assert.equal(await program.run('watch', { name: s.document }), 'one');
    },
  },
  {
    name: 'uses two connections to one member, and no proxy',
    covers: ['at most two connections', 'It uses no proxy', 'It stays with one member'],
    async run(s) {
      const [via, proxy] = [await s.threeMembers(), await s.proxy()];
      const url = `http://${proxy.endpoint}`;
      const JAVA_TOOL_OPTIONS = `-Dhttp.proxyHost=127.0.0.1 -Dhttp.proxyPort=${new URL(url).port} -Dhttp.nonProxyHosts=`;
      const env = { http_proxy: url, HTTP_PROXY: url, JAVA_TOOL_OPTIONS };
      const program = await s.watching({ via, service: s.web, env });
      for (const service of ['a', 'b', 'c']) {
        await s.add('only', { service });
        await s.admin.config.put(`${s.namespace}/${service}`, service);
        await program.picks(`${s.namespace}/${service}`);
        await program.run('watch', { name: `${s.namespace}/${service}` });
      }
      assert.equal(proxy.connections.total, 0);
      const used = via.map(({ connections }) => connections.total).filter(Boolean);
      await ifPrompt(() => assert.match(used.join(), /^[12]$/));
    },
  },
  {
    name: 'fails over after a connection error, or status 429 or 503',
    covers: ['fails over after a connection error'],
    run: (s) =>
      checkFailover(s, {
        refused: (member) => member.refuse(),
        429: (member) => member.inject(responding(429, '{"reason": "RATE_LIMITED", "message": "slow down"}')),
        503: (member) => member.inject(unavailable),
      }),
  },
  {
    name: 'fails over after a timeout',
    covers: ['a timeout, status 429'],
    isSlow: true,
    run: (s) => checkFailover(s, { frozen: (member) => member.freeze() }),
  },
  ...[false, true].map(
    (isSecure): Scenario => ({
      name: `reaches a member that takes 5 s to accept a connection, ${isSecure ? 'with' : 'without'} TLS`,
      covers: ['is slow to accept'],
      isSlow: true,
      async run(s) {
        const { admin = s.admin, env = {} } = isSecure ? await s.login([`config read ${s.document}`]) : {};
        const member = await slowRelay(s, isSecure ? await s.fixtures.secure() : s.member);
        const program = await s.start({ via: [{ endpoint: `${isSecure ? 'https://' : ''}${member.endpoint}` }], env });
        assert.equal(await program.run('watch', { name: s.document }), 'one');
        member.restart(5_000);
        await s.put('two', admin);
        await program.untilValue(s.document, 'two');
      },
    }),
  ),
  {
    name: 'leaves a failed member alone until it needs it again',
    covers: ['does not dial the member that it left'],
    async run(s) {
      const [first, second] = [s.member, await s.proxy()];
      second.refuse();
      const program = await s.start({ via: [first, second], service: s.web });
      const deliver = (value: string) => s.put(value).then(() => program.untilValue(s.document, value));
      await program.run('watch', { name: s.document });
      await s.untilConfirmed();
      // A new watch wakes the long poll, so the client's other connection goes to the first member too.
      await s.admin.config.put(`${s.namespace}/other`, 'one');
      await program.run('watch', { name: `${s.namespace}/other` });
      await deliver('two');
      await s.untilConfirmed();
      await second.recover();

      // Until the second member has responded, any request may retry the first. So renewals start only after that.
      first.hangUp();
      await expectSoon(() => assert.ok(second.requests.length > 0, 'the client has not failed over'));
      await deliver('three');
      // Without a change, a long poll would delay that response for longer than a renewal can wait.
      for (const { body } of pollsOf(second).slice(0, 1))
        assert.equal(JSON.parse(body).waitMs, 0, 'the poll that fails over is held');
      await expectNoDials(first, () => Promise.all([program.run('register'), untilRenewed(second), pause(4_000)]));

      const dials = first.connections.total;
      second.hangUp();
      await expectSoon(() => assert.ok(first.connections.total > dials, 'the first member was not tried again'));
      first.requests.length = 0;
      await first.recover();
      await s.put('four');
      await takes(0, 3_000, () => program.untilValue(s.document, 'four'));
      await untilRenewed(first);
      // A renewal that was failing over can take one poll along. This value comes after that poll.
      await deliver('five');
      await expectNoDials(second, () => pause(1_500));
    },
  },
  {
    name: "a request's retry of a failed member does not take the poll back there",
    covers: ['does not dial the member that it left'],
    except: ['Uses gRPC'],
    async run(s) {
      const [first, second] = [s.member, await s.proxy()];
      second.refuse();
      const program = await s.start({ via: [first, second], service: s.web });
      await program.run('watch', { name: s.document });
      await s.untilConfirmed();
      await second.recover();
      const release = second.holdResponses();
      const failedOver = once(second.events, 'request');
      first.inject(unavailable);
      await failedOver;

      // The second member has not responded yet, so the registration tries the first, which now never responds.
      first.freeze();
      first.requests.length = 0;
      const retried = once(first.events, 'request');
      void program.run('register').catch(() => {});
      await retried;
      release();
      await expectSoon(() => assert.ok(pollsOf(second).length > 1, 'the second member has no further poll'));
      await ifPrompt(() => assert.equal(pollsOf(first).length, 0, 'the poll has returned to the failed member'));
    },
  },
  {
    name: 'fails over after a malformed response, and keeps its state',
    covers: ['or a malformed response'],
    except: ['Uses gRPC'],
    async run(s) {
      await s.add('a');
      const via = [s.member, await s.proxy()];
      const program = await s.watching({ via });
      await program.run('listen', { name: s.document });
      await program.picks(s.db);
      for (const [name, fault] of Object.entries(malformedResponses(s))) {
        const before = via.map(({ requests }) => requests.length);
        for (const member of via) member.inject(fault);
        const isTried = ({ requests }: MemberProxy, at: number) => requests.length > (before[at] ?? 0);
        await expectSoon(() => assert.ok(via.every(isTried), `no failover after ${name}`));
        assert.deepEqual(await program.picks(s.db), ['a'], `picks changed after ${name}`);
      }
      await s.member.recover();
      await s.put('two');
      await expectSoon(async () => assert.deepEqual(await program.run('heard'), ['two']));
    },
  },
  {
    name: 'survives an endless response, and malformed ones to its registration and drain',
    covers: [],
    except: ['Uses gRPC'],
    async run(s) {
      s.member.inject(responding(200, '{"lease": [null]}'));
      const program = await s.start({ service: s.web });
      await program.run('register');
      await new Promise((resolve) => s.member.inject((response) => pipeline(endless(), response, resolve)));
      await s.member.recover();
      await expectSoon(() => assert.match(s.member.requests.at(-1)?.path ?? '', /renew$/));
      s.member.inject(responding(200, '{"remainingMs": 1e12, "missing": [], "done": false}'));
      await takes(0, 15_000, () => program.run('close', {}));
      assert.doesNotMatch(program.log(), /Traceback|Exception in thread/);
    },
  },
  {
    name: 'logs an outage, and retries about once a second',
    covers: ['retries about once a second'],
    except: ['Uses gRPC'],
    async run(s) {
      const program = await s.watching();
      s.member.inject(unavailable);
      await program.untilLogged(/WARN.*(503|no quorum)/);
      const { requests } = s.member;
      const goal = requests.length + 5;
      await takes(1_500, 9_000, () => expectSoon(() => assert.ok(requests.length >= goal, 'too few retries')));
    },
  },
  {
    name: 'keeps its value and instances through an outage, and then catches up',
    covers: ['The last list stays in use'],
    async run(s) {
      await s.add('a');
      const program = await s.watching();
      await program.picks(s.db);
      s.member.refuse();
      await Promise.all([s.put('two'), s.add('b'), s.remove('a')]);
      await throughout(4_000, async () => {
        assert.deepEqual([await program.run('value', { name: s.document }), await program.picks(s.db)], ['one', ['a']]);
      });
      await s.member.recover();
      await program.untilValue(s.document, 'two');
      await program.untilPicks(s.db, ['b']);
    },
  },
  {
    name: 'converges on a rebuilt cluster that reuses version numbers',
    covers: [],
    async run(s) {
      const { admin, endpoint } = await s.fixtures.other();
      await Promise.all([s.add('a'), s.add('b', {}, admin), s.put('rebuilt', admin)]);
      const program = await s.watching({ service: s.web });
      await program.picks(s.db);
      await s.member.recover(endpoint);
      await program.untilValue(s.document, 'rebuilt');
      await program.untilPicks(s.db, ['b']);
      await expectSoon(async () => assert.equal((await admin.registry.listInstances(s.namespace, 'web')).length, 1));
    },
  },
  {
    name: 'a poll that fails over carries the services that were added meanwhile',
    covers: [],
    except: ['Uses gRPC'],
    async run(s) {
      const via = [s.member, await s.proxy()];
      for (const member of via) member.freeze();
      const program = await s.start({ via });
      await program.run('follow', { name: s.db });
      await expectSoon(() =>
        assert.ok(
          via.some(({ requests }) => requests.length > 0),
          'no member has a request',
        ),
      );
      await program.run('follow', { name: s.web });
      const firstPolls = () => via.map(({ requests }) => requests.find(({ path }) => path.endsWith('/poll'))?.body);
      await expectSoon(() => assert.ok(firstPolls().every(Boolean), 'not every member has a poll'));
      await ifPrompt(() => assert.ok(firstPolls().join().includes(s.web), 'the poll lacks the new service'));
    },
  },
];
