/** Concurrent changes to schemas and layers through two members. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { ConfigClient } from '../../src/client/index.js';
import { outcomeText } from '../server/config/config-member.js';
import { TestCluster } from '../support/cluster.js';

let cluster: TestCluster;
let one: ConfigClient;
let other: ConfigClient;

beforeAll(async () => {
  cluster = await TestCluster.start();
  one = cluster.pinned('n1').config;
  other = cluster.pinned('n2').config;
  await Promise.all([one.schemas.put('prod/*', {}), other.schemas.put('prod/app', { required: ['a'] })]);
  await one.publish([
    { name: 'prod/a', put: { a: 0 } },
    { name: 'prod/b', put: { b: 0 } },
    { name: 'prod/app', put: {}, layers: ['prod/a', 'prod/b'] },
  ]);
});
afterAll(() => cluster.stop());

async function reasons(...calls: Promise<unknown>[]): Promise<string[]> {
  return (await Promise.all(calls.map(outcomeText))).map((response) => response.replace(/:.*/, '')).sort();
}

it('only one of a document and a conflicting schema takes effect', async () => {
  for (let i = 0; i < 10; i++) {
    const [writer, ruler] = i % 2 === 0 ? [one, other] : [other, one];
    const name = `prod/race${i}`;
    expect(await reasons(writer.put(name, '9'), ruler.schemas.put(name, { maximum: 5 }))).toEqual([
      'SCHEMA_MISMATCH',
      'ok',
    ]);
  }
});

it('concurrent layer changes are serialized, and one half of a cycle is rejected', async () => {
  for (let i = 1; i <= 10; i++) await Promise.all([one.put('prod/a', { a: i }), other.put('prod/b', { b: i })]);
  const history = await one.history('prod/app');
  const sums = history.map((each) => each.json() as { a: number; b: number }).map(({ a, b }) => a + b);
  expect(sums).toEqual(Array.from({ length: 21 }, (_, i) => 20 - i));
  await one.publish(['prod/x', 'prod/y'].map((name) => ({ name, put: {} })));
  expect(
    await reasons(one.put('prod/x', {}, { layers: ['prod/y'] }), other.put('prod/y', {}, { layers: ['prod/x'] })),
  ).toEqual(['LAYER_CYCLE', 'ok']);
});

it('a killed leader still enforces schemas and layers after a restart', async () => {
  const leader = await cluster.leader();
  await cluster.kill(leader);
  cluster.boot(leader);
  await cluster.leader();
  const { config } = cluster.pinned(leader);
  expect(await outcomeText(config.put('prod/a', {}))).toContain('prod/app: "a" is missing');
  await config.put('prod/a', { a: 99 });
  expect((await config.get('prod/app'))?.json()).toMatchObject({ a: 99 });
});
