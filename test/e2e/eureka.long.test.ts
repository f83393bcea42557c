/** Tests eureka-js-client on a real cluster, alongside clients of the other protocols. */
import { Resolver } from 'node:dns/promises';
import { promisify } from 'node:util';
import { Eureka } from 'eureka-js-client';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { silentLog } from '../../src/base/log.js';
import { instance, Rest } from '../protocols/eureka/rest.js';
import { TestCluster } from '../support/cluster.js';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ dns: true });
});
afterAll(() => cluster.stop());

const soon = <T>(probe: () => T) => expect.poll(probe, { timeout: 60_000 });
const restOf = (name: string) => new Rest(`http://${cluster.member(name).client}/eureka/`);

async function startClient(app: string, members: readonly string[], shouldUseDelta: boolean, heartbeatInterval = 200) {
  const serviceUrls = { default: members.map((name) => `${restOf(name).url}v2/apps/`) };
  const eureka = {
    serviceUrls,
    heartbeatInterval,
    registryFetchInterval: 200,
    requestRetryDelay: 10,
    fetchMetadata: false,
  };
  const client = new Eureka({ instance: instance(app, `h1:${app}:8080`), eureka, shouldUseDelta, logger: silentLog });
  const stop = promisify<void>((done) => client.stop(done));
  onTestFinished(() => stop().catch(() => {}));
  await promisify<void>((done) => client.start(done))();
  return { stop, finds: (other: string) => client.getInstancesByAppId(other).map(({ instanceId }) => instanceId) };
}

it('native, Consul, DNS and Eureka clients see the same instances', async () => {
  const { registry } = cluster.client();
  const { client, dns = '' } = cluster.member('n2');
  const [eureka, consul, resolver] = [restOf('n1'), new Rest(`http://${client}/v1/`), new Resolver()];
  resolver.setServers([dns]);
  const usablePorts = async () => {
    const passing: { Service: { Port: number } }[] = JSON.parse(await consul.must('GET health/service/pay?passing'));
    const instances = await registry.listInstances('default', 'pay');
    return [
      instances.filter(({ status, health }) => status === 'UP' && health === 'PASSING').map(({ port }) => port),
      passing.map(({ Service }) => Service.Port),
      (await resolver.resolveSrv('pay.service.quorate')).map(({ port }) => port),
      (await eureka.instances('vips/pay')).filter(({ status }) => status === 'UP').map(({ port }) => port.$),
    ].map((ports) => ports.sort().join());
  };
  await eureka.register('PAY', 'h1:pay:1', { port: 1 });
  await consul.must('PUT agent/service/register', { Name: 'pay', Port: 2, Check: { TTL: '10m', Status: 'passing' } });
  await registry.register({ namespace: 'default', service: 'pay', id: 'n', address: '127.0.0.1', port: 3 });
  await soon(usablePorts).toEqual(Array(4).fill('1,2,3'));
  await eureka.must('PUT apps/PAY/n/status?value=OUT_OF_SERVICE');
  await consul.must('PUT agent/check/fail/service:pay');
  await soon(usablePorts).toEqual(Array(4).fill('1'));
});

it('eureka-js-client registers, discovers, survives a leader failure and deregisters', async () => {
  const leader = await cluster.leader();
  const [follower = '', other = ''] = cluster.others(leader);
  // A long heartbeat interval, because a heartbeat that arrives after the cancel would register the client again.
  const web = await startClient('web', [leader, follower], false, 30_000);
  const shop = await startClient('shop', [leader, other], true);
  await soon(() => [web.finds('shop'), shop.finds('web')]).toEqual([['h1:shop:8080'], ['h1:web:8080']]);

  await cluster.kill(leader);
  await cluster
    .client(follower)
    .registry.register({ namespace: 'default', service: 'db', id: 'd', address: '127.0.0.1', port: 1 });
  await soon(() => [web.finds('db'), shop.finds('db')]).toEqual([['d'], ['d']]);

  // Its next heartbeat gets 404.
  await restOf(other).must('DELETE apps/SHOP/h1:shop:8080');
  await soon(() => restOf(other).listed('vips/shop')).toEqual(['SHOP/h1:shop:8080 UP']);

  await web.stop();
  await soon(() => shop.finds('web')).toEqual([]);
});
