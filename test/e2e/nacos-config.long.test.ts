/** Nacos clients of real members that are killed and stopped. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { NacosClient } from '../protocols/nacos/client.js';
import { Follower, listen, named, publish, query } from '../protocols/nacos/listening.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

const app = named('app');
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ nacos: true });
});
afterAll(() => cluster.stop());

const connect = (name: string) =>
  until(`${name} accepts a Nacos client`, () =>
    NacosClient.connect(cluster.member(name).nacos ?? '').catch(() => undefined),
  );

it('reads its writes on every member, and loses no change when a member is killed', async () => {
  const leader = await cluster.leader();
  const [first = '', second = ''] = cluster.others(leader);
  const [writer, reader, doomed] = await Promise.all([connect(first), connect(second), connect(leader)]);
  for (const content of ['1', '2', '3']) {
    await publish(writer, app, content);
    expect((await query(reader, app)).content).toBe(content);
  }
  const [staying, moving] = await Promise.all([Follower.start(reader, app), Follower.start(doomed, app)]);

  await cluster.kill(leader);
  await until('the change is published', async () => (await publish(writer, app, '4')).success === true);
  await doomed.closed();
  expect(await listen(await connect(second), [app, moving.content])).toEqual([app]);
  await until('the other client is notified', () => staying.content === '4');

  expect(await cluster.signal(second, 'SIGTERM')).toBe(0);
  await reader.closed();
});
