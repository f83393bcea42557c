/** Imports between two in-process members. `npm run verify -- zookeeper` imports from a real ZooKeeper. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test, vi } from 'vitest';
import { keyOfText } from '../../../src/base/ids.js';
import { run } from '../../../src/cli/program.js';
import { TreeCopy } from '../../../src/programs/import/zookeeper/tree-copy.js';
import { ZooKeeperServer } from '../../../src/programs/import/zookeeper/zookeeper-server.js';
import { CommandExit } from '../../../src/terminal/exit-codes.js';
import { FakeTerminal } from '../../cli/fake-terminal.js';
import { put } from '../../core/machine/builders.js';
import { Mode } from '../../protocols/zookeeper/calls.js';
import { type Client, skipToEpoch } from '../../protocols/zookeeper/client.js';
import { startMember } from '../../protocols/zookeeper/fixture.js';
import { saslPassword, startSaslMember } from '../../protocols/zookeeper/sasl-fixture.js';

async function setUp(starting = startMember()) {
  const [source, target] = [await starting, await startMember()];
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

function fileWith(text: string): string {
  const directory = mkdtempSync(`${tmpdir()}/quorate-import-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(`${directory}/auth`, text, { mode: 0o600 });
  return `${directory}/auth`;
}

async function czxidsOf(client: Client, paths: readonly string[]): Promise<number[]> {
  return Promise.all(paths.map(async (path) => (await client.must('exists', path)).stat?.czxid ?? 0));
}

async function seenBy(client: Client, path: string) {
  const { data, stat } = await client.must('getData', path);
  // A parent's pzxid is that of the import's write of its last child.
  return { data, ...stat, pzxid: stat?.children ? 0 : stat?.pzxid, acl: (await client.must('getAcl', path)).acl };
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

  const options = ['--zookeeper-auth-file', fileWith('ann:secret\r\n')];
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
  expect([...target.replica.machine.znodes.records.paths()].sort()).toEqual(['/', '/app', keyOfText('/app/é')]);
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
  const options = ['--zookeeper-auth-file', fileWith('ann:secret')];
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

test("nodes keep their zxids, and later zxids are above the source's, also after a second run", async () => {
  const { there, here, target, importing } = await setUp();
  await skipToEpoch(there, 7);
  const paths = ['/app/z', '/app/a', '/app/m'];
  for (const path of paths) await there.must('create', path);
  await there.must('setData', '/app/z');
  expect(JSON.parse((await importing(['--json'])).said)).toMatchObject({ same: true, zxidsAhead: true });
  for (const path of paths) expect(await here.must('exists', path)).toEqual(await there.must('exists', path));
  const lock = await here.must('create2', '/app/lock-', { mode: Mode.ephemeralSequential });
  expect(lock).toMatchObject({ path: '/app/lock-0000000004' });
  expect(lock.stat?.czxid).toBeGreaterThan(8 * 2 ** 32);

  // A client that moves over has a session that the cluster does not know, and then keeps its last zxid.
  expect((await target.open(there.terms, there.zxid)).terms.timeoutMs).toBe(0);
  const moved = await target.open({}, there.zxid);
  await moved.must('ping');

  await there.must('setData', '/app/a', { data: 'new' });
  await there.must('delete', '/app/z');
  await there.must('create', '/app/z');
  expect((await importing()).code).toBe(0);
  expect(await czxidsOf(here, paths)).toEqual(await czxidsOf(there, paths));
  await moved.send({ op: 'setWatches', since: moved.zxid, lists: [['/app/a', '/app/m'], [], []] });
  expect(moved.events).toEqual(['changed /app/a']);

  await skipToEpoch(there, 9);
  expect((await importing()).code).toBe(0);
  expect((await here.must('setData', '/app/m')).stat?.mzxid).toBeGreaterThan(10 * 2 ** 32);
});

test('an election in ZooKeeper during the import fails it, and a second run gets ahead', async () => {
  const { there, here, importing } = await setUp();
  const { check } = TreeCopy.prototype;
  const spy = vi.spyOn(TreeCopy.prototype, 'check');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementationOnce(async function (this: TreeCopy) {
    await skipToEpoch(there, 7);
    return check.call(this);
  });
  expect(await importing(['--prefix', '/app'])).toEqual({ code: 1, said: expect.stringContaining('fencing tokens') });
  expect((await importing(['--prefix', '/app'])).code).toBe(0);
  expect((await here.must('setData', '/app')).stat?.mzxid).toBeGreaterThan(8 * 2 ** 32);
});

test('zxids that are too high change nothing, and --new-zxids keeps only the order of siblings', async () => {
  const { there, here, target, importing } = await setUp();
  expect(await skipToEpoch(there, 1_793)).toBe('rejected');
  await skipToEpoch(there, 1_792);
  const paths = ['/app/z', '/app/a', '/app/m'];
  for (const path of paths) await there.must('create', path);
  const { children } = ZooKeeperServer.prototype;
  const spy = vi.spyOn(ZooKeeperServer.prototype, 'children');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(async function (this: ZooKeeperServer, path) {
    return (await children.call(this, path)).sort();
  });
  expect(await importing()).toEqual({ code: 1, said: expect.stringContaining('--new-zxids') });
  expect(target.replica.machine.revision).toBe(1);
  expect(await importing(['--new-zxids'])).toEqual({ code: 0, said: expect.not.stringContaining('warning') });
  expect(await czxidsOf(here, paths)).toEqual([5, 6, 7]);
});

test('logs in with SASL, and names the SASL users that the ACLs need', async () => {
  const member = await startSaslMember({ isAuthEnabled: false });
  const { importing } = await setUp(Promise.resolve(member));
  const { client } = await member.logIn();
  await client.must('setAcl', '/app', { acl: [{ permissions: 31, scheme: 'auth', id: '' }] });
  const withPassword = (password: string) =>
    importing(['--zookeeper-sasl-file', fileWith(`${member.name}:${password}`)]);
  expect(await withPassword('wrong')).toEqual({
    code: CommandExit.DENIED,
    said: expect.stringContaining('rejected the SASL login'),
  });
  expect(await withPassword(saslPassword)).toEqual({
    code: 0,
    said: expect.stringContaining(`"quorate user sasl-password"\n  ${member.name}`),
  });
});

test('import and doctor warn that ACLs can be bypassed, until authentication is enabled', async () => {
  const { there, target, importing } = await setUp();
  const doctor = async (environment = {}) => {
    const terminal = new FakeTerminal();
    Object.assign(terminal.environment, environment);
    await run(['doctor', '--endpoints', target.address], terminal);
    return terminal.output;
  };
  Object.assign(target.replica, { members: [{ ...target.replica.members[0], clientAddress: target.address }] });
  const warning = '1 znode has an ACL that anyone can bypass through the etcd API';
  expect((await importing()).said + (await doctor())).not.toContain('bypass');
  await there.must('auth', '', { data: 'ann:secret' });
  await there.must('setAcl', '/other', { acl: [{ permissions: 31, scheme: 'auth', id: '' }] });
  const options = ['--zookeeper-auth-file', fileWith('ann:secret')];
  expect(await importing(options)).toEqual({ code: 0, said: expect.stringContaining(warning) });
  expect(await doctor()).toContain(warning);

  const asRoot = { QUORATE_TOKEN: target.users.enable().session('root') };
  expect(await importing(options, asRoot)).toEqual({ code: 0, said: expect.not.stringContaining('bypass') });
  expect(await doctor(asRoot)).toMatch(/^(?!.*bypass).*responding/s);
});
