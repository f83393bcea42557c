/** Every method that takes a service or a document accepts its full name. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { connect, type QuorateClient, ServicePicker } from '../../src/client/index.js';
import { type Api, startApi } from '../server/api-client.js';
import { captureWarnings } from './warnings.js';

let api: Api;
let quorate: QuorateClient;
beforeEach(async () => {
  api = await startApi();
  quorate = connect({ endpoints: `127.0.0.1:${api.server.port}` });
});
afterEach(async () => {
  await quorate.close();
  await api.stop();
});

const add = (service: string, id: string) => quorate.registry.register({ service, id, address: '127.0.0.1', port: 80 });

async function firstItems<Item>(watch: AsyncIterable<{ kind: string; items?: readonly Item[] }>) {
  for await (const { items = [] } of watch) return items;
  return [];
}

describe('services', () => {
  beforeEach(async () => {
    await Promise.all([add('prod/web', 'w1'), add('prod/db', 'd1'), add('qa/web', 'q1')]);
  });
  const ids = (instances: Iterable<{ id: string }>) => [...instances].map(({ id }) => id).sort();

  test('reads take the options after either form', async () => {
    const { registry } = quorate;
    await registry.putService('prod/web', { policy: 'least_request' }, { ifVersion: 0 });
    await expect(registry.putService('prod/web', {}, { ifVersion: 0 })).rejects.toThrow(/version/);
    expect(await registry.getService('prod/web')).toEqual(await registry.getService('prod', 'web'));
    expect((await registry.getService('prod/web')).policy).toBe('least_request');
    expect(ids(await registry.listInstances('prod/web'))).toEqual(['w1']);
    expect(await registry.listInstances('prod/web', { zones: ['a'] })).toEqual([]);
    const [view, filtered] = [registry.view('prod/web'), registry.view('prod/web', { selector: { zones: ['a'] } })];
    await Promise.all([view.ready(), filtered.ready()]);
    expect([[...view.current.keys()], filtered.current.size]).toEqual([['w1'], 0]);
    expect((await registry.listSubscribers('prod/web')).subscribers).toHaveLength(2);
    expect(ids(await firstItems(registry.watch('prod/web')))).toEqual(['w1']);
    expect(ids(await firstItems(registry.watch('prod')))).toEqual(['d1', 'w1']);
  });

  test('an instance is named in one string, or by its service and ID', async () => {
    const { registry } = quorate;
    await registry.grant({ service: 'prod/job', id: 'j1', address: '127.0.0.1', port: 80 });
    await registry.setWeight('prod/job/j1', 7);
    await registry.setStatus({ service: 'prod/job', id: 'j1' }, 'DOWN');
    expect(await registry.listInstances('prod/job')).toMatchObject([{ namespace: 'prod', weight: 7, status: 'DOWN' }]);
    await registry.drain('prod/db/d1');
    expect(await registry.listInstances('prod/db')).toMatchObject([{ status: 'DRAINING' }]);
    await registry.deregister('prod/job/j1');
    expect(await registry.listInstances('prod/job')).toEqual([]);
    await expect(registry.deregister('prod/web')).rejects.toThrow('use namespace/service/id');
  });

  test.each(['web', 'prod/', '/web', 'prod/web/w1'])('%s is rejected with the right form', async (name) => {
    const { registry } = quorate;
    const error = `'${name}' is not a valid service name: use namespace/service`;
    expect(() => registry.view(name)).toThrow(error);
    await expect(registry.listInstances(name)).rejects.toThrow(error);
    await expect(add(name, 'a')).rejects.toThrow(error);
    await expect(new ServicePicker(registry).pick(name)).rejects.toThrow(error);
  });

  test('a picker reaches any namespace, and its own by a short name', async () => {
    const picker = new ServicePicker(quorate.registry, { namespace: 'prod' });
    const picks = await Promise.all(['web', 'prod/web', 'qa/web'].map((name) => picker.pick(name)));
    expect(picks.map(({ instance }) => instance.id)).toEqual(['w1', 'w1', 'q1']);
    await expect(picker.pick('qa/db')).rejects.toThrow('no usable instance of qa/db');
    picker.close();
  });
});

describe('documents', () => {
  test.each([
    ['prod', ['app', 'app/a', 'apple'], undefined],
    ['prod/', ['app', 'app/a', 'apple'], undefined],
    ['prod/app/', ['app/a'], { a: 'app/a' }],
    ['prod/app', ['app'], 'app'],
  ])('%s selects %j', async (name, keys, value) => {
    const { config } = quorate;
    for (const key of ['app', 'app/a', 'apple']) await config.put(`prod/${key}`, key);
    const view = config.view(name);
    await view.ready();
    expect([...view.current.keys()]).toEqual(keys);
    expect((await firstItems(config.watch(name))).map(({ key }) => key)).toEqual(keys);
    const bound = config.bind(name, z.unknown()).ready();
    if (value) expect(await bound).toEqual(value);
    else await expect(bound).rejects.toThrow('prod/app/a: a parent path of this key is itself a document');
  });

  test('a binding takes its options after either form, and a separate prefix stays a prefix', async () => {
    const { config } = quorate;
    await config.put('prod/app/a', '1');
    const options = { parse: () => 'parsed' };
    expect(await config.bind('prod/app/a', z.string(), options).ready()).toBe('parsed');
    expect(await config.bind('prod', 'app', z.unknown(), options).ready()).toEqual({ a: 'parsed' });
    expect(() => config.bind('prod/app', {} as never)).toThrow('schema must be a Standard Schema');
  });

  test('a binding of an absent document with documents below it names the slash', async () => {
    const warnings = captureWarnings();
    const { config } = quorate;
    await config.put('prod/app/a', '1');
    await expect(config.bind('prod/app', z.object({})).ready()).rejects.toThrow("add a slash: 'prod/app/'");
    expect(warnings.join()).toContain("add a slash: 'prod/app/'");
    await expect(config.bind('prod/ap', z.object({})).ready()).rejects.toThrow(/the document does not exist$/);
  });

  const nested = z.object({ settings: z.object({ limit: z.number() }) });
  const flat = z.object({ limit: z.number() });
  const asJson = 'with the content type application/json';
  test.each([
    ['settings', nested, `publish it ${asJson}, as \`config put --content-type application/json\``],
    ['settings.json', nested, `use that name in the schema, or publish it as prod/app/settings ${asJson}`],
    ['settings', flat, `bind 'prod/app/settings' instead of its prefix, and publish it ${asJson}`],
    ['settings.json', flat, `bind 'prod/app/settings.json' instead of its prefix)`],
  ])('JSON in %s fails a prefix binding with the fix (%#)', async (key, schema, fix) => {
    const { config } = quorate;
    await config.put(
      `prod/app/${key}`,
      '{"limit": 5}',
      key.endsWith('.json') ? { contentType: 'application/json' } : {},
    );
    await expect(config.bind('prod/app/', schema).ready()).rejects.toThrow(fix);
  });

  test('the timeline, undo, releases and purge take one document', async () => {
    const { config, changes } = quorate;
    for (const value of ['1', '2', '3']) for (const key of ['a', 'b']) await config.put(`prod/${key}`, value);
    const listed = await changes.list({ key: 'prod/a' });
    expect(listed.changes).toHaveLength(3);
    expect(listed).toEqual(await changes.list({ namespace: 'prod', key: 'a' }));
    expect(await changes.list({ service: 'prod/web' })).toEqual(
      await changes.list({ namespace: 'prod', service: 'web' }),
    );
    await config.undo('prod/a');
    await config.undo({ name: 'prod/b', to: 1 });
    expect([(await config.get('prod/a'))?.text(), (await config.get('prod/b'))?.text()]).toEqual(['2', '1']);
    await Promise.all([config.delete('prod/a'), config.delete('prod/b')]);
    expect((await config.purge('prod/a')).documents).toBe(1);
    expect((await config.releases.list('prod/a').next()).done).toBe(true);
    // An unset variable must not widen these to the namespace.
    await expect(config.purge('prod/')).rejects.toThrow('use namespace/key');
    await expect(config.undo({ name: 'prod/', to: '1h' })).rejects.toThrow('not empty');
  });
});
