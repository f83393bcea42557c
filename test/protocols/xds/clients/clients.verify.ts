/** One scenario for the xDS clients of all languages. main.ts starts it. */
import assert from 'node:assert/strict';
import { Server, ServerCredentials, type sendUnaryData, status } from '@grpc/grpc-js';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, inject, onTestFinished, test } from 'vitest';
import { balancingPolicyNames } from '../../../../src/base/registry/balancing-policy.js';
import type { Provider } from '../../../client/grpc/providers.js';
import { runOrThrow } from '../../../compat/processes.js';
import { Page } from '../../../docs/page.js';
import { freePort } from '../../../support/ports.js';
import { until } from '../../../support/until.js';
import type { Counts, Driver } from './driver.js';
import { type Language, languagesNamed } from './languages.js';
import { Service } from './service.js';
import { type Route, Site } from './site.js';

declare module 'vitest' {
  interface ProvidedContext {
    /** Whether the clusters have TLS and authentication. */
    secure: boolean;
  }
}

/** Enough calls that random picks stay within the tolerances, which are at least four standard deviations. */
const sample = 2_000;

for (const language of languagesNamed(process.env.XDS_CLIENTS?.match(/\S+/g) ?? [])) {
  const secure = inject('secure');
  const mode = secure ? `${language.lacks.includes('tls') ? '' : 'TLS and '}authentication` : 'open';
  describe(`${language.name}, ${mode}`, () => scenario(language, secure));
}

const namesIn = (counts: Counts) => Object.keys(counts).sort();
const failuresIn = (counts: Counts) => Object.entries(counts).filter(([name]) => name.startsWith('failed'));

function scenario(language: Language, secure: boolean): void {
  const has = (feature: Language['lacks'][number]) => !language.lacks.includes(feature);
  let site: Site;
  let driver: Driver;
  let web: Service;

  beforeAll(async () => {
    site = await Site.start(secure, language);
    driver = await site.driver(language);
  });
  afterAll(async () => {
    await driver?.stop();
    await site?.stop();
  });
  beforeEach(() => {
    web = new Service(site.admin);
  });
  afterEach(({ task }) => {
    const logs = site.cluster.members.flatMap(({ name }) => site.cluster.output(name).split('\n'));
    if (task.result?.state === 'fail') console.error(driver.log().slice(-3_000), logs.slice(-20).join('\n'));
    expect(logs.filter((line) => /rejected an update|"level":"error"/.test(line))).toEqual([]);
  });

  /** Waits until calls reach exactly these instances, and none fails. */
  async function reaches(names: readonly string[], { target }: { target: string } = web, from = driver): Promise<void> {
    const sorted = [...names].sort();
    await expect.poll(async () => namesIn(await from.count(target, 100)), { timeout: 60_000 }).toEqual(sorted);
  }

  /** Checks the percentage of calls that each instance gets, and reports it. */
  async function expectShares(expected: Readonly<Record<string, number>>, points: number): Promise<void> {
    await reaches(Object.keys(expected));
    const counts = await driver.count(web.target, sample);
    console.log(JSON.stringify(counts));
    expect(namesIn(counts)).toEqual(namesIn(expected));
    for (const [name, percent] of Object.entries(expected))
      expect(Math.abs(((counts[name] ?? 0) * 100) / sample - percent), name).toBeLessThanOrEqual(points);
  }

  test('weights of 1:3', async () => {
    await web.add('light', { weight: 100 });
    await web.add('heavy', { weight: 300 });
    await expectShares({ light: 25, heavy: 75 }, 4);
  });

  test('a 5% split, from 0% to 100%, and without its version', async () => {
    const split = (percent: number) => web.configure({ routing: { split: [{ version: 'v2', percent }] } });
    await split(0);
    await web.add('stable', { version: 'v1', zone: 'a' });
    await web.add('canary', { version: 'v2', zone: 'b' });
    expect(await driver.count(web.target, 200)).toEqual({ stable: 200 });
    await split(5);
    await expectShares({ stable: 95, canary: 5 }, 2);
    const counts = await driver.during(web.target, async () => {
      await split(100);
      await reaches(['canary']);
      await site.admin.registry.drain(web.ref('canary'));
      await reaches(['stable']);
    });
    expect(failuresIn(counts)).toEqual([]);
  });

  test('a rolling replacement of five instances under load fails no call', async () => {
    const running: Provider[] = [];
    for (let i = 1; i <= 5; i++) running.push(await web.add(`old-${i}`));
    const names = () => running.map(({ name }) => name);
    await reaches(names());
    const counts = await driver.during(web.target, async () => {
      for (const [i, old] of [...running].entries()) {
        running[i] = await web.add(`new-${i + 1}`);
        const drained = await site.admin.registry.drain(web.ref(old.name));
        expect(drained).toMatchObject({ subscribers: 1, acknowledged: 1 });
        // The instance is still running, so only the drain keeps new calls away from it.
        expect(await driver.count(web.target, 50)).not.toHaveProperty(old.name);
        await old.stop();
        await site.admin.registry.deregister(web.ref(old.name));
      }
      await reaches(names());
    });
    console.log(`${Object.values(counts).reduce((sum, count) => sum + count)} calls`);
    expect(failuresIn(counts)).toEqual([]);
  });

  test('round_robin ignores weights', async () => {
    await web.configure({ policy: 'round_robin' });
    await web.add('light', { weight: 100 });
    await web.add('heavy', { weight: 300 });
    await expectShares({ light: 50, heavy: 50 }, 1);
  });

  test(`least_request ${has('least_request') ? 'avoids a slow instance' : 'falls back to round robin'}`, async () => {
    await web.configure({ policy: 'least_request' });
    const [slow] = await Promise.all([web.add('slow'), web.add('a'), web.add('b')]);
    await reaches(['a', 'b', 'slow']);
    slow.instead = (done) => void setTimeout(done, 50, null, Buffer.from('slow'));
    const counts = await driver.count(web.target, 600);
    if (has('least_request')) expect(counts.slow).toBeLessThan(150);
    else expect(counts).toEqual({ a: 200, b: 200, slow: 200 });
  });

  test(`pick_first ${has('pick_first') ? 'uses one instance until it drains' : 'falls back to round robin'}`, async () => {
    await web.configure({ policy: 'pick_first' });
    await Promise.all([web.add('a'), web.add('b')]);
    if (!has('pick_first')) return reaches(['a', 'b']);
    const { text: first } = await driver.call(web.target);
    expect(await driver.count(web.target, 100)).toEqual({ [first]: 100 });
    await site.admin.registry.drain(web.ref(first));
    expect(await driver.count(web.target, 100)).toEqual({ [first === 'a' ? 'b' : 'a']: 100 });
  });

  test('consistent_hash keeps each value of the hash header on one instance, and follows a split', async () => {
    const routing = { hashHeader: 'x-user', split: [{ version: 'v2', percent: 5 }] };
    await web.configure({ policy: 'consistent_hash', routing });
    await Promise.all([web.add('a'), web.add('b'), web.add('canary', { version: 'v2' })]);
    await expectShares({ a: 47.5, b: 47.5, canary: 5 }, 6);
    const users = () => Promise.all(Array.from({ length: 100 }, (_, i) => driver.call(web.target, { user: `k${i}` })));
    expect(await users()).toEqual(await users());
  });

  test('changing the policy under load fails no call', async () => {
    await Promise.all([web.add('a'), web.add('b')]);
    await reaches(['a', 'b']);
    const counts = await driver.during(web.target, async () => {
      for (const policy of [...balancingPolicyNames, 'weighted_round_robin'] as const) {
        await web.configure({ policy, routing: { hashHeader: 'x-user' } });
        expect(failuresIn(await driver.count(web.target, 200))).toEqual([]);
      }
      await reaches(['a', 'b']);
    });
    expect(failuresIn(counts)).toEqual([]);
  });

  test('calls stay in the zone, spill over when it is short, and leave it when it is unreachable', async () => {
    const local = await web.add('local', { zone: 'a' });
    await web.add('remote', { zone: 'b' });
    expect(await driver.count(web.target, 200)).toEqual({ local: 200 });
    await web.add('large', { zone: 'b', weight: 200 });
    await expectShares({ local: 70, remote: 10, large: 20 }, 4.5);
    await site.admin.registry.drain(web.ref('large'));
    await reaches(['local']);
    local.kill();
    await reaches(['remote']);
  });

  test("the service's retry policy applies to a running client", async () => {
    const flaky = await web.add('flaky');
    const attempts = async (code: status) => {
      const before = flaky.calls;
      flaky.instead = (done) => done({ code });
      expect(await driver.call(web.target)).toMatchObject({ code });
      return flaky.calls - before;
    };
    expect(await attempts(status.UNAVAILABLE)).toBe(1);
    await web.configure({ routing: { retry: { maxAttempts: 3, codes: ['UNAVAILABLE', 'RESOURCE_EXHAUSTED'] } } });
    await expect.poll(() => attempts(status.UNAVAILABLE), { timeout: 60_000 }).toBe(3);
    expect([await attempts(status.RESOURCE_EXHAUSTED), await attempts(status.INTERNAL)]).toEqual([3, 1]);
    await web.configure({ routing: {} });
    await expect.poll(() => attempts(status.UNAVAILABLE), { timeout: 60_000 }).toBe(1);
  });

  if (has('outlier detection') && !secure)
    test('an instance that fails every call is ejected', async () => {
      const [broken] = await Promise.all([web.add('broken'), web.add('a'), web.add('b')]);
      await reaches(['a', 'b', 'broken']);
      broken.instead = (done) => done({ code: status.INTERNAL });
      await reaches(['a', 'b']);
    });

  test('host names, a duplicate address and a named port', async () => {
    const plain = await web.add('plain');
    const named = await web.add('named', { address: 'backend.test' });
    await web.register('duplicate', { address: 'backend.test', port: plain.port, ports: { admin: named.port } });
    await web.register('unresolvable', { address: 'nowhere.invalid', port: 1 });
    await expectShares({ plain: 50, named: 50 }, 1);
    await reaches(['named'], { target: `_admin._tcp.${web.target}` });
  });

  test('calls fail fast while the service is empty, and work when an instance appears', async () => {
    expect(await driver.call(web.target)).toMatchObject({ code: status.UNAVAILABLE });
    await web.add('first');
    await reaches(['first']);
    await site.admin.registry.drain(web.ref('first'));
    expect(await driver.call(web.target)).toMatchObject({ code: status.UNAVAILABLE });
    await web.add('second');
    await reaches(['second']);
  });

  if (secure) {
    test('a service needs the read permission, whose grant and revocation apply to a running client', async () => {
      const secret = new Service(site.admin, 'secret');
      const [hidden] = await Promise.all([secret.add('hidden'), web.add('open')]);
      const fails = async () => (await driver.call(secret.target, { timeoutMs: 2_000 })).code !== 0;
      expect([await fails(), hidden.calls]).toEqual([true, 0]);
      await reaches(['open']);
      const grant = [`service read secret/${secret.name}`];
      await site.admin.auth.grant('caller', grant);
      await reaches(['hidden'], secret);
      await site.admin.auth.revoke('caller', grant);
      await until('calls fail', fails);
      await reaches(['open']);
    });

    test('a client with a revoked token gets no instances', async () => {
      const provider = await web.add('open');
      const { secret } = await site.admin.auth.createToken('revoked', { user: 'caller' });
      const stranger = await site.driver(language, 'name', secret);
      onTestFinished(() => stranger.stop());
      await site.admin.auth.revokeToken('revoked', { user: 'caller' });
      expect((await stranger.call(web.target, { timeoutMs: 5_000 })).code).toBeGreaterThan(0);
      expect(provider.calls).toBe(0);
    });
  }

  const { example } = language;
  if (example)
    test('the example in the guide', async () => {
      const [code] = new Page(`docs/guides/${language.name}.md`).blocks(language.name, 'Load balance gRPC calls');
      assert(code);
      expect(code.split('\n').filter(Boolean).length).toBeLessThanOrEqual(10);
      const address = { address: '127.0.0.1', port: await healthServer() };
      await site.admin.registry.grant({ namespace: 'prod', service: 'web', id: 'w1', ...address }, { ttlMs: 600_000 });
      const env = await site.bootstrap(language, 'guide');
      expect(await runOrThrow(await example(code, site.cluster.directory), { env })).toContain('SERVING');
    });

  const failsOverInList = has('address list') && !(secure && has('tls'));
  if (!failsOverInList)
    test("no file is written with the members' addresses, between which the client would not move", async () => {
      await expect(site.bootstrap(language, 'listed', 'address list')).rejects.toThrow('would not fail over');
    });

  const routes: Route[] = failsOverInList ? ['name', 'address list', 'relay'] : ['name', 'relay'];
  test.each(routes)('after its member is killed, a client learns of the next change (%s)', async (route) => {
    const own = await site.driver(language, route);
    onTestFinished(() => own.stop());
    await web.add('before');
    await reaches(['before'], web, own);
    const { subscribers } = await site.admin.registry.listSubscribers(web.namespace, web.name);
    const member = subscribers[0]?.member;
    assert(member && subscribers.length === 1);
    onTestFinished(() => site.restart(member));
    const counts = await own.during(web.target, async () => {
      await site.cluster.kill(member);
      await web.add('after');
      await reaches(['after', 'before'], web, own);
    });
    expect(failuresIn(counts)).toEqual([]);
  });
}

/** Starts a server whose gRPC health service reports SERVING, and returns its port. */
async function healthServer(): Promise<number> {
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  const same = (bytes: Buffer) => bytes;
  const check = (_call: unknown, done: sendUnaryData<Buffer>) => done(null, Buffer.from([8, 1]));
  server.register('/grpc.health.v1.Health/Check', check, same, same, 'unary');
  const port = await freePort();
  await new Promise((resolve) => server.bindAsync(`127.0.0.1:${port}`, ServerCredentials.createInsecure(), resolve));
  return port;
}
