/** The blocking index moves with the result, and not with compactions. */
import { expect, it, onTestFinished } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import { connect } from '../../../src/client/index.js';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { mountRoot } from '../../../src/core/model/consul-keys.js';
import { keysUnder } from '../../../src/protocols/consul/kv/mounts.js';
import { compact, del, put } from '../../core/machine/builders.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { ConsulApi } from './consul-api.js';

async function start(replica?: FakeReplica) {
  const mounts = [
    { prefix: 'config/', namespace: 'prod' },
    { prefix: 'unused/', namespace: 'unused' },
  ];
  const consul = await ConsulApi.start(
    silentLog,
    { consul: { datacenter: 'dc1', namespace: 'default', mounts } },
    replica,
  );
  const client = connect({ endpoints: `127.0.0.1:${consul.api.server.port}` });
  onTestFinished(async () => {
    await client.close();
    await consul.stop();
  });
  const indexOf = async (path: string) => Number((await consul.get(path)).headers.get('x-consul-index'));
  /** Another team writes and deletes, and then everything is compacted. */
  const churnAndCompact = async () => {
    await consul.put('kv/other/k', 'v');
    await consul.put('agent/service/register', { Name: 'other' });
    await consul.put('agent/service/deregister/other');
    await consul.delete('kv/other/k');
    await consul.put('kv/last', String(consul.api.replica.machine.revision));
    consul.api.replica.apply(compact(0));
  };
  return { consul, client, indexOf, churnAndCompact };
}

it('no unchanged result gets another index', async () => {
  const { consul, client, indexOf, churnAndCompact } = await start();
  // Recording the mounts, a second after the start, changes what they serve.
  await expect.poll(() => keysUnder(consul.api.replica.machine, mountRoot)).toHaveLength(2);
  for (const key of ['app/a', 'app/b', 'same/a', 'emptied/a']) await consul.put(`kv/${key}`, 'v');
  for (const ID of ['web1', 'web2', 'gone1']) await consul.put('agent/service/register', { ID, Name: ID.slice(0, -1) });
  for (const key of ['web/a', 'web/purged']) await client.config.put(`prod/${key}`, '1');
  const session = await consul.session();
  await consul.put(`kv/locks/a?acquire=${session}`, 'v');
  await consul.put(`session/destroy/${session}`);
  for (const key of ['app/b', 'emptied/a']) await consul.delete(`kv/${key}`);
  for (const id of ['web2', 'gone1']) await consul.put(`agent/service/deregister/${id}`);
  await client.config.delete('prod/web/purged');
  await client.config.purge('prod', { key: 'web/purged' });

  const paths = [
    ...['app/', 'same/', 'emptied/', 'never/', 'locks/', 'config/web/', 'unused/'].flatMap((prefix) => [
      `kv/${prefix}?recurse`,
      `kv/${prefix}?keys`,
    ]),
    ...['app/a', 'app/b', 'never', 'locks/a', 'config/web/a', 'config/web/purged'].map((key) => `kv/${key}`),
    ...['web', 'gone', 'never'].flatMap((name) => [`health/service/${name}`, `catalog/service/${name}`]),
    'session/list',
  ];
  const indexes = async () =>
    Object.fromEntries(await Promise.all(paths.map(async (path) => [path, await indexOf(path)])));
  const before = await indexes();
  for (let i = 0; i < 2; i++) {
    await churnAndCompact();
    expect(await indexes()).toEqual(before);
  }
});

it.each([
  ['kv/app/?recurse', 'DELETE', 'kv/app/b'],
  ['kv/app/b', 'DELETE', 'kv/app/b'],
  ['health/service/web', 'PUT', 'agent/service/deregister/web'],
  ['catalog/services', 'PUT', 'agent/service/deregister/web'],
])('%s returns at once for a deletion that has been compacted', async (path, method, deletion) => {
  const { consul, indexOf, churnAndCompact } = await start();
  for (const key of ['app/a', 'app/b']) await consul.put(`kv/${key}`, 'v');
  await consul.put('agent/service/register', { Name: 'web' });
  const known = await indexOf(path);
  await consul.request(method, deletion);
  await churnAndCompact();
  expect(await indexOf(`${path}${path.includes('?') ? '&' : '?'}index=${known}&wait=60s`)).toBeGreaterThan(known);
});

it("a mount's consumer stays up to date with an index from before a compaction", async () => {
  const { consul, client, indexOf, churnAndCompact } = await start();
  await client.config.put('prod/web/a', '1');
  await churnAndCompact();
  const path = 'kv/config/web/?recurse';
  const { response } = await consul.blockingQuery(`${path}&index=${await indexOf(path)}&wait=60s`);
  const { replica } = consul.api;
  Object.assign(replica, { members: replica.members.filter(({ id }) => id === replica.memberId) });
  expect(await client.config.consumers('prod/web/a')).toMatchObject({ total: 1, current: 1 });
  await client.config.put('prod/web/a', '2');
  expect((await response).json).toMatchObject([{ Value: btoa('2') }]);
});

it('a deletion that was compacted at an earlier feature level still counts', async () => {
  const replica = new FakeReplica({ level: replaySince.graveyard - 1 });
  for (const command of [put('app/a', 'v'), put('app/b', 'v'), del('app/b'), put('last', 'v'), compact(0)])
    replica.apply(command);
  replica.upgrade();
  const { consul, indexOf, churnAndCompact } = await start(replica);
  const known = await indexOf('kv/app/?recurse');
  expect(known).toBe(consul.api.replica.machine.compactedRevision);
  await churnAndCompact();
  expect(await indexOf('kv/app/?recurse')).toBe(known);
});
