/** Spring Cloud Alibaba: two processes of examples/nacos, of which one only calls the other. */
import { expect, it } from 'vitest';
import { Greeter } from '../../../../examples/nacos/greeter.js';
import { present } from '../../../../src/base/assert.js';
import { stop } from '../../../compat/processes.js';
import { inEachMode } from './modes.js';

const document = 'default/greeter.properties';
const grants = [`config read ${document}`, 'service register default/greeter', 'service register default/caller'];

inEachMode('Spring Cloud Alibaba', { grants }, (deployment) => {
  let provider: Greeter;
  let consumer: Greeter;
  const publish = (word: string) => deployment().root.config.put(document, `greeting.format=${word} %d`);
  const providers = () => deployment().root.registry.listInstances('default', 'greeter');

  it('a consumer discovers and calls a provider that imports its configuration', async () => {
    await publish('hello');
    provider = await Greeter.start(deployment(), 'provider');
    consumer = await Greeter.start(deployment(), 'consumer', { 'spring.application.name': 'caller' });
    await expect.poll(() => consumer.get('call')).toBe(`hello ${provider.port}`);
    expect(await providers()).toMatchObject([{ address: '127.0.0.1', port: provider.port, health: 'PASSING' }]);
  });

  it('a change refreshes a @RefreshScope bean', async () => {
    await publish('welcome');
    await expect.poll(() => consumer.get('call')).toBe(`welcome ${provider.port}`);
    await expect.poll(() => deployment().root.config.consumers(document)).toMatchObject({ total: 2, current: 2 });
  });

  it('a release reaches only the selected process', async () => {
    const { config } = deployment().root;
    const options = { steps: [{ percent: 100, expressions: ['app=provider'] }], manual: true };
    const release = await config.release(document, 'greeting.format=canary %d', options);
    await expect.poll(() => provider.get('hello')).toBe(`canary ${provider.port}`);
    expect(await consumer.get('hello')).toBe(`welcome ${consumer.port}`);
    await config.releases.abort(release);
    await expect.poll(() => provider.get('hello')).toBe(`welcome ${provider.port}`);
  });

  it('calls and refreshes continue while each member in turn is killed', async () => {
    await deployment().killEachMember(async (member) => {
      await publish(member);
      const responses = new Set<string>();
      await expect.poll(async () => responses.add(await consumer.get('call'))).toContain(`${member} ${provider.port}`);
      expect([...responses].filter((response) => response.startsWith('HTTP'))).toEqual([]);
    });
  });

  it('a drained provider leaves the load balancer, and returns', async () => {
    const { registry } = deployment().root;
    const instance = present((await providers())[0], 'the provider is registered');
    await registry.drain(instance, { operator: 'ann' });
    await expect.poll(() => consumer.get('instances/greeter')).toBe('[]');
    await registry.setStatus(instance, 'UP', { operator: 'ann' });
    await expect.poll(() => consumer.get('instances/greeter')).toBe(`["http://127.0.0.1:${provider.port}"]`);
  });

  it('a provider deregisters on SIGTERM', async () => {
    await stop(provider.child);
    expect(await providers()).toEqual([]);
    await expect.poll(() => consumer.get('instances/greeter')).toBe('[]');
  });
});
