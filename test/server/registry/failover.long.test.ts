/** How a member's protocols, metrics and canary analysis treat a service that has remote instances. */
import { expect, it } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { healthCheckFromJson } from '../../../src/core/model/health-check.js';
import { instanceKey } from '../../../src/core/model/registry-keys.js';
import { MetricsPage } from '../../../src/net/http/metrics-page.js';
import { addInstanceHealthMetrics } from '../../../src/server/registry/health-metrics.js';
import { ServiceIndex } from '../../../src/server/registry/service-index.js';
import type { LocalRow } from '../../../src/server/releases/consumer-list.js';
import { InstanceLinks } from '../../../src/server/releases/instance-links.js';
import { serviceDetectionMs, trendOf } from '../../../src/server/releases/service-trend.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { register } from '../../support/registered.js';
import { namespace, startReaders } from './readers.js';

const localIds = ['127.0.0.1', '127.0.0.2', '127.0.0.3'];
const remoteIds = ['127.0.1.1', '127.0.1.2'];
const origin = { kind: 'region', name: 'eu', id: '' };
const checks = [healthCheckFromJson({ tcp: {} })];

function report(replica: FakeReplica, service: string, instance: string, health: 'PASSING' | 'FAILING'): void {
  const lease = present(replica.machine.leaseOf(instanceKey(namespace, service, instance)), 'it is registered');
  replica.apply({ kind: 'setHealth', namespace, service, instance, lease, health, reason: '', atMs: 1 });
}

function startLocal(replica: FakeReplica, service: string, ttlMs = 600_000, prefix = ''): void {
  for (const address of localIds) {
    register(replica, { namespace, service, id: prefix + address, address, zone: 'a', checks }, undefined, ttlMs);
    report(replica, service, prefix + address, 'PASSING');
  }
}

function addRemote(replica: FakeReplica, service: string, prefix = '', ttlMs = 600_000): void {
  for (const address of remoteIds)
    register(replica, { namespace, service, id: prefix + address, address, zone: 'a', origin }, undefined, ttlMs);
}

it.each(['checks', 'expiry'])('every reader uses only remote instances after a failure by %s', async (service) => {
  const { replica, member, readers, get } = await startReaders();
  startLocal(replica, service, service === 'expiry' ? 1_000 : undefined);
  await member.http('PUT', 'v1/ns/service', { serviceName: service, protectThreshold: '0.9' });
  if (service === 'expiry') replica.advance(1_001);
  else for (const id of localIds) report(replica, service, id, 'FAILING');
  expect((await readers.nacos(service)).toSorted()).toEqual(localIds);
  addRemote(replica, service);

  for (const [name, read] of Object.entries(readers))
    expect.soft((await read(service)).toSorted(), name).toEqual(remoteIds);
  const path = `/api/v1/services/${namespace}/${service}`;
  // The Python, Go and Java libraries get this list.
  expect.soft(await get(`${path}?balanced=true`)).toMatchObject({ instances: remoteIds.map((id) => ({ id, origin })) });
  expect(await get(`${path}/instances`)).toMatchObject({
    summary: { failOpen: false, remote: 2, regions: ['eu'], failover: true },
  });
});

it("keeps requests in the caller's zone, although the other region has a zone of that name", async () => {
  const { replica, get } = await startReaders();
  startLocal(replica, 'web');
  addRemote(replica, 'web');
  const path = `/api/v1/services/${namespace}/web`;
  expect(await get(`${path}?balanced=true&zone=a`)).toMatchObject({
    instances: [...localIds, ...remoteIds].map((id) => ({ id, zone: 'a', standby: remoteIds.includes(id) })),
  });
  expect(await get(`${path}/instances`)).toMatchObject({ summary: { remote: 2, failover: false } });
});

it('reports the local outage and the failover in metrics', async () => {
  const replica = new FakeReplica();
  const index = new ServiceIndex(replica);
  for (const service of ['down', 'shared']) {
    startLocal(replica, service);
    addRemote(replica, service);
  }
  for (const id of localIds) report(replica, 'down', id, 'FAILING');
  await index.current();
  const page = new MetricsPage();
  addInstanceHealthMetrics(page, index, { leadsSinceMs: 0, machine: replica.machine });
  expect(page.toString().split('\n')).toEqual(
    expect.arrayContaining([
      'quorate_service_unhealthy_ratio{quorate_namespace="default",quorate_service="down"} 1',
      'quorate_service_remote_instances{quorate_namespace="default",quorate_service="shared"} 2',
      'quorate_services_in_failover 1',
    ]),
  );
});

it('judges a service by its local instances in canary analysis', async () => {
  const replica = new FakeReplica();
  startLocal(replica, 'web', 1_000, 'us.');
  const detectionMs = serviceDetectionMs(replica.machine, 'default/web');
  const since = replica.machine.revision;
  addRemote(replica, 'web', 'eu.');
  expect.soft(serviceDetectionMs(replica.machine, 'default/web')).toBe(detectionMs);
  replica.advance(1_001);
  expect(await trendOf(replica, 'default/web', since, new Set())).toMatchObject({ size: 3, worse: 3 });
});

it('does not link a consumer to a remote instance that has its address', async () => {
  const replica = new FakeReplica();
  startLocal(replica, 'web');
  addRemote(replica, 'web', 'eu.');
  const links = new InstanceLinks(replica, new ServiceIndex(replica), []);
  const rowAt = (address: string) =>
    ({ name: 'c', service: '', instance: '', origin: { address, app: 'web' } }) as LocalRow;
  expect(await links.link([rowAt('127.0.0.2'), rowAt('127.0.1.1')], namespace, 0)).toMatchObject([
    { instances: [{ instance: '127.0.0.2' }] },
    { instances: [] },
  ]);
});
