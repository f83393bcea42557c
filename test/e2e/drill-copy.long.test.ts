/** Restores one backup twice, with and without --drill. One receiver plays every server that the original calls. */
import { expect, it, onTestFinished } from 'vitest';
import { consulRequest } from '../support/agent.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { saveBackup } from '../support/restore.js';
import { until } from '../support/until.js';
import { WebhookReceiver } from '../support/webhook-receiver.js';

const targets = ['consul-node', 'consul-service', 'eureka', 'hook', 'inherited', 'own', 'prometheus'];

it('a drill copy connects to nothing, even after a restart, and an ordinary restore lists what it calls', async () => {
  const outside = await WebhookReceiver.start();
  onTestFinished(() => outside.close());
  const called = () => [...new Set(outside.requests.map(({ path }) => path.split('/')[1]))].sort();
  const settings = `
releases: { prometheus: { url: "${outside.url('/prometheus')}" } }
eureka: { peers: ["${outside.url('/eureka/').replace('//', '//user:hidden@')}"] }`;
  const backup = await backupOfProduction(outside);
  async function restore(...flags: string[]) {
    const copy = await TestCluster.prepare({ members: 1, cluster: 'copy', settings });
    onTestFinished(() => copy.stop());
    const { code, output } = await quorate(copy, 'backup', 'restore', backup, ...flags);
    expect(code).toBe(0);
    return { copy, output };
  }
  /** Starts the copy, and uses the features that call out on request. */
  async function exercise(copy: TestCluster) {
    copy.boot('n1');
    await copy.leader();
    const client = copy.client();
    const changes = [{ name: 'prod/mode', put: 'new' }];
    await client.config.releases.preview(changes, { conditions: ['up > 0'] }).catch(() => {});
    await until('the service is down', async () => (await client.webhooks.get('pager')).backlog > 0 || isPaged());
    return client;
  }
  const isPaged = () => outside.payloads('/hook/hidden').some(({ type }) => type === 'service.down');
  outside.requests.length = 0;

  const drill = await restore('--drill');
  expect(drill.output).toContain('drill mode: the copy connects to nothing outside');
  await exercise(drill.copy);
  await drill.copy.kill('n1');
  const client = await exercise(drill.copy);
  expect(await client.webhooks.test('pager')).toMatchObject({ error: expect.stringContaining('--drill') });
  // This lease outlasts the interval of every check and retry.
  await client.registry.grant(
    { namespace: 'prod', service: 'timer', id: 'a', address: '127.0.0.1', port: 9 },
    { ttlMs: 2_000 },
  );
  await until('it has expired', async () => (await client.registry.listInstances('prod', 'timer')).length === 0);
  expect((await client.config.get('prod/mode'))?.text()).toBe('old');
  expect((await quorate(drill.copy, 'status')).output).toContain('this cluster is a drill copy');
  expect(called()).toEqual([]);

  const ordinary = await restore();
  const origin = outside.url('');
  expect(ordinary.output).toContain(`once started, it will:
  deliver events to webhook pager at ${origin}
  run the health checks of 3 services: default/api, prod/inherited, prod/own
  run the health checks of 1 Consul node: `);
  expect(ordinary.output).toContain(`query Prometheus at ${origin} for`);
  expect(ordinary.output).toContain(`Eureka server at ${origin}\n`);
  expect(ordinary.output).not.toContain('hidden');
  await exercise(ordinary.copy);
  await expect.poll(called).toEqual(targets);
  await until('the copy reports a false outage', isPaged);
});

/** Returns the path of the backup. The original is stopped, so that it makes no requests of its own. */
async function backupOfProduction(outside: WebhookReceiver): Promise<string> {
  const original = await TestCluster.start({ members: 1 });
  onTestFinished(() => original.stop());
  const { config, registry, webhooks } = original.client();
  const instance = (service: string) => ({
    namespace: 'prod',
    service,
    id: 'a',
    address: '127.0.0.1',
    port: outside.port,
  });
  const checks = (path: string) => [{ kind: 'http' as const, path, intervalMs: 1_000, timeoutMs: 1_000 }];
  const consul = (line: string, body: object) => consulRequest(original.member('n1').client, `PUT agent/${line}`, body);
  await config.put('prod/mode', 'old');
  await webhooks.create('pager', outside.url('/hook/hidden'), { events: ['service.down'] });
  await registry.grant({ ...instance('own'), checks: checks('/own') }, { ttlMs: 600_000 });
  await registry.putService('prod', 'inherited', { checks: checks('/inherited') });
  await registry.grant(instance('inherited'), { ttlMs: 600_000 });
  await consul('service/register', { Name: 'api', Check: { HTTP: outside.url('/consul-service'), Interval: '1s' } });
  await consul('check/register', { Name: 'disk', HTTP: outside.url('/consul-node'), Interval: '1s' });
  // Its keep-alives go to the original, so in a copy it expires.
  await registry.register(instance('web'), { ttlMs: 2_000, deregisterOnClose: false });
  await saveBackup(original, 'backup');
  await original.kill('n1');
  return `${original.directory}/backup`;
}
