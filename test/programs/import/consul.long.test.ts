/** Imports from Consul. A fake member plays the source; test/protocols/consul compares its API with real Consul. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { importConsul } from '../../../src/programs/import/consul/import-consul.js';
import { FakeTerminal } from '../../cli/fake-terminal.js';
import { ConsulApi } from '../../protocols/consul/consul-api.js';
import { until } from '../../support/until.js';

let consul: ConsulApi;
let cluster: ConsulApi;
let terminal: FakeTerminal;
let directory: string;
beforeEach(async () => {
  [consul, cluster] = [await ConsulApi.start(), await ConsulApi.start()];
  terminal = new FakeTerminal();
  directory = await mkdtemp(path.join(tmpdir(), 'import-'));
});
afterEach(async () => {
  await consul.stop();
  await cluster.stop();
  await rm(directory, { recursive: true });
});

const serversOf = ({ api }: ConsulApi) => ({ endpoints: [`127.0.0.1:${api.server.port}`], tls: undefined });
const run = (options: { prefix?: string; follow?: boolean } = {}) =>
  importConsul(
    { servers: serversOf(consul), prefix: '', follow: false, state: path.join(directory, 'state.json'), ...options },
    { ...serversOf(cluster), tlsEnvironment: {}, timeoutMs: 60_000, format: 'json', settingsFile: undefined },
    terminal,
  );
const keysOf = async (side: ConsulApi) =>
  ((await side.get('kv/?recurse')).json ?? []).map(({ Key, Value }: Record<string, string>) => [Key, Value]);

it('copies keys with their flags, and services with nodes and checks', async () => {
  const large = Buffer.alloc(500 * 1024, 'x');
  await consul.put('kv/a/ä?flags=18446744073709551615', 'one');
  await consul.put('kv/large', large);
  for (let n = 0; n < 150; n++) await consul.put(`kv/many/${n}`, String(n));
  await consul.put('agent/service/register', {
    Name: 'web',
    Port: 80,
    Tags: ['v1'],
    Check: { TTL: '10s', Status: 'passing' },
  });
  await run();
  expect(await keysOf(cluster)).toEqual(await keysOf(consul));
  expect((await cluster.get(`kv/a/${encodeURIComponent('ä')}`)).text).toContain('"Flags":18446744073709551615');
  expect((await cluster.get('health/service/web?passing')).json).toMatchObject([
    {
      Node: { Node: 'localhost' },
      Service: { Port: 80, Tags: ['v1'] },
      Checks: [{ CheckID: 'serfHealth' }, { CheckID: '_imported:web' }, { CheckID: 'service:web' }],
    },
  ]);
  expect(JSON.parse(terminal.output)).toMatchObject({ same: true, keys: 152 });
});

it('copies only the keys under a prefix, and no services', async () => {
  for (const key of ['a/1', 'b/1']) await consul.put(`kv/${key}`, '1');
  await consul.put('agent/service/register', { Name: 'web' });
  await run({ prefix: 'a/' });
  expect((await cluster.get('kv/?keys')).json).toEqual(['a/1']);
  expect((await cluster.get('catalog/services')).json).toEqual({ consul: [] });
});

it('replicates changes until interrupted', async () => {
  await consul.put('kv/a', '1');
  await consul.put('kv/b', '1');
  await consul.put('agent/service/register', { Name: 'web', Port: 80 });
  const running = run({ follow: true });
  await until('the first copy is made', async () => (await cluster.get('catalog/service/web')).json.length === 1);
  await consul.put('kv/a', '2');
  await consul.delete('kv/b');
  await consul.put('agent/service/register', { Name: 'api', Port: 81 });
  await consul.put('agent/service/deregister/web');
  await until(
    'keys follow',
    async () => JSON.stringify(await keysOf(cluster)) === JSON.stringify(await keysOf(consul)),
  );
  await until(
    'services follow',
    async () => Object.keys((await cluster.get('catalog/services')).json).join() === 'api,consul',
  );
  terminal.press();
  await running;
  expect(JSON.parse(terminal.output)).toMatchObject({ same: true, keys: 1 });
});

it('reports an exceeded quota and stops without retrying', async () => {
  for (let n = 0; n < 150; n++) await consul.put(`kv/many/${n}`, String(n));
  cluster.api.replica.quotaBytes = 30_000;
  await expect(run()).rejects.toThrow(/^the import stopped at txn because of the cluster's quota \(NO_SPACE\)/);
  expect(cluster.api.replica.space.usedBytes).toBeLessThan(30_000);
});
