import { Resolver } from 'node:dns/promises';
import { describe, expect, it, onTestFailed, onTestFinished } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { taskNames } from '../../src/base/faults.js';
import { AdsClient } from '../protocols/xds/ads-client.js';
import { Client } from '../protocols/zookeeper/client.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { freePort } from '../support/ports.js';
import { until } from '../support/until.js';

/** For each task, a method that it depends on. */
const background = {
  dns: 'protocols/dns/follower#RegistryFollower.onInstance',
  xds: 'protocols/xds/service#Service.publish',
  'health-checks': 'probes/tcp-probe#TcpProbe.run',
  'consul-checks': 'probes/http-probe#HttpProbe.run',
  'lost-hosts': 'protocols/consul/agent/lost-hosts#LostHosts.nodeNamed',
  'eureka-registry': 'protocols/eureka/directory#Directory.onInstance',
  'eureka-peers': 'protocols/eureka/peers/peer-link#PeerLink.replicate',
  'nacos-naming': 'protocols/nacos/naming/directory#Directory.onInstance',
  'service-catalog': 'server/registry/service-index#ServiceIndex.list',
  'zookeeper-sessions': 'protocols/zookeeper/zookeeper#ZooKeeper.check',
  'canary-analysis': 'server/releases/release-analysis#ReleaseAnalysis.round',
  'scheduled-proposals': 'server/config/proposal-schedule#ProposalSchedule.needsClocks',
  'history-retention': 'server/config/history-retention#HistoryRetention.purgeExpired',
  'master-keys': 'server/peer-query/master-key-monitor#MasterKeyMonitor.check',
  rebalancing: 'server/balance/client-balancer#ClientBalancer.checkLag',
  webhooks: 'server/webhooks/webhooks#Webhooks.ownAlarms',
  'grpc-health': 'server/grpc/health-service#HealthService.check',
  issuers: 'server/issuers/issuers#Issuers.tick',
  conditions: 'server/conditions/credential-monitor#CredentialMonitor.log',
  authorization: 'server/call/calls#Calls.expireTokens',
};
const atStart = {
  'instance-mirror': 'server/registry/mirror#InstanceMirror.readPage',
  'record-scan': 'server/call/record-scan#RecordScan.changedKeys',
  audit: 'server/audit/heads#Heads.commit',
};
const serving = {
  requests: 'server/http/http-server#HttpServer.sendNotFound',
  watches: 'server/registry/mirror#InstanceMirror.onChanges',
  'event-feed': 'protocols/quorate/http/event-feed#EventFeed.broadcast',
};
const dnsQuery = 'protocols/dns/resolver#DnsResolver.nameServers';
const snapshots = 'member/backup/schedule#SnapshotSchedule.save';
const applying = 'core/machine/state-machine#StateMachine.apply';
const unguardedTimer = 'replica/ticker#Ticker.due';

async function member(methods: string[], { settings = '', failing = [] as string[] } = {}) {
  const cluster = await TestCluster.prepare({
    members: 1,
    dns: true,
    nacos: true,
    xds: true,
    settings,
    faults: methods,
  });
  onTestFinished(() => cluster.stop());
  onTestFailed(() => console.error(cluster.output('n1')));
  await cluster.injectFaults(failing);
  cluster.boot('n1');
  await cluster.leader();
  const client = cluster.client();
  const address = cluster.member('n1').client;
  const http = (path: string, init?: RequestInit) => fetch(`http://${address}${path}`, init);
  const resolver = new Resolver({ timeout: 1_000, tries: 2 });
  resolver.setServers([cluster.member('n1').dns ?? '']);
  const failingTasks = async () => {
    const { alarms } = await client.cluster.status();
    const message = alarms.find(({ kind }) => kind === 'fault')?.message ?? '';
    return / in: ([^.]*)\./.exec(message)?.[1]?.split(', ').sort() ?? [];
  };
  return {
    cluster,
    client,
    address,
    http,
    resolver,
    resolves: (service: string) =>
      resolver.resolve4(`${service}.default.service.quorate`).then(
        () => true,
        () => false,
      ),
    register: (service: string, more = {}) =>
      client.registry.grant(
        { namespace: 'default', service, id: 'a', address: '127.0.0.1', port: Number(address.split(':')[1]), ...more },
        { ttlMs: 600_000 },
      ),
    untilFailing: (tasks: string[]) =>
      until(`the alarm names exactly: ${tasks}`, async () => `${await failingTasks()}` === `${tasks.toSorted()}`),
  };
}

it('has a fault to inject for every task', () => {
  expect(Object.keys({ ...background, ...atStart, ...serving }).sort()).toEqual([...taskNames].sort());
});

describe('an exception inside a fault boundary', () => {
  it('in a background task leaves the member serving, and is reported until the task recovers', async () => {
    const settings = `eureka: { peers: [http://127.0.0.1:${await freePort()}/eureka/] }\nretention: { deletedDocuments: 1m }`;
    const { cluster, client, address, http, resolves, register, untilFailing } = await member(
      Object.values(background),
      { settings },
    );
    await client.config.put('prod/a', '1');
    await client.config.release('prod/a', '2', { steps: [{ count: 1, forMs: 600_000 }] });
    await client.config.proposals.propose([{ name: 'prod/b', put: '1' }], { at: '+1h' });
    await client.webhooks.create('idle', `http://${address}/livez`, { namespaces: ['unused'] });
    const session = await Client.openWithRetry(address, { timeoutMs: 120_000 });
    await cluster.injectFaults(Object.values(background));
    const ads = new AdsClient(cluster.member('n1').xds ?? '').request('endpoints', 'web');
    onTestFinished(() => ads.close());
    await register('web', { checks: [{ kind: 'tcp', intervalMs: 500, timeoutMs: 500, rise: 1 }] });
    const check = { HTTP: `http://${address}/livez`, Interval: '1s' };
    await http('/v1/agent/service/register', { method: 'PUT', body: JSON.stringify({ Name: 'shop', Check: check }) });
    const host = { Key: 'k'.repeat(32), Address: '127.0.0.1' };
    await http('/v1/internal/agent/join/web-1', { method: 'PUT', body: JSON.stringify(host) });
    expect((await http('/api/v1/services')).status).toBe(200);

    const tasks = Object.keys(background);
    await untilFailing(tasks);
    expect((await http('/readyz')).status).toBe(200);
    await client.config.put('prod/c', 'written meanwhile');
    await session.must('create', '/written-meanwhile');
    const metrics = await (await http('/metrics')).text();
    expect(metrics).toContain('quorate_alarm{kind="fault",member="n1"} 1');
    const [status, doctor] = await Promise.all([quorate(cluster, 'status'), quorate(cluster, 'doctor')]);
    expect(doctor.code).toBe(4);
    const shownInConsole = await (await http('/api/v1/cluster')).text();
    for (const task of tasks) {
      expect(metrics).toMatch(new RegExp(`quorate_faults_total\\{task="${task}"\\} [1-9]`));
      for (const text of [status.output + status.errors, doctor.output, shownInConsole]) expect(text).toContain(task);
    }
    expect(cluster.output('n1')).toContain('"task":"dns","subject":"/quorate/registry/default/web/a"');

    await cluster.injectFaults([]);
    await untilFailing([]);
    await until('DNS has the instance, which passes its check', () => resolves('web'));
    expect((await ads.next()).type).toBe('endpoints');
    expect(await (await http('/eureka/apps')).text()).toContain('WEB');
    expect(await (await http('/api/v1/services')).text()).toContain('"web"');
    await until("Consul's check passes", async () =>
      (await (await http('/v1/health/checks/shop')).text()).includes('passing'),
    );
  });

  it('during member startup is retried', async () => {
    const failing = [...Object.values(atStart), snapshots];
    const settings = 'snapshots: { directory: backups, every: 1h, keep: 1 }';
    const { cluster, client, resolves, register, untilFailing } = await member(failing, { settings, failing });
    await register('web');
    await untilFailing(Object.keys(atStart));
    await until('the alarm names the snapshots', async () =>
      (await client.cluster.status()).alarms.some(({ message }) =>
        message.includes('scheduled snapshots are failing on n1'),
      ),
    );
    await cluster.injectFaults([atStart.audit]);
    await untilFailing(['audit']);
    await until('DNS has the instance', () => resolves('web'));
  });

  it('fails one request, query or stream', async () => {
    const methods = [...Object.values(serving), dnsQuery];
    const { cluster, http, resolver, resolves, register, untilFailing } = await member(methods);
    await register('first');
    await until('DNS answers', () => resolves('first'));
    await cluster.injectFaults(methods);
    expect((await http('/no-such-page')).status).toBe(500);
    await expect(resolver.resolveNs('quorate')).rejects.toMatchObject({ code: 'ESERVFAIL' });
    expect(await (await http('/api/v1/events')).text()).toContain('BUG');
    await register('second');
    await until('the instance mirror has started over', () => resolves('second'));
    await untilFailing([...Object.keys(serving), 'dns']);
    await cluster.injectFaults([]);
    expect((await http('/no-such-page')).status).toBe(404);
  });
});

it.each([
  ['while applying the log', applying],
  ['that no boundary catches', unguardedTimer],
])('an exception %s stops the member', async (_where, method) => {
  const { cluster, client } = await member([method]);
  await cluster.injectFaults([method]);
  client.config.put('prod/a', '1').catch(() => {});
  expect(await cluster.exitCode('n1')).toBe(ExitCode.BUG);
  expect(cluster.output('n1')).toContain(`injected into ${method}`);
});
