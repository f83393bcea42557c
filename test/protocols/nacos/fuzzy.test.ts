import { expect, it } from 'vitest';
import { until } from '../../support/until.js';
import { Users } from '../../support/users.js';
import type { NacosClient } from './client.js';
import { startMember } from './member.js';

async function watch(client: NacosClient, type: string, groupKeyPattern: string, fields: object = {}) {
  const request = { groupKeyPattern, watchType: 'WATCH', initializing: true, ...fields };
  return (await client.request(`${type}FuzzyWatchRequest`, request)).body;
}

const next = async (client: NacosClient, type: string) => (await client.nextPush(type)).body;

it('lists the matching documents in batches, and then reports those that come and go', async () => {
  const { connect, native, api } = await startMember();
  await native.config.publish(Array.from({ length: 120 }, (_, i) => ({ name: `default/G/app-${i}`, put: 'a' })));
  await native.config.put('default/G/other', 'a');
  const client = await connect();
  expect((await watch(client, 'Config', 'public>>*>>app*')).success).toBe(true);
  const sync = () => next(client, 'ConfigFuzzyWatchSyncRequest');
  expect(await sync()).toMatchObject({ syncType: 'FUZZY_WATCH_INIT_NOTIFY', currentBatch: 1, totalBatch: 2 });
  expect((await sync()).contexts).toHaveLength(20);
  expect((await sync()).syncType).toBe('FINISH_FUZZY_WATCH_INIT_NOTIFY');

  const change = () => next(client, 'ConfigFuzzyWatchChangeNotifyRequest');
  await native.config.put('default/G/app-1', 'changed');
  await native.config.put('default/x--app_cb', 'a');
  expect(await change()).toMatchObject({ groupKey: 'app:b+DEFAULT_GROUP+public', changeType: 'ADD_CONFIG' });
  await native.config.delete('default/G/app-1');
  expect(await change()).toMatchObject({ groupKey: 'app-1+G+public', changeType: 'DELETE_CONFIG' });
  expect((await watch(client, 'Config', 'public>>app')).errorCode).toBe(400);
  await client.end();
  await until('its memory is released', () => api.server.calls.budgets.calls.bytes === 0);
});

it('sends a returning client only the difference', async () => {
  const { connect, native } = await startMember();
  for (const key of ['kept', 'new']) await native.config.put(`prod/G/${key}`, 'a');
  const client = await connect();
  await watch(client, 'Config', 'prod>>G>>*', {
    initializing: false,
    receivedGroupKeys: ['kept+G+prod', 'old+G+prod'],
  });
  expect(await next(client, 'ConfigFuzzyWatchSyncRequest')).toMatchObject({
    syncType: 'FUZZY_WATCH_DIFF_SYNC_NOTIFY',
    contexts: [
      { groupKey: 'new+G+prod', changedType: 'ADD_CONFIG' },
      { groupKey: 'old+G+prod', changedType: 'DELETE_CONFIG' },
    ],
  });
});

it('reports services while they have instances', async () => {
  const { connect } = await startMember();
  const [client, provider] = [await connect(), await connect()];
  await watch(client, 'Naming', 'public>>G>>providers:*');
  const service = { namespace: 'public', groupName: 'G', serviceName: 'providers:a' };
  await provider.request('InstanceRequest', { ...service, type: 'registerInstance', instance: { ip: '::1', port: 1 } });
  const change = () => next(client, 'NamingFuzzyWatchChangeNotifyRequest');
  expect(await change()).toMatchObject({ serviceKey: 'public@@G@@providers:a', changedType: 'ADD_SERVICE' });
  await provider.end();
  expect(await change()).toMatchObject({ serviceKey: 'public@@G@@providers:a', changedType: 'DELETE_SERVICE' });
});

it('names only what the caller may read, and closes the connection after a revocation', async () => {
  const { connect, native, replica } = await startMember();
  for (const key of ['mine', 'theirs']) await native.config.put(`default/${key}`, 'a');
  const users = new Users(replica).enable();
  const { name, secret } = users.with('config read default/mine');
  const client = await connect({ accessToken: secret });
  await watch(client, 'Config', 'public>>*>>*');
  expect((await next(client, 'ConfigFuzzyWatchSyncRequest')).contexts).toEqual([
    { groupKey: 'mine+DEFAULT_GROUP+public', changedType: 'ADD_CONFIG' },
  ]);
  users.revoke(name, 'config read default/mine');
  await client.closed();
});
