/** Tests how a service's routing settings are validated, stored and watched. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { connectWith } from '../../../src/client/client.js';
import { ServicePicker } from '../../../src/client/index.js';
import { actionsOf } from '../../../src/server/audit/actions.js';
import { type RoutingIn, registryService, type ServiceSettingsIn } from '../../../src/wire/proto/gen/quorate.js';
import { type Api, startApi } from '../../server/api-client.js';
import { until } from '../../support/until.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const { getService, putService, register } = registryService;
const name = { namespace: 'prod', name: 'web' };
const put = (settings: ServiceSettingsIn) => api.client.call(putService, { settings: { ...name, ...settings } });
const get = async () => (await api.client.call(getService, name)).settings;
const none = { hashHeader: '', retry: null, split: [] };
const split = [{ version: 'v2', percent: 0.07 }];

test('a put without routing settings preserves them, and an empty message clears them', async () => {
  await put({ routing: { hashHeader: 'X-User', retry: {}, split } });
  await put({ policy: 'round_robin' });
  expect(await get()).toMatchObject({
    policy: 'round_robin',
    routing: { hashHeader: 'x-user', retry: { maxAttempts: 3, codes: ['UNAVAILABLE'] }, split },
  });
  await put({ routing: {} });
  expect((await get())?.routing).toMatchObject(none);
});

test('invalid routing settings are rejected', async () => {
  await put({});
  const shares = (...percents: number[]) => ({ split: percents.map((percent, i) => ({ version: `v${i}`, percent })) });
  const invalid: [RoutingIn, string][] = [
    [shares(60, 40.01), 'split'],
    [shares(...Array<number>(17).fill(1)), 'split'],
    [{ split: [...split, ...split] }, 'split'],
    [{ split: [{ percent: 5 }] }, 'split[0].version'],
    [{ split: [{ version: 'a\nb', percent: 5 }] }, 'split[0].version'],
    ...[-1, 101, 0.001, Number.NaN, Number.POSITIVE_INFINITY].map((percent): [RoutingIn, string] => [
      shares(percent),
      'split[0].percent',
    ]),
    ...['a b', ':path', 'grpc-timeout', 'key-BIN', 'x'.repeat(129)].map((hashHeader): [RoutingIn, string] => [
      { hashHeader },
      'hash_header',
    ]),
    [{ retry: { maxAttempts: 1 } }, 'retry.max_attempts'],
    [{ retry: { maxAttempts: 6 } }, 'retry.max_attempts'],
    [{ retry: { codes: ['NOT_FOUND'] } }, 'retry.codes'],
  ];
  for (const [routing, field] of invalid)
    expect(await api.client.failure(putService, { settings: { ...name, routing } })).toMatchObject({
      reason: 'INVALID_FIELD',
      metadata: { field: `settings.routing.${field}` },
    });
  expect(await get()).toMatchObject({ version: 1, routing: none });
});

test('the audit log records routing settings, but not checks', () => {
  const json = Buffer.from(JSON.stringify({ checks: [{ http: { body: 'secret' } }], routing: { split } }));
  expect(actionsOf({ kind: 'putService', namespace: 'prod', service: 'web', json, ifVersion: undefined })).toEqual([
    { action: 'service settings', name: 'prod/web', detail: JSON.stringify({ split }) },
  ]);
});

test('a picker applies changed settings without polling', async ({ onTestFinished }) => {
  for (const [port, version] of ['v1', 'v1', 'v2'].entries()) {
    const instance = { namespace: 'prod', service: 'web', id: `i${port}`, address: '10.0.0.1', port: port + 1 };
    await api.client.call(register, { instance: { ...instance, version }, ttlMs: 60_000 });
  }
  const client = connectWith({ endpoints: [`127.0.0.1:${api.server.port}`] }, { settingsMs: 3_600_000 });
  onTestFinished(() => client.close());
  const picker = new ServicePicker(client.registry, { namespace: 'prod', slowStartMs: 0 });
  const pick = async (key?: string, user?: string) => {
    const picked = await picker.pick('web', key, { headers: { 'X-User': user } });
    picked.done();
    return picked;
  };
  const picks = async (count: number, next: (i: number) => ReturnType<typeof pick>) => {
    const instances = [];
    for (let i = 0; i < count; i++) instances.push((await next(i)).instance);
    return instances;
  };
  const canaries = async () => (await picks(100, () => pick())).filter(({ version }) => version === 'v2').length;

  await client.registry.putService('prod', 'web', { routing: { split: [{ version: 'v2', percent: 0 }] } });
  expect(await canaries()).toBe(0);
  await client.registry.putService('prod', 'web', { routing: { split: [{ version: 'v2', percent: 10 }] } });
  await until('v2 gets a tenth', async () => Math.abs((await canaries()) - 10) <= 2);

  const routing = { hashHeader: 'x-user', retry: { maxAttempts: 4 } };
  await client.registry.putService('prod', 'web', { policy: 'consistent_hash', routing });
  expect(await until('the retry policy arrives', async () => (await pick()).retry)).toEqual({
    maxAttempts: 4,
    codes: ['UNAVAILABLE'],
  });
  const byKey = await picks(30, (i) => pick(`u${i}`, 'the key takes precedence'));
  expect(new Set(byKey).size).toBe(3);
  expect(await picks(30, (i) => pick(undefined, `u${i}`))).toEqual(byKey);
});
