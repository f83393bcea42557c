/** Real Spring Cloud Zookeeper, Dubbo and Curator programs share one registry with clients of other protocols. */
import { hostname } from 'node:os';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { buildProject, JavaPrograms, missingJava, type Properties } from '../../support/java.js';
import { freePort } from '../../support/ports.js';
import { until } from '../../support/until.js';
import { ToolFixture } from '../consul/tools/fixture.js';

const changeMs = 60_000;
const polling = { timeout: changeMs, interval: 200 };
const settings = 'zookeeper: { discovery: [/services, { path: /curator, namespace: plain, format: curator }] }';

/** Gives the enclosing suite a cluster and a built Maven project. */
function suiteWith(name: string) {
  const project = path.join(import.meta.dirname, name);
  let stage: ToolFixture;
  let programs: JavaPrograms;
  beforeAll(async () => {
    await buildProject(project);
    stage = await ToolFixture.start('', { settings, nacos: true, timers: 'default' });
    programs = new JavaPrograms(stage.directory);
  });
  afterEach((context) => programs.report(context));
  afterAll(async () => {
    await programs?.endAll();
    await stage?.stop();
  });
  const run = (main: string, properties: Properties) => programs.run(project, main, properties);
  const instances = (service: string, namespace = 'default') => stage.client.registry.listInstances(namespace, service);
  return () => ({ stage, programs, run, instances });
}

async function setStatus({ client }: ToolFixture, service: string, status: 'UP' | 'DRAINING', namespace = 'default') {
  for (const { id } of await client.registry.listInstances(namespace, service))
    await client.registry.setStatus({ namespace, service, id }, status, { operator: 'ann' });
}

describe.skipIf(missingJava)('Spring Cloud Zookeeper and Spring Cloud Consul, with authentication', () => {
  const suite = suiteWith('spring');
  let orders: Awaited<ReturnType<typeof start>>;
  let billing: typeof orders;

  async function start(name: string, peer: string, registry: 'zookeeper' | 'consul') {
    const { stage, programs, run } = suite();
    const keys = registry === 'zookeeper' ? ['key readwrite /services*', 'key read /'] : [];
    const token = await stage.tokenWith(name, [
      `service register default/${name}`,
      `service read default/${peer}`,
      ...keys,
    ]);
    const [port, [consulHost = '', consulPort = '']] = [await freePort(), stage.address.split(':')];
    const process = run('verify.Application', {
      'quorate.token': token,
      'server.address': '127.0.0.1',
      'server.port': port,
      'spring.application.name': name,
      'spring.cloud.inetutils.ignored-interfaces': '.*',
      'spring.cloud.loadbalancer.cache.ttl': '1s',
      'spring.cloud.zookeeper.enabled': registry === 'zookeeper',
      'spring.cloud.zookeeper.connect-string': stage.cluster.endpoints.join(),
      'spring.cloud.zookeeper.discovery.instance-host': '127.0.0.1',
      'spring.cloud.consul.enabled': registry === 'consul',
      'spring.cloud.consul.host': consulHost,
      'spring.cloud.consul.port': consulPort,
      'spring.cloud.consul.discovery.acl-token': token,
      'spring.cloud.consul.discovery.hostname': '127.0.0.1',
      'spring.cloud.consul.discovery.health-check-interval': '1s',
      'spring.cloud.consul.discovery.query-passing': true,
    });
    const get = (route: string) =>
      fetch(`http://127.0.0.1:${port}/${route}`).then(
        (response) => (response.ok ? response.text() : undefined),
        () => undefined,
      );
    await programs.untilUp(process, async () => (await get('name')) === name);
    return { process, get, uris: `[http://127.0.0.1:${port}]` };
  }

  async function expectCallsBothWays(): Promise<void> {
    await expect.poll(() => orders.get('uris/billing'), polling).toBe(billing.uris);
    await expect.poll(() => billing.get('uris/orders'), polling).toBe(orders.uris);
    await expect.poll(() => orders.get('call/billing'), polling).toBe('billing');
    await expect.poll(() => billing.get('call/orders'), polling).toBe('orders');
  }

  test('each calls the provider that registered through the other protocol', async () => {
    await suite().stage.enableAuthentication();
    orders = await start('orders', 'billing', 'zookeeper');
    billing = await start('billing', 'orders', 'consul');
    await expectCallsBothWays();
  });

  test('both registrations survive a killed leader', async () => {
    const { stage, instances } = suite();
    const before = await instances('orders');
    await stage.loseLeader();
    await expectCallsBothWays();
    expect(await instances('orders')).toMatchObject(before.map(({ id, lease }) => ({ id, lease })));
  });

  test('a drained instance disappears for the consumers of both protocols, and returns', async () => {
    const { stage } = suite();
    for (const service of ['orders', 'billing']) await setStatus(stage, service, 'DRAINING');
    for (const route of ['uris/orders', 'uris/billing'])
      for (const consumer of [orders, billing]) await expect.poll(() => consumer.get(route), polling).toBe('[]');
    for (const service of ['orders', 'billing']) await setStatus(stage, service, 'UP');
    await expectCallsBothWays();
  });

  test("the ZooKeeper provider leaves Consul's catalog when it stops", async () => {
    await suite().programs.end(orders.process);
    await expect.poll(() => billing.get('uris/orders'), polling).toBe('[]');
  });
});

describe.skipIf(missingJava)('Dubbo and Curator', () => {
  const suite = suiteWith('dubbo');

  /** Waits until the last printed line that matches the pattern is `expected`. */
  const expectLast = (pattern: RegExp, expected: string) =>
    expect.poll(() => suite().programs.output.match(pattern)?.at(-1), polling).toBe(expected);

  test("Curator's cache follows instances of both origins, through a killed leader", async () => {
    const { stage, run, instances } = suite();
    const cached = (...uris: string[]) => expectLast(/(?<=^> cached ).*/gm, `[${uris.join(', ')}]`);
    run('verify.Curator', { servers: stage.cluster.endpoints.join() });
    await cached('http://10.0.0.7:80');
    await expect.poll(() => instances('web', 'plain'), polling).toMatchObject([{ id: 'own', port: 80 }]);
    const register = (Address: string, Port: number) =>
      stage.call('PUT', 'agent/service/register?ns=plain', { Name: 'web', ID: 'other', Address, Port });
    await register('10.0.0.8', 81);
    await cached('http://10.0.0.7:80', 'http://10.0.0.8:81');
    await register('fd00::8', 82);
    await cached('http://10.0.0.7:80', 'http://[fd00::8]:82');
    await stage.loseLeader();
    await setStatus(stage, 'web', 'DRAINING', 'plain');
    await cached();
    await setStatus(stage, 'web', 'UP', 'plain');
    await cached('http://10.0.0.7:80', 'http://[fd00::8]:82');
  });

  test('a Dubbo application on ZooKeeper and one on Nacos call each other', async () => {
    const { stage, run, instances } = suite();
    // Dubbo rejects loopback addresses, but not a name for one.
    const host = 'dubbo.test';
    const hosts = await stage.write('hosts', `127.0.0.1 localhost ${host} ${hostname()}\n`);
    const [first, ...others] = stage.cluster.members.filter(({ name }) => stage.cluster.isRunning(name));
    const start = async (name: string, peer: string, registry: string) => {
      run('verify.Dubbo', {
        ...{ name, peer, registry, port: await freePort() },
        ...{ DUBBO_IP_TO_BIND: host, DUBBO_IP_TO_REGISTRY: host, 'jdk.net.hosts.file': hosts },
        'user.home': path.join(stage.directory, name),
        'dubbo.application.service-discovery.migration': 'FORCE_APPLICATION',
      });
      await until(`${name} is registered`, async () => (await instances(name)).length === 1, changeMs, 200);
    };
    await start('old', 'new', `zookeeper://${first?.client}?backup=${others.map(({ client }) => client)}`);
    await start('new', 'old', `nacos://${first?.nacos}`);
    await expectLast(/^> \w+ greets old/gm, '> new greets old');
    await expectLast(/^> \w+ greets new/gm, '> old greets new');
    await setStatus(stage, 'new', 'DRAINING');
    await expectLast(/^> \w+ greets old/gm, '> nobody greets old');
  });
});
