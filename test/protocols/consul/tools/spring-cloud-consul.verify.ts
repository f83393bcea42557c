/**
 * A Spring Cloud Consul provider and consumer (spring/), each with a token of its own, on a cluster with authentication
 * enabled.
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { freePort } from '../../../support/ports.js';
import { until } from '../../../support/until.js';
import { isMissing, ToolFixture, tool } from './fixture.js';

const startMs = 240_000;
const changeMs = 60_000;

interface Application {
  readonly process: ChildProcess;
  /** Returns undefined unless the response is a success. */
  get(path: string): Promise<string | undefined>;
}

describe.skipIf(isMissing('spring-cloud-consul'))('Spring Cloud Consul with authentication enabled', () => {
  let stage: ToolFixture;
  let provider: Application;
  let consumer: Application;

  async function start(name: string, ...grants: string[]): Promise<Application> {
    const token = await stage.tokenWith(name, [`service register default/${name}`, 'key read config/*', ...grants]);
    const [port, [consulHost, consulPort]] = [await freePort(), stage.address.split(':')];
    const properties = Object.entries({
      'server.address': '127.0.0.1',
      'server.port': port,
      'management.endpoint.health.show-details': 'always',
      'spring.application.name': name,
      'spring.config.import': 'consul:',
      'spring.cloud.inetutils.ignored-interfaces': '.*',
      'spring.cloud.loadbalancer.cache.ttl': '1s',
      'spring.cloud.consul.host': consulHost,
      'spring.cloud.consul.port': consulPort,
      'spring.cloud.consul.config.acl-token': token,
      // Spring watches its prefixes one after the other, by default for 55 seconds each.
      'spring.cloud.consul.config.watch.wait-time': 1,
      'spring.cloud.consul.discovery.acl-token': token,
      'spring.cloud.consul.discovery.hostname': '127.0.0.1',
      'spring.cloud.consul.discovery.health-check-interval': '1s',
    });
    const file = await stage.write(`${name}.properties`, properties.map((each) => `${each.join('=')}\n`).join(''));
    const process = stage.programs.start(tool('spring-cloud-consul'), [`--spring.config.location=file:${file}`]);
    const get = (path: string) =>
      fetch(`http://127.0.0.1:${port}/${path}`).then(
        (response) => (response.ok ? response.text() : undefined),
        () => undefined,
      );
    await until(
      `the ${name} has started`,
      () => process.exitCode !== null || get('services').then((text) => text !== undefined),
      startMs,
      200,
    );
    if (process.exitCode !== null) throw new Error(stage.programs.output);
    return { process, get };
  }

  const callReturns = (greeting: string) =>
    until(`the call returns ${greeting}`, async () => (await consumer.get('call')) === greeting, changeMs, 200);

  beforeAll(async () => {
    stage = await ToolFixture.start();
    await stage.enableAuthentication();
    await stage.call('PUT', 'kv/config/provider/greeting', 'hello');
    await stage.register({ name: 'hidden', id: 'hidden', port: 81 });
    provider = await start('provider');
    consumer = await start('consumer', 'service read default/provider');
  }, 2 * startMs);
  afterEach((context) => stage.programs.report(context));
  afterAll(() => stage?.stop());

  test('the health indicator is up, although it sends no token, and both services pass their checks', async () => {
    const health = JSON.parse((await provider.get('actuator/health')) ?? '{}');
    expect(health).toMatchObject({ status: 'UP', components: { consul: { status: 'UP' } } });
    expect(health.components.consul.details.services).toEqual({});
    for (const name of ['provider', 'consumer'])
      await until(`${name} passes`, async () => (await stage.call('GET', `health/service/${name}?passing`)) !== '[]');
  });

  test('discovery lists the services that the token may read', async () => {
    expect([await provider.get('services'), await consumer.get('services')]).toEqual(['provider', 'consumer provider']);
  });

  test('the consumer calls the provider through the load balancer, and configuration follows KV', async () => {
    await callReturns('hello');
    await stage.call('PUT', 'kv/config/provider/greeting', 'good morning');
    await callReturns('good morning');
  });

  test('without query-passing, the consumer stops calling an instance before its drain ends', async () => {
    const port = await freePort();
    const server = createServer((_, response) => response.end('second')).listen(port, '127.0.0.1');
    onTestFinished(() => void server.close().closeAllConnections());
    await once(server, 'listening');
    const { registry } = stage.client;
    await registry.putService('default', 'provider', { minDrainMs: 3_000 });
    await stage.register({ name: 'provider', id: 'second', port });
    await callReturns('second');
    const { id = '' } = (await registry.listInstances('default', 'provider')).find((each) => each.port === port) ?? {};
    const second = { namespace: 'default', service: 'provider', id };
    await registry.drain(second);
    for (let call = 0; call < 6; call++) expect(await consumer.get('call')).toBe('good morning');
    await registry.deregister(second);
  });

  test('both keep working after the leader was killed', async () => {
    await stage.loseLeader();
    await stage.call('PUT', 'kv/config/provider/greeting', 'good evening');
    await callReturns('good evening');
  });

  test('the provider deregisters when it stops', async () => {
    await stage.programs.end(provider.process);
    expect(await stage.call('GET', 'catalog/service/provider')).toBe('[]');
  });
});
