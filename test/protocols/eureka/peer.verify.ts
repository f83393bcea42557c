import type { ChildProcess } from 'node:child_process';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { missingJava } from '../../support/java.js';
import { freePorts } from '../../support/ports.js';
import { db, type EurekaFixture, startFixture } from './fixture.js';
import { leaseSeconds } from './java.js';
import { Rest } from './rest.js';

const [port = 0, greeterPort = 0] = await freePorts(2);
const eureka = new Rest(`http://127.0.0.1:${port}/eureka/`);
const lasting = { leaseInfo: { durationInSecs: 3_600 }, metadata: { 'a_b.c': 'ü <&>' } };

/** Returns a server's instances without server-specific fields. */
async function contents(rest: Rest) {
  const entries = (await rest.instances()).map(
    ({ leaseInfo: _lease, lastUpdatedTimestamp: _at, actionType: _action, sid: _sid, ...info }) => [
      info.instanceId,
      info,
    ],
  );
  return Object.fromEntries(entries);
}

describe.skipIf(missingJava)('a real Eureka peer lists the same instances', () => {
  let stage: EurekaFixture;
  let server: ChildProcess;

  /** Waits until both servers list these instances for the VIP address and agree on everything else. */
  async function bothList(address: string, ...expected: string[]): Promise<void> {
    const compare = async () => {
      expect(await eureka.listed(`vips/${address}`)).toEqual(expected);
      expect(await contents(stage.rest())).toEqual(await contents(eureka));
    };
    await vi.waitFor(compare, { timeout: 45_000, interval: 200 });
  }

  beforeAll(async () => {
    stage = await startFixture(['service manage default/*'], `eureka: { peers: ["${eureka.url}"] }`);
  });
  afterEach(({ task }) => {
    stage.java.output += stage.cluster.started.map((name) => stage.cluster.output(name)).join('');
    stage.java.report({ task });
    stage.java.output = '';
  });
  afterAll(() => stage?.clear());

  it('after both started with their own data', async () => {
    await stage.native('n1');
    const { sid } = await stage.rest().instance('apps/DB/n1');
    for (const name of stage.cluster.started) await stage.cluster.kill(name);
    server = await stage.java.server(port, stage.urls);
    // Marked as replication, so that Eureka does not forward it.
    const quietly = eureka.with({ 'x-netflix-discovery-replication': 'true' });
    await quietly.register('DB', 'early', lasting);
    await quietly.register('DB', 'copy-of-one-that-is-gone', { ...lasting, sid });
    for (const name of stage.cluster.started) stage.cluster.boot(name);
    await bothList('db', 'DB/early UP', 'DB/n1 UP');
  });

  it.each([
    ['Eureka', 'Eureka'],
    ['Eureka', 'Quorate'],
    ['Quorate', 'Eureka'],
    ['Quorate', 'Quorate'],
  ])('when an instance registers at %s and is changed five times at %s', async (home, other) => {
    const at = (side: string) => (side === 'Eureka' ? eureka : stage.rest());
    const id = `${home}:web:${other}`;
    await at(home).register('WEB', id, lasting);
    await bothList('web', `WEB/${id} UP`);
    for (const [method, rest, status] of [
      ['PUT', 'status?value=OUT_OF_SERVICE', 'OUT_OF_SERVICE'],
      ['PUT', 'metadata?colour=red', 'OUT_OF_SERVICE'],
      ['PUT', 'status?value=DOWN', 'DOWN'],
      ['DELETE', 'status?value=UP', 'UP'],
    ]) {
      await at(other).must(`${method} apps/WEB/${id}/${rest}`);
      await bothList('web', `WEB/${id} ${status}`);
    }
    await at(other).must(`DELETE apps/WEB/${id}`);
    await bothList('web');
  });

  it('when one side has missed a newer registration', async () => {
    const quietly = stage.rest().with({ 'x-netflix-discovery-replication': 'true' });
    await quietly.register('DB', 'early', { ...lasting, lastDirtyTimestamp: 2_000, port: 3 });
    await eureka.must('PUT apps/DB/early');
    await bothList('db', 'DB/early UP', 'DB/n1 UP');
  });

  it('for longer than a lease, with an application on each side that finds the other', async () => {
    const [spring, netflix] = await Promise.all([
      stage.java.greeter(greeterPort, [eureka.url]),
      stage.java.netflix(stage.urls),
    ]);
    await expect.poll(() => netflix.polls().at(-1)).toContain(`GREETER/h1:greeter:${greeterPort} UP`);
    await expect
      .poll(() => new Rest(`http://127.0.0.1:${greeterPort}/`).must('GET instances/netflix'))
      .toBe('["http://127.0.0.1:1"]');
    const listed = await eureka.listed();
    // Eureka evicts an instance after twice its lease duration.
    for (const end = Date.now() + 2_500 * leaseSeconds; Date.now() < end; await pause(250))
      expect([await eureka.listed(), await stage.rest().listed()]).toEqual([listed, listed]);
    for (const program of [spring, netflix.program]) await stage.java.end(program);
    await bothList('greeter');
    await bothList('netflix');
  });

  it('when the leader is killed right after a change', async () => {
    await Promise.all([
      stage.root.registry.deregister(db('n1')),
      stage.native('n2'),
      eureka.must('DELETE apps/DB/early'),
    ]);
    const killed = await stage.killLeader();
    await eureka.register('DB', 'late', lasting);
    await bothList('db', 'DB/late UP', 'DB/n2 UP');
    await eureka.must('DELETE apps/DB/late');
    await bothList('db', 'DB/n2 UP');
    stage.cluster.boot(killed);
  });

  it('after it was down and lost all data', async () => {
    await stage.java.end(server);
    await stage.native('n3');
    await stage.root.registry.setStatus(db('n2'), 'DRAINING', { operator: 'ann' });
    await stage.java.server(port, stage.urls);
    await bothList('db', 'DB/n2 OUT_OF_SERVICE', 'DB/n3 UP');
  });
});
