/** Tests against a passive fake peer. `npm run verify -- eureka` uses a real one. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { silentLog } from '../../../src/base/log.js';
import { parseSettings } from '../../../src/member/settings/settings.js';
import type { Task } from '../../../src/protocols/eureka/peers/batch.js';
import { AuditFixture } from '../../server/audit/fixture.js';
import { overrideLimit } from '../../support/override-limit.js';
import { until } from '../../support/until.js';
import { ref, startMember } from './member.js';
import { instance, type Rest } from './rest.js';

async function start(listed: readonly object[] = []) {
  overrideLimit('eurekaPeerTickMs', 5);
  overrideLimit('eurekaPeerRetryMs', 5);
  const peer = { status: 200, reads: 0, authorization: '', tasks: [] as string[] };
  const server = createServer(async (request, response) => {
    const body = await text(request).catch(() => '');
    peer.authorization = request.headers.authorization ?? '';
    if (peer.status !== 200) return void response.writeHead(peer.status).end();
    if (request.url === '/eureka/apps/') peer.reads++;
    if (body === '') return void response.end(JSON.stringify({ applications: { application: { instance: listed } } }));
    const tasks: Task[] = JSON.parse(body).replicationList;
    peer.tasks.push(...tasks.map(({ action, id }) => `${action} ${id}`));
    response.end(
      JSON.stringify({ responseList: tasks.map(({ action }) => ({ statusCode: action === 'Heartbeat' ? 404 : 200 })) }),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const lines: string[] = [];
  const note = (...said: unknown[]) => void lines.push(JSON.stringify(said));
  const logged = (what: string) => until(what, () => lines.find((line) => line.includes(what)));
  const audited = new AuditFixture({ mode: 'always' });
  const peers = [`http://ann:SECRET%40@127.0.0.1:${(server.address() as AddressInfo).port}/eureka`];
  const log = { ...silentLog, info: note, warn: note };
  const member = await startMember(
    { eureka: { namespace: 'default', peers }, log, audit: audited.audit },
    audited.replica,
  );
  await logged('replicating with');
  let fences = 0;
  /** Returns the tasks that the peer has received since the previous call. */
  const received = async () => {
    const id = `fence${++fences}`;
    await member.native('fence', id);
    await until('the peer has received everything', () => peer.tasks.includes(`Register ${id}`));
    return peer.tasks.splice(0).filter((task) => !task.includes('fence'));
  };
  return { ...member, peer, heard: received, logged, audited };
}

it('a peer gets the instances that a traffic split withholds from clients', async () => {
  const { native, registry, rest, heard } = await start();
  const split = (percent: number) =>
    registry.putService('default', 'db', { routing: { split: [{ version: 'v2', percent }] } });
  await split(0);
  for (const version of ['v1', 'v2']) await native('db', version, { version });
  expect(await heard()).toEqual(['Register v1', 'Register v2']);
  for (const percent of [5, 0]) {
    await split(percent);
    expect(await rest.listed()).toHaveLength(percent > 0 ? 3 : 2);
  }
  expect(await heard()).toEqual([]);
});

const task = (action: string, id: string, more: object = {}) => ({
  action,
  appName: 'WEB',
  id,
  lastDirtyTimestamp: 1_000,
  ...more,
});
const registration = (id: string, more?: object) => task('Register', id, { instanceInfo: instance('WEB', id, more) });
const overridden = { status: 'OUT_OF_SERVICE', overriddenStatus: 'OUT_OF_SERVICE' };

async function batch(rest: Rest, ...replicationList: unknown[]): Promise<number[]> {
  const { responseList } = JSON.parse(await rest.must('POST peerreplication/batch/', { replicationList }));
  return responseList.map(({ statusCode }: { statusCode: number }) => statusCode);
}

it('responds to each task of a batch, in order per instance', async () => {
  const { rest, native } = await startMember();
  await native('web', 'n');
  const beats = [999, 1_000, 1_001].map((lastDirtyTimestamp) => task('Heartbeat', 'a', { lastDirtyTimestamp }));
  expect(await batch(rest, task('Heartbeat', 'a'), registration('a'), ...beats)).toEqual([404, 200, 409, 200, 404]);
  expect(
    await batch(
      rest,
      null,
      task('Other', 'a'),
      registration('b', { port: 65_536 }),
      registration('c'),
      task('Cancel', 'c'),
    ),
  ).toEqual([400, 400, 400, 200, 200]);
  await batch(rest, registration('n', { status: 'DOWN' }), task('Cancel', 'n'));
  expect(await rest.listed()).toEqual(['WEB/a UP', 'WEB/n UP']);
  await expect(batch(rest, ...Array(limits.eurekaBatchTasks + 1).fill({}))).rejects.toThrow('at most 1000 tasks');
});

it('keeps added metadata when a peer repeats a registration', async () => {
  const { rest } = await startMember();
  await batch(rest, registration('a'));
  await rest.must('PUT apps/WEB/a/metadata?colour=red');
  await batch(rest, registration('a'));
  expect((await rest.instance('apps/WEB/a')).metadata).toEqual({ colour: 'red' });
});

it('requests a new registration if it missed the start or end of an override', async () => {
  const { rest } = await startMember();
  const beat = task('Heartbeat', 'a', overridden);
  expect(await batch(rest, registration('a'), beat, registration('a', overridden), beat)).toEqual([200, 404, 200, 200]);
  expect(await rest.instance('apps/WEB/a')).toMatchObject(overridden);
  expect(await batch(rest, task('Heartbeat', 'a'), registration('a'))).toEqual([404, 200]);
  expect(await rest.listed()).toEqual(['WEB/a UP']);
});

it("reads the peer's list once and cancels the peer's stale copies", async () => {
  const listed = [instance('WEB', 'a', overridden), instance('WEB', 'gone', { sid: 'quorate-77' }), { app: 'BAD' }];
  const { rest, peer, heard, logged, audited } = await start(listed);
  expect(await rest.listed()).toEqual(['WEB/a OUT_OF_SERVICE']);
  expect(await heard()).toEqual(['Cancel gone']);
  expect(peer).toMatchObject({ reads: 1, authorization: `Basic ${btoa('ann:SECRET@')}` });
  expect(await logged('skipping an invalid instance')).toContain('BAD');
  expect(await audited.summaries()).toContain('member: service register default/web a ok');
});

it("never forwards changes from a peer, or the local expiry of a peer's instance", async () => {
  const { rest, heard, replica } = await start();
  await rest.register('WEB', 'own');
  expect(await heard()).toEqual(['Register own']);
  await batch(rest, registration('a'), registration('b'));
  for (const [action, status] of [
    ['StatusUpdate', 'DOWN'],
    ['DeleteStatusOverride', 'UP'],
    ['Cancel', 'UP'],
  ] as const) {
    expect(await batch(rest, task(action, 'a', { status }), task(action, 'own', { status }))).toEqual([200, 200]);
    expect(await heard(), action).toEqual([]);
  }
  replica.advance(91_000);
  expect([await rest.listed('vips/web'), await heard()]).toEqual([[], []]);
});

it('does not forward an override that two members applied in the same millisecond', async () => {
  const { rest, heard, replica } = await start();
  await rest.register('WEB', 'own');
  await heard();
  await batch(rest, task('StatusUpdate', 'own', { status: 'DOWN' }));
  for (const command of replica.submitted.filter(({ kind }) => kind === 'setStatus')) replica.apply(command);
  expect(await heard()).toEqual([]);
});

it("forwards local changes to a peer's instances", async () => {
  const { rest, heard, registry } = await start([instance('WEB', 'a', overridden), instance('WEB', 'moves')]);
  await registry.setStatus(ref('web', 'a'), 'UP', { operator: 'ann' });
  expect(await heard()).toEqual(['DeleteStatusOverride a']);
  await rest.must('PUT apps/WEB/a/status?value=DOWN');
  expect(await heard()).toEqual(['StatusUpdate a']);
  await rest.must('DELETE apps/WEB/a');
  expect((await heard()).at(-1)).toBe('Cancel a');
  await rest.must('PUT apps/WEB/moves');
  expect(await heard()).toEqual(['Register moves']);
});

it('renews its instances on the peer and re-registers those that the peer has lost', async () => {
  const { rest, peer } = await start();
  await rest.register('WEB', 'a', { leaseInfo: { durationInSecs: 1 } });
  await until('it has registered again', () => peer.tasks.length >= 3);
  expect(peer.tasks.slice(0, 3)).toEqual(['Register a', 'Heartbeat a', 'Register a']);
});

it('sends the current state to a peer that was down, and logs no password', async () => {
  const { rest, peer, heard, logged } = await start([instance('WEB', 'cancelled')]);
  await rest.register('WEB', 'old');
  await heard();
  peer.status = 503;
  for (const status of ['STARTING', 'UP']) await rest.register('WEB', 'new', { status });
  await rest.must('DELETE apps/WEB/cancelled');
  const warning = await logged('failed to replicate');
  expect(warning).toContain('status 503');
  expect(warning).not.toContain('SECRET');
  peer.status = 200;
  expect((await heard()).sort()).toEqual(['Cancel cancelled', 'Register new', 'Register old']);
});

it("keeps replicating when the quota leaves no room for the peer's instances", async () => {
  const listed: object[] = [];
  const { rest, peer, logged, replica } = await start(listed);
  peer.status = 503;
  await rest.register('WEB', 'own');
  await logged('failed to replicate');
  listed.push(instance('WEB', 'new'));
  replica.quotaBytes = 1;
  peer.status = 200;
  await logged('failed to fetch the registry');
  expect(await until('it is sent', () => peer.tasks[0])).toBe('Register own');
  await until('the list is tried again', () => peer.reads > 2);
});

it('revives instances that self-preservation kept while the peer was down', async () => {
  const { rest, peer, logged, heard, replica, registry } = await start([...'abc'].map((id) => instance('WEB', id)));
  peer.status = 503;
  replica.advance(91_000);
  await rest.register('DB', 'own');
  await logged('failed to replicate');
  peer.status = 200;
  expect(await heard()).toEqual(['Register own']);
  expect(await registry.listInstances('default', 'web')).toMatchObject(Array(3).fill({ health: 'PASSING' }));
});

it('sends nothing as a follower, and sends recent changes on becoming leader', async () => {
  const { rest, peer, heard, replica } = await start();
  replica.leader = 2 as MemberId;
  for (const id of 'ab') await rest.register('WEB', id);
  await rest.must('DELETE apps/WEB/a');
  expect(peer.tasks).toEqual([]);
  replica.leader = replica.memberId;
  expect(await heard()).toEqual(['Cancel a', 'Register b']);
});

it.each(['ann:SECRET@localhost/eureka', 'http://ann:SECRET@a/eureka/,http://b/eureka/'])(
  'rejects the peer URL %s without echoing it',
  (url) => {
    const members = [{ name: 'n1', client: '127.0.0.1:1', peer: '127.0.0.1:2' }];
    const parse = () =>
      parseSettings(JSON.stringify({ cluster: 'c', members, eureka: { peers: [url] } }), 'cluster.yml');
    expect(parse).toThrow(/^(?!.*SECRET).*eureka\.peers\[0\] must be/);
  },
);
