/** Documents through Consul's KV API. The namespace `prod` is mounted at `config/`. */

import { expect, it, onTestFinished } from 'vitest';
import { ComponentRunner } from '../../../../src/base/components.js';
import { keyOfText, NO_LEASE } from '../../../../src/base/ids.js';
import { silentLog } from '../../../../src/base/log.js';
import { connect } from '../../../../src/client/index.js';
import { mountRoot } from '../../../../src/core/model/consul-keys.js';
import { MountKeeper } from '../../../../src/protocols/consul/kv/mount-keeper.js';
import { keysUnder } from '../../../../src/protocols/consul/kv/mounts.js';
import type { Alarm } from '../../../../src/replica/monitor/alarms.js';
import { until } from '../../../support/until.js';
import { Users } from '../../../support/users.js';
import { ConsulApi, type ConsulResponse } from '../consul-api.js';

const mounts = [{ prefix: 'config/', namespace: 'prod' }];
const indexOf = ({ headers }: ConsulResponse) => Number(headers.get('x-consul-index'));
const entryOf = ({ Key, Value }: { Key: string; Value: string }) => `${Key}=${Buffer.from(Value ?? '', 'base64')}`;
const entriesOf = ({ json = [] }: ConsulResponse) => json.map(entryOf);
const everyone = { steps: [{ percent: 100 }], manual: true };

async function mounted(rawKeys: readonly string[] = []) {
  const raised: { alarms: readonly Alarm[] } = { alarms: [] };
  const set = (kind: string, alarms: readonly Alarm[]) => kind === 'mount' && Object.assign(raised, { alarms });
  const options = { consul: { datacenter: 'dc1', namespace: 'default', mounts }, alarms: { set } };
  const consul = await ConsulApi.start(silentLog, options);
  const { replica, server } = consul.api;
  Object.assign(replica, { members: replica.members.filter(({ id }) => id === replica.memberId) });
  /** Writes as an etcd client does. */
  const putKey = (key: string) => {
    const flags = { prevKv: false, ignoreValue: false, ignoreLease: false };
    replica.apply({ kind: 'put', key: keyOfText(key), value: Buffer.from('raw'), lease: NO_LEASE, ...flags });
  };
  for (const key of rawKeys) putKey(key);
  const client = connect({ endpoints: `127.0.0.1:${server.port}` });
  onTestFinished(async () => {
    await client.close();
    await consul.stop();
  });
  const { config } = client;
  await config.put('prod/web/limit', '1');
  await config.put('prod/web/db/url', 'pg');
  await config.put('prod/web', 'top');
  await config.put('test/web/limit', 'other');
  const records = () => keysUnder(replica.machine, mountRoot).length;
  return {
    consul,
    replica,
    config,
    putKey,
    raised,
    records,
    recorded: () => until('the mount is recorded', () => records() > 0),
  };
}

it('serves documents as keys, alone and in lists that include raw keys', async () => {
  const { consul } = await mounted(['a', 'config', 'config0']);
  const one = await consul.get('kv/config/web/limit');
  expect(one.json).toMatchObject([{ Key: 'config/web/limit', Flags: 0, LockIndex: 0, ModifyIndex: indexOf(one) }]);
  expect((await consul.get('kv/config/web/limit?raw')).text).toBe('1');
  expect(entriesOf(await consul.get('kv/config/web/?recurse'))).toEqual(['config/web/db/url=pg', 'config/web/limit=1']);
  expect(entriesOf(await consul.get('kv/conf?recurse'))).toEqual([
    'config=raw',
    'config/web=top',
    'config/web/db/url=pg',
    'config/web/limit=1',
    'config0=raw',
  ]);
  expect((await consul.get('kv/?keys&separator=/')).json).toEqual(['a', 'config', 'config/', 'config0']);
  expect((await consul.get('kv/config/web/?keys&separator=/')).json).toEqual(['config/web/db/', 'config/web/limit']);
  for (const path of ['config/', 'config/none', 'config/web,dev/?recurse', 'config/%C3%A9?keys', 'config/web/0?keys'])
    expect([path, (await consul.get(`kv/${path}`)).status]).toEqual([path, 404]);
});

it('lists more documents than one step reads', async () => {
  const { consul, config } = await mounted();
  await config.publish(Array.from({ length: 50 }, (_, i) => ({ name: `prod/many/${i}`, put: `${i}` })));
  expect((await consul.get('kv/config/many/?keys')).json).toHaveLength(50);
});

it.each(['config/web/new', 'config/web/new?recurse', '?recurse'])(
  'wakes a blocking query for %s on each change, with a higher index',
  async (path) => {
    const { consul, config, recorded, replica } = await mounted();
    await recorded();
    const name = 'prod/web/new';
    let last = await consul.get(`kv/${path}`);
    const after = async <T>(change: () => Promise<T>, value: string | undefined): Promise<T> => {
      const { response } = await consul.blockingQuery(
        `kv/${path}${path.includes('?') ? '&' : '?'}index=${indexOf(last)}`,
      );
      const result = await change();
      expect(indexOf(await response)).toBeGreaterThan(indexOf(last));
      last = await response;
      const shown = entriesOf(last).find((entry: string) => entry.startsWith('config/web/new='));
      expect(shown?.split('=')[1]).toBe(value);
      return result;
    };
    const created = await after(() => config.release(name, 'a', everyone), 'a');
    await after(() => config.releases.abort(created), undefined);
    await after(() => config.put(name, 'b'), 'b');
    const changed = await after(() => config.release(name, 'c', everyone), 'c');
    await after(() => config.releases.abort(changed), 'b');
    await after(() => config.delete(name), undefined);
    replica.apply({ kind: 'configPurge', namespace: 'prod', documents: [{ key: 'web/new', version: 4 }] });
    expect(replica.machine.configHistory('prod', 'web/new', 0, 1)).toEqual([]);
    expect(indexOf(await consul.get(`kv/${path}`))).toBeGreaterThanOrEqual(indexOf(last));
  },
);

it('lists a host that blocks as a consumer, and selects it by its node', async () => {
  const { consul, config, recorded } = await mounted();
  await recorded();
  const name = 'prod/web/limit';
  const first = await consul.get('kv/config/web/?recurse');
  await consul.get('kv/config/web/?keys&index=1');
  expect((await config.consumers(name)).total).toBe(0);
  const { response } = await consul.blockingQuery(`kv/config/web/?recurse&index=${indexOf(first)}`);
  const { consumers } = await config.consumers(name);
  expect(consumers).toMatchObject([{ current: true, version: 1 }]);

  const forNode = (node = '') => ({ steps: [{ percent: 100, expressions: [`node=${node}`] }], manual: true });
  const elsewhere = await config.release(name, '2', forNode('other'));
  expect([elsewhere.of, (await consul.get('kv/config/web/limit?raw')).text]).toEqual([0, '1']);
  await config.releases.promote(elsewhere);
  expect(entriesOf(await response)).toContain('config/web/limit=2');
  expect(await config.consumers(name)).toMatchObject({ total: 1, current: 0 });

  const release = await config.release(name, '3', forNode(consumers[0]?.name));
  const canary = await consul.get(`kv/config/web/?recurse&index=${indexOf(await response)}`);
  expect([release.chosen, entriesOf(canary)[1]]).toEqual([1, 'config/web/limit=3']);
  await consul.get(`kv/config/web/?recurse&index=${indexOf(canary)}&wait=1ms`);
  expect((await config.consumers(name)).consumers).toMatchObject([{ current: true, release: release.id }]);
});

it('rejects every write, lock and delete, and changes nothing', async () => {
  const { consul, replica, recorded } = await mounted(['other']);
  await recorded();
  const session = await consul.session();
  const { revision } = replica.machine;
  const message = expect.stringContaining('"config/" is a read-only mount of the namespace prod');
  const puts = ['web/limit', 'new', '', 'new?cas=0', `new?acquire=${session}`, `new?release=${session}`];
  const deletes = ['config/web/limit', 'config/web/limit?cas=1', 'config/web?recurse', 'conf?recurse', '?recurse'];
  const responses = [
    ...puts.map((path) => consul.put(`kv/config/${path}`, 'x')),
    ...deletes.map((path) => consul.delete(`kv/${path}`)),
  ];
  for (const { status, text } of await Promise.all(responses)) expect([status, text]).toEqual([403, message]);
  for (const Verb of ['set', 'cas', 'lock', 'unlock', 'delete', 'delete-cas', 'delete-tree']) {
    const KV = { Verb, Key: Verb === 'delete-tree' ? 'conf' : 'config/web/limit', Session: session };
    const { status, json } = await consul.put('txn', [{ KV: { Verb: 'delete', Key: 'other' } }, { KV }]);
    expect([status, json.Errors]).toEqual([409, [{ OpIndex: 1, What: message }]]);
  }
  expect(replica.machine.revision).toBe(revision);
});

it('reads and checks documents in a txn', async () => {
  const { consul, recorded } = await mounted(['conf']);
  await recorded();
  const txn = (...operations: object[]) =>
    consul.put(
      'txn',
      operations.map((KV) => ({ KV })),
    );
  const Key = 'config/web/limit';
  const Index = indexOf(await consul.get(`kv/${Key}`));
  const { json } = await txn(
    { Verb: 'get', Key },
    { Verb: 'check-index', Key, Index },
    { Verb: 'check-not-exists', Key: 'config/none' },
    { Verb: 'get-or-empty', Key: 'config/none' },
    { Verb: 'get-tree', Key: 'conf' },
  );
  expect(json.Results.map(({ KV }: { KV: Parameters<typeof entryOf>[0] }) => entryOf(KV))).toEqual([
    ...[`${Key}=1`, `${Key}=`, 'config/none='],
    ...['conf=raw', 'config/web=top', 'config/web/db/url=pg', `${Key}=1`],
  ]);
  expect((await txn({ Verb: 'check-index', Key, Index: Index - 1 })).status).toBe(409);
  expect((await txn({ Verb: 'check-not-exists', Key })).status).toBe(409);
});

it('needs config read, for which key read is no substitute', async () => {
  const { consul, replica } = await mounted(['other']);
  const users = new Users(replica).enable();
  const [keys, documents] = ['key read *', 'config read prod/web/db/*'].map((grant) =>
    consul.withHeaders({ 'x-consul-token': users.with(grant).secret }),
  );
  const view = async (reader = consul) => [
    (await reader.get('kv/config/web/db/url')).status,
    (await reader.get('kv/config/web/limit')).status,
    entriesOf(await reader.get('kv/config/?recurse')),
    (await reader.get('kv/?keys')).json,
    (await reader.put('txn', [{ KV: { Verb: 'get-tree', Key: 'conf' } }])).json.Results.length,
    (await reader.put('txn', [{ KV: { Verb: 'get', Key: 'config/web/limit' } }])).json.Results.length,
  ];
  expect(await view(keys)).toEqual([403, 403, [], ['other'], 0, 0]);
  expect(await view(documents)).toEqual([200, 403, ['config/web/db/url=pg'], ['config/web/db/url'], 1, 0]);
  expect(await view()).toEqual([403, 403, [], [], 0, 0]);
});

it('rejects a mount over existing keys until they are deleted', async () => {
  const { consul, raised, records } = await mounted(['config/old']);
  await until('the alarm is raised', () => raised.alarms[0]?.message.includes('is rejected'));
  const before = await consul.get('kv/config/?recurse');
  expect([entriesOf(before), records()]).toEqual([['config/old=raw'], 0]);
  await consul.delete('kv/config/old');
  const deleted = consul.api.replica.machine.revision;
  expect(entriesOf(await consul.get(`kv/config/?recurse&index=${deleted}`))).toHaveLength(3);
  await until('the alarm clears', () => raised.alarms.length === 0);
});

it('hides raw keys that come later, and forgets the mount once no member has it', async () => {
  const { consul, replica, putKey, raised, recorded, records } = await mounted();
  await recorded();
  putKey('config/web/limit');
  putKey('config/stray');
  await until('the alarm is raised', () => raised.alarms[0]?.message.includes('do not see them'));
  expect((await consul.get('kv/config/web/limit?raw')).text).toBe('1');
  expect((await consul.get('kv/?keys')).json).toEqual(['config/web', 'config/web/db/url', 'config/web/limit']);

  const withoutMounts = new ComponentRunner([new MountKeeper(replica, [], undefined, silentLog)], replica);
  await withoutMounts.start();
  onTestFinished(() => withoutMounts.stop(0));
  await until('the record is deleted', () => records() === 0);
  await until('the mount is rejected', () => raised.alarms[0]?.message.includes('is rejected'));
});

it.each(['shop/', 'shop.yml'])(
  'tells a blocking query that %s has been emptied with a folder, not a 404',
  async (name) => {
    const { consul, config } = await mounted();
    const release = await config.release(`prod/${name}${name.endsWith('/') ? 'limit' : ''}`, '2', everyone);
    const list = `kv/config/${name}?recurse`;
    const before = await consul.get(list);
    const [after] = await Promise.all([consul.get(`${list}&index=${indexOf(before)}`), config.releases.abort(release)]);
    expect([entriesOf(before).length, indexOf(after) > indexOf(before)]).toEqual([1, true]);
    expect(after.json).toMatchObject([{ Key: `config/${name.replace('/', '')}/`, Value: null }]);
    for (const path of [list, 'kv/config/never/?recurse&index=1&wait=1ms'])
      expect((await consul.get(path)).status).toBe(404);
  },
);
