/** Nacos clients as consumers of releases. */
import { expect, it, onTestFinished } from 'vitest';
import { clusterConsumers } from '../../../src/server/peer-query/cluster-consumers.js';
import { until } from '../../support/until.js';
import { type ClientOptions, NacosClient } from './client.js';
import { Follower, listen, named, pollOf, publish, query } from './listening.js';
import { startMember } from './member.js';

const app = named('app');
const document = 'default/app';
const everyone = { steps: [{ percent: 100 }], manual: true };

async function start() {
  const member = await startMember();
  const { config } = member.native;
  await config.put(document, 'stable');
  return {
    ...member,
    config,
    follow: async (options: ClientOptions) => Follower.start(await member.connect(options), app),
    /** The input of canary analysis. */
    consumersOf: async (id: number) => (await clusterConsumers(member.replica).followers('default', id, 0)).followers,
  };
}

const have = (followers: readonly Follower[], ...contents: string[]) =>
  until(`the clients have ${contents}`, () => String(followers.map(({ content }) => content)) === String(contents));

it('releases to a label, lists who has which version, and takes it back', async () => {
  const { config, follow } = await start();
  const followers = [
    await follow({ clientIp: '10.0.0.1', labels: { AppName: 'shop', app_tier: 'beta', app_ip: 'forged' } }),
    await follow({ labels: { app_name: 'second' } }),
  ];
  const release = await config.release(document, 'canary', {
    steps: [{ percent: 100, expressions: ['tier=beta', 'ip=10.0.0.1', 'app=shop'] }],
    manual: true,
  });
  await have(followers, 'canary', 'stable');
  expect((await config.consumers(document, { waitMs: 60_000 })).consumers).toMatchObject([
    { name: 'shop@10.0.0.1', current: true, version: 2, release: release.id },
    { name: 'second', current: true, version: 1, release: 0 },
  ]);
  await config.releases.abort(release);
  await have(followers, 'stable', 'stable');
});

it('releases to one client, and promotes to all', async () => {
  const { config, follow } = await start();
  const followers = await Promise.all([1, 2, 3].map((n) => follow({ clientIp: `10.0.0.${n}` })));
  const release = await config.release(document, 'canary', { steps: [{ count: 1 }], manual: true });
  expect(release).toMatchObject({ chosen: 1, of: 3 });
  await until('one has it', () => followers.filter(({ content }) => content === 'canary').length === 1);
  await config.releases.promote(release);
  await have(followers, 'canary', 'canary', 'canary');
  expect(await config.consumers(document, { waitMs: 60_000 })).toMatchObject({ total: 3, current: 3 });
});

it('counts a client as up to date only once it reports the MD5', async () => {
  const { config, follow } = await start();
  const { client } = await follow({});
  client.onPush = undefined;
  await config.put(document, 'next');
  await client.nextPush('ConfigChangeNotifyRequest');
  await query(client, app);
  expect(await config.consumers(document)).toMatchObject({ total: 1, current: 0 });
});

it("counts Rust's client as up to date once it has queried, unless the document was deleted", async () => {
  const { config, address } = await start();
  const client = new NacosClient(address);
  onTestFinished(() => client.cut());
  client.setUp({ clientVersion: 'Nacos-Rust-Client:0.8.3' });
  await listen(client, [app, 'stable']);
  const currentAfterQuery = async () => {
    await client.nextPush('ConfigChangeNotifyRequest');
    await query(client, app);
    return (await config.consumers(document)).current;
  };
  await config.put(document, 'next');
  expect(await currentAfterQuery()).toBe(1);
  await config.delete(document);
  expect(await currentAfterQuery()).toBe(0);
});

it('tells a crash from an orderly end, also for a client that only queried the canary', async () => {
  const { config, connect, follow, consumersOf } = await start();
  const { id } = await config.release(document, 'canary', everyone);
  const leaving = await follow({ labels: { app_name: 'leaving' } });
  const starting = await connect({ labels: { app_name: 'starting' } });
  expect(await query(starting, app)).toMatchObject({ content: 'canary', beta: true });
  await leaving.client.end();
  starting.cut();
  await until('the crash is seen', async () => (await consumersOf(id)).every(({ live }) => !live));
  expect(await consumersOf(id)).toMatchObject([{ name: 'starting', has: true, brokenMs: expect.any(Number) }]);
});

it('forgets a client that only queried, once the release is over', async () => {
  const { config, connect, replica } = await start();
  const release = await config.release(document, 'canary', everyone);
  await query(await connect(), app);
  expect(replica.subscribers.all.size).toBe(1);
  await config.releases.promote(release);
  await until('it is forgotten', () => replica.subscribers.all.size === 0);
});

it('reports a canary that is not text as rejected, by listeners and by long polls', async () => {
  const { config, follow, http, consumersOf } = await start();
  await follow({ clientIp: '10.0.0.1' });
  const { id } = await config.release(document, Buffer.from([0xff]), everyone);
  expect((await http('POST', 'v1/cs/configs/listener', pollOf([app, 'stable']))).text).toBe('');
  const rejected = { has: true, refusal: expect.stringContaining('UTF-8') };
  expect(await consumersOf(id)).toMatchObject([rejected, rejected]);
});

it('releases to a long poll, which then queries the same version', async () => {
  const { config, http, consumersOf } = await start();
  const headers = { 'Long-Pulling-Timeout': '30000', 'Client-AppName': 'shop' };
  const poll = http('POST', 'v1/cs/configs/listener', pollOf([app, 'stable']), headers);
  await until('the poll waits', async () => (await config.consumers(document)).current === 1);
  const { id } = await config.release(document, 'canary', { steps: [{ count: 1 }], manual: true });
  expect((await poll).text).toBe('app%02DEFAULT_GROUP%01');
  expect(await consumersOf(id)).toMatchObject([{ name: 'shop@127.0.0.1', has: true, isUnconfirmed: true }]);
  expect((await http('GET', 'v1/cs/configs', app, headers)).text).toBe('canary');
  expect((await http('GET', 'v1/cs/configs', app)).text).toBe('stable');
});

it('makes a beta for the listed addresses, which a later beta replaces and DELETE ends', async () => {
  const { config, follow, http, connect } = await start();
  const followers = [await follow({ clientIp: '10.0.0.1' }), await follow({ clientIp: '10.0.0.2' })];
  const beta = { ...app, beta: 'true' };
  await http('POST', 'v1/cs/configs', { ...app, content: 'one' }, { betaIps: '10.0.0.1, 10.0.0.9' });
  await have(followers, 'one', 'stable');
  await have([await follow({ clientIp: '10.0.0.9' })], 'one');
  await publish(await connect(), app, 'two', { additionMap: { betaIps: '10.0.0.2' } });
  await have(followers, 'stable', 'two');
  expect((await http('GET', 'v1/cs/configs', beta)).json().data).toMatchObject({ content: 'two', betaIps: '10.0.0.2' });
  expect((await http('DELETE', 'v1/cs/configs', beta)).json().data).toBe(true);
  await have(followers, 'stable', 'stable');

  await config.release(document, 'canary', everyone);
  expect((await http('DELETE', 'v1/cs/configs', beta)).text).toContain('is not a beta');
  expect((await http('POST', 'v1/cs/configs', { ...app, content: 'x' }, { betaIps: '10.0.0.1' })).status).toBe(500);
});
