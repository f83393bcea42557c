/** Typical uses of the unmodified npm package consul. */
import Consul from 'consul';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { until } from '../../../support/until.js';
import { serverUnderTest } from './server-under-test.js';

/** The client returns undefined for a `false` response. */
describe('the npm client consul', () => {
  const server = serverUnderTest();
  let consul: Consul;
  const watches: { end(): void }[] = [];

  beforeEach(() => {
    const { hostname, port } = new URL(`http://${server.address}`);
    consul = new Consul({ host: hostname, port: Number(port) });
  });
  afterEach(async () => {
    for (const watch of watches.splice(0)) watch.end();
    await consul.kv.del({ key: 'npm/', recurse: true });
    consul.destroy();
  });

  /** Starts a watch and collects its results. */
  function watch<T>(method: (options: never) => Promise<T>, options: Record<string, string>): (T | undefined)[] {
    const seen: (T | undefined)[] = [];
    const watching = consul.watch({ method, options, backoffFactor: 10 });
    watching.on('change', (data: T | undefined) => seen.push(data));
    watches.push(watching);
    return seen;
  }

  test('reads, writes and deletes keys', async () => {
    expect(await consul.kv.get('npm/none')).toBeUndefined();
    expect(await consul.kv.set('npm/a/b', 'one')).toBe(true);
    expect(await consul.kv.set({ key: 'npm/c d', value: 'two', flags: 42 })).toBe(true);
    expect(await consul.kv.get('npm/a/b')).toMatchObject({ Key: 'npm/a/b', Value: 'one', Flags: 0, LockIndex: 0 });
    expect(await consul.kv.get('npm/c d')).toMatchObject({ Key: 'npm/c d', Value: 'two', Flags: 42 });
    expect(String(await consul.kv.get({ key: 'npm/a/b', raw: true }))).toBe('one');
    expect(await consul.kv.get({ key: 'npm/', recurse: true })).toHaveLength(2);
    expect(await consul.kv.keys('npm/')).toEqual(['npm/a/b', 'npm/c d']);
    expect(await consul.kv.keys({ key: 'npm/', separator: '/' })).toEqual(['npm/a/', 'npm/c d']);
    expect(await consul.kv.del('npm/a/b')).toBe(true);
    expect(await consul.kv.get('npm/a/b')).toBeUndefined();
  });

  test('supports check-and-set', async () => {
    expect(await consul.kv.set({ key: 'npm/cas', value: '1', cas: 0 })).toBe(true);
    expect(await consul.kv.set({ key: 'npm/cas', value: '2', cas: 0 })).toBeFalsy();
    const { ModifyIndex = 0 } = (await consul.kv.get('npm/cas')) ?? {};
    expect(await consul.kv.set({ key: 'npm/cas', value: '2', cas: ModifyIndex })).toBe(true);
    expect(await consul.kv.del({ key: 'npm/cas', cas: ModifyIndex })).toBeFalsy();
  });

  test('locks a key with a session', async () => {
    const [first, second] = await Promise.all(
      ['first', 'second'].map((name) => consul.session.create({ name, ttl: '60s', lockdelay: '0s' })),
    );
    const [holder, waiter] = [first?.ID ?? '', second?.ID ?? ''];
    try {
      expect(await consul.kv.set({ key: 'npm/lock', value: 'first', acquire: holder })).toBe(true);
      expect(await consul.kv.set({ key: 'npm/lock', value: 'second', acquire: waiter })).toBeFalsy();
      expect(await consul.kv.get('npm/lock')).toMatchObject({ Value: 'first', Session: holder, LockIndex: 1 });
      expect(await consul.session.renew(holder)).toMatchObject([{ ID: holder, TTL: '60s' }]);
      expect(await consul.session.get(holder)).toMatchObject({ ID: holder, Name: 'first', Behavior: 'release' });
      expect((await consul.session.list()).map(({ ID }) => ID)).toEqual(expect.arrayContaining([holder, waiter]));
      await consul.session.destroy(holder);
      expect(await consul.session.get(holder)).toBeUndefined();
      expect(await consul.kv.set({ key: 'npm/lock', value: 'second', acquire: waiter })).toBe(true);
      expect(await consul.kv.set({ key: 'npm/lock', value: 'free', release: waiter })).toBe(true);
    } finally {
      await Promise.all([holder, waiter].map((id) => consul.session.destroy(id)));
    }
  });

  test('runs a transaction', async () => {
    // Parsed from text, because the client's type definitions do not match the operations that it sends.
    const operations = JSON.parse(`[
      { "KV": { "Verb": "set", "Key": "npm/t1", "Value": "b25l" } },
      { "KV": { "Verb": "set", "Key": "npm/t2", "Value": "dHdv" } },
      { "KV": { "Verb": "get", "Key": "npm/t1" } }
    ]`);
    const { Results } = await consul.transaction.create(operations, { operations });
    expect(Results).toHaveLength(3);
    expect(await consul.kv.keys('npm/t')).toEqual(['npm/t1', 'npm/t2']);
  });

  test('registers a service, reports its state and finds it', async () => {
    await consul.agent.service.register({
      name: 'npm-web',
      id: 'npm-web-1',
      address: '10.0.0.5',
      port: 80,
      tags: ['blue'],
      meta: { version: '1' },
      check: { name: 'alive', ttl: '60s', timeout: '5s' },
    });
    try {
      const passing = () => consul.health.service({ service: 'npm-web', passing: true });
      expect(await passing()).toEqual([]);
      await consul.agent.check.pass({ id: 'service:npm-web-1', note: 'fine' });
      const [found] = await until('it is found', async () => {
        const entries = await passing();
        return entries.length > 0 && entries;
      });
      expect(found.Service).toMatchObject({ ID: 'npm-web-1', Address: '10.0.0.5', Port: 80, Tags: ['blue'] });
      expect(await consul.agent.service.list()).toHaveProperty('npm-web-1.Meta.version', '1');
      expect(await consul.catalog.service.list()).toHaveProperty('npm-web', ['blue']);
      expect(await consul.catalog.service.nodes('npm-web')).toMatchObject([{ ServiceID: 'npm-web-1' }]);
      expect(await consul.health.checks('npm-web')).toMatchObject([{ Status: 'passing', Output: 'fine' }]);
    } finally {
      await consul.agent.service.deregister('npm-web-1');
    }
    expect(await consul.agent.service.list()).not.toHaveProperty('npm-web-1');
  });

  test('watches a key', async () => {
    await consul.kv.set('npm/watched', '1');
    const seen = watch(consul.kv.get, { key: 'npm/watched' });
    const values = () => seen.map((item) => (Array.isArray(item) ? item[0] : item)?.Value);
    await until('the value is reported', () => values().includes('1'));
    await consul.kv.set('npm/watched', '2');
    await until('the change is reported', () => values().includes('2'));
    await consul.kv.del('npm/watched');
    await until('the deletion is reported', () => seen.at(-1) === undefined);
    await consul.kv.set('npm/watched', '3');
    await until('the new key is reported', () => values().includes('3'));
    expect(values().filter((value) => value !== undefined)).toEqual(['1', '2', '3']);
  });

  test('watches the instances of a service', async () => {
    const seen = watch(consul.health.service, { service: 'npm-watched' });
    const last = () => seen.at(-1)?.map(({ Service }) => Service.ID);
    await until('there are none', () => last()?.length === 0);
    await consul.agent.service.register({ name: 'npm-watched', id: 'npm-watched-1' });
    await until('the instance is reported', () => last()?.includes('npm-watched-1'));
    await consul.agent.service.deregister('npm-watched-1');
    await until('its removal is reported', () => last()?.length === 0);
  });
});
