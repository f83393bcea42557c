/** Runs three processes of an example on a temporary cluster, and checks everything that its guide promises. */
import assert from 'node:assert/strict';
import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { freePort, until } from 'quorate/testing';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { stop } from '../../test/compat/processes.js';
import { TestCluster } from '../../test/support/cluster.js';
import { Greeter } from './greeter.js';
import type { Language } from './languages.js';

const document = 'demo/greeter.json';
const waitMs = 60_000;
/** The grants that the guides list. */
export const grants = ['service register demo/greeter', 'config read demo/greeter.json'];

export interface ScenarioOptions {
  /** Enables TLS and authentication. */
  readonly secure?: boolean;
  /** Receives a line for each step that passes. */
  readonly report?: (line: string) => void;
  readonly signal?: AbortSignal;
}

/** @throws if a step fails; the message includes the logs of the example's processes */
export async function runScenario(language: Language, options: ScenarioOptions = {}): Promise<void> {
  const { secure = false, report = () => {}, signal } = options;
  const cluster = await TestCluster.start({ tls: secure, timers: 'default' });
  const root = secure ? { user: 'root', password: 'only an example' } : undefined;
  const admin = connect({
    endpoints: cluster.endpoints,
    tls: cluster.tls,
    timeoutMs: waitMs,
    ...(root ?? { anonymous: true }),
  });
  const started: Greeter[] = [];
  // Stopping the processes makes the current step fail.
  const stopAll = () => Promise.all([admin.close(), ...started.map(({ child }) => stop(child, 'SIGKILL'))]);
  signal?.addEventListener('abort', stopAll);
  try {
    const launch = await language.build(
      cluster.directory,
      secure ? path.join(cluster.directory, 'certs/ca.crt') : undefined,
    );
    // The greeters use the first endpoint, so killing the leader also forces them to fail over.
    const leader = await cluster.leader();
    const endpoints = [leader, ...cluster.others(leader)].map(
      (name) => `${secure ? 'https://' : ''}${cluster.member(name).client}`,
    );
    if (root) await cluster.client().auth.enable(root.user, root.password, { timeoutMs: waitMs });
    const token = root && (await createToken(admin));
    const start = async (secret = token) => {
      const port = await freePort();
      signal?.throwIfAborted();
      const greeter = new Greeter(launch, port, { QUORATE_ENDPOINTS: endpoints.join(','), QUORATE_TOKEN: secret });
      started.push(greeter);
      return greeter;
    };

    if (secure) {
      const denied = await start('wrong');
      await until('the greeter logs the error', () => denied.log().includes('HTTP 401'));
      assert.equal(await denied.greeting(), undefined);
      assert.equal(await stop(denied.child), language.exitCode);
      report('a greeter with a wrong token logs the error and does not start serving');
    }

    const [first, second, third] = [await start(), await start(), await start()];
    const all = [first, second, third];
    await expectState(all, 'Hello');
    report('three greeters register and discover each other');

    await publish(admin, all, 'Good morning');
    report('all apply a new version, and confirm it');

    const bad = await admin.config.release(document, { message: '' }, { steps: [{ count: 1 }] });
    assert.deepEqual([bad.chosen, bad.of], [1, 3]);
    const { state, why } = await bad.ended({ signal: AbortSignal.timeout(waitMs) });
    assert.equal(state, 'TAKEN_BACK');
    assert.match(why, /message must be a non-empty string/);
    await expectAdoption(admin, all);
    await expectState(all, 'Good morning');
    report(`a bad canary is rolled back: ${why}`);

    const good = await admin.config.release(document, { message: 'Grüezi' }, { steps: [{ count: 1 }], manual: true });
    await expectAdoption(admin, all);
    const messages = await Promise.all(all.map(async (each) => (await each.greeting())?.message));
    assert.deepEqual(messages.sort(), ['Good morning', 'Good morning', 'Grüezi']);
    await admin.config.releases.promote(good);
    await expectState(all, 'Grüezi');
    report('a good canary reaches one greeter, and all three after its promotion');

    await cluster.kill(leader);
    await publish(admin, all, 'Good evening');
    report('all fail over when their member, the leader, is killed');

    const instances = admin.registry.view('demo', 'greeter');
    await instances.ready();
    const instanceOf = ({ port }: Greeter) => [...instances.current.values()].find((each) => each.port === port);
    const removed = instanceOf(first);
    assert.ok(removed);
    await admin.registry.deregister(removed);
    await until('the greeter registers again', () => ![undefined, removed].includes(instanceOf(first)));
    await expectState(all, 'Good evening');
    report('a greeter registers again after an operator removes it');

    // The third greeter's TTL must pass, and the second's with it. Any expiry would change the second's instance.
    const before = instanceOf(second);
    await stop(third.child, 'SIGKILL');
    await expectState([first, second], 'Good evening');
    assert.deepEqual(instanceOf(second), before);
    report('a killed greeter expires, while heartbeats keep the others alive');

    let wasDrained = false;
    instances.onChange(() => {
      wasDrained ||= instanceOf(second)?.status === 'DRAINING';
    });
    assert.equal(await stop(second.child), language.exitCode);
    const listed = await admin.registry.listInstances('demo', 'greeter');
    assert.deepEqual(
      listed.map(({ id }) => id),
      [first.name],
    );
    const { consumers } = await admin.config.consumers(document);
    const names = consumers.map(({ name }) => name.replace('demo/greeter/', ''));
    assert.deepEqual([names.includes(first.name), names.includes(second.name)], [true, false]);
    await until('the view has seen the drain', () => wasDrained);
    await expectState([first], 'Good evening');
    report('on SIGTERM, a greeter drains, deregisters and leaves the consumer list');
  } catch (error) {
    const logs = started.map(({ name, log }) => `--- ${name}\n${log().slice(-2_000)}`);
    throw new Error([error instanceof Error ? error.message : error, ...logs].join('\n'), { cause: error });
  } finally {
    signal?.removeEventListener('abort', stopAll);
    await stopAll();
    await cluster.stop();
  }
}

async function createToken({ auth }: QuorateClient): Promise<string> {
  await auth.addRole('greeter', grants);
  await auth.addUser('greeter', { roles: ['greeter'] });
  return (await auth.createToken('example', { user: 'greeter' })).secret;
}

async function publish(admin: QuorateClient, greeters: readonly Greeter[], message: string): Promise<void> {
  await admin.config.put(document, { message });
  await expectState(greeters, message);
  await expectAdoption(admin, greeters);
}

/** Waits until every greeter has confirmed the version that is intended for it. */
async function expectAdoption({ config }: QuorateClient, { length }: readonly Greeter[]): Promise<void> {
  await until(
    `${length} consumers are current`,
    async () => {
      const { total, current } = await config.consumers(document, { waitMs: 5_000 });
      return total === length && current === length;
    },
    waitMs,
    100,
  );
}

/** Waits until every greeter serves the message, and has discovered exactly these greeters. */
async function expectState(greeters: readonly Greeter[], message: string): Promise<void> {
  const expected = { message, peers: greeters.map(({ address }) => address).sort() };
  for (const greeter of greeters) {
    const serves = async () => isDeepStrictEqual(await greeter.greeting(), expected);
    await until(`${greeter.name} serves ${JSON.stringify(expected)}`, serves, waitMs, 100);
  }
}
