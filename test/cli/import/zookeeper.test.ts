/** Imports between two in-process members. `npm run verify -- zookeeper` imports from a real ZooKeeper. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test, vi } from 'vitest';
import { CommandExit } from '../../../src/cli/exit-codes.js';
import { ZooKeeperServer } from '../../../src/cli/import/zookeeper/zookeeper-server.js';
import { run } from '../../../src/cli/program.js';
import { put } from '../../core/machine/builders.js';
import { Mode } from '../../protocols/zookeeper/calls.js';
import type { Client } from '../../protocols/zookeeper/client.js';
import { startMember } from '../../protocols/zookeeper/fixture.js';
import { FakeTerminal } from '../fake-terminal.js';

async function setUp() {
  const [source, target] = [await startMember(), await startMember()];
  const [there, here] = [await source.open(), await target.open()];
  for (const path of ['/app', '/app/é', '/other']) await there.must('create', path, { data: null });
  const importing = async (options: readonly string[] = [], environment = {}) => {
    const terminal = new FakeTerminal();
    Object.assign(terminal.environment, environment);
    const line = ['import', '--from-zookeeper', source.address, '--endpoints', target.address, ...options];
    return { code: await run(line, terminal), said: terminal.output + terminal.errors.join('\n') };
  };
  return { source, target, there, here, importing };
}

async function seenBy(client: Client, path: string) {
  const { data, stat } = await client.must('getData', path);
  return { data, ...stat, czxid: 0, mzxid: 0, pzxid: 0, acl: (await client.must('getAcl', path)).acl };
}

test('nodes keep data, ACLs, versions, times and counters, and a second run changes no key', async () => {
  const { source, target, there, here, importing } = await setUp();
  for (const client of [there, here]) await client.must('auth', '', { data: 'ann:secret' });
  source.replica.advance(5);
  await there.must('setData', '/app/é', { data: 'v' });
  const acl = [
    { permissions: 31, scheme: 'auth', id: '' },
    { permissions: 1, scheme: 'world', id: 'anyone' },
  ];
  await there.must('setAcl', '/app', { acl });
  await there.must('create', '/other/n', { mode: Mode.ephemeralSequential });
  expect(await importing()).toEqual({
    code: CommandExit.DENIED,
    said: expect.stringContaining('--zookeeper-auth-file'),
  });

  const directory = mkdtempSync(`${tmpdir()}/quorate-import-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(`${directory}/auth`, 'ann:secret\r\n', { mode: 0o600 });
  const options = ['--zookeeper-auth-file', `${directory}/auth`];
  expect(await importing(options)).toEqual({
    code: 0,
    said: expect.stringContaining('4 nodes\nskipped: 1 ephemeral'),
  });
  for (const path of ['/', '/app', '/app/é']) expect(await seenBy(here, path)).toEqual(await seenBy(there, path));
  expect((await here.must('create', '/other/n', { mode: Mode.sequential })).path).toBe('/other/n0000000001');
  const { revision } = target.replica.machine;
  expect((await importing(options)).said).toContain('left alone: 1 node that');
  expect(target.replica.machine.revision).toBe(revision);
});

test('--prefix copies one subtree and its parents, for administrators only', async () => {
  const { target, importing } = await setUp();
  const users = target.users.enable();
  const by = async (token: string) => (await importing(['--prefix', '/app/é/'], { QUORATE_TOKEN: token })).code;
  expect(await by(users.with('key readwrite *').secret)).toBe(CommandExit.DENIED);
  expect(await by(users.session('root'))).toBe(0);
  expect(target.replica.machine.status().keys).toBe(2);
});

test('reports invalid options and nodes that cannot be imported', async () => {
  const { source, importing } = await setUp();
  expect((await importing(['--prefix', 'app'])).code).toBe(CommandExit.USAGE);
  expect((await importing(['--follow'])).code).toBe(CommandExit.USAGE);
  expect((await importing(['--prefix', '/none'])).code).toBe(CommandExit.NOT_FOUND);
  source.replica.apply(put('/large', 'x'.repeat(1 << 20)));
  expect(await importing()).toEqual({ code: 1, said: expect.stringContaining('exceed a limit: "/large"') });
});

test('a node that was deleted at the source between two runs is a difference, and is not deleted', async () => {
  const { there, here, importing } = await setUp();
  expect((await importing()).code).toBe(0);
  await there.must('delete', '/app/é');
  const second = await importing();
  expect(second).toEqual({ code: 1, said: expect.stringContaining('since an earlier import: "/app/é"') });
  expect(second.said).not.toContain('equal');
  expect(await importing(['--keep-extra'])).toEqual({ code: 0, said: expect.stringContaining('equal') });
  expect((await here.must('getData', '/app/é')).data).toBeNull();
});

test('a deleted node is noticed below a parent whose ACL hides its children in the cluster', async () => {
  const { there, importing } = await setUp();
  await there.must('auth', '', { data: 'ann:secret' });
  await there.must('setAcl', '/app', { acl: [{ permissions: 31, scheme: 'auth', id: '' }] });
  const directory = mkdtempSync(`${tmpdir()}/quorate-import-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(`${directory}/auth`, 'ann:secret', { mode: 0o600 });
  const options = ['--zookeeper-auth-file', `${directory}/auth`];
  expect((await importing(options)).code).toBe(0);
  await there.must('delete', '/app/é');
  expect(await importing(options)).toEqual({ code: 1, said: expect.stringContaining('1 node below "/app"') });
});

test('ephemeral nodes and keys of other protocols in the cluster are listed, and are no difference', async () => {
  const { target, here, importing } = await setUp();
  target.replica.apply(put('/registry/pod', '1'));
  await here.must('create', '/lock', { mode: Mode.ephemeral });
  const { code, said } = await importing(['--json']);
  expect([code, JSON.parse(said).names.others.sort()]).toEqual([0, ['"/lock"', '"/registry"']]);
});

test('a persistent node whose path is ephemeral in the cluster is a difference', async () => {
  const { here, importing } = await setUp();
  await here.must('create', '/other', { mode: Mode.ephemeral });
  expect(await importing()).toEqual({ code: 1, said: expect.stringContaining('different: 1 node\n  "/other"') });
});

test('children that the source does not list are a difference', async () => {
  const { importing } = await setUp();
  const { children } = ZooKeeperServer.prototype;
  const spy = vi.spyOn(ZooKeeperServer.prototype, 'children');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(async function (this: ZooKeeperServer, path) {
    return path === '/app' ? [] : children.call(this, path);
  });
  expect(await importing()).toEqual({ code: 1, said: expect.stringContaining('not list all children of "/app"') });
});

test('reports an exceeded quota and stops', async () => {
  const { target, importing } = await setUp();
  target.replica.quotaBytes = target.replica.space.usedBytes;
  expect(await importing()).toEqual({
    code: CommandExit.FAILED,
    said: expect.stringContaining("because of the cluster's quota (NO_SPACE) or a tenant quota"),
  });
});
