import { expect, it } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { clusterConsumers } from '../../../src/server/peer-query/cluster-consumers.js';
import { overrideLimit } from '../../support/override-limit.js';
import { until } from '../../support/until.js';
import { application, startMember } from './member.js';

const everyone = { steps: [{ percent: 100 }], manual: true };

it('notifies of every change to what a client reads, also between two polls and on another member', async () => {
  const { config, client, held, serveApollo } = await startMember();
  const shop = client({ cluster: 'eu' });
  const after = async <T>(change: () => Promise<T>, values: unknown): Promise<T> => {
    const { response } = await held(() => shop.sync('t.db'));
    const result = await change();
    expect(await response).toEqual(values);
    return result;
  };
  const [own, inCluster] = ['prod/shop/T.db.properties', 'prod/shop/eu/T.db.properties'];
  const created = await after(() => config.release(own, 'a=1', everyone), { a: '1' });
  await after(() => config.releases.abort(created), {});
  await after(() => config.put(own, 'a=2'), { a: '2' });
  await after(() => config.put('prod/infra/T.db.properties', 'b=1'), { a: '2', b: '1' });
  await after(() => config.put(inCluster, 'a=3'), { a: '3', b: '1' });
  await after(() => config.delete(inCluster), { a: '2', b: '1' });
  const forOthers = { steps: [{ percent: 100, expressions: ['cluster=us'] }], manual: true };
  const release = await after(() => config.release(own, 'a=4', forOthers), { a: '2', b: '1' });
  await after(() => config.releases.promote(release), { a: '4', b: '1' });
  await config.put(own, 'a=5');
  shop.address = await serveApollo();
  expect(await shop.sync('t.db')).toEqual({ a: '5', b: '1' });
});

it('wakes a poll only for its own documents, and names only the namespace that changed', async () => {
  const { config, client, held, waits } = await startMember();
  await config.put('prod/shop/eu/application.properties', 'a=1');
  await config.put('prod/shop/a.yml', 'a: 1');
  const shop = client({ cluster: 'eu' });
  expect(await shop.poll('application', 'a.yml', 'none')).toEqual(['application', 'a.yml']);
  const { response } = await held(() => shop.poll('application', 'a.yml', 'none'));
  for (const name of [application, 'prod/shop/b.yml', 'prod/other/a.yml', 'test/shop/a.yml']) {
    await config.put(name, '1');
    await config.releases.abort(await config.release(name, '2', everyone));
  }
  await config.put('prod/shop/a.yml', 'a: 2');
  expect([await response, waits.mock.calls.length]).toEqual([['a.yml'], 1]);
});

it('replaces an ID from Apollo, ends an idle poll with 304, and leaves no watch behind', async () => {
  const { config, client, replica } = await startMember();
  overrideLimit('apolloPollMs', 20);
  await config.put(application, 'a=1');
  const watches = replica.hub.size;
  const shop = client();
  shop.ids.set('application', 987_654_321);
  expect([await shop.poll(), await shop.poll(), replica.hub.size]).toEqual([['application'], 304, watches]);
});

it('lists clients as consumers, and gives a percentage of them a release', async () => {
  const { config, client } = await startMember();
  overrideLimit('apolloPollMs', 1);
  await config.put(application, 'a=1');
  const clients = [1, 2, 3, 4].map((host) => client({ ip: `127.0.0.${host}` }));
  const sync = () => Promise.all(clients.map((each) => each.sync()));
  await sync();
  await sync();
  const { consumers } = await config.consumers(application);
  expect(consumers).toMatchObject([1, 2, 3, 4].map((host) => ({ name: `shop@127.0.0.${host}`, current: true })));
  const release = await config.release(application, 'a=2', { steps: [{ percent: 50 }], manual: true });
  expect((await sync()).map((each) => JSON.stringify(each)).sort()).toEqual([1, 1, 2, 2].map((a) => `{"a":"${a}"}`));
  expect(await sync()).toEqual([304, 304, 304, 304]);
  const adoption = await config.consumers(application);
  expect([adoption.current, adoption.consumers.filter((each) => each.release === release.id).length]).toEqual([4, 2]);
});

it('selects a client by the label that its polls lack, on whichever member it polls', async () => {
  const { config, client, held, serveApollo, rootAt } = await startMember();
  await config.put(application, 'a=1');
  const [gray, plain] = [client({ ip: '127.0.0.2', label: 'gray' }), client({ ip: '127.0.0.3' })];
  // Java polls again before it reads.
  await Promise.all([gray.poll(), plain.sync()]);
  const { response } = await held(() => gray.poll());
  await gray.read();
  expect(await response).toEqual(['application']);

  overrideLimit('apolloPollMs', 1);
  const second = await serveApollo();
  for (const each of [gray, plain]) each.address = second;
  expect([await gray.sync(), await gray.poll(), await plain.poll()]).toEqual([{ a: '1' }, 304, 304]);
  const steps = [{ count: 1, expressions: ['label=gray'] }];
  const release = await rootAt(second).config.release(application, 'a=2', { steps, manual: true });
  expect([release.chosen, await gray.sync(), await plain.sync()]).toEqual([1, { a: '2' }, { a: '1' }]);
});

it('does not keep notifying two programs with different labels at one address', async () => {
  const { config, client } = await startMember();
  overrideLimit('apolloPollMs', 1);
  await config.put(application, 'a=1');
  const clients = [client({ label: 'a' }), client({ label: 'b' }), client()];
  for (let round = 0; round < 3; round++) for (const each of clients) await each.sync();
  for (const each of clients) expect(await each.sync()).toBe(304);
});

it('still notifies clients when the member has no room to list them', async () => {
  const { config, client } = await startMember();
  overrideLimit('pollerBytes', limits.labelLength);
  await config.put(application, 'a=1');
  expect([await client().sync(), (await config.consumers(application)).total]).toEqual([{ a: '1' }, 0]);
});

it('notifies more polls than one event loop turn wakes, through one watch', async () => {
  const { config, client, replica, waits } = await startMember();
  await config.put(application, 'a=1');
  const watches = replica.hub.size;
  const clients = Array.from({ length: 300 }, () => client());
  const first = client();
  await first.poll();
  for (const each of clients) each.ids.set('application', first.ids.get('application') ?? -1);
  const responses = Promise.all(clients.map((each) => each.poll()));
  // A poll that is woken and has nothing to report waits again.
  await until('all polls wait', () => new Set(waits.mock.calls.map(([poll]) => poll)).size === clients.length);
  expect(replica.hub.size).toBeLessThanOrEqual(watches + 1);
  await config.put(application, 'a=2');
  expect(await responses).toEqual(clients.map(() => ['application']));
});

it("links a client to the instances of its app's service at its address", async () => {
  const { replica, rootAt, endpoint, config, client } = await startMember();
  const { registry } = rootAt(endpoint).client;
  const register = (namespace: string, service: string, id: string, address = '127.0.0.2') =>
    registry.grant({ namespace, service, id, address, port: 1 }, { ttlMs: 60_000 });
  const document = 'prod/Shop/application.properties';
  await config.put(document, 'a=1');
  await client({ app: 'Shop', ip: '127.0.0.2' }).sync();
  const { id } = await config.release(document, 'a=2', everyone);
  const linked = async () => (await clusterConsumers(replica).followers('prod', id, 0)).followers[0]?.instances;
  expect(await linked()).toEqual([]);
  await register('prod', 'Shop', 'a');
  await register('default', 'shop', 'b');
  await register('prod', 'Shop', 'elsewhere', '127.0.0.3');
  await register('prod', 'Shop2', 'other-service');
  await register('test', 'Shop', 'other-namespace');
  expect(await linked()).toEqual([
    { service: 'prod/Shop', instance: 'a' },
    { service: 'default/shop', instance: 'b' },
  ]);
});

it('does not list a canary as having the release before it has read it', async () => {
  const { config, client, held } = await startMember();
  await config.put(application, 'a=1');
  const shop = client({ ip: '127.0.0.2' });
  await shop.sync();
  await config.release(application, 'a=2', everyone);
  await shop.poll();
  const { response } = await held(() => shop.poll());
  expect((await config.consumers(application)).consumers).toMatchObject([{ version: 1, current: false }]);
  expect(await response).toEqual(['application']);
  await shop.values();
  await held(() => shop.poll().catch(() => {}));
  expect((await config.consumers(application)).consumers).toMatchObject([{ version: 2, current: true }]);
});

it('lists clients behind NAT by the address in their reads', async () => {
  const { config, client, held } = await startMember();
  await config.put(application, 'a=1');
  const polls = client();
  const readAll = () => Promise.all(['127.0.0.2', '127.0.0.3'].map((ip) => client({ ip }).values()));
  await polls.poll();
  await readAll();
  const { response } = await held(() => polls.poll());
  const steps = [{ expressions: ['ip=127.0.0.3'] }];
  expect(await config.release(application, 'a=2', { steps, manual: true })).toMatchObject({ chosen: 1 });
  await response;
  await readAll();
  expect(await readAll()).toEqual([{ a: '1' }, { a: '2' }]);
  expect((await config.consumers(application)).consumers).toMatchObject([
    { name: 'shop@127.0.0.3', version: 2 },
    { name: 'shop@127.0.0.2', version: 1 },
  ]);
});
