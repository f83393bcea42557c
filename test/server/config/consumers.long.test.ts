/** Clients and the CLI as consumers of an in-process member. */
import { readFileSync } from 'node:fs';
import { Etcd3 } from 'etcd3';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import * as z from 'zod';
import { limits } from '../../../src/base/limits.js';
import { LocalFile } from '../../../src/client/binding/local-file.js';
import { connectWith, type QuorateClient } from '../../../src/client/client.js';
import { consumerOf } from '../../../src/client/config/consumer.js';
import type { ConnectOptions } from '../../../src/client/options.js';
import { clusterConsumers } from '../../../src/server/peer-query/cluster-consumers.js';
import { workplace } from '../../cli/workplace.js';
import { HttpApi } from '../../support/http-api.js';
import { zoneReleases } from './zone-releases.js';

const { quorate, api, address } = workplace();
const { put, release, go } = zoneReleases(() => api().replica);
const soon = <T>(read: () => T) => expect.poll(read, { interval: 5 });
const digits = z.record(z.string(), z.string().regex(/^\d+$/, 'no number'));
const chosen = { name: 'e1', zone: 'east' };
const instance = { namespace: 'prod', service: 'web', id: 'w1', address: '127.0.0.1', port: 80 };
/** Outlasts the test, so a wait must end because the consumers have responded. */
const waitMs = 300_000;
const clients: QuorateClient[] = [];

beforeEach(() => {
  vi.spyOn(LocalFile.prototype, 'save');
  put({ a: '1', b: '1' });
});
afterEach(async () => {
  await Promise.all(clients.splice(0).map((each) => each.close()));
  // Wait for background file writes, because their directory is removed next.
  await filesWritten();
  vi.restoreAllMocks();
});

function filesWritten(): Promise<unknown> {
  return Promise.all(vi.mocked(LocalFile.prototype.save).mock.contexts.map((file) => (file as LocalFile).settled()));
}

function client(consumer?: ConnectOptions['consumer']): QuorateClient {
  const made = connectWith({ endpoints: address(), consumer }, { acknowledgeMs: 1 });
  clients.push(made);
  return made;
}

async function bound(consumer?: ConnectOptions['consumer'], file?: string) {
  const binding = client(consumer).config.bind('prod', '', digits, { file });
  await binding.ready();
  return binding;
}

it('etcd, HTTP and unnamed clients see the stable version, and one change on promotion', async () => {
  const key = '/quorate/config/prod/a';
  const etcd = new Etcd3({ hosts: address() });
  onTestFinished(() => etcd.close());
  const { config } = client();
  const url = `http://${address()}/api/v1/config/prod/a`;
  const read = async () => [
    await etcd.get(key).string(),
    (await config.get('prod/a'))?.text(),
    await (await fetch(url)).text(),
  ];
  const heard: string[] = [];
  const watcher = await etcd.watch().key(key).create();
  watcher.on('data', ({ events }) => heard.push(...events.map(({ kv }) => `etcd ${kv.value}`)));
  const view = config.view({ namespace: 'prod' });
  await view.ready();
  view.onChange(({ updated }) => heard.push(`native ${updated[0]?.text()}`));
  const polled = fetch(`${url}?wait=30s`, { headers: { 'if-none-match': '"1"' } });
  let id = 0;
  const moves = [() => release({ a: null }), () => go(id, 'BACK'), () => release({ a: '3' }), () => go(id, 'NEXT') - 1];
  for (const move of moves) {
    id = move();
    expect(await read()).toEqual(['1', '1', '1']);
  }
  go(id, 'FINISH');
  expect([...(await read()), await (await polled).text()]).toEqual(['3', '3', '3', '3']);
  await soon(() => heard.sort()).toEqual(['etcd 3', 'native 3']);
  await watcher.cancel();
});

describe('a consumer', () => {
  it('gets and lists the values of its release, with pagination', async () => {
    const id = release({ '0': '2', a: null, aa: '2', z: '2' });
    const { config } = client(chosen);
    expect(await config.get('prod/a')).toBeUndefined();
    expect(await config.get('prod/a', { stable: true })).toMatchObject({ version: 1, release: 0 });
    expect(await config.get('prod/z')).toMatchObject({ release: id, since: id });
    for (const pageSize of [1, 2, 100]) {
      const keys: string[] = [];
      for await (const { key } of config.list('prod', { pageSize })) keys.push(key);
      expect(keys).toEqual(['0', 'aa', 'b', 'z']);
    }
    const back = go(id, 'BACK');
    expect(await config.get('prod/a')).toMatchObject({ version: 1, revision: 2, since: back });
    expect(await config.get('prod/z')).toBeUndefined();
  });

  it('is identified by its registration, and stays in a release when the registration changes', async () => {
    const id = release({ a: null });
    const { config, registry } = client();
    const view = config.view({ namespace: 'prod' });
    await view.ready();
    const registration = await registry.register({ ...instance, zone: 'east' });
    await soon(() => [...view.current.keys()]).toEqual(['b']);
    await registration.update({ zone: 'north' });
    expect(await config.get('prod/a')).toBeUndefined();
    await soon(() => config.consumers('prod/a')).toMatchObject({
      consumers: [{ name: 'prod/web/w1', release: id, current: true }],
    });
    go(id, 'BACK');
    await soon(() => view.current.has('a')).toBe(true);
  });

  it('truncates its metadata to the label limits', async () => {
    const metadata = {
      big: 'x'.repeat(5_000),
      ...Object.fromEntries(Array.from({ length: 40 }, (_, n) => [`k${n}`, 'v'])),
    };
    const facts = consumerOf({ ...instance, metadata });
    expect(Object.keys(facts.labels ?? {})).toHaveLength(32);
    expect(await client(facts).config.get('prod/a')).toBeDefined();
  });
});

describe('a binding', () => {
  it('stays in its release after a restart under another name', async () => {
    release({ a: null });
    const before = await bound(chosen, 'kept.json');
    await filesWritten();
    before.close();
    expect((await bound({ name: 'other' }, 'kept.json')).current).toEqual({ b: '1' });
  });

  it('rejects an entire release including its deletions, also at startup', async () => {
    const before = await bound(chosen, 'kept.json');
    await filesWritten();
    before.close();
    const id = release({ a: null, b: 'x' });
    const binding = await bound(chosen, 'kept.json');
    expect(binding.current).toEqual({ a: '1', b: '1' });
    await soon(() => clusterConsumers(api().replica).followers('prod', id)).toMatchObject({
      followers: [{ refusal: 'no number' }],
    });
    go(id, 'BACK');
    await soon(() => binding.problem).toBeUndefined();
  });

  it('reports call counts only during canary analysis, and reports its shutdown', async () => {
    const binding = await bound(chosen);
    const { config } = client();
    binding.count({ calls: 100, errors: 100 });
    expect(() => binding.count({ calls: 1, errors: 2 })).toThrow('errors must be between 0 and 1');
    const id = release({ a: '2' });
    const followers = async () => (await clusterConsumers(api().replica).followers('prod', id)).followers;
    await config.consumers('prod/a', { waitMs });
    binding.count({ calls: 20, errors: 3 });
    await config.put('prod/b', '2', { waitMs });
    expect(await followers()).toMatchObject([{ name: 'e1', has: true, calls: 20, errors: 3 }]);
    binding.close();
    await soon(followers).toEqual([]);
  });
});

it("waits for a busy member's consumers, whose absence would excuse a failing canary", async () => {
  await bound(chosen);
  const id = release({ a: '2' });
  const { replica } = api();
  const found = clusterConsumers(replica).followers('prod', id);
  // The reply is still on its way.
  replica.peerQueries.expire(performance.now() + 1.5 * limits.peerQueryMs);
  expect(await found).toMatchObject({ followers: [{ name: 'e1' }], silent: [] });
});

describe('a publish that waits for adoption', () => {
  it('returns on timeout or once the last consumer has responded', async () => {
    const { config } = client(chosen);
    const watch = config.watch({ namespace: 'prod' });
    await watch.next();
    const change = watch.next();
    await config.consumers('prod/a', { waitMs });
    const { uptake } = await config.put('prod/a', '2', { waitMs: 20 });
    expect(uptake).toMatchObject({ total: 1, current: 0, consumers: [{ name: 'e1', version: 1 }] });
    await change;
    const asked = new HttpApi(address()).call('GET /consumers/{namespace}/{key...}', {
      namespace: 'prod',
      key: 'a',
      waitMs,
    });
    void watch.next();
    expect(await asked).toMatchObject({
      current: 1,
      versions: [{ version: 2, consumers: 1 }],
      slowest: { name: 'e1' },
    });
  });

  it('counts a watch of several documents once', async () => {
    await bound();
    const both = [
      { name: 'prod/a', put: '2' },
      { name: 'prod/b', put: '2' },
    ];
    expect((await client().config.publish(both, { waitMs })).uptake).toMatchObject({ total: 1, current: 1 });
  });

  it('is rejected if the wait is too long', async () => {
    const { config } = client();
    await expect(config.delete('prod/a', { waitMs: 600_001 })).rejects.toThrow('wait_ms 600001 must be 0 to 600000');
    expect(await config.get('prod/a')).toBeDefined();
  });
});

describe('the CLI', () => {
  it("fails --wait when a consumer rejects the change, and lists each consumer's version", async () => {
    await bound(chosen);
    expect(await quorate('config put prod/a x --wait 1m')).toMatchObject({
      code: 1,
      output: 'prod/a: version 2\n0 of 1 consumer up to date, 1 rejected\n',
      errors: 'error: the change was published, but e1 rejected it (no number)',
    });
    expect((await quorate('config consumers prod/a')).output).toMatch(/e1 +n\d +1 +rejected: no number/);
    expect((await quorate('config rollback prod/a --to 1 --wait 1m')).code).toBe(0);
    expect((await quorate('config consumers other/misspelt')).code).toBe(3);
  });

  it('reads as a consumer only in commands that read on behalf of a program', async () => {
    release({ a: 'new' });
    const environment = { QUORATE_CONSUMER: JSON.stringify(chosen) };
    expect((await quorate('config get prod/a', { environment })).output).toBe('new');
    expect((await quorate('config env prod', { environment })).output).toContain('A=new');
    expect((await quorate('config get prod/a --consumer other', { environment })).output).toBe('1');
    await quorate('config pull conf prod', { environment });
    expect(readFileSync('conf/a', 'utf8')).toBe('1');
    expect(await quorate('config get prod/a', { environment: { QUORATE_CONSUMER: '{"zome": "east"}' } })).toMatchObject(
      {
        code: 2,
        errors: expect.stringContaining('QUORATE_CONSUMER has the unknown field "zome"; valid fields are name,'),
      },
    );
  });
});
