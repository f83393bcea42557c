/** A program that runs for long outlives the services that it calls, and the members that it uses. */
import assert from 'node:assert/strict';
import { utimesSync } from 'node:fs';
import { cacheDir, serviceFiles, startWithCache } from '../cached.js';
import { expectSoon, ifPrompt, throughout } from '../expectations.js';
import type { Program } from '../program.js';
import type { MemberProxy } from '../proxy.js';
import type { Scenario } from '../scenario.js';
import type { Stage } from '../stage.js';

const soonIdle = { env: { QUORATE_TEST_IDLE_MS: '2000' } };
const noInstance = { reason: 'NO_INSTANCE' };
const maxServices = 1_000;

const nameOf = (s: Stage, service: string) => `${s.namespace}/${service}`;
const namesUpTo = (count: number) => Array.from({ length: count }, (_, at) => `svc-${at}`);

function cachedServices(s: Stage): string[] {
  return serviceFiles(s)
    .map((file) => /%2F(\w+)\./.exec(file)?.[1] ?? file)
    .sort();
}

async function consumersOf(s: Stage, service: string): Promise<number> {
  return (await s.admin.registry.listSubscribers(s.namespace, service)).total;
}

/** A thousand writes at once would stall the scenarios that share this process and the member. */
async function inBatches(services: readonly string[], write: (service: string) => Promise<void>): Promise<void> {
  for (let at = 0; at < services.length; at += 50) await Promise.all(services.slice(at, at + 50).map(write));
}

/** Registers one instance of each service, and has the program pick it. */
async function use(s: Stage, program: Program, services: readonly string[], admin = s.admin): Promise<void> {
  // Nothing connects to these instances, so they can share a port.
  await inBatches(services, (service) => s.add('a', { service, port: 1 }, admin));
  for (const service of services) await program.run('follow', { name: nameOf(s, service) });
  for (const service of services)
    assert.deepEqual(await program.run('pick', { name: nameOf(s, service), times: 1 }), ['a']);
}

/** Ends all connections, and fails the first request of each kind, as a load balancer does when a member restarts. */
function restartMemberBehind(balancer: MemberProxy): void {
  const failed = new Set<string>();
  balancer.inject(
    (response) => {
      response.writeHead(502);
      response.end();
    },
    (path) => !failed.has(path) && Boolean(failed.add(path)),
  );
}

export const longevity: readonly Scenario[] = [
  {
    name: 'drops a service that is empty and unused, and follows it again at its next pick',
    covers: ['A service that has been empty and unused', 'The next use follows it again'],
    isSlow: true,
    async run(s) {
      const program = await startWithCache(s, soonIdle);
      await use(s, program, ['quiet', 'wanted', 'removed']);
      await Promise.all([s.remove('a', 'wanted'), s.remove('a', 'removed')]);
      await expectSoon(async () => {
        await program.picks(nameOf(s, 'wanted')).catch(() => {});
        assert.deepEqual(cachedServices(s), ['quiet', 'wanted']);
        assert.equal(await consumersOf(s, 'removed'), 0);
      });
      await ifPrompt(async () => assert.ok((await consumersOf(s, 'wanted')) > 0, 'a service in use was dropped'));
      assert.ok((await consumersOf(s, 'quiet')) > 0, 'a service with instances was dropped');
      // The program has kept its handle of this service.
      await s.add('b', { service: 'removed' });
      assert.deepEqual(await program.picks(nameOf(s, 'removed')), ['b']);
      await s.add('c', { service: 'removed' });
      await program.untilPicks(nameOf(s, 'removed'), ['b', 'c']);
    },
  },
  {
    name: 'drops nothing during an outage',
    covers: ['Nothing is dropped for being idle during an outage'],
    isSlow: true,
    async run(s) {
      const program = await startWithCache(s, { env: { QUORATE_TEST_IDLE_MS: '8000' } });
      await use(s, program, ['db']);
      await assert.rejects(program.picks(s.web), noInstance);
      await expectSoon(() => assert.deepEqual(cachedServices(s), ['db', 'web']));
      s.member.refuse();
      await s.remove('a');
      await throughout(18_000, () => ifPrompt(() => assert.deepEqual(cachedServices(s), ['db', 'web'])));
      assert.deepEqual(await program.picks(s.db), ['a']);
      await ifPrompt(() => assert.rejects(program.picks(s.web), noInstance));
    },
  },
  {
    name: 'follows new services although 1,000 were removed only a moment ago',
    covers: ['a new one replaces the empty one'],
    except: ['No service limit'],
    isSlow: true,
    async run(s) {
      const [program, dead] = [await s.start(), namesUpTo(maxServices - 1)];
      await use(s, program, ['db']);
      await use(s, program, dead);
      await assert.rejects(program.picks(s.web), /at most .*1000 services/);
      await inBatches(dead, (service) => s.remove('a', service));
      await ifPrompt(() => use(s, program, namesUpTo(maxServices + 100).slice(dead.length)));
      s.member.refuse();
      assert.deepEqual(await program.picks(s.db), ['a']);
    },
  },
  {
    name: 'deletes the cache files that earlier runs left for removed services, and no others',
    covers: ['deletes the file of a service that it does not follow'],
    isSlow: true,
    async run(s) {
      const other = await s.fixtures.other();
      const [earlier, foreign] = [await startWithCache(s), await startWithCache(s, { via: [other] })];
      await use(s, earlier, ['alive', 'removed']);
      await use(s, foreign, ['foreign'], other.admin);
      await expectSoon(() => assert.deepEqual(cachedServices(s), ['alive', 'foreign', 'removed']));
      await Promise.all([earlier.end('orderly'), foreign.end('orderly')]);
      await s.remove('a', 'removed');
      await s.write(`${cacheDir}/${s.namespace}%2Fnotes.json`, '{}');
      for (const file of serviceFiles(s)) utimesSync(s.path(file), 0, 0);
      await use(s, await startWithCache(s, soonIdle), ['db']);
      await expectSoon(() => assert.ok(!cachedServices(s).includes('removed'), 'the file is still there'));
      await throughout(1_000, () => assert.deepEqual(cachedServices(s), ['alive', 'db', 'foreign', 'notes']));
      assert.equal(await consumersOf(s, 'alive'), 0);
    },
  },
  {
    name: 'keeps its lease behind a load balancer, although other addresses drop packets',
    covers: ['An address that has never responded comes after those that have'],
    isSlow: true,
    async run(s) {
      const [balancer, dropped] = [s.member, [await s.proxy(), await s.proxy(), await s.proxy()]];
      // Refusing at first shortens the start.
      for (const each of dropped) each.refuse();
      const program = await s.watching({ via: [balancer, ...dropped], service: s.web });
      for (const each of dropped) await each.recover().then(() => each.freeze());
      const { createRevision } = await s.untilRegistered(program);
      for (let restart = 0; restart < 3; restart++) {
        restartMemberBehind(balancer);
        await s.put(`after restart ${restart}`);
        await throughout(5_000, () =>
          ifPrompt(async () => assert.equal((await s.instances())[0]?.createRevision, createRevision, 'lease lost')),
        );
        await ifPrompt(async () =>
          assert.equal(await program.run('value', { name: s.document }), `after restart ${restart}`),
        );
      }
    },
  },
];
