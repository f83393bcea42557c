/** One scenario for all SDKs. They share a cluster, and take each step at the same time. */
import { createHash } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { inspect } from 'node:util';
import { beforeAll, describe, type ExpectStatic, expect, inject, it, onTestFinished } from 'vitest';
import { present } from '../../../../src/base/assert.js';
import { limits } from '../../../../src/base/limits.js';
import { stop } from '../../../compat/processes.js';
import { freePorts } from '../../../support/ports.js';
import type { Login } from './deployment.js';
import { Driver, Hosts } from './driver.js';
import { inEachMode } from './modes.js';
import { sdks as allSdks, type Feature, type Sdk } from './sdks.js';

const sdks = allSdks.filter(({ name }) => inject('parts').includes(name));
const grants = [
  ...sdks.flatMap(({ name }) => [`config write default/${name}*`, `service register default/${name}*`]),
  // The registry's name of a service in a group other than the default starts with x--GROUP.
  ...sdks.map(({ name }) => `service register default/x--${name}-*`),
  ...['config read default/shared*', 'service register default/shared', 'service read default/*'],
];
/** Each SDK's instance of the service `shared` has its own port. */
const portOf = (name: string) => 1_001 + sdks.findIndex((sdk) => sdk.name === name);
const allPorts = sdks.map(({ name }) => portOf(name));
const md5 = (text: string) => createHash('md5').update(text).digest('hex');
const healthyPorts = (hosts: Hosts | undefined) =>
  hosts?.flatMap(({ port, healthy }) => (healthy ? [port] : [])).sort((a, b) => a - b);

// HTTP clients poll a list at the interval that the server names, and many steps wait for them.
inEachMode('SDKs', { grants, limits: { nacosListPollMs: 2_000 } }, (deployment, auth) => {
  const drivers = new Map<string, Driver>();
  const driverOf = (name: string) => present(drivers.get(name), 'the driver was started');
  const config = () => deployment().root.config;
  const registry = () => deployment().root.registry;
  const stored = async (key: string) => (await config().get(`default/${key}`))?.text();
  const consumers = (key: string) => config().consumers(`default/${key}`);
  const instances = (service: string) => registry().listInstances('default', service);
  const nativePorts = async (service: string) =>
    (await instances(service)).map(({ port }) => port).sort((a, b) => a - b);
  const everyone = (seen: (driver: Driver) => unknown) =>
    Object.fromEntries([...drivers].map(([name, driver]) => [name, seen(driver)]));
  const sharedDocument = (driver: Driver) => driver.received('shared').at(-1);
  const sharedService = (driver: Driver) => healthyPorts(driver.pushed('shared').at(-1));

  function start({ name, toolchain }: Sdk, login?: Login): Driver {
    const env = deployment().environment(name, login);
    return deployment().run(name, (home) => new Driver(toolchain, { home, env }));
  }

  /** Defines a test for each SDK that has the feature. */
  function step(
    title: string,
    test: (driver: Driver, sdk: Sdk, expect: ExpectStatic) => Promise<void>,
    needs?: Feature,
  ) {
    const able = sdks.filter(({ features }) => needs === undefined || features.includes(needs));
    if (able.length === 0) return;
    describe(title, () => {
      for (const sdk of able) it.concurrent(sdk.name, ({ expect }) => test(driverOf(sdk.name), sdk, expect));
    });
  }

  /** Health checks, heartbeats, polls and retries stay below the bound. A spinning client sends over a thousand. */
  async function expectFewRequests(): Promise<void> {
    const before = await deployment().requests();
    await delay(10_000);
    const requests = (await deployment().requests()) - before;
    expect(requests).toBeGreaterThan(0);
    expect(requests).toBeLessThan(60 + 20 * sdks.length);
  }

  beforeAll(async () => {
    await config().put('default/shared', 'first');
    // One at a time: on a small host, JVMs that start together miss their SDK's 3 s connection timeout.
    for (const sdk of sdks) {
      drivers.set(sdk.name, start(sdk));
      await driverOf(sdk.name).call('get', 'shared');
      await driverOf(sdk.name)
        .call('instances', 'shared')
        .catch(() => {});
    }
  }, 400_000);

  step('publishes, gets and removes a document', async (driver, { name }, expect) => {
    const [id, content] = [`${name}.properties`, 'greeting=你好 & 100% = a+b\r\nnext=line\n'];
    expect(await driver.call('get', id)).toBe('');
    expect(await driver.call('publish', id, { content })).toBe(true);
    expect(await driver.call('get', id)).toBe(content);
    const native = await stored(id);
    // The history tells a stale read from a deletion or a publication that never arrived.
    const history = await config().history(`default/${id}`).catch(String);
    expect(native, inspect(history)).toBe(content);
    expect(await driver.call('remove', id)).toBe(true);
    expect(await driver.call('get', id)).toBe('');
    expect(await stored(id)).toBeUndefined();

    await config().put(`default/${name}/limits.json`, '{"limit": 1}');
    expect(await driver.call('get', 'limits.json', { group: name })).toBe('{"limit": 1}');
  });

  step('reads its own writes', async (driver, { name }, expect) => {
    for (let round = 0; round < 20; round++) {
      expect(await driver.call('publish', name, { content: `round ${round}` })).toBe(true);
      expect(await driver.call('get', name)).toBe(`round ${round}`);
      // Beyond five queries a second, Go's SDK returns its local copy without asking the server.
      if (name === 'go') await delay(250);
    }
  });

  step(
    'compares and sets',
    async (driver, { name }, expect) => {
      await config().put(`default/${name}`, 'old');
      expect(await driver.succeeds('publish', name, { content: 'lost', md5: md5('other') })).toBe(false);
      expect(await stored(name)).toBe('old');
      expect(await driver.call('publish', name, { content: 'new', md5: md5('old') })).toBe(true);
      expect(await stored(name)).toBe('new');
    },
    'cas',
  );

  step(
    'searches for documents',
    async (driver, { name }, expect) => {
      expect(await driver.call('search', 'lim*', { group: name })).toEqual(['limits.json']);
    },
    'search',
  );

  step('listens to changes, a deletion and a new document', async (driver, { name, features }, expect) => {
    for (const id of [name, 'shared']) await driver.call('listen', id);
    await expect.poll(async () => (await consumers(name)).current).toBe(1);
    for (const content of ['changed', '', 'stable']) {
      await (content ? config().put(`default/${name}`, content) : config().delete(`default/${name}`));
      if (content || features.includes('deletions'))
        await expect.poll(() => driver.received(name).at(-1)).toBe(content);
    }
    await expect.poll(() => consumers(name)).toMatchObject({ total: 1, current: 1 });
  });

  it('only the canaries of a percentage release receive it, and the consumer list names them', async () => {
    await config().put('default/shared', 'stable');
    await expect.poll(() => everyone(sharedDocument)).toEqual(everyone(() => 'stable'));
    await expect.poll(() => consumers('shared')).toMatchObject({ total: sdks.length, current: sdks.length });

    const release = await config().release('default/shared', 'canary', { steps: [{ percent: 50 }], manual: true });
    expect([release.chosen, release.of]).toEqual([Math.ceil(sdks.length / 2), sdks.length]);
    const canaries = async () =>
      (await consumers('shared')).consumers.filter((each) => each.current && each.release > 0);
    await expect.poll(canaries).toHaveLength(release.chosen);
    const receivers = () => [...drivers.keys()].filter((name) => driverOf(name).received('shared').includes('canary'));
    await expect.poll(receivers).toHaveLength(release.chosen);
    for (const [name, driver] of drivers)
      expect(await driver.call('get', 'shared'), name).toBe(receivers().includes(name) ? 'canary' : 'stable');

    await config().releases.promote(release);
    await expect.poll(() => everyone(sharedDocument)).toEqual(everyone(() => 'canary'));
    await config().put('default/shared', 'stable');
    await expect.poll(() => everyone(sharedDocument)).toEqual(everyone(() => 'stable'));
  });

  it('only the client with the label receives a release by label, until it is aborted', async () => {
    for (const { name } of sdks.filter(({ features }) => features.includes('labels'))) {
      const options = { steps: [{ percent: 100, expressions: [`tier=of-${name}`] }], manual: true };
      const release = await config().release('default/shared', `for ${name}`, options);
      await expect.poll(() => everyone(sharedDocument)).toEqual({ ...everyone(() => 'stable'), [name]: `for ${name}` });
      await config().releases.abort(release);
      await expect.poll(() => everyone(sharedDocument)).toEqual(everyone(() => 'stable'));
      const receivers = [...drivers.keys()].filter((each) => driverOf(each).received('shared').includes(`for ${name}`));
      expect(receivers).toEqual([name]);
    }
  });

  step('receives a beta only if its address is listed', async (driver, { name, features }, expect) => {
    const configs = `/nacos/v1/cs/configs?dataId=${name}&group=DEFAULT_GROUP`;
    const [server] = deployment().servers;
    const begin = (content: string, betaIps: string) =>
      features.includes('beta')
        ? driver.call('publish', name, { content, betaIps })
        : deployment().http(server, `${configs}&content=${content}`, { method: 'POST', headers: { betaIps } });
    const end = () => deployment().http(server, `${configs}&beta=true`, { method: 'DELETE' });

    await begin('elsewhere', '127.0.0.9');
    expect(await driver.call('get', name)).toBe('stable');
    await end();
    // Go and Python report the address of a network interface, although they connect over loopback.
    const address = present((await consumers(name)).consumers[0], 'the driver listens').name.replace(/.*@/, '');
    await begin('beta', `127.0.0.9,${address}`);
    await expect.poll(() => driver.received(name).at(-1)).toBe('beta');
    expect(await stored(name)).toBe('stable');
    await end();
    await expect.poll(() => driver.received(name).at(-1)).toBe('stable');
    expect(driver.received(name)).not.toContain('elsewhere');
  });

  step('registers, and is pushed the instances of all SDKs', async (driver, { name }, expect) => {
    expect(await driver.call('register', 'shared', { port: portOf(name) })).toBe(true);
    await driver.call('subscribe', 'shared');
    await expect.poll(() => sharedService(driver)).toEqual(allPorts);
    expect(driver.pushed('shared').at(-1)).toEqual(
      expect.arrayContaining(
        sdks.map(({ name: app }) => ({
          ip: '127.0.0.1',
          port: portOf(app),
          weight: 2.5,
          healthy: true,
          ephemeral: true,
          metadata: { app },
        })),
      ),
    );
  });

  it("all see a Consul client's instance, and a drain waits until the gRPC clients have dropped it", async () => {
    const [address] = deployment().cluster.endpoints;
    const body = JSON.stringify({ ID: 'c', Name: 'shared', Address: '127.0.0.1', Port: 2_000 });
    await deployment().http(address, '/v1/agent/service/register', { method: 'PUT', body });
    await expect.poll(() => everyone(sharedService)).toEqual(everyone(() => [...allPorts, 2_000]));

    const instance = present(
      (await instances('shared')).find(({ port }) => port === 2_000),
      'it is registered',
    );
    const subscribers = sdks.filter(({ features }) => features.includes('grpc')).length;
    expect(await registry().drain(instance)).toMatchObject({ subscribers, acknowledged: subscribers, missing: [] });
    await expect.poll(() => everyone(sharedService)).toEqual(everyone(() => allPorts));
    await registry().deregister(instance);
  });

  // After the drain, which would otherwise wait out the cache time of these readers.
  it('native, Consul and Eureka clients see those instances', async () => {
    const [address] = deployment().cluster.endpoints;
    const get = async (target: string) =>
      JSON.parse(await deployment().http(address, target, { headers: { accept: 'application/json' } }));
    const byPort = (await instances('shared')).toSorted((a, b) => a.port - b.port);
    expect(byPort).toMatchObject(sdks.map(({ name: app }) => ({ port: portOf(app), weight: 250, metadata: { app } })));
    expect(await get('/v1/health/service/shared?passing')).toHaveLength(sdks.length);
    expect((await get('/eureka/apps/SHARED')).application.instance).toHaveLength(sdks.length);
  });

  step(
    'lists the services of a group',
    async (driver, { name }, expect) => {
      expect(await driver.call('register', 'web', { group: name, port: 1 })).toBe(true);
      expect(await driver.call('services', '', { group: name })).toEqual(['web']);
      expect(healthyPorts(Hosts.parse(await driver.call('instances', 'web', { group: name })))).toEqual([1]);
    },
    'services',
  );

  step(
    'registers a batch, which replaces the previous one',
    async (driver, { name }, expect) => {
      await driver.call('subscribe', `${name}-batch`);
      for (const ports of [
        [1, 2, 3],
        [3, 4],
      ]) {
        expect(await driver.call('batch', `${name}-batch`, { ports })).toBe(true);
        expect(await nativePorts(`${name}-batch`)).toEqual(ports);
        await expect.poll(() => healthyPorts(driver.pushed(`${name}-batch`).at(-1))).toEqual(ports);
      }
    },
    'batch',
  );

  step('registers and deregisters a persistent and an ephemeral instance', async (driver, { name }, expect) => {
    for (const persistent of [true, false]) {
      const [service, [port = 0]] = [`${name}-${persistent ? 'persistent' : 'ephemeral'}`, await freePorts(1)];
      expect(await driver.call('register', service, { port, persistent })).toBe(true);
      expect(Hosts.parse(await driver.call('instances', service))).toMatchObject([{ port, ephemeral: !persistent }]);
      expect(await driver.call('deregister', service, { port, persistent })).toBe(true);
      expect(await nativePorts(service)).toEqual([]);
    }
  });

  /** Starts a program that registers and keeps sending requests, but subscribes to nothing and so gets no pushes. */
  async function startBusyProvider(sdk: Sdk) {
    const driver = start(sdk);
    const service = `${sdk.name}-busy`;
    expect(await driver.call('register', service, { port: 1 })).toBe(true);
    const provider = { name: sdk.name, service, servedAt: 0 };
    let isBusy = true;
    onTestFinished(async () => {
      isBusy = false;
      await stop(driver.child, 'SIGKILL');
    });
    void (async () => {
      for (; isBusy; await delay(500)) {
        const sentAt = performance.now();
        const services = await driver.call('services', '').catch(() => []);
        if (Array.isArray(services) && services.includes(service)) provider.servedAt = sentAt;
      }
    })();
    return provider;
  }

  it('killing each member in turn removes no instance from any list, and loses no configuration change', async () => {
    const moving = sdks.filter(({ neverFailsOver }) => !neverFailsOver);
    const stuck = sdks.filter(({ neverFailsOver }) => neverFailsOver);
    const ports = moving.map(({ name }) => portOf(name));
    for (const { name } of stuck) {
      await stop(driverOf(name).child, 'SIGKILL');
      drivers.delete(name);
    }
    await expect.poll(() => nativePorts('shared')).toEqual(ports);
    await expect.poll(() => everyone(sharedService)).toEqual(everyone(() => ports));

    const providers: Awaited<ReturnType<typeof startBusyProvider>>[] = [];
    for (const sdk of moving) if (sdk.features.includes('grpc')) providers.push(await startBusyProvider(sdk));
    const view = registry().view('default', 'shared', { subscriber: false });
    await view.ready();
    const nativeLists: number[][] = [];
    const record = () =>
      nativeLists.push(
        [...view.current.values()]
          .filter(({ health }) => health === 'PASSING')
          .map(({ port }) => port)
          .sort((a, b) => a - b),
      );
    view.onChange(record);
    const before = new Map([...drivers].map(([name, driver]) => [name, driver.pushed('shared').length - 1]));

    let recoveredAt = 0;
    await deployment().killEachMember(async (member) => {
      const killedAt = performance.now();
      await config().put('default/shared', `without ${member}`);
      recoveredAt = performance.now();
      await expect
        .poll(() => providers.filter(({ servedAt }) => servedAt < killedAt).map(({ name }) => name))
        .toEqual([]);
      // On a new connection, Rust's SDK listens again only with its periodic check, once a minute.
      await expect
        .poll(() => everyone(sharedDocument), { timeout: 90_000 })
        .toEqual(everyone(() => `without ${member}`));
    });
    // An instance that was not taken over by a new connection would disappear only when its old lease expires. That
    // lease's time has been running since the cluster had a leader again.
    await delay(Math.max(0, recoveredAt + limits.nacosLeaseMs + 10_000 - performance.now()));

    record();
    view.close();
    for (const list of nativeLists) expect(list).toEqual(ports);
    for (const [name, driver] of drivers)
      for (const hosts of driver.pushed('shared').slice(before.get(name)))
        expect(healthyPorts(hosts), name).toEqual(ports);
    for (const { name, features } of moving)
      if (features.includes('batch')) expect(await nativePorts(`${name}-batch`), name).toEqual([3, 4]);
    for (const { service } of providers) expect(await nativePorts(service), service).toEqual([1]);

    // The subscriptions have moved too.
    const extra = { namespace: 'default', service: 'shared', id: 'native', address: '127.0.0.1', port: 2_000 };
    await registry().grant(extra, { ttlMs: 3_600_000 });
    await expect.poll(() => everyone(sharedService)).toEqual(everyone(() => [...ports, 2_000]));
    await registry().deregister(extra);
    for (const sdk of stuck) {
      drivers.set(sdk.name, start(sdk));
      await driverOf(sdk.name).call('listen', 'shared');
    }
  });

  if (auth) {
    step('cannot read, publish or register without the permission', async (driver, _sdk, expect) => {
      await config().put('default/private', 'hidden');
      expect(await driver.call('get', 'private').catch(() => '')).toBe('');
      expect(await driver.succeeds('publish', 'private', { content: 'changed' })).toBe(false);
      expect(await driver.succeeds('remove', 'private')).toBe(false);
      expect(await driver.succeeds('register', 'private', { port: 1 })).toBe(false);
      // Otherwise the SDK would keep trying to register.
      await driver.succeeds('deregister', 'private', { port: 1 });
      expect([await stored('private'), await nativePorts('private')]).toEqual(['hidden', []]);
    });
  }

  it('no client spins on a document that is missing, empty, binary or forbidden', async () => {
    await config().put('default/shared-empty', '');
    await config().put('default/shared-binary', Uint8Array.of(0xff, 0xfe, 0x41));
    const ids = ['shared-missing', 'shared-empty', 'shared-binary', ...(auth ? ['private'] : [])];
    for (const driver of drivers.values()) for (const id of ids) await driver.call('listen', id);
    // This change ends the current long polls. It also shows that those documents do not block the others.
    await config().put('default/shared', 'quiet');
    await expect.poll(() => everyone(sharedDocument)).toEqual(everyone(() => 'quiet'));

    await expectFewRequests();
    for (const driver of drivers.values()) expect(driver.received('private')).not.toContain('hidden');
  });

  step(
    'leaves the instance and consumer lists when it shuts down or is killed',
    async (driver, { name, features }, expect) => {
      if (features.includes('close')) await driver.call('close');
      else await stop(driver.child, 'SIGKILL');
      // The instance of an HTTP client becomes unhealthy after 15 s without a heartbeat.
      const health = async () => (await instances('shared')).find(({ port }) => port === portOf(name))?.health;
      await expect.poll(health).not.toBe('PASSING');
      await stop(driver.child, 'SIGKILL');
      if (!features.includes('grpc')) return;
      expect(await health()).toBeUndefined();
      await expect.poll(async () => (await consumers(name)).total).toBe(0);
    },
  );

  if (auth) {
    step('can do nothing with a wrong password', async (_driver, sdk, expect) => {
      const driver = start(sdk, { username: 'app', password: 'wrong' });
      const outcome = await driver.call('get', 'shared').catch((error: Error) => error.message);
      expect(outcome).not.toBe('quiet');
      // Python's SDK does not report the status of a failed login.
      expect(`${outcome} ${driver.log()}`).toMatch(/\b403\b|get access token failed/);
      expect(await driver.succeeds('publish', sdk.name, { content: 'changed' })).toBe(false);
      expect(await driver.succeeds('register', `${sdk.name}-denied`, { port: 1 })).toBe(false);
      expect([await stored(sdk.name), await nativePorts(`${sdk.name}-denied`)]).toEqual(['stable', []]);
      await driver.succeeds('listen', 'shared');
    });

    it('no client spins with a wrong password', expectFewRequests);
  }
});
