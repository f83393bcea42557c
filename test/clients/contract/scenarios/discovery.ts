import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expectSoon, ifPrompt, takes, throughout } from '../expectations.js';
import type { Program } from '../program.js';
import { firstTried } from '../proxy.js';
import type { Scenario } from '../scenario.js';
import { type Stage, Unsupported } from '../stage.js';

/** Calls a live and a dead instance until a call fails, and checks that the dead one is ejected. */
async function eject(s: Stage, dead: { port?: number } = {}): Promise<Program> {
  await s.addServer('live');
  const program = await s.start();
  assert.equal(await program.call(s.db), 'live');
  await s.add('dead', dead);
  await program.untilPicks(s.db, ['dead', 'live']);
  await expectSoon(async () => assert.equal(await program.call(s.db, '/', 1_500), 'failed'));
  await ifPrompt(async () => assert.deepEqual(await program.picks(s.db), ['live']));
  return program;
}

/** Returns the first pick of several new clients, each of which starts with a random member. */
async function firstPicks(program: Program, name: string, clients: number, maxMs: number): Promise<string[]> {
  const ids: string[] = [];
  while (ids.length < clients) {
    ids.push(...(await takes(0, maxMs, () => program.run('pick', { name, times: 1 }))));
    await program.run('close', { timeoutMs: 100 });
    await program.run('connect', {});
  }
  return [...new Set(ids)];
}

export const discovery: readonly Scenario[] = [
  {
    name: 'picks follow the weights and the traffic split',
    covers: ['weighted round robin', 'traffic split'],
    async run(s) {
      await Promise.all([s.add('heavy', { weight: 300 }), s.add('light', { version: 'v2' })]);
      const program = await s.start();
      const { length } = (await program.run('pick', { name: s.db, times: 100 })).filter((id) => id === 'light');
      assert.ok(Math.abs(length - 25) <= 1, `a quarter of the weight got ${length} of 100 picks`);
      await s.admin.registry.putService(s.namespace, 'db', { routing: { split: [{ version: 'v2', percent: 100 }] } });
      await program.untilPicks(s.db, ['light']);
    },
  },
  {
    name: 'calls reach an IPv6 address, with or without brackets',
    covers: [],
    async run(s) {
      const server = createServer((_, response) => response.end('reached'));
      s.defer(() => server.close().closeAllConnections());
      await once(server.listen(0, '::1'), 'listening').catch(() => {
        throw new Unsupported('needs an IPv6 loopback address');
      });
      const { port } = server.address() as AddressInfo;
      const program = await s.start();
      for (const [service, address] of Object.entries({ plain: '::1', bracketed: '[::1]' })) {
        await s.add('a', { service, address, port });
        const name = `${s.namespace}/${service}`;
        assert.equal(await program.run('call', { name, path: '/', timeoutMs: 30_000 }), 'reached');
      }
    },
  },
  {
    name: 'picks stay in the zone until its instances are ejected',
    covers: ["affinity to the instance's zone"],
    async run(s) {
      await Promise.all([s.add('near', { zone: 'a' }), s.add('far', { zone: 'b' })]);
      const program = await s.start({ service: s.web, env: { QUORATE_ZONE: 'a' } });
      assert.deepEqual(await program.picks(s.db), ['near']);
      await program.call(s.db);
      await ifPrompt(async () => assert.deepEqual(await program.picks(s.db), ['far']));
    },
  },
  {
    name: 'a program without an instance has a zone too',
    covers: ['`QUORATE_ZONE` in a program without an instance'],
    except: ['Explicit zone'],
    async run(s) {
      await Promise.all([s.add('near', { zone: 'a' }), s.add('far', { zone: 'b' })]);
      assert.deepEqual(await (await s.start({ env: { QUORATE_ZONE: 'a' } })).picks(s.db), ['near']);
    },
  },
  {
    name: 'failing instances get traffic only beyond the panic threshold',
    covers: ['panic threshold'],
    async run(s) {
      const checks = [{ kind: 'http', intervalMs: 500, timeoutMs: 10_000, fall: 1 }] as const;
      const [a, b] = [await s.addServer('a', { checks }), await s.addServer('b', { checks })];
      await s.addServer('c', { checks });
      s.defer(() => Promise.all(['a', 'b', 'c'].map((id) => s.remove(id))));
      await expectSoon(async () =>
        assert.ok(
          (await s.instances('db')).every(({ health }) => health === 'PASSING'),
          'not all instances pass',
        ),
      );
      const program = await s.start();
      a.isHealthy = false;
      await program.untilPicks(s.db, ['b', 'c']);
      b.isHealthy = false;
      await program.untilPicks(s.db, ['a', 'b', 'c']);
    },
  },
  {
    name: 'acknowledges a drain once it has the new list, and fails without instances',
    covers: ['acknowledges drains', 'follows a service from its first call'],
    async run(s) {
      const { registry } = s.admin;
      await Promise.all([s.add('a'), s.add('b')]);
      const program = await s.start();
      await program.run('follow', { name: s.db });
      await expectSoon(async () => assert.equal((await registry.listSubscribers(s.namespace, 'db')).current, 1));
      const { acknowledged, missing } = await registry.drain({ namespace: s.namespace, service: 'db', id: 'a' });
      assert.deepEqual([acknowledged, missing, await program.picks(s.db)], [1, [], ['b']]);
      await s.remove('b');
      await takes(0, 8_000, () => expectSoon(() => assert.rejects(program.picks(s.db), { reason: 'NO_INSTANCE' })));
    },
  },
  {
    name: 'an empty list does not replace the last one for 15 s after an outage',
    covers: ['an empty list does not replace the last one'],
    isSlow: true,
    async run(s) {
      await s.add('a');
      const program = await s.start();
      await program.picks(s.db);
      s.member.refuse();
      await s.remove('a');
      await throughout(8_000, () => program.picks(s.db));
      await s.member.recover();
      await takes(13_000, 22_000, () =>
        expectSoon(() => assert.rejects(program.picks(s.db), { reason: 'NO_INSTANCE' })),
      );
    },
  },
  {
    name: 'the first pick does not use a stale list while other members have a quorum',
    covers: ['Before the first pick uses a stale list'],
    isSlow: true,
    async run(s) {
      const { cluster, service } = await s.fixtures.partitioned();
      const program = await s.start({ via: cluster.endpoints.map((endpoint) => ({ endpoint })) });
      await ifPrompt(async () => assert.deepEqual(await firstPicks(program, service, 15, 10_000), ['current']));
    },
  },
  {
    name: 'the first pick uses a stale list after about a second if the other members are silent',
    covers: ['the other members get about a second'],
    async run(s) {
      const site = await s.fixtures.partitioned();
      const via = await Promise.all([1, 2, 3, 4, 5].map(() => s.proxy(site, site.old)));
      // Whichever member the client tries first is the only one that responds.
      void firstTried(via).then((first) => {
        for (const member of via) if (member !== first) member.freeze();
      });
      assert.deepEqual(await firstPicks(await s.start({ via }), site.service, 1, 2_500), ['old']);
    },
  },
  {
    name: 'without a quorum, takes the freshest stale list and keeps looking',
    covers: ['takes the freshest list of any member'],
    async run(s) {
      const site = await s.fixtures.partitioned();
      const [old, current] = [await s.proxy(site, site.old), await s.proxy(site, site.current)];
      for (const member of [old, current]) member.refuse();
      const program = await s.start({ via: [await s.proxy(site, site.oldest), old, current] });
      assert.deepEqual(await program.picks(site.service), ['oldest']);
      await old.recover();
      await program.untilPicks(site.service, ['old']);
      await throughout(3_000, async () => assert.deepEqual(await program.picks(site.service), ['old']));
      await current.recover();
      await program.untilPicks(site.service, ['current']);
    },
  },
  {
    name: 'ejects an instance that refuses connections for 10 s',
    covers: ['is skipped for 10 s'],
    except: ['Ejection backs off'],
    async run(s) {
      const program = await eject(s);
      await takes(8_000, 13_000, () => program.untilPicks(s.db, ['dead', 'live']));
    },
  },
  {
    name: 'ejects an instance that refuses connections for 1 s at first',
    covers: [],
    only: 'Ejection backs off',
    async run(s) {
      const program = await eject(s);
      await takes(500, 3_000, () => program.untilPicks(s.db, ['dead', 'live']));
    },
  },
  {
    name: 'ejects an instance that drops connection attempts',
    covers: ['times out while connecting'],
    each: 'callers',
    async run(s) {
      await eject(s, { port: await s.fixtures.deadPort() });
    },
  },
  {
    name: 'ejects an instance that it has no route to, unless all are ejected',
    covers: ['no route', 'unless all others are ejected too'],
    each: 'callers',
    async run(s) {
      const launcher = s.unshare('--net');
      await Promise.all([s.add('a'), s.add('b')]);
      const first = await s.start({ cacheDir: 'services' });
      await first.picks(s.db);
      await first.end('orderly');
      // In a new network namespace, not even the loopback interface is up.
      const program = await s.start({ cacheDir: 'services', launcher });
      for (const remaining of [1, 2]) {
        assert.equal(await program.call(s.db), 'failed');
        await ifPrompt(async () => assert.equal((await program.picks(s.db)).length, remaining));
      }
    },
  },
  {
    name: 'a slow response or a server error never ejects',
    covers: ['A slow response never ejects'],
    each: 'callers',
    async run(s) {
      await Promise.all([s.addServer('a'), s.addServer('b')]);
      const program = await s.start();
      // The slow requests use new connections, and then reused ones.
      for (const path of ['/fail', '/hang', '/fail', '/fail', '/hang']) {
        assert.equal(await program.call(s.db, path, path === '/hang' ? 1_000 : 30_000), 'failed');
        await ifPrompt(async () => assert.deepEqual(await program.picks(s.db), ['a', 'b']));
      }
    },
  },
];
