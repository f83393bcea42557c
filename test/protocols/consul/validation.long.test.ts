/** Requests with invalid fields, or over a limit, are rejected and store nothing. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ConsulApi } from './consul-api.js';
import { poisonedNode, poisonedServices } from './poison.js';

let consul: ConsulApi;
beforeEach(async () => {
  consul = await ConsulApi.start();
});
afterEach(async () => {
  await consul.stop();
  expect(consul.api.replica.caught).toEqual([]);
});

const register = 'agent/service/register';
const ttl = { TTL: '10s', Status: 'passing' };
const http = { HTTP: 'http://127.0.0.1:1/', Interval: '10s' };

async function expectRejected(path: string, body: unknown, status: number, message: string): Promise<void> {
  const { machine } = consul.api.replica;
  const before = machine.revision;
  const grants = () => consul.api.replica.submitted.filter(({ kind }) => kind === 'leaseGrant').length;
  const grantsBefore = grants();
  expect(await consul.put(path, body)).toMatchObject({ status, text: expect.stringContaining(message) });
  expect(machine.revision).toBe(before);
  expect(grants()).toBe(grantsBefore);
}

describe('a field of the wrong type', () => {
  it('is rejected in every request that 0.2.0 stored', async () => {
    for (const { path, body } of [...poisonedServices, poisonedNode])
      await expectRejected(path, body, 400, 'Request decode failed: ');
  });

  it('is named in the error', async () => {
    const service = (fields: object) => [register, { Name: 'a', ...fields }] as const;
    const node = (fields: object) => ['catalog/register', { Node: 'n', Address: '10.0.0.1', ...fields }] as const;
    const kv = (fields: object) => ['txn', [{ KV: { Verb: 'set', Key: 'k', ...fields } }]] as const;
    const cases: readonly (readonly [path: string, body: unknown, field: string])[] = [
      [...service({ Check: { TCP: 9900, Interval: '10s' } }), 'Check.TCP: expected a string'],
      [...service({ Address: ['x'] }), 'Address'],
      [...service({ Address: 5 }), 'Address'],
      [...service({ Check: { ...ttl, CheckID: ['x'] } }), 'Check.CheckID'],
      [...service({ Tags: 'x' }), 'Tags: expected an array'],
      [...service({ Tags: ['a', 1] }), 'Tags[1]'],
      [...service({ ID: 5 }), 'ID'],
      [...service({ Checks: ttl }), 'Checks'],
      [...service({ Check: [ttl] }), 'Check: expected an object'],
      [...service({ Checks: [ttl, { ...http, Header: { A: 'b' } }] }), 'Checks[1].Header.A'],
      [...service({ Meta: ['a'] }), 'Meta'],
      [...service({ Port: 1.5 }), 'Port'],
      [...service({ Port: 1e30 }), 'Port'],
      [...service({ Weights: { Passing: '1' } }), 'Weights.Passing'],
      [...service({ TaggedAddresses: { lan: 'x' } }), 'TaggedAddresses.lan'],
      [...service({ EnableTagOverride: 'yes' }), 'EnableTagOverride'],
      [...service({ Check: { TTL: true } }), 'Check.TTL'],
      [...service({ Check: { TTL: 1e300 } }), 'Check.TTL'],
      [...service({ Check: { TTL: `${'9'.repeat(400)}h` } }), 'Check.TTL'],
      [...service({ Check: { TTL: '9'.repeat(400_000) } }), 'Check.TTL'],
      [...service({ Check: { ...http, FailuresBeforeCritical: 'x' } }), 'Check.FailuresBeforeCritical'],
      [register, `{"Name":"a","Tags":${'['.repeat(100_000)}${']'.repeat(100_000)}}`, 'Tags[0]'],
      [register, '"a"', 'expected an object'],
      ['agent/check/register', { Name: 5, ...ttl }, 'Name'],
      ['agent/check/update/c', { Status: 'passing', Output: {} }, 'Output'],
      [...node({ Address: 5 }), 'Address'],
      [...node({ Node: ['n'] }), 'Node'],
      [...node({ NodeMeta: { rack: 7 } }), 'NodeMeta.rack'],
      [...node({ Service: 'web' }), 'Service'],
      [...node({ Check: { CheckID: 'c', Output: 1 } }), 'Check.Output'],
      ['catalog/deregister', { Node: 'n', ServiceID: 5 }, 'ServiceID'],
      ['session/create', { Name: {} }, 'Name'],
      ['session/create', { Checks: 'serfHealth' }, 'Checks'],
      ['session/create', { ServiceChecks: [5] }, 'ServiceChecks[0]'],
      ['session/create', { LockDelay: {} }, 'LockDelay'],
      ['session/create', { LockDelay: 1e300 }, 'LockDelay'],
      ['session/create', { TTL: 30 }, 'TTL'],
      [...kv({ Key: 5 }), '[0].KV.Key'],
      [...kv({ Value: ['eA=='] }), '[0].KV.Value'],
      [...kv({ Index: -1 }), '[0].KV.Index'],
      [...kv({ Flags: 0.5 }), '[0].KV.Flags'],
      ['txn', [5], '[0]'],
      ['txn', {}, 'expected an array'],
    ];
    for (const [path, body, field] of cases) await expectRejected(path, body, 400, `Request decode failed: ${field}`);
  });
});

it('rejects numbers out of range and invalid percent-encoding', async () => {
  await expectRejected(register, { Name: 'a', Port: -1 }, 400, 'Invalid port');
  await expectRejected(`kv/k?flags=${2n ** 64n}`, 'v', 400, 'Invalid flags');
  await expectRejected('kv/%E0%A4%A', 'v', 404, 'not found');
  expect((await consul.get(`kv/k?index=1&wait=${'9'.repeat(400)}h`)).status).toBe(400);
});

describe('a body that Consul accepts', () => {
  it('may have nulls, other spellings, nanoseconds and unknown fields', async () => {
    const check = { ttl: 10e9, args: [], deregister_critical_service_after: '720h', header: { A: null } };
    const body = { name: 'a', ID: null, tags: ['t', null], meta: { k: null }, Checks: [null, check], Later: [{}] };
    expect((await consul.put(register, body)).status).toBe(200);
    expect((await consul.get('health/service/a')).json).toMatchObject([
      { Service: { ID: 'a', Tags: ['t', ''], Meta: { k: '' } }, Checks: [{}, { CheckID: 'service:a', Type: 'ttl' }] },
    ]);
  });

  it("may have the zero weights that Go's catalog client sends", async () => {
    const Service = { Service: 'a', Weights: { Passing: 0, Warning: 0 } };
    expect((await consul.put('catalog/register', { Node: 'n', Address: '10.0.0.1', Service })).status).toBe(200);
    expect((await consul.get('catalog/service/a')).json[0].ServiceWeights).toEqual({ Passing: 1, Warning: 1 });
  });

  it('may use the names of object properties as keys', async () => {
    const maps = '"Meta":{"__proto__":"p","toString":"t"},"TaggedAddresses":{"__proto__":{"Address":"h","Port":1}}';
    expect((await consul.put(register, `{"Name":"a",${maps}}`)).status).toBe(200);
    const { text } = await consul.get('agent/service/a');
    expect(text).toContain('"Meta":{"__proto__":"p","toString":"t"}');
    expect(text).toContain('"TaggedAddresses":{"__proto__":{"Address":"h","Port":1}}');
    expect((await consul.get(`agent/services?filter=${encodeURIComponent('Meta == "x"')}`)).json).toEqual({});
  });

  it('has its lone surrogates replaced', async () => {
    await consul.put(register, { Name: 'a', ID: 'a\ud800', Meta: { k: '\udc00' } });
    expect((await consul.get('agent/services')).json).toMatchObject({ 'a\ufffd': { Meta: { k: '\ufffd' } } });
    expect((await consul.put('agent/service/deregister/a%EF%BF%BD')).status).toBe(200);
  });
});

describe('the size limit', () => {
  const large = 'x'.repeat(200_000);
  const half = 'x'.repeat(70_000);
  const limit = 'limits.consulRecord allows 131072';

  it('applies to services, nodes, checks, sessions and events', async () => {
    const node = { Node: 'n', Address: '10.0.0.1' };
    await expectRejected(register, { Name: 'a', Tags: Array(4_500).fill('x'.repeat(100)), Check: ttl }, 413, limit);
    await expectRejected(register, { Name: 'a', Check: { ...http, Header: { A: [large] } } }, 413, limit);
    await expectRejected('agent/check/register', { Name: 'c', ...ttl, Notes: large }, 413, limit);
    await expectRejected('catalog/register', { ...node, NodeMeta: { k: large } }, 413, limit);
    await expectRejected('catalog/register', { ...node, Check: { CheckID: 'c', Output: large } }, 413, limit);
    await expectRejected('catalog/register', { ...node, Service: { Service: 'a', Tags: [large] } }, 413, limit);
    await expectRejected('session/create', { Name: large }, 413, limit);
    await expectRejected('event/fire/e', large, 413, limit);
  });

  it('applies to a service that grows check by check', async () => {
    const check = { ServiceID: 'a', ...ttl, Notes: half };
    await consul.put(register, { Name: 'a', Check: ttl });
    expect((await consul.put('agent/check/register', { ...check, Name: 'first' })).status).toBe(200);
    await expectRejected('agent/check/register', { ...check, Name: 'second' }, 413, limit);
    await expectRejected(register, { Name: 'a', Tags: [half] }, 413, limit);
    const Check = { Node: 'localhost', CheckID: 'service:a', Status: 'passing', Notes: half };
    await expectRejected('txn', [{ Check: { Verb: 'set', Check } }], 413, limit);
  });

  it('counts tags once per check, because responses repeat them', async () => {
    await expectRejected(register, { Name: 'a', Tags: [half], Checks: [ttl, ttl] }, 413, limit);
  });

  it('allows as many checks as can be deregistered at once', async () => {
    expect((await consul.put(register, { Name: 'a', Checks: Array(256).fill(ttl) })).status).toBe(200);
    await expectRejected('agent/check/register', { Name: 'more', ServiceID: 'a', ...ttl }, 413, 'Too many checks');
    await expectRejected(register, { Name: 'b', Checks: Array(100_000).fill({}) }, 413, 'Too many checks');
    expect((await consul.put('agent/service/deregister/a')).status).toBe(200);
  });

  it('truncates the output of a check instead of rejecting the result', async () => {
    await consul.put(register, { Name: 'a', Check: ttl });
    expect((await consul.put('agent/check/update/service:a', { Status: 'warning', Output: large })).status).toBe(200);
    const [{ Output }] = (await consul.get('health/checks/a')).json;
    expect(Output).toBe(`${'x'.repeat(4096)} ... (captured 4096 of 200000 bytes)`);
  });
});

it('responds with 404 to an ID that hundreds of other nodes have', async () => {
  const rest = { Address: '10.0.0.1', Service: { Service: 'web' }, Check: { CheckID: 'c', ServiceID: 'web' } };
  for (let n = 0; n < 520; n++) await consul.put('catalog/register', { Node: `n${n}`, ...rest });
  await expectRejected('agent/service/deregister/web', '', 404, 'Unknown service ID');
  await expectRejected('agent/check/pass/c', '', 404, 'Unknown check ID');
});

it('rejects regular expressions that expand to huge programs', async () => {
  const pattern = `(?:${'a.'.repeat(100)}){1000}`;
  const filter = (text: string) => consul.get(`agent/services?filter=${encodeURIComponent(`ID matches "${text}"`)}`);
  expect(await filter(pattern)).toMatchObject({ status: 500, text: expect.stringContaining('2048 characters') });
  expect((await filter('^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$')).status).toBe(200);
  await expectRejected(`event/fire/e?node=${encodeURIComponent(pattern)}`, '', 400, '512 characters');
});

it('rejects a transaction whose reads multiply the data', async () => {
  for (const key of ['a', 'b']) await consul.put(`kv/tree/${key}`, 'x'.repeat(500_000));
  const reads = Array(128).fill({ KV: { Verb: 'get-tree', Key: 'tree/' } });
  await expectRejected('txn', reads, 413, 'Transaction reads more than');
});
