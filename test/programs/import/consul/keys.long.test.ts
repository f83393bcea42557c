import { rm } from 'node:fs/promises';
import path from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { until } from '../../../support/until.js';
import { type FakeConsul, managementToken } from './fake-consul.js';
import { ImportFixture } from './fixture.js';

let test: ImportFixture;
let consul: FakeConsul;
beforeEach(async () => {
  test = await ImportFixture.start();
  ({ consul } = test);
});

const equal = { code: 0, text: expect.stringMatching(/(key is|keys are) equal/) };
const valueOfKey = async (key: string) => (await test.cluster.get(`kv/${key}?raw`)).text;

async function expectFailure(running: ReturnType<ImportFixture['run']>, message: RegExp): Promise<void> {
  const { code, text } = await running;
  expect(text).toMatch(message);
  expect(text).not.toContain('equal');
  expect(code).toBe(1);
}

describe('with ACLs', () => {
  beforeEach(() => {
    for (let n = 0; n < 1_005; n++) consul.setKey(`${n < 50 ? 'team' : 'other'}/${n}`, String(n));
    consul.setNode('db', { Address: '10.0.0.9', services: { db: { Service: 'db' } } });
    consul.acls = {
      '': () => false,
      all: () => true,
      team: (kind, name) => kind !== 'key' || name.startsWith('team/'),
      noNodes: (kind) => kind !== 'node',
      noServices: (kind) => kind !== 'service',
    };
  });

  it.each([
    ['no token', '', '1.14.11', /set CONSUL_HTTP_TOKEN/],
    ['a token that reads 50 of 1,005 keys', 'team', '1.14.11', /ACLs hide some entries/],
    ['the same on a version that never reports filtering', 'team', '1.10.12', /global-management/],
    ['a token that cannot read nodes', 'noNodes', '1.14.11', /ACLs hide some entries/],
    ['a token that cannot read services', 'noServices', '1.14.11', /ACLs hide some entries/],
  ])('fails with %s', async (_name, token, version, message) => {
    consul.version = version;
    test.environment.CONSUL_HTTP_TOKEN = token;
    await expectFailure(test.run(), message);
  });

  it('fails through a client agent that has ACLs disabled', async () => {
    consul.agentIgnoresAcls = true;
    await expectFailure(test.run(), /servers enforce ACLs/);
  });

  it.each([
    ['all', '1.14.11'],
    ['all', '1.11.0'],
    [managementToken, '1.10.12'],
  ])('succeeds with the token %s on %s', async (token, version) => {
    consul.version = version;
    test.environment.CONSUL_HTTP_TOKEN = token;
    expect(await test.run()).toEqual({ code: 0, text: expect.stringContaining('1005 keys are equal') });
  });

  it('succeeds for a prefix that the token can read completely', async () => {
    test.environment.CONSUL_HTTP_TOKEN = 'team';
    expect(await test.run('--prefix', 'team/')).toEqual(equal);
    expect(await test.keys()).toHaveLength(50);
  });

  it('does not treat entries hidden by ACLs as deleted', async () => {
    test.environment.CONSUL_HTTP_TOKEN = 'all';
    await test.run();
    test.environment.CONSUL_HTTP_TOKEN = '';
    await expectFailure(test.run(), /may be incomplete/);
    expect(await test.keys()).toHaveLength(1_005);
    expect(await test.instances('db')).toEqual(['db/db']);
  });
});

describe('a second run', () => {
  beforeEach(async () => {
    for (const key of ['a', 'b']) consul.setKey(key, '1');
    expect(await test.run()).toEqual(equal);
  });

  it("deletes a key that Consul has deleted, and leaves other clients' keys alone", async () => {
    await test.cluster.put('kv/foreign', '1');
    consul.setKey('b', undefined);
    const result = await test.run();
    expect(result).toEqual(equal);
    expect(result.text).toMatch(/left alone: .*"foreign"/);
    expect(await test.keys()).toEqual(['a', 'foreign']);
  });

  it.each([[['2']], [['2', '1']]])(
    'keeps a key deleted in Consul if it was set to %j in the cluster',
    async (values) => {
      for (const value of values) await test.cluster.put('kv/b', value);
      consul.setKey('b', undefined);
      await expectFailure(test.run(), /changed in the cluster and therefore kept \(1\): "b"/);
      expect(await test.run('--keep-extra')).toEqual(equal);
      expect(await test.keys()).toEqual(['a', 'b']);
    },
  );

  it('keeps reporting a key deleted in Consul if the state file was lost', async () => {
    await rm(test.stateFile);
    consul.setKey('b', undefined);
    for (let run = 0; run < 2; run++) await expectFailure(test.run(), /possibly from an earlier import \(1\): "b"/);
    expect(await test.keys()).toEqual(['a', 'b']);
  });

  it('does not overwrite a key that has changed only in the cluster, or is locked there', async () => {
    await test.cluster.put('kv/a', 'newer');
    await test.cluster.put(`kv/b?acquire=${await test.cluster.session()}`, 'leader');
    consul.setKey('b', '2');
    await expectFailure(test.run(), /changed only in the cluster.*"a"\n.*locked in the cluster.*"b"/);
    expect([await valueOfKey('a'), await valueOfKey('b')]).toEqual(['newer', 'leader']);
  });

  it('rejects the state of another import', async () => {
    expect(await test.run('--prefix', 'a')).toEqual({ code: 2, text: expect.stringContaining('another import') });
  });

  it("does not treat a proxy's 404 as an empty store", async () => {
    consul.others['kv/'] = 404;
    await expectFailure(test.run(), /with 404/);
    expect(await test.keys()).toEqual(['a', 'b']);
  });
});

it('reports a key that Consul changes during the import', async () => {
  let reads = 0;
  consul.onRequest = (path) => path === 'kv/' && consul.setKey('counter', String(++reads));
  await expectFailure(test.run(), /different value or flags \(1\): "counter"/);
});

it('compares both ways at the end of --follow', async () => {
  for (const key of ['a', 'b']) consul.setKey(key, '1');
  const stop = await test.follow();
  await test.cluster.put('kv/b', '2');
  consul.setKey('b', undefined);
  consul.setKey('c', '1');
  await until('the change is copied', async () => (await test.keys()).includes('c'));
  await expectFailure(stop(), /therefore kept \(1\): "b"/);
});

it('keeps 64-bit flags from indented JSON, and unusual names', async () => {
  const large = 'x'.repeat(512 * 1024);
  consul.setKey('flags', { value: '"Flags": 1,', flags: 2n ** 64n - 1n });
  for (const key of ['a//b', 'a/../c', 'folder/', '__proto__', '%2F ?#']) consul.setKey(key, '');
  consul.setKey('big//../value', { value: large, flags: 2n ** 53n + 1n });
  expect(await test.run()).toEqual({ code: 0, text: expect.stringContaining('7 keys are equal') });
  expect((await test.cluster.get('kv/flags')).text).toContain('"Flags":18446744073709551615,');
  expect(await valueOfKey('flags')).toBe('"Flags": 1,');
  expect(await test.keys()).toContain('big//../value');
});

it('copies the other keys, lists those that the cluster cannot store, and fails', async () => {
  consul.setKey('/slash', '1');
  consul.setKey('huge', 'x'.repeat(512 * 1024 + 1));
  consul.setKey('small', '1');
  await expectFailure(test.run(), /begin with "\/".*"\/slash"\n.*exceeds the limit.*"huge"/);
  expect(await test.keys()).toEqual(['small']);
});

it('lists the features that it cannot import', async () => {
  consul.setKey('lock', { value: 'me', session: 'session-1' });
  consul.setNode('n1', {
    Address: '10.0.0.1',
    services: {
      web: { Service: 'web', checks: [{ CheckID: 'ping', Status: 'passing', Type: 'http' }] },
      sidecar: { Service: 'web-proxy', Kind: 'connect-proxy' },
    },
  });
  Object.assign(consul.others, {
    'catalog/datacenters': ['dc1', 'dc2'],
    'session/list': [{ ID: 'session-1' }],
    query: [{ ID: 'q', Name: 'nearest' }],
    'acl/tokens': [{ AccessorID: 'accessor-1', SecretID: 'marked secret' }],
    'acl/policies': 403,
    'config/service-defaults': [{ Name: 'web' }],
    peerings: 500,
  });
  const { code, text } = await test.run('--json');
  const names = JSON.parse(text).notImported.flatMap((finding: { names: string[] }) => finding.names);
  expect(names.sort()).toEqual(
    [
      'ACL policies',
      'accessor-1',
      'dc2',
      'lock',
      'n1/ping',
      'n1/sidecar',
      'n1/web',
      'nearest',
      'session-1',
      'web',
    ].sort(),
  );
  expect(text).not.toContain('marked secret');
  expect(await test.instances('web-proxy')).toEqual([]);
  expect(code).toBe(0);
});

it('warns and continues if the state file cannot be written', async () => {
  consul.setKey('a', '1');
  const state = path.join(test.directory, 'missing/state.json');
  const result = await test.command(['--from-consul', consul.address, '--state', state]);
  expect(result).toEqual(equal);
  expect(result.text).toContain('cannot write');
});
