import { afterAll, beforeAll, expect, it } from 'vitest';
import { ConsulApi } from './consul-api.js';

let consul: ConsulApi;
beforeAll(async () => {
  consul = await ConsulApi.start();
});
afterAll(() => consul.stop());

async function get(path: string) {
  const response = await fetch(`${consul.url}/${path}`);
  return { status: response.status, body: (await response.text()).replace(/\s/g, '') };
}

it.each([
  'kv/nothing?recurse',
  'kv/nothing?keys',
  'kv/nothing/?keys&separator=/',
  'session/list?',
  'session/node/nothing?',
  'catalog/services?filter=ServiceName==nothing',
  'catalog/service/nothing?',
  'catalog/nodes?filter=Node==nothing',
  'health/service/nothing?',
  'health/checks/nothing?',
  'health/node/nothing?',
  'health/state/critical?',
])('?pretty changes only the spacing of the empty list %s', async (path) => {
  const plain = await get(path);
  expect([200, 404]).toContain(plain.status);
  expect(await get(`${path}&pretty`)).toEqual(plain);
});
