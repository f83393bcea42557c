import { expect, it } from 'vitest';
import { propertiesText } from '../../../src/base/formats/properties-text.js';
import { ApolloClient } from './client.js';
import { application, startMember } from './member.js';

it('is off by default, and lists the members without credentials once enabled', async () => {
  const { endpoint, address, replica } = await startMember();
  expect(await new ApolloClient(endpoint).read()).toMatchObject({
    status: 501,
    text: expect.stringContaining('apollo.enabled'),
  });
  for (const path of ['services/config', '/services/config'])
    expect(JSON.parse((await new ApolloClient(address).get(path)).text)).toMatchObject([
      { homepageUrl: `http://${replica.members[0]?.clientAddress}/apollo/prod/` },
    ]);
});

it.each(['/', '//', '/apollo/prod//'])('serves an environment under %s', async (base) => {
  const { config, client, replica } = await startMember();
  await config.put(application, 'a=1');
  const shop = client({ base });
  expect(JSON.parse((await shop.get('services/config')).text)).toMatchObject([
    { homepageUrl: `http://${replica.members[0]?.clientAddress}${base.replace('//', '/')}` },
  ]);
  expect(await shop.sync()).toEqual({ a: '1' });
  expect((await shop.get('configfiles/json/shop/default/application/')).text).toBe('{"a":"1"}');
  expect(JSON.parse((await shop.get('notifications', { appId: 'shop' })).text)).toMatchObject({
    namespaceName: 'application',
    notificationId: shop.ids.get('application'),
  });
  expect((await shop.get('configs/shop')).status).toBe(404);
});

it('serves the properties that the importer writes, in every form', async () => {
  const { config, client } = await startMember();
  const items = [
    ['a b:c', ' C:\\x\n=你好'],
    ['#empty', ''],
    ['__proto__', '"'],
    ['1', 'last'],
  ] as const;
  const text = (comment: string) => propertiesText(items.map(([key, value]) => ({ key, value, comment })));
  await config.put(application, text('#---'));
  const first = JSON.parse((await client().read()).text);
  expect(first).toMatchObject({ appId: 'shop', cluster: 'default', namespaceName: 'application' });
  expect(new Map(Object.entries(first.configurations))).toEqual(new Map(items));
  expect((await client().read('application.properties', first.releaseKey)).status).toBe(304);
  expect((await client().get('configfiles/json/shop/default/application')).text).toMatch(/^\{"a b:c".*"1":"last"\}$/);
  for (const route of ['configfiles', 'configfiles/raw'])
    expect((await client().get(`${route}/shop/default/application`)).text).toBe(text(''));
  await config.put(application, 'a=1');
  expect((await client().read('application', first.releaseKey)).status).toBe(200);
});

it('serves other formats as `content`, and as the raw file', async () => {
  const { config, client } = await startMember();
  const types = { yml: 'application/yaml', yaml: 'application/yaml', json: 'application/json', xml: 'application/xml' };
  for (const [extension, type] of Object.entries({ ...types, txt: 'text/plain' })) {
    await config.put(`prod/shop/a.${extension}`, '"é"\n');
    expect(await client().values(`a.${extension}`)).toEqual({ content: '"é"\n' });
    const raw = await client().get(`configfiles/raw/shop/default/a.${extension}`);
    expect(raw).toEqual({ status: 200, type: `${type};charset=UTF-8`, text: '"é"\n' });
  }
});

it('reads files with a byte order mark, CRLF or a very long line, and names an unreadable encoding', async () => {
  const { config, client } = await startMember();
  for (const encoding of ['utf8', 'utf16le'] as const) {
    await config.put(application, Buffer.from('\ufeffa=é\r\nb=2\r\n', encoding));
    expect(await client().values()).toEqual({ a: 'é', b: '2' });
  }
  await config.put(application, `a=${'x'.repeat(1_000_000)}`);
  expect((await client().read()).text.length).toBeGreaterThan(1_000_000);
  await config.put(application, Buffer.from('a=café', 'latin1'));
  expect(await client().read()).toMatchObject({ status: 400, text: expect.stringContaining('is not UTF-8') });
});

it('falls back from the cluster to the data center to the default, ignoring case and never merging', async () => {
  const { config, client } = await startMember();
  await config.put('prod/shop/My.Ns.properties', 'from=default\nother=1');
  await config.put('prod/shop/eu/My.Ns.properties', 'from=eu');
  await config.put('prod/shop/dc1/My.Ns.properties', 'from=dc1');
  const read = async (cluster: string, dataCenter?: string) =>
    JSON.parse((await client({ cluster, dataCenter }).read('my.NS')).text);
  expect(await read('eu', 'dc1')).toMatchObject({ cluster: 'eu', namespaceName: 'my.NS' });
  expect((await read('eu')).configurations).toEqual({ from: 'eu' });
  for (const cluster of ['default', 'none']) expect((await read(cluster, 'DC1')).cluster).toBe('dc1');
  await config.delete('prod/shop/eu/My.Ns.properties');
  expect((await read('eu', '上海')).configurations).toEqual({ from: 'default', other: '1' });
});

it('serves public namespaces, with overrides by key for properties and by file otherwise', async () => {
  const { config, client } = await startMember();
  const documents = {
    'infra/T.db.properties': 'url=a\npool=1',
    'infra/eu/T.db.properties': 'url=eu\npool=2',
    'infra/T.log.yml': 'level: info',
    'infra/private.properties': 'a=1',
    'all/new.properties': 'a=1',
    'all/application.properties': 'a=1',
    'shop/T.db.properties': 'pool=9',
    'shop/T.log.yml': 'color: true',
  };
  await config.publish(Object.entries(documents).map(([key, put]) => ({ name: `prod/${key}`, put })));
  expect(await client().values('T.db')).toEqual({ url: 'a', pool: '9' });
  expect(await client({ cluster: 'eu' }).values('t.DB')).toEqual({ url: 'eu', pool: '9' });
  expect(await client().values('T.log.yml')).toEqual({ content: 'color: true' });
  const other = client({ app: 'other' });
  expect(await other.values('T.db')).toEqual({ url: 'a', pool: '1' });
  expect(await other.values('T.log.yml')).toEqual({ content: 'level: info' });
  expect(await other.values('new')).toEqual({ a: '1' });
  expect([await other.values('private'), await other.values('application')]).toEqual([404, 404]);
});

it('serves a deleted namespace as empty, because clients keep their values after a 404', async () => {
  const { config, client } = await startMember();
  const shop = client();
  await config.put(application, 'a=1');
  await config.put('prod/shop/log.yml', 'level: debug');
  const { releaseKey } = JSON.parse((await shop.read()).text);
  await config.delete(application);
  await config.delete('prod/shop/log.yml');
  const empty = JSON.parse((await shop.read('application', releaseKey)).text);
  expect(empty).toMatchObject({ appId: 'shop', cluster: 'default', namespaceName: 'application' });
  expect([empty.configurations, await shop.values('log.yml')]).toEqual([{}, {}]);
  expect((await shop.read('application', empty.releaseKey)).status).toBe(304);
  expect(await shop.get('configfiles/json/shop/default/application')).toMatchObject({ status: 200, text: '{}' });
  expect(await shop.get('configfiles/shop/default/application')).toMatchObject({ status: 200, text: '' });
  expect((await shop.get('configfiles/raw/shop/default/log.yml')).status).toBe(404);
});

it('leaves a client its values if its namespace was never published, as before an import', async () => {
  const { config, client } = await startMember();
  expect((await client().read('application', 'from-apollo')).status).toBe(404);
  await config.release(application, 'a=1', { steps: [{ percent: 100, expressions: ['cluster=us'] }], manual: true });
  expect((await client().read('application', 'from-apollo')).status).toBe(404);
});

it('rejects invalid requests', async () => {
  const { client } = await startMember();
  const many = JSON.stringify(Array.from({ length: 201 }, () => ({ namespaceName: 'a' })));
  for (const notifications of [undefined, '', '[]', '{}', '[null]', '[{}]', '[{"namespaceName":1}]', many])
    expect((await client().get('notifications/v2', { appId: 'shop', notifications })).status).toBe(400);
  for (const options of [{ app: 'a%2Fb' }, { label: 'a\nb' }, { ip: 'x'.repeat(2_000) }])
    expect(await client(options).values()).toBe(400);
  expect(await client({ app: '' }).poll()).toBe(400);
  expect(await client().values('..%2Finfra%2Fprivate')).toBe(404);
});
