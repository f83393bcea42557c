import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { need } from '../../../src/core/model/grant.js';
import { Op } from '../../../src/foreign/zookeeper/records.js';
import { del, put } from '../../core/machine/builders.js';
import { AuditFixture } from '../../server/audit/fixture.js';
import { until } from '../../support/until.js';
import { type Call, Mode } from './calls.js';
import { type Client, sendFourLetterWord } from './client.js';
import { startMember } from './fixture.js';

async function withUsers(...given: Parameters<typeof startMember>) {
  const member = await startMember(...given);
  member.users.enable();
  for (const name of ['/app', '/app/a', '/other']) member.replica.apply(put(name, 'v'));
  const showing = async (secret: string) => {
    const client = await member.open();
    await client.must('auth', '', { scheme: 'token', data: secret });
    return client;
  };
  return { ...member, showing, having: (...grants: string[]) => showing(member.users.with(...grants).secret) };
}

const path = '/app/a';
const reads = ['exists', 'getData', 'getAcl', 'getChildren', 'getChildren2', 'addWatch', 'check'] as const;
const rows: readonly (readonly [Call, string])[] = [
  ...reads.map((op) => [{ op, path }, `read ${path}`] as const),
  ...(['setData', 'setAcl', 'delete'] as const).map((op) => [{ op, path }, `write ${path}`] as const),
  [{ op: 'getAllChildrenNumber', path }, 'read /app/a/*'],
  [{ op: 'multiRead', parts: [{ op: 'getData', path }] }, `read ${path}`],
  [{ op: 'multi', parts: [{ op: 'delete', path }] }, `write ${path}`],
  [{ op: 'create', path: '/app/b' }, 'write /app/b'],
  [{ op: 'create2', path: '/app/n', mode: Mode.sequential }, 'write /app/n*'],
  [{ op: 'createContainer', path: '/app/b', mode: Mode.container }, 'write /app/b'],
  [{ op: 'createTtl', path: '/app/b', mode: Mode.ttl, ttlMs: 1 }, 'write /app/b'],
];

test('every operation on a node has a row in the permission table', () => {
  const others = Object.keys(Op).filter((op) => !rows.some(([call]) => call.op === op));
  expect(others.sort().join(' ')).toBe(
    'auth checkWatches closeSession error getEphemerals getRequestLimit ping reconfig removeWatches restore sasl setWatches setWatches2 sync whoAmI',
  );
});

test.each(rows)('%j needs key %s', async (call, grant) => {
  const { open, having, replica } = await withUsers();
  const codeFor = async (opening: Promise<Client>) => {
    const { code, parts } = await (await opening).send(call);
    return parts?.[0]?.code ?? code;
  };
  expect(await codeFor(open())).toBe('noAuth');
  expect(replica.submitted, 'what a stranger gets into the log').toEqual([]);
  const otherVerb = grant.startsWith('read') ? 'write' : 'read';
  expect(await codeFor(having(`key ${otherVerb} *`, 'key readwrite /app/ab'))).toBe('noAuth');
  expect(await codeFor(having(`key ${grant}`))).toBe('ok');
});

test('child lists and events include only nodes that are currently readable', async () => {
  const { showing, users, replica, address } = await withUsers();
  const { name, secret } = users.with('key readwrite /app/*');
  const client = await showing(secret);
  expect((await client.must('getChildren')).names).toEqual(['app', 'zookeeper']);
  expect(await client.code('getData', '/app')).toBe('noAuth');
  await client.send({ op: 'setWatches2', lists: [['/other'], [], [], [], ['/']] });
  for (const key of ['/other', path]) replica.apply(put(key, 'w'));
  users.revoke(name, 'key readwrite /app/*');
  replica.apply(put(path, 'x'));
  expect(await client.takeEvents()).toEqual([`changed ${path}`]);
  users.change({ action: 'deleteUser', user: name });
  await client.closed;
  expect(await sendFourLetterWord(address, 'stat')).toContain('authentication is enabled');
});

test('watches restored before the login get their missed events after it', async () => {
  const { showing, users, replica, address } = await withUsers();
  const { secret } = users.with('key read /app/*');
  const before = await showing(secret);
  await before.must('ping');
  for (const key of [path, '/other']) replica.apply(del(key));
  const after = await before.moveTo(address);
  await after.send({ op: 'setWatches', since: before.zxid, lists: [[path, '/other'], ['/app/b', '/app/c'], []] });
  replica.apply(put('/app/b', ''));
  await after.must('ping');
  expect(after.events).toEqual([]);
  await after.must('auth', '', { scheme: 'token', data: secret });
  replica.apply(put('/app/c', ''));
  expect(await after.takeEvents()).toEqual([`deleted ${path}`, 'created /app/b', 'created /app/c']);
});

test('a multiRead authorizes each child once, however often it names the parent', async () => {
  const client = await (await withUsers()).having('key read /app/*');
  const needs = vi.spyOn(need, 'keys');
  onTestFinished(() => needs.mockRestore());
  const { parts } = await client.send({ op: 'multiRead', parts: Array(50).fill({ op: 'getChildren' }) });
  expect(parts?.map(({ names }) => names)).toEqual(Array(50).fill(['app', 'zookeeper']));
  expect(needs.mock.calls.filter(([, path]) => path === '/app')).toHaveLength(1);
});

test('a write is not applied if its grant is revoked in flight', async () => {
  const { showing, users, replica } = await withUsers();
  const { name, secret } = users.with('key write *');
  const client = await showing(secret);
  await client.must('ping');
  replica.quorum = false;
  const deleted = client.request('delete', path);
  await until('it waits', () => replica.submitted.some(({ kind }) => kind === 'znodeWrite'));
  users.revoke(name, 'key write *');
  replica.quorum = true;
  await expect(deleted).rejects.toThrow();
  expect(replica.machine.status().keys).toBe(3);
});

test("a digest logs a user in and stays out of the log, and the user's writes are audited", async () => {
  const audited = new AuditFixture();
  const { open, having, showing, users, api, replica } = await withUsers({ audit: audited.audit }, audited.replica);
  const { name } = users.with('key readwrite *');
  const passwordHash = await api.server.calls.authenticator.hashNewPassword('right');
  users.change({ action: 'setPassword', user: name, passwordHash });
  const client = await open();
  await client.must('auth', '', { data: `${name}:wrong` });
  expect(await client.code('getData', path)).toBe('noAuth');
  await client.must('auth', '', { data: `${name}:right` });
  const acl = [{ permissions: 31, scheme: 'auth', id: '' }];
  const { path: own } = await client.must('create', '/app/n', { mode: Mode.sequential, acl });
  expect((await client.must('getAcl', own)).acl).toEqual([{ permissions: 31, scheme: 'user', id: name }]);
  expect(JSON.stringify(replica.submitted)).not.toContain('digest');
  expect(await (await having('key readwrite *')).code('setData', own)).toBe('noAuth');
  expect(await (await showing(users.session('root'))).code('getData', own)).toBe('ok');
  expect(await client.code('auth', '', { scheme: 'token', data: 'none' })).toBe('authFailed');
  await audited.audit.stop();
  const lines = audited.files.map((file) => readFileSync(file, 'utf8')).join('');
  expect(lines).toMatch(
    new RegExp(`"user":"${name}".*"protocol":"zookeeper".*"key put","name":"${own}","outcome":"ok"`),
  );
  expect(lines).toContain(`"name":"${own}","outcome":"PERMISSION_DENIED"`);
});
