import { expect, it } from 'vitest';
import { limits } from '../../../../src/base/limits.js';
import type { Input } from '../../../../src/wire/http/routes.js';
import { consulRequest } from '../../../support/agent.js';
import { register } from '../../../support/registered.js';
import { http, publish, put, replica, withMember } from './member.js';

withMember();

async function entries(input: Input<'GET /keys'>): Promise<string[]> {
  const { keys, folders = [], nextPageToken: pageToken } = await http.call('GET /keys', { folders: true, ...input });
  const names = [...folders, ...keys.map(({ key }) => ('text' in key ? key.text : key.hex))];
  return pageToken ? [...names, ...(await entries({ ...input, pageToken }))] : names;
}

it('lists each folder once across pages, and omits internal records on request', async () => {
  publish('prod', 'a');
  for (const key of ['/a', '/a/1', '/a/2/x', '/a0', '/quorate0', 'b/', 'b//c', 'é/x']) put(key);
  put(Buffer.from('ff2f61', 'hex'));
  const top = ['/a', '/a/', '/a0', '/quorate0', 'b/', 'é/', 'ff2f61'];
  expect(await entries({ limit: 1, internal: false })).toEqual(top);
  expect(await entries({ limit: 1 })).toEqual(top.toSpliced(3, 0, '/quorate/'));
  expect(await entries({ prefix: 'b/', limit: 1 })).toEqual(['b/', 'b//']);
  expect(await entries({ prefix: '/a/', folders: false })).toEqual(['/a/1', '/a/2/x']);
  expect(await entries({ leased: true })).toEqual([]);
  expect(await http.call('GET /keys', { folders: true, internal: false, limit: 1 })).toMatchObject({
    count: 4,
    folderCount: 3,
  });
});

it('skips a large folder instead of scanning it', async () => {
  const { keysCounted } = limits;
  Object.assign(limits, { keysCounted: 10 });
  try {
    for (let n = 0; n < 2_500; n++) put(`big/${n}`);
    put('last');
    expect(await http.call('GET /keys', { folders: true })).toMatchObject({ folders: ['big/'], count: 1 });
  } finally {
    Object.assign(limits, { keysCounted });
  }
});

it('lists the hosts that need attention first, and finds those beyond the first 500', async () => {
  for (let n = 0; n < 1_100; n++) register(replica, { id: `i${n}`, address: `127.0.${n >> 8}.${n & 255}` });
  register(replica, { service: 'db', id: 'd', address: '127.0.4.75', status: 3 });
  const { hosts, ...counts } = await http.call('GET /hosts', {});
  expect([hosts.length, counts]).toMatchObject([500, { count: 1_100, attentionCount: 1 }]);
  expect(hosts.slice(0, 2)).toMatchObject([
    { address: '127.0.4.75', states: { usable: 1, down: 1 }, serviceCount: 2 },
    { address: '127.0.0.0' },
  ]);
  expect((await http.call('GET /hosts', { q: '127.0.3.255' })).count).toBe(1);
  const { instances } = await http.call('GET /host', { address: '127.0.4.75' });
  expect(instances.map(({ id }) => id)).toEqual(['d', 'i1099']);
  expect((await http.call('GET /host', { address: '..' })).instances).toEqual([]);
});

it("names a host's Consul node, also if it has no instances", async () => {
  await consulRequest(http.endpoint, 'PUT catalog/register', JSON.stringify({ Node: 'Web-1', Address: '127.0.0.9' }));
  expect((await http.call('GET /hosts', { q: 'web-1' })).hosts).toMatchObject([
    { address: '127.0.0.9', nodes: [{ name: 'Web-1', hasAgent: false }], instances: 0 },
  ]);
});
