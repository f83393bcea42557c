import type { ChildProcess } from 'node:child_process';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { missingJava } from '../../support/java.js';
import { freePorts } from '../../support/ports.js';
import { db, type EurekaFixture, startFixture } from './fixture.js';
import { type Java, leaseSeconds } from './java.js';
import { Rest } from './rest.js';

const [port = 0] = await freePorts(1);
const greeter = new Rest(`http://127.0.0.1:${port}/`);
const names = [`GREETER/h1:greeter:${port}`, 'NETFLIX/n'];
const both = names.map((name) => `${name} UP`);

describe.skipIf(missingJava)("Spring Cloud's and Netflix's clients, with a password in the service URL", () => {
  let stage: EurekaFixture;
  let spring: ChildProcess;
  let netflix: Awaited<ReturnType<Java['netflix']>>;
  const springFinds = async (service: string) => JSON.parse(await greeter.must(`GET instances/${service}`));
  const netflixKnows = () => netflix.polls().at(-1);

  beforeAll(async () => {
    stage = await startFixture([
      'service read default/*',
      'service register default/greeter',
      'service register default/netflix',
    ]);
  });
  afterEach(({ task }) => stage.java.report({ task }));
  afterAll(() => stage?.clear());

  it('register, and discover each other and a native instance', async () => {
    await stage.native('a');
    [spring, netflix] = await Promise.all([
      stage.java.greeter(port, stage.urls),
      stage.java.netflix(stage.urls.map((url) => `${url}v2/`)),
    ]);
    await expect.poll(netflixKnows).toEqual(['DB/a UP', ...both]);
    await expect.poll(() => springFinds('netflix')).toEqual(['http://127.0.0.1:1']);
    expect(await springFinds('db')).toEqual(['http://127.0.0.1:2']);
    await expect.poll(() => greeter.must('GET call')).toBe(`hello from port ${port}\n`);
  });

  it('see a change on the next poll, from the delta alone', async () => {
    const from = stage.java.output.length;
    await stage.root.registry.setStatus(db('a'), 'DRAINING', { operator: 'ann' });
    // One poll may already have been in flight.
    const next = netflix.polls().length + 1;
    await expect.poll(() => netflix.polls()[next]).toContain('DB/a OUT_OF_SERVICE');
    expect(await springFinds('db')).toEqual([]);
    expect(stage.java.output.slice(from)).not.toMatch(/Reconcile hashcodes do not match|Getting all instance registry/);
  });

  it('renew their leases', async () => {
    const leases = () =>
      Promise.all(names.map(async (name) => (await stage.rest().instance(`apps/${name}`)).leaseInfo));
    const before = await leases();
    const end = Date.now() + leaseSeconds * 1_000;
    await expect.poll(async () => (await leases()).every((lease) => lease.lastRenewalTimestamp > end)).toBe(true);
    expect(await leases()).toMatchObject(before.map(({ registrationTimestamp }) => ({ registrationTimestamp })));
  });

  it('register again after a 404', async () => {
    for (const name of names) await stage.rest().must(`DELETE apps/${name}`);
    await stage.root.registry.deregister(db('a'));
    await expect.poll(() => stage.rest().listed()).toEqual(both);
  });

  it('keep a correct list while each member in turn becomes leader and is killed', async () => {
    for (const { name } of stage.cluster.members) {
      await expect.poll(() => stage.root.cluster.transferLeadership(name).then(() => true)).toBe(true);
      await stage.cluster.kill(name);
      await stage.native(name);
      await expect.poll(netflixKnows).toEqual([`DB/${name} UP`, ...both]);
      await expect.poll(() => springFinds('db')).toHaveLength(1);
      stage.cluster.boot(name);
      await stage.root.registry.deregister(db(name));
      await expect.poll(() => springFinds('db')).toEqual([]);
    }
  });

  it('deregister', async () => {
    for (const program of [spring, netflix.program]) await stage.java.end(program);
    // Spring does not wait for its own registration as DOWN, which can therefore arrive after the deregistration.
    const hasRaced = /Unregistering \.\.\..*GREETER\S+ - registration status: 204/s.test(stage.java.output);
    const listed = await stage.rest().listed();
    expect(listed.filter((line) => !(hasRaced && /^GREETER\S+ DOWN$/.test(line)))).toEqual([]);
  });
});
