/** Dubbo with Quorate as its registry, metadata center and config center. */
import { writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import path from 'node:path';
import { expect, it } from 'vitest';
import { freePort } from '../../../support/ports.js';
import { Driver } from './driver.js';
import { inEachMode } from './modes.js';
import { dubbo } from './toolchains.js';

/** Dubbo publishes its metadata under groups that it computes, so it needs the whole namespace. */
const grants = ['config write default', 'service register default'];
/** A name for 127.0.0.1, because Dubbo rejects loopback addresses. */
const host = 'dubbo.test';

inEachMode('Dubbo', { grants }, (deployment) => {
  let provider: Driver;
  let consumer: Driver;
  let port: number;
  const greet = () => consumer.call('greet', 'Ann').catch((error: Error) => error.message);
  const providers = () => deployment().root.registry.listInstances('default', 'provider');

  function start(name: string): Driver {
    const hostsFile = path.join(deployment().cluster.directory, `hosts-${name}`);
    writeFileSync(hostsFile, `127.0.0.1 localhost ${host} ${hostname()}\n`);
    const env = { ...deployment().environment(name), DUBBO_IP_TO_BIND: host, DUBBO_IP_TO_REGISTRY: host };
    const properties = {
      'jdk.net.hosts.file': hostsFile,
      // Without interface-level discovery as a fallback, the consumer depends on the metadata center.
      'dubbo.application.service-discovery.migration': 'FORCE_APPLICATION',
    };
    return deployment().run(name, (home) => new Driver(dubbo, { home, env, properties }));
  }

  /** Routes all calls of the interface to the providers that match the condition. */
  const route = (condition: string) =>
    consumerRule(
      `configVersion: v3.0\nkey: verify.Greeter\nscope: service\nforce: true\nconditions: ["=> ${condition}"]\n`,
    );
  const consumerRule = (content: string) => {
    const body = new URLSearchParams({ dataId: 'verify.Greeter::.condition-router', group: 'dubbo', content });
    const server = deployment().cluster.members.find(({ name }) => deployment().cluster.isRunning(name))?.nacos;
    return deployment().http(server, '/nacos/v1/cs/configs', { method: 'POST', body });
  };

  it('a provider reads its settings from the config center, registers, and publishes its metadata', async () => {
    const { config, registry } = deployment().root;
    await config.put('default/dubbo/dubbo.properties', 'dubbo.application.owner=ann');
    port = await freePort();
    provider = start('provider');
    await provider.call('provide', '', { port });
    await expect.poll(providers).toMatchObject([{ address: host, port }]);
    expect((await config.get('default/mapping/verify.Greeter'))?.text()).toBe('provider');

    const services = await registry.listServices('default');
    const instances = await Promise.all(services.map(({ name }) => registry.listInstances('default', name)));
    expect(instances.flat().map(({ metadata }) => metadata)).toContainEqual(
      expect.objectContaining({ interface: 'verify.Greeter', owner: 'ann' }),
    );
  });

  it('a consumer finds the provider through the metadata center, and calls it', async () => {
    consumer = start('consumer');
    await consumer.call('consume');
    expect(await greet()).toBe(`hello Ann from ${port}`);
  });

  it('a routing rule takes effect', async () => {
    await route('port = 1');
    await expect.poll(greet).toMatch(/No provider available/);
    await route(`port = ${port}`);
    await expect.poll(greet).toBe(`hello Ann from ${port}`);
  });

  it('calls continue while each member in turn is killed, and rules still arrive afterwards', async () => {
    await deployment().killEachMember(async () => {
      expect(await providers()).toHaveLength(1);
      expect(await greet()).toBe(`hello Ann from ${port}`);
    });
    await route('port = 1');
    await expect.poll(greet).toMatch(/No provider available/);
    await route(`port = ${port}`);
    await expect.poll(greet).toBe(`hello Ann from ${port}`);
  });

  it('a second application adds itself to the mapping, and takes over when the first shuts down', async () => {
    const second = await freePort();
    await start('successor').call('provide', '', { port: second });
    await route('port != 1');
    await expect.poll(greet).toBe(`hello Ann from ${second}`);
    const mapping = await deployment().root.config.get('default/mapping/verify.Greeter');
    expect(mapping?.text().split(',').sort()).toEqual(['provider', 'successor']);

    await provider.call('close');
    expect(await providers()).toEqual([]);
    for (let call = 0; call < 4; call++) expect(await greet()).toBe(`hello Ann from ${second}`);
  });
});
