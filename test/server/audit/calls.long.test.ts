/** The audit records that requests produce, and how the client and the CLI read them. */

import { existsSync, rmSync } from 'node:fs';
import { Metadata } from '@grpc/grpc-js';
import { expect, it, onTestFinished, vi } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import { connectWith } from '../../../src/client/client.js';
import type { AuditSettings } from '../../../src/server/audit/audit.js';
import { watchService } from '../../../src/wire/proto/gen/etcd.js';
import { registryService } from '../../../src/wire/proto/gen/quorate.js';
import { runCli } from '../../cli/run-cli.js';
import { authority, clientTexts, credentialsOf, memberTexts } from '../../support/certificates.js';
import { freePorts } from '../../support/ports.js';
import { until } from '../../support/until.js';
import { collect, startApi } from '../api-client.js';
import { AuditFixture } from './fixture.js';

async function start(settings?: Partial<AuditSettings>) {
  const member = new AuditFixture(settings);
  const { replica, users } = member;
  const api = await startApi(silentLog, { audit: member.audit }, replica);
  onTestFinished(() => api.stop());
  const address = `127.0.0.1:${api.server.port}`;
  const as = (token?: string) => {
    const who = token === undefined ? { anonymous: true } : { token };
    const client = connectWith({ endpoints: [address], ...who }, { membersMs: Number.POSITIVE_INFINITY });
    onTestFinished(() => client.close());
    return client;
  };
  const http = async (path: string, secret: string, init: RequestInit = {}) =>
    (
      await fetch(`http://${address}${path}`, { headers: secret ? { authorization: `Bearer ${secret}` } : {}, ...init })
    ).text();
  const etcd = (path: string, secret: string, body: object, signal: AbortSignal | null = null) =>
    http(`/v3/${path}`, secret, { method: 'POST', body: JSON.stringify(body), signal });
  return { member, replica, users, api, address, as, http, etcd };
}

const put = (key: string) => ({ key: btoa(key), value: btoa('SECRET') });
const rejected = (call: Promise<unknown>) => expect(call).rejects.toThrow();

it("names a release's documents and the reason for a move", async () => {
  const { member, replica, users, as } = await start();
  Object.assign(replica, { members: replica.members.slice(0, 1) });
  const { config } = as(users.enable().with('config write prod/*', 'config read prod/*').secret);
  const release = await config.release('prod/web/limit', '1', { manual: true });
  await config.releases.move(release, 'BACK', { comment: 'too slow' });
  expect(await member.entries()).toContainEqual(
    expect.objectContaining({
      action: 'config back',
      name: 'prod/',
      detail: `release ${release.id} of prod/web/limit: too slow`,
    }),
  );
});

it.each(['auto', 'off'] as const)('writes nothing without authentication or when disabled: %s', async (mode) => {
  const { member, replica, as } = await start({ mode });
  await as().config.put('prod/a', '1');
  if (mode === 'off') await as().auth.enable('root', 'SECRET');
  await member.audit.stop();
  expect(existsSync(member.directory)).toBe(false);
  expect(replica.submitted.map(({ kind }) => kind)).not.toContain('auditHeads');
});

it('records user management from enable to disable, without secrets', async () => {
  const { member, as, http } = await start();
  await as().auth.enable('root', 'SECRET');
  await rejected(as().auth.login('SECRET', 'root'));
  await http('/metrics', '', { headers: { authorization: `Basic ${btoa('root:SECRET2')}` } });
  const { session } = await as().auth.login('root', 'SECRET');
  const { auth } = as(session);
  await auth.addRole('web', 'config write prod/web/*');
  await auth.addUser('ann', { password: 'SECRET', roles: ['web'] });
  const { secret } = await auth.createToken('ci', { user: 'ann', grants: ['config write prod/web/a'] });
  const { revision } = await as(secret).config.put('prod/web/a', 'SECRET');
  await auth.setPassword('SECRET3');
  await as((await as().auth.login('root', 'SECRET3')).session).auth.disable();
  await as().config.put('prod/later', '1');
  expect(await member.summaries()).toEqual([
    'anonymous: auth enable root ok',
    'invalid: login LOGIN_FAILED',
    'root: login LOGIN_FAILED',
    'root: login ok',
    'root: role add web ok',
    'root: role grant web config write prod/web/* ok',
    'root: user add ann ok',
    'root: user grant ann web ok',
    'root: token add ann/ci ok',
    'root: token grant ann/ci config write prod/web/a ok',
    'ann: config put prod/web/a ok',
    'root: user password root ok',
    'root: login ok',
    'root: auth disable ok',
  ]);
  expect(await member.entries({ who: 'ann' })).toMatchObject([
    {
      member: 'n1',
      via: 'token',
      token: 'ci',
      from: '127.0.0.1',
      protocol: 'quorate',
      call: '/quorate.v1.ConfigService/Put',
      revision,
    },
  ]);
  expect(await member.entries({ logins: false })).toHaveLength(12);
  expect(member.text.replace(/^\{"seal".*/gm, '')).not.toMatch(/SECRET|[\w+-]{32}/);
});

it('records a denial once, counts repeats, and records nothing if catching up brings the permission', async () => {
  const { member, users, replica, etcd } = await start();
  const { name, secret } = users.enable().with();
  for (let count = 0; count < 4; count++) await etcd('kv/put', '', put('a"\n\\\xff'));
  await etcd('kv/range', secret, { key: btoa('b') });
  const barriers = vi.spyOn(replica, 'readBarrier').mockImplementationOnce((_deadline, done) => {
    users.grant(name, 'key write c');
    done(undefined);
    return { cancel() {} };
  });
  await etcd('kv/put', secret, put('c'));
  expect(barriers).toHaveBeenCalled();
  expect(await member.summaries()).toEqual([
    'anonymous: key put a"%0A\\%FF LOGIN_REQUIRED',
    'user1: key read b PERMISSION_DENIED',
    'user1: key put c ok',
    'anonymous: key put a"%0A\\%FF LOGIN_REQUIRED x3',
  ]);
});

it('records a write whose client disconnects, and a write that is denied when applied', async () => {
  const { member, users, replica, etcd } = await start();
  const { name, secret } = users.enable().with('key write *');
  replica.quorum = false;
  const caller = new AbortController();
  const calls = [rejected(etcd('kv/put', secret, put('gone'), caller.signal)), etcd('kv/put', secret, put('late'))];
  await until('both are proposed', () => replica.waiting === 2);
  caller.abort();
  await until('it is reported', async () => (await member.summaries()).length > 0);
  users.revoke(name, 'key write *');
  replica.quorum = true;
  await Promise.all(calls);
  expect(await member.summaries()).toEqual(['user1: key put gone unknown', 'user1: key put late PERMISSION_DENIED']);
});

it('records the branch that a txn took, and each bulk operation with its revision', async () => {
  const { member, users, replica, etcd, as } = await start();
  const { secret } = users.enable().with('key readwrite k*');
  const nested = { request_txn: { success: [{ request_delete_range: { key: btoa('kx'), range_end: btoa('ky') } }] } };
  const success = [{ request_range: { key: btoa('k') } }, { request_put: put('k1') }, nested];
  await etcd('kv/txn', secret, { success, failure: [{ request_put: put('k2') }] });
  const at = replica.machine.revision;
  const bulk = as(secret).bulk();
  for (const key of ['k3', 'other', 'k4']) void bulk.put(key, 'SECRET');
  await bulk.flush().catch(() => {});
  expect((await member.entries()).map(({ name, outcome, revision }) => `${name} ${revision || outcome}`)).toEqual([
    `k1 ${at}`,
    `kx* ${at}`,
    `k3 ${at + 1}`,
    'other PERMISSION_DENIED',
    `k4 ${at + 2}`,
  ]);
});

it('records keep-alives only when they are denied', async () => {
  const { member, users, api, etcd } = await start();
  const [owner, other] = [users.enable().with('key write a'), users.with('key write b')];
  await etcd('lease/grant', owner.secret, { ID: 10, TTL: 60 });
  await etcd('kv/put', owner.secret, { ...put('a'), lease: 10 });
  for (const { secret } of [owner, other]) {
    const stream = api.client.bidi(registryService.keepAlive, Metadata.fromHttp2Headers({ token: secret }));
    stream.end({ lease: 'a' });
    await collect(stream);
  }
  expect(await member.summaries()).toEqual([
    'user1: lease grant a ok',
    'user1: key put a ok',
    'user2: lease renew a PERMISSION_DENIED',
  ]);
});

it('records membership changes, leadership transfers, upgrades, backups and Consul writes', async () => {
  const { member, users, as, etcd, http } = await start();
  const root = users.enable().session('root');
  await etcd('cluster/member/remove', root, { ID: 3 });
  await as(root).cluster.transferLeadership();
  await as(root).cluster.upgrade();
  await etcd('maintenance/snapshot', root, {});
  await http('/v1/agent/service/register', root, { method: 'PUT', body: '{"Name":"web","Port":80}' });
  for (const method of ['PUT', 'DELETE']) await http('/v1/kv/a', root, { method });
  expect(await member.summaries()).toEqual([
    'root: member remove n3 ok',
    'root: leader transfer n2 ok',
    expect.stringMatching(/^root: cluster upgrade to level \d+ ok$/),
    'root: snapshot ok',
    'root: service register default/web ok',
    'root: key put a ok',
    'root: key delete a ok',
  ]);
});

it.each([false, true])('records reads, including misses, only if enabled: %s', async (reads) => {
  const { member, users, as } = await start({ reads });
  const { config } = as(users.enable().session('root'));
  await config.put('prod/a', '1');
  await config.get('prod/a');
  await config.get('prod/b').catch(() => {});
  const read = reads ? ['root: config read prod/a ok', 'root: config read prod/b CONFIG_NOT_FOUND'] : [];
  expect(await member.summaries()).toEqual(['root: config put prod/a ok', ...read]);
});

it('the CLI merges records by time, reports unreachable members and fails on a finding', async () => {
  const [one, two] = [await start(), await start()];
  const addresses = [one.address, two.address, `127.0.0.1:${(await freePorts(1))[0]}`];
  const members = one.replica.members.map((each, at) => ({ ...each, clientAddress: addresses[at] }));
  Object.assign(one.replica, { members });
  Object.assign(two.replica, { members, memberId: 2, memberName: 'n2' });
  const grants = ['audit', 'config write prod'];
  const [{ secret }, other] = [one.users.enable().with(...grants), one.users.with()];
  two.users.enable().with(...grants);
  two.users.with();
  for (const [at, { as }] of [one, two, one, two].entries()) {
    await as(secret).config.put(`prod/web/${at}`, '1');
    const now = Date.now();
    await until('the clock has moved', () => Date.now() > now);
  }
  const quorate = (line: string, token = secret) => runCli(line, { endpoints: one.address, token });
  const listed = await quorate('audit --who user1 --what prod/web/* --since 2d --limit 3 --json');
  expect(listed).toMatchObject({ code: 5, errors: expect.stringContaining('n3 did not respond') });
  expect(JSON.parse(listed.output)).toMatchObject({
    entries: [1, 2, 3].map((at) => ({ name: `prod/web/${at}` })),
    more: true,
    silent: [{ member: 'n3' }],
  });
  members.pop();
  for (const line of ['audit', 'audit verify']) expect((await quorate(line, other.secret)).code).toBe(6);
  expect((await quorate('audit --denied')).output).toMatch(/user2 \(password\).*PERMISSION_DENIED/);
  expect((await quorate('audit --since yesterday')).code).toBe(2);
  expect((await quorate('audit verify')).code).toBe(0);
  rmSync(two.member.directory, { recursive: true });
  expect(await quorate('audit verify')).toMatchObject({
    code: 1,
    output: expect.stringMatching(/n2: \S+jsonl, lines 1-\d+: the file was removed/),
  });
});

it('records a write that was in flight when authentication was enabled, but no earlier one', async () => {
  const { member, users, replica, etcd } = await start();
  const token = users.token(users.with('key write *').name, 'ci');
  await etcd('kv/put', token, put('before'));
  replica.quorum = false;
  const caller = new AbortController();
  const calls = [rejected(etcd('kv/put', token, put('gone'), caller.signal)), etcd('kv/put', token, put('after'))];
  await until('both are proposed', () => replica.waiting === 2);
  caller.abort();
  await until('one is left', () => replica.waiting === 1);
  users.enable();
  replica.quorum = true;
  await Promise.all(calls);
  expect(await member.summaries()).toEqual(['user1: key put after ok']);
});

it('records every etcd watch that is denied or loses its permission', async () => {
  const { member, users, api } = await start();
  const { name, secret } = users.enable().with('key read a');
  const stream = api.client.bidi(watchService.watch, Metadata.fromHttp2Headers({ token: secret }));
  void collect(stream);
  for (const key of ['b', 'a']) stream.write({ create_request: { key: Buffer.from(key) } });
  await until('one is watched', () => api.replica.hub.size === 1);
  users.revoke(name, 'key read a');
  expect(await member.summaries()).toEqual([
    'user1: key read b PERMISSION_DENIED',
    'user1: key read a PERMISSION_DENIED',
  ]);
});

it('identifies a caller by its certificate if the certificate names a user', async () => {
  const [member, ca] = [new AuditFixture(), await authority()];
  const credentials = credentialsOf(await memberTexts(ca, 'n1'));
  const tls = { credentials, minVersion: 'TLSv1.2', certificates: 'required', allowsPlaintext: () => false } as const;
  const api = await startApi(silentLog, { audit: member.audit, tls }, member.replica);
  onTestFinished(() => api.stop());
  for (const name of [member.users.enable().with('config write prod').name, 'stranger']) {
    const options = { endpoints: [`127.0.0.1:${api.server.port}`], tls: await clientTexts(ca, name) };
    const client = connectWith(options, { membersMs: Number.POSITIVE_INFINITY });
    await client.config.put('prod/a', '1').catch(() => {});
    await client.close();
  }
  expect(await member.entries({ what: 'prod/a' })).toMatchObject([
    { user: 'user1', via: 'certificate', outcome: 'ok' },
    { user: '', via: 'anonymous', outcome: 'LOGIN_REQUIRED' },
  ]);
});
