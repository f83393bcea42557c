/** Join files on a cluster with authentication enabled. */
import { copyFile, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { CertificateFolder } from '../../src/cli/pki/folder.js';
import { connect, type QuorateClient } from '../../src/client/index.js';
import { joinFileText, readJoinFile } from '../../src/member/settings/join-file.js';
import { signJoinTicket } from '../../src/net/tls/join-ticket.js';
import { TestCluster } from '../support/cluster.js';
import { quorate, type RunningCommand, start } from '../support/command.js';
import { fatalMessage } from '../support/member-run.js';
import { freePorts } from '../support/ports.js';
import { until } from '../support/until.js';

const password = 'a long password';
const login = ['--cacert', 'certs/ca.crt', '--user', 'root', '--password-file', 'password'];
const running = new Set<RunningCommand>();
let cluster: TestCluster;
let root: QuorateClient;

const file = (name: string) => path.join(cluster.directory, name);
const asRoot = async (...line: string[]) => {
  const { code, output, errors } = await quorate(cluster, ...line, ...login);
  expect(code, errors).toBe(0);
  return output;
};

beforeAll(async () => {
  cluster = await TestCluster.start({ members: 1, tls: true, timers: 'patient' });
  await writeFile(file('password'), password, { mode: 0o600 });
  const enable = ['auth', 'enable', '--yes', '--new-password-file', 'password', '--cacert', 'certs/ca.crt'];
  expect(await quorate(cluster, ...enable)).toMatchObject({ code: 0 });
  root = connect({ endpoints: cluster.endpoints, tls: cluster.tls, user: 'root', password });
});
afterAll(async () => {
  for (const each of running) each.signal('SIGKILL');
  await Promise.all([...running].map((each) => each.ended()));
  await root?.close();
  await cluster.stop();
});

const ports = new Map<string, number[]>();

async function invite(name: string, ...more: string[]) {
  const [client, peer] = ports.get(name) ?? (await freePorts(2));
  ports.set(name, [client ?? 0, peer ?? 0]);
  const flags = ['--client-port', `${client}`, '--peer-port', `${peer}`, '--members', cluster.endpoints.join()];
  expect(await quorate(cluster, 'invite', name, '127.0.0.1', ...flags, ...more)).toMatchObject({ code: 0 });
  return { name, clientAddress: `127.0.0.1:${client}`, peerAddress: `127.0.0.1:${peer}` };
}

/** Starts a member with an empty data directory. */
async function launch(joinFile: string, ...more: string[]): Promise<RunningCommand> {
  await rm(file(`data/${readJoinFile(file(joinFile)).name}`), { recursive: true, force: true });
  const member = start(cluster, 'member', '--join-file', joinFile, ...more);
  running.add(member);
  return member;
}

async function join(joinFile: string, ...more: string[]): Promise<RunningCommand> {
  const member = await launch(joinFile, ...more);
  await until('it has started or failed', () => /member is up|cannot join/.test(member.output + member.errors));
  expect(member.output + member.errors).toContain('member is up');
  return member;
}

async function rejection(joinFile: string): Promise<string> {
  const { code, output, errors } = await (await launch(joinFile)).ended();
  return fatalMessage({ exitCode: code, output: output + errors }, ExitCode.SETTINGS);
}

async function remove(name: string, member: RunningCommand): Promise<void> {
  await root.cluster.removeMember(name);
  member.signal('SIGKILL');
  await member.ended();
}

const listed = async (name: string) => (await root.cluster.members()).members.filter((each) => each.name === name);

test('a join file admits its member until that is removed, and a new file admits it again', async () => {
  await invite('r1', '--stay-learner');
  await copyFile(file('r1.join'), file('unused.join'));
  await invite('r1', '--stay-learner');
  const member = await join('r1.join');
  expect(await listed('r1')).toMatchObject([{ learner: true }]);
  expect(await asRoot('audit', '--what', 'r1')).toMatch(/join-file:\w{8} .*member add r1/);
  await remove('r1', member);
  for (const old of ['r1.join', 'unused.join']) expect(await rejection(old)).toMatch(/r1 was removed .*quorate invite/);
  expect(await listed('r1')).toEqual([]);
  await invite('r1', '--stay-learner');
  await remove('r1', await join('r1.join'));
});

test('its ticket allows nothing else', async () => {
  const own = await invite('r2', '--stay-learner');
  const { ticket, cert, key, ca } = readJoinFile(file('r2.join'));
  const holder = connect({ endpoints: cluster.endpoints, tls: { cert, key, ca }, token: ticket });
  onTestFinished(() => holder.close());
  const stayLearner = { stayLearner: true };
  for (const [request, reason] of [
    [() => holder.cluster.addMember({ ...own, name: 'r3' }, stayLearner), 'PERMISSION_DENIED'],
    [() => holder.cluster.addMember({ ...own, clientAddress: '127.0.0.1:1' }, stayLearner), 'PERMISSION_DENIED'],
    [() => holder.cluster.addMember({ ...own, peerAddress: '127.0.0.1:1' }, stayLearner), 'PERMISSION_DENIED'],
    [() => holder.cluster.addMember(own), 'PERMISSION_DENIED'],
    [() => holder.cluster.replaceMember('n1', own), 'INVALID_TOKEN'],
    [() => holder.cluster.removeMember('n1'), 'INVALID_TOKEN'],
    [() => holder.cluster.promoteMember('r2'), 'INVALID_TOKEN'],
    [() => holder.cluster.status(), 'INVALID_TOKEN'],
    [() => holder.config.get('prod/a'), 'INVALID_TOKEN'],
    [() => holder.config.put('prod/a', '1'), 'INVALID_TOKEN'],
  ] as const)
    await expect(request(), String(request)).rejects.toMatchObject({ reason });
  expect((await root.cluster.members()).members).toHaveLength(1);
});

test('after a day it is rejected, and a join token still admits the member', async () => {
  const own = await invite('r4', '--stay-learner');
  const claims = { cluster: 'test', ...own, stayLearner: true, issuedAtMs: Date.now() - 86_460_000 };
  const ticket = signJoinTicket(claims, new CertificateFolder(file('certs')).authority);
  await writeFile(file('r4.join'), joinFileText({ ...readJoinFile(file('r4.join')), ticket }));
  expect(await rejection('r4.join')).toMatch(/admits its member for a day.*quorate invite/);
  await asRoot('token', 'create', 'join', '--grant', 'members', '--out', 'join.token');
  await remove('r4', await join('r4.join', '--token-file', 'join.token'));
});

test('a file without a ticket, as 0.11.0 writes it, asks for a join token', async () => {
  await invite('r5');
  await writeFile(file('r5.join'), (await readFile(file('r5.join'), 'utf8')).replace(/^ticket: .*\n/m, ''));
  expect(await rejection('r5.join')).toContain('--grant members');
});

test('the file of a removed name admits it when "cluster replace" expects it', async () => {
  const own = await invite('n2');
  await root.cluster.addMember(own, { stayLearner: true });
  await root.cluster.removeMember('n2');
  expect(await rejection('n2.join')).toContain('n2 was removed');
  await root.cluster.replaceMember('n1', own);
  await join('n2.join');
  const successor = connect({ endpoints: own.clientAddress, tls: cluster.tls, user: 'root', password });
  onTestFinished(() => successor.close());
  await expect
    .poll(async () => (await successor.cluster.members()).members, { timeout: 60_000 })
    .toMatchObject([{ name: 'n2', learner: false }]);
});
