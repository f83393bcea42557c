/** A caller with only `service read` sees no secret of a check, by any path. */
import { Metadata } from '@grpc/grpc-js';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { keyOfText, NO_LEASE, revision } from '../../../src/base/ids.js';
import { publicValue } from '../../../src/core/model/check-secrets.js';
import { instanceFromVersion } from '../../../src/core/model/instance.js';
import type { KeyVersion } from '../../../src/core/model/key-version.js';
import { serviceOf } from '../../../src/protocols/consul/catalog/views.js';
import { kvService, watchService } from '../../../src/wire/proto/gen/etcd.js';
import { registryService } from '../../../src/wire/proto/gen/quorate.js';
import { httpTarget, type Received } from '../../probes/targets.js';
import { until } from '../../support/until.js';
import { Users } from '../../support/users.js';
import { ConsulApi } from './consul-api.js';
import { runChecks } from './run-checks.js';

const prefix = { key: Buffer.from('/quorate/registry/default/'), range_end: Buffer.from('/quorate/registry/default0') };
const consulKey = '/quorate/registry/default/web/web_at_localhost';
const nativeKey = '/quorate/registry/default/api/a';
const http = { method: 'POST', headers: { 'X-Api-Key': 's3cret' }, body: 's3cret' };

let consul: ConsulApi;
let received: Received[];
let reader: string;
let owner: string;

function as(token: string): Metadata {
  const metadata = new Metadata();
  metadata.set('authorization', `Bearer ${token}`);
  return metadata;
}

async function get(path: string, token = reader): Promise<string> {
  const response = await fetch(new URL(path, consul.url), { headers: { authorization: `Bearer ${token}` } });
  expect(response.status, path).toBe(200);
  return response.text();
}

/** All names and values in a message, with bytes as text. */
function textOf(message: unknown): string {
  if (typeof message !== 'object' || message === null || Buffer.isBuffer(message)) return String(message);
  return `{${Object.entries(message).map(([name, value]) => `${name}:${textOf(value)}`)}}`;
}

beforeEach(async () => {
  consul = await ConsulApi.start();
  const { replica, client } = consul.api;
  const users = new Users(replica).enable();
  reader = users.with('service read default').secret;
  owner = users.with('service manage default').secret;
  const target = await httpTarget();
  const { port } = target;
  received = target.received;
  const Header = { Cookie: ['s3cret'], 'Proxy-Authorization': ['s3cret'] };
  const Checks = [
    { HTTP: `http://me:s3cret@127.0.0.1:${port}/404`, Header, Body: 's3cret', Interval: '1h' },
    { HTTP: `http://127.0.0.1:${port}/`, Header: { Authorization: ['Bearer s3cret'] }, Interval: '1h' },
  ];
  await consul.withHeaders({ 'x-consul-token': owner }).put('agent/service/register', { Name: 'web', Checks });
  const instance = { namespace: 'default', service: 'api', id: 'a', address: '127.0.0.1', port, checks: [{ http }] };
  await client.call(registryService.register, { instance, ttlMs: 60_000 }, {}, as(owner));
  const settings = { namespace: 'default', name: 'api', checks: [{ http }] };
  await client.call(registryService.putService, { settings }, {}, as(owner));
  const checks = runChecks(replica);
  await until('all have passed', async () => (await get('/v1/health/state/critical')) === '[]').finally(checks.stop);
});
afterEach(() => consul.stop());

it('the probes send the secrets', () => {
  const login = `Basic ${btoa('me:s3cret')}`;
  expect(received).toContainEqual(
    expect.objectContaining({ body: 's3cret', headers: expect.objectContaining({ authorization: login }) }),
  );
  expect(received).toContainEqual(
    expect.objectContaining({
      method: 'POST',
      body: 's3cret',
      headers: expect.objectContaining({ 'x-api-key': 's3cret' }),
    }),
  );
});

it("etcd's API hides them in ranges, transactions and watches", async () => {
  const { client } = consul.api;
  const responses = [
    await client.call(kvService.range, prefix, {}, as(reader)),
    await client.call(kvService.range, { key: Buffer.from(consulKey) }, {}, as(reader)),
    await client.call(kvService.range, { key: Buffer.from(nativeKey) }, {}, as(reader)),
    await client.call(kvService.txn, { success: [{ request_range: prefix }] }, {}, as(reader)),
  ].map(textOf);
  const watch = client.bidi(watchService.watch, as(reader));
  const events: string[] = [];
  watch.on('data', (message) => events.push(textOf(message))).on('error', () => {});
  watch.write({ create_request: { ...prefix, start_revision: 1, prev_kv: true } });
  await until('there is a previous value', () => events.some((each) => each.includes('prev_kv:{')));
  watch.cancel();
  for (const text of [...responses, events.join()]) {
    expect(text).toContain('[hidden]');
    expect(text).not.toContain('s3cret');
  }
});

it('comparing the value of an instance needs the permission to register it', async () => {
  const { client } = consul.api;
  const compare = [{ key: Buffer.from(consulKey), target: 3 as const, result: 1 as const, value: Buffer.from('{') }];
  const ranged = [{ ...compare[0], ...prefix }];
  for (const txn of [{ compare }, { compare: ranged }, { failure: [{ request_txn: { compare } }] }])
    expect(await client.failure(kvService.txn, txn, {}, as(reader))).toMatchObject({ code: 7 });
  expect(await client.call(kvService.txn, { compare }, {}, as(owner))).toMatchObject({ succeeded: true });
});

it("the native API, the HTTP API and Consul's API hide them", async () => {
  const { client } = consul.api;
  const paths = [
    ...[consulKey, nativeKey].map((key) => `/api/v1/key?key=${key}`),
    '/api/v1/keys?prefix=/quorate/registry/',
    '/api/v1/services/default/api/settings',
    '/api/v1/services/default/api/instances/a',
    '/v1/health/service/web',
    '/v1/agent/checks',
  ];
  const responses = [
    ...(await Promise.all(paths.map((path) => get(path)))),
    textOf(await client.call(registryService.listInstances, { namespace: 'default', service: 'api' }, {}, as(reader))),
    textOf(await client.call(registryService.getService, { namespace: 'default', name: 'api' }, {}, as(reader))),
  ];
  for (const text of responses) {
    expect(text).toContain('[hidden]');
    expect(text).not.toContain('s3cret');
  }
});

it('a manager reads the settings in full, and a placeholder is not stored', async () => {
  const { client } = consul.api;
  expect(JSON.parse(await get('/api/v1/services/default/api/settings', owner)).checks).toMatchObject([http]);
  const name = { namespace: 'default', name: 'api' };
  const full = await client.call(registryService.getService, name, {}, as(owner));
  expect(full.settings?.checks).toMatchObject([{ http }]);
  const { settings } = await client.call(registryService.getService, name, {}, as(reader));
  expect(await client.failure(registryService.putService, { settings }, {}, as(owner))).toMatchObject({
    reason: 'INVALID_FIELD',
  });
});

it('records stored by 0.2.0 show no secret, whatever the types of their fields', () => {
  const output = 'HTTP GET http://me:s3cret@db/: 500';
  const definitions = [
    { http: 'http://me:s3cret@db/', header: { Authorization: 's3cret' }, body: 's3cret' },
    { http: ['http://me:s3cret@db/'], header: ['s3cret'], body: { a: 's3cret' } },
    { http: 'http://db/', header: 'Authorization: s3cret' },
    { http: 'http://me:s3cret/x@db/' },
    { http: 'me:s3cret@db/' },
  ];
  const checks = definitions.map((definition, at) => ({
    id: `c${at}`,
    name: 'c',
    status: 'critical',
    output,
    definition,
  }));
  for (const check of checks) {
    const agent = { node: 'n', id: 'web', name: 'web', checks: [check], nodeFault: output };
    const json = { namespace: 'default', service: 'web', id: 'a', address: 'db', healthReason: output, agent };
    const revisions = {
      createRevision: revision(1),
      modRevision: revision(1),
      version: 1,
      sub: 0,
      deleted: false,
      lease: NO_LEASE,
    };
    const key = keyOfText(consulKey);
    const version: KeyVersion = { key, value: Buffer.from(JSON.stringify(json)), ...revisions };
    const outputs = serviceOf(version).checks.map((each) => each.output);
    expect(textOf([publicValue(version), instanceFromVersion(version), outputs])).not.toContain('s3cret');
  }
});
