/** Runs a guide's program on a temporary cluster through releases, failovers and outages. */
import assert from 'node:assert/strict';
import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { replaceFile } from '../../src/base/system/replace-file.js';
import { connectWith } from '../../src/client/client.js';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { freePort, until } from '../../src/testing/index.js';
import { hasEnded, stop } from '../compat/processes.js';
import { authority } from '../support/certificates.js';
import { TestCluster, type TestClusterOptions } from '../support/cluster.js';
import { Greeter } from './greeter.js';
import type { Launch } from './languages.js';

const service = 'demo/greeter';
const document = 'demo/greeter.json';
const waitMs = 60_000;
/** Longer than the libraries' TTL. */
const minDrainMs = 13_000;
/** The grants that the guides list. */
export const grants = ['service register demo/greeter', 'service read demo/*', 'config read demo/greeter.json'];

export interface ScenarioOptions {
  /** Enables TLS and authentication. */
  readonly secure?: boolean;
  /** Receives a line for each step that passes. */
  readonly report?: (line: string) => void;
  readonly signal?: AbortSignal;
}

interface Stage {
  readonly cluster: TestCluster;
  readonly admin: QuorateClient;
  start(port?: number, env?: NodeJS.ProcessEnv): Promise<Greeter>;
}

const root = { user: 'root', password: 'only an example' };
const loginOf = ({ tls }: TestCluster) => ({ tls, timeoutMs: waitMs, ...(tls ? root : { anonymous: true }) });
const tokenFileOf = ({ directory }: TestCluster) => path.join(directory, 'greeter.token');

/** @throws if a step fails; the message includes the logs of the program's processes */
async function withStage(
  launch: Launch,
  options: TestClusterOptions,
  signal: AbortSignal | undefined,
  steps: (stage: Stage) => Promise<void>,
): Promise<void> {
  signal?.throwIfAborted();
  const cluster = await TestCluster.start(options);
  const { directory, endpoints, tls } = cluster;
  const admin = connect({ ...loginOf(cluster), endpoints });
  const started: Greeter[] = [];
  const env = {
    QUORATE_ENDPOINTS: endpoints.join(),
    ...(tls && { QUORATE_CACERT: path.join(directory, 'certs/ca.crt'), QUORATE_TOKEN_FILE: tokenFileOf(cluster) }),
  };
  const start: Stage['start'] = async (port, overrides) => {
    const greeter = new Greeter(launch, port ?? (await freePort()), directory, { ...env, ...overrides });
    started.push(greeter);
    signal?.throwIfAborted();
    return greeter;
  };
  // Stopping the processes makes the current step fail.
  const stopAll = () => Promise.all([admin.close(), ...started.map(({ child }) => stop(child, 'SIGKILL'))]);
  signal?.addEventListener('abort', stopAll);
  try {
    await steps({ cluster, admin, start });
  } catch (error) {
    const logs = started.map(
      ({ id, log }) =>
        `--- ${id}\n${log()
          .replace(/^.*"GET \/.*\n/gm, '')
          .slice(-2_000)}`,
    );
    throw new Error([error instanceof Error ? error.message : error, ...logs].join('\n'), { cause: error });
  } finally {
    signal?.removeEventListener('abort', stopAll);
    await stopAll();
    await cluster.stop();
  }
}

/** @param exitCode the program's exit code after a clean shutdown on SIGTERM */
export function runScenario(launch: Launch, exitCode: number, options: ScenarioOptions = {}): Promise<void> {
  const { secure = false, report = () => {}, signal } = options;
  return withStage(launch, { tls: secure, timers: 'default' }, signal, async ({ cluster, admin, start }) => {
    const [{ directory }, login, tokenFile] = [cluster, loginOf(cluster), tokenFileOf(cluster)];
    const issueToken = async (name: string) =>
      replaceFile(tokenFile, `${(await admin.auth.createToken(name, { user: 'greeter' })).secret}\n`);

    if (secure) {
      await cluster.client().auth.enable(root.user, root.password, { timeoutMs: waitMs });
      await admin.auth.addRole('greeter', grants);
      await admin.auth.addUser('greeter', { roles: ['greeter'] });
      await replaceFile(tokenFile, 'wrong');
      const denied = await start();
      await until('the greeter gives up', () => hasEnded(denied.child) && denied.log().includes('HTTP 401'));
      assert.equal(denied.child.exitCode, 1);
      report('a greeter with a wrong token fails at startup');
      await issueToken('first');
    }

    await admin.config.put(document, { message: 'Hello' });
    const caFile = path.join(directory, 'rotated.crt');
    if (secure) await replaceFile(caFile, (await authority()).cert);
    const [first, second] = [await start(), await start()];
    const third = await start(undefined, secure ? { QUORATE_CACERT: caFile } : {});
    if (secure) {
      await until('the greeter distrusts the members', () => /certif|PKIX/i.test(third.log()), waitMs);
      await replaceFile(caFile, await readFile(path.join(directory, 'certs/ca.crt')));
    }
    const all = [first, second, third];
    await expectMessage(all, 'Hello');
    await expectPeers(all);
    report(`three greeters register and call each other${secure ? ', one after rereading its CA file' : ''}`);

    await checkReleases(admin, all, directory, report);
    await checkBalancing(admin, first, second);
    report('picks follow weights and the traffic split');

    if (secure) {
      await issueToken('second');
      await admin.auth.revokeToken('first', { user: 'greeter' });
      await publish(admin, all, 'New token');
      report('all reread their token file');
    }

    // A client starts with a random member.
    for (const { name, client } of cluster.members) {
      await cluster.kill(name);
      await publish(admin, all, `Without ${name}`);
      cluster.boot(name);
      const pinned = connectWith({ ...login, endpoints: [client] }, { membersMs: Number.POSITIVE_INFINITY });
      await pinned.config.get(document).finally(() => pinned.close());
    }
    report('all fail over while each member is killed in turn');

    await admin.registry.deregister({ namespace: 'demo', service: 'greeter', id: first.id });
    await until('the greeter logs the loss', () => first.log().includes('was lost; registering again'));
    await expectRegistered(admin, all);
    await expectPeers(all);
    report('a greeter logs that it was removed, and registers again');

    await checkShutdown(admin, first, third);
    assert.equal(third.child.exitCode, exitCode);
    report('on SIGTERM, a greeter drains without a failed request, deregisters and leaves the consumer list');

    await publish(admin, [first, second], 'Cached');
    const version = (await admin.config.get(document))?.version ?? 0;
    const [survivor = '', ...others] = cluster.members.map(({ name }) => name);
    for (const name of others) await cluster.kill(name);
    assert.ok(!(await second.picks('demo/backend', 2)).includes('failed'));
    report('without a quorum, a greeter discovers a service that is new to it');

    await cluster.kill(survivor);
    await stop(second.child, 'SIGKILL');
    const restarted = await start(second.port);
    await expectMessage([first, restarted], 'Cached');
    await expectPeers([first, restarted]);
    assert.equal((await stat(path.join(directory, `${second.port}.cache`))).mode & 0o077, 0);
    report(
      'without a cluster, a greeter keeps its instances, and another starts from its cached document and instances',
    );

    // The paused greeter sees nothing until its ETag is valid again, for other content.
    first.child.kill('SIGSTOP');
    for (const { name } of cluster.members) await cluster.removeData(name);
    for (const { name } of cluster.members) cluster.boot(name);
    await cluster.leader();
    const rebuilt = cluster.client();
    for (let n = 1; n <= version; n++) await rebuilt.config.put(document, { message: `Rebuilt ${n}` });
    first.child.kill('SIGCONT');
    await expectMessage([first, restarted], `Rebuilt ${version}`);
    await expectRegistered(rebuilt, [first, restarted]);
    await expectPeers([first, restarted]);
    report('both converge on a cluster that was rebuilt empty and reuses version numbers');
  });
}

async function checkReleases(
  admin: QuorateClient,
  all: readonly Greeter[],
  directory: string,
  report: (line: string) => void,
) {
  await publish(admin, all, 'Good morning');
  const { consumers } = await admin.config.consumers(document);
  assert.deepEqual(consumers.map(({ name }) => name).sort(), all.map(({ id }) => `${service}/${id}`).sort());
  report('all apply a new version, and confirm it under the names of their instances');

  const bad = await admin.config.release(document, { message: '' }, { steps: [{ count: 1 }] });
  const { state, why } = await bad.ended({ signal: AbortSignal.timeout(waitMs) });
  assert.equal(state, 'TAKEN_BACK');
  assert.match(why, /message must be a non-empty string/);
  await expectAdoption(admin, all);
  await expectMessage(all, 'Good morning');
  report(`a bad canary is rolled back: ${why}`);

  const good = await admin.config.release(document, { message: 'Grüezi' }, { steps: [{ count: 1 }], manual: true });
  await expectAdoption(admin, all);
  const messages = await Promise.all(all.map(async (each) => (await each.get())?.message));
  assert.deepEqual(messages.sort(), ['Good morning', 'Good morning', 'Grüezi']);
  const countCached = async (text: string) => {
    const files = await Promise.all(all.map(({ port }) => readFile(path.join(directory, `${port}.cache`), 'utf8')));
    return files.filter((file) => file.includes(text)).length;
  };
  assert.equal(await countCached('Good morning'), all.length);
  await admin.config.releases.promote(good);
  await expectMessage(all, 'Grüezi');
  await until('all cache files have it', async () => (await countCached('Grüezi')) === all.length);
  report('a good canary reaches one greeter, and all three and their cache files after its promotion');
}

/** Registers two greeters as instances of another service. */
async function checkBalancing({ registry }: QuorateClient, heavy: Greeter, light: Greeter): Promise<void> {
  const backend = { namespace: 'demo', service: 'backend', address: '127.0.0.1' };
  await registry.grant({ ...backend, id: 'heavy', port: heavy.port, weight: 300 }, { ttlMs: 600_000 });
  await registry.grant({ ...backend, id: 'light', port: light.port, version: 'v2' }, { ttlMs: 600_000 });
  const lightPicks = async () => (await heavy.picks('demo/backend', 20)).filter((id) => id === light.id).length;
  const count = await lightPicks();
  assert.ok(Math.abs(count - 5) <= 1, `a quarter of the weight got ${count} of 20 requests`);
  await registry.putService('demo', 'backend', { routing: { split: [{ version: 'v2', percent: 100 }] } });
  await until('the split applies', async () => (await lightPicks()) === 20);
}

async function checkShutdown({ registry, config }: QuorateClient, caller: Greeter, leaving: Greeter): Promise<void> {
  await registry.putService('demo', 'greeter', { minDrainMs });
  const find = async () => (await registry.listInstances('demo', 'greeter')).find(({ id }) => id === leaving.id);
  const startedMs = performance.now();
  let isDrained = false;
  leaving.child.kill('SIGTERM');
  while (!hasEnded(leaving.child)) {
    assert.ok(await caller.get(service), 'a request failed during the drain');
    const instance = await find();
    const elapsedMs = performance.now() - startedMs;
    assert.ok(instance || elapsedMs > minDrainMs - 500, 'the instance ended before its minimum drain time');
    assert.ok(elapsedMs < waitMs, 'the greeter does not exit');
    isDrained ||= instance?.status === 'DRAINING';
    await pause(200);
  }
  assert.deepEqual([isDrained, await find()], [true, undefined]);
  assert.ok(!(await caller.picks(service, 6)).includes('failed'));
  const { consumers } = await config.consumers(document);
  assert.ok(!consumers.some(({ name }) => name.endsWith(leaving.id)), 'it is still listed as a consumer');
}

async function publish(admin: QuorateClient, greeters: readonly Greeter[], message: string): Promise<void> {
  await admin.config.put(document, { message });
  await expectMessage(greeters, message);
  await expectAdoption(admin, greeters);
}

/** Waits until every greeter has confirmed the version that is intended for it. */
async function expectAdoption({ config }: QuorateClient, { length }: readonly Greeter[]): Promise<void> {
  const isAdopted = async () => {
    const { total, current } = await config.consumers(document);
    return total === length && current === length;
  };
  await until(`${length} consumers are current`, isAdopted, waitMs, 100);
}

async function expectMessage(greeters: readonly Greeter[], message: string): Promise<void> {
  for (const each of greeters)
    await until(`${each.id} serves "${message}"`, async () => (await each.get())?.message === message, waitMs, 100);
}

const idsOf = (instances: readonly { readonly id: string }[]) => instances.map(({ id }) => id).sort();

async function expectRegistered({ registry }: QuorateClient, greeters: readonly Greeter[]): Promise<void> {
  const isListed = async () =>
    isDeepStrictEqual(idsOf(await registry.listInstances('demo', 'greeter')), idsOf(greeters));
  await until('all greeters are registered', isListed, waitMs, 100);
}

/** Waits until each caller's requests reach exactly these greeters. */
async function expectPeers(peers: readonly Greeter[], callers = peers): Promise<void> {
  for (const each of callers) {
    const reachesAll = async () => isDeepStrictEqual([...new Set(await each.picks(service, 6))], idsOf(peers));
    await until(`${each.id} calls ${idsOf(peers)}`, reachesAll, waitMs, 100);
  }
}
