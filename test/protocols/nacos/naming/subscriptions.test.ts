import { expect, it, onTestFinished, vi } from 'vitest';
import { ConnectionSubscriptions } from '../../../../src/protocols/nacos/naming/subscriptions.js';
import { AuditFixture } from '../../../server/audit/fixture.js';
import { overrideLimit } from '../../../support/override-limit.js';
import { until } from '../../../support/until.js';
import { Users } from '../../../support/users.js';
import { infoIn, ip, portsIn, ref, startNaming, tickFast, web } from './fixture.js';

it('pushes the whole list after each change, down to an empty one, until the client unsubscribes', async () => {
  const { connect, replica } = await startNaming();
  const [provider, consumer] = [await connect(), await connect()];
  expect((await consumer.subscribe({ clusters: 'DEFAULT,HZ' })).hosts).toEqual([]);
  await provider.batch({ port: 80 }, { port: 81 }, { port: 82, clusterName: 'SH' });
  expect(infoIn(await consumer.pushOf([80, 81]))).toMatchObject({ name: 'web', clusters: 'DEFAULT,HZ' });
  await provider.end();
  await consumer.pushOf([]);
  expect((await consumer.subscribe({ clusters: 'DEFAULT,HZ', subscribe: false })).hosts).toEqual([]);
  expect(replica.subscribers.all.size).toBe(0);
});

it('stamps every list with a later wall-clock time, and pushes once more after a subscription', async () => {
  tickFast();
  const client = await (await startNaming()).connect();
  const start = Date.now();
  const infos = await Promise.all([client.query(), client.query(), client.query(), client.subscribe()]);
  const times = [...infos, infoIn(await client.pushOf([]))].map(({ lastRefTime }) => lastRefTime);
  expect(times[0]).toBeGreaterThanOrEqual(start);
  expect(times).toEqual([...new Set(times)].sort());
});

it('repeats an unacknowledged push, and keeps only the newest list behind it', async () => {
  tickFast();
  const { connect } = await startNaming();
  const [provider, consumer] = [await connect(), await connect({ acknowledges: false })];
  await consumer.subscribe();
  const first = await consumer.pushOf([]);
  for (const port of [80, 81, 82]) await provider.register(port);
  const repeated = await consumer.pushOf([82]);
  expect(repeated.body.requestId).toBe(first.body.requestId);
  expect(infoIn(repeated).lastRefTime).toBeGreaterThan(infoIn(first).lastRefTime);
});

it('encodes a list once for all subscribers, and gathers changes', async () => {
  const { connect } = await startNaming();
  overrideLimit('nacosPushDelayMs', 200);
  const consumers = await Promise.all(Array.from({ length: 5 }, () => connect()));
  for (const consumer of consumers) await consumer.subscribe();
  const fieldsOf = vi.spyOn(ConnectionSubscriptions.prototype, 'fieldsOf');
  onTestFinished(() => fieldsOf.mockRestore());
  const ports = Array.from({ length: 20 }, (_, i) => 10 + i);
  await (await connect()).batch(...ports.map((port) => ({ port })));
  for (const consumer of consumers) await consumer.pushOf(ports);
  const lists = new Set(fieldsOf.mock.calls.map(([, hosts]) => hosts.json));
  expect(lists.size).toBe(new Set([...lists].map(String)).size);
  expect(lists.size).toBeLessThanOrEqual(3);
});

it('makes a drain wait for the acknowledgement of the list without the instance', async () => {
  const { connect, registry, endpoints } = await startNaming();
  // Loading the HTTP API later could take so long that the push is repeated under a new ID.
  await fetch(`http://${endpoints[0]}/api/v1/services`);
  await (await connect()).batch({ port: 80 }, { port: 81 }, { port: 82, clusterName: 'SH' });
  const slow = await connect({ acknowledges: false, clientIp: '10.0.0.7', labels: { AppName: 'shop front' } });
  await slow.subscribe();
  await (await connect()).subscribe({ clusters: 'SH' });
  await registry.setStatus(ref(81), 'DOWN');
  const earlier = await slow.pushOf([80, -81, 82]);

  const name = expect.stringMatching(/^nacos:shop_front:10\.0\.0\.7:/);
  const drain = (waitMs: number) => registry.drain(ref(80), { waitMs });
  await until('only the slow subscriber is missing', async () => (await drain(20)).acknowledged === 1);
  slow.acknowledge(earlier);
  const push = await slow.pushOf([-81, 82]);
  expect(await drain(50)).toMatchObject({ subscribers: 2, acknowledged: 1, missing: [name] });
  const listed = await (await fetch(`http://${endpoints[0]}/api/v1/subscribers/services/default/web`)).json();
  expect(listed).toMatchObject({ total: 2, subscribers: [{ name, current: false }, { current: true }] });
  slow.acknowledge(push);
  expect(await drain(60_000)).toMatchObject({ subscribers: 2, acknowledged: 2 });
});

it('lists only readable services, and ends a subscription whose permission is revoked', async () => {
  const { connect, replica } = await startNaming();
  const provider = await connect();
  for (const serviceName of ['web', 'db']) await provider.register(80, {}, { serviceName });
  const users = new Users(replica).enable();
  const { name, secret } = users.with('service read default/web');
  const reader = await connect({ accessToken: secret });
  expect((await reader.must('ServiceListRequest', { pageNo: 1, pageSize: 9 })).body.serviceNames).toEqual(['web']);
  expect(await reader.request('SubscribeServiceRequest', { ...web, serviceName: 'db', subscribe: true })).toMatchObject(
    {
      type: 'SubscribeServiceResponse',
      body: { errorCode: 403 },
    },
  );
  expect(portsIn(await reader.subscribe())).toEqual([80]);
  users.revoke(name, 'service read default/web');
  await reader.closed();
});

it('closes a connection that used a session when the signing key is rotated', async () => {
  const { connect, replica } = await startNaming();
  const users = new Users(replica).enable();
  const { name, secret } = users.with('service read default/web');
  const reader = await connect({ accessToken: secret });
  const withToken = await connect({ accessToken: users.token(name, 'nacos') });
  for (const each of [reader, withToken]) await each.subscribe();
  users.change({ action: 'rotateSigningKey', signingKey: 'new' });
  await reader.closed();
  expect(portsIn(await withToken.subscribe())).toEqual([]);
});

it('audits changes and denials but not renewals, and stops renewing without the permission', async () => {
  tickFast();
  const audited = new AuditFixture();
  const { users, audit, replica } = audited;
  const { connect, instance } = await startNaming({ audit }, replica);
  const { name, secret: accessToken } = users.enable().with('service register default/web');
  const client = await connect({ accessToken });
  await client.register(80);
  await client.register(81);
  await instance('POST', 82, { accessToken });
  await instance('PUT', 82, { accessToken }, 'v1/ns/instance/beat');
  expect((await instance('PUT', 82, { accessToken, enabled: 'false' })).status).toBe(403);
  await until(
    'the lease is renewed',
    () => replica.submitted.filter(({ kind }) => kind === 'leaseKeepAlive').length > 1,
  );
  expect(await audited.summaries()).toEqual([
    `${name}: service register default/web ${ip}_80 ok`,
    `${name}: service register default/web ${ip}_81 ok`,
    `${name}: service deregister default/web ${ip}_80 ok`,
    `${name}: service register default/web ${ip}_82 ok`,
    `${name}: service manage default/web PERMISSION_DENIED`,
  ]);
  expect((await audited.entries())[0]).toMatchObject({ protocol: 'nacos', call: '/nacos/InstanceRequest' });
  users.revoke(name, 'service register default/web');
  await client.closed();
});
