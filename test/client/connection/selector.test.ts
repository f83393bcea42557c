/** When a client probes its members, and where its streams go when they cannot use the current one. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { authService, configService, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { until } from '../../support/until.js';
import { FakeCluster, type FakeStream } from '../fake-server.js';

const header = { revision: 5 };
const log = { debug() {}, info() {}, warn() {}, error() {} };
let cluster: FakeCluster;
let streams: { member: number; stream: FakeStream<object> }[];

beforeEach(async () => {
  cluster = await FakeCluster.start(3);
  streams = [];
  for (const [member, fake] of cluster.members.entries())
    fake.onStream(configService.watch, ({ afterRevision }, stream) => {
      streams.push({ member, stream });
      stream.send(afterRevision === undefined ? { header, snapshot: {} } : { header, progress: {} });
    });
});
afterEach(() => cluster.stop());

test('a watch that the current member has refused leaves its own when that is cut off', async () => {
  const view = cluster.client({ log, consumer: false }, { deniedMs: 10 }).config.view({ namespace: 'prod' });
  await view.ready();
  cluster.member(0).onStream(configService.watch, (_, stream) => stream.reject('QUOTA_EXCEEDED'));
  streams[0]?.stream.reject('QUOTA_EXCEEDED');
  await until('the watch has reached the third member', () => {
    const cutOff = streams.findLast(({ member }) => member === 1);
    cutOff?.stream.send({ header: { ...header, staleMs: 9_000 }, progress: { leaderContactAgeMs: 9_000 } });
    return streams.at(-1)?.member === 2;
  });
});

test('a watch whose login is delayed reports that, and then opens at the current member', async () => {
  let retryAfterMs: string | undefined;
  cluster.member(0).onUnary(authService.login, (_, call) => {
    if (retryAfterMs) call.reject('LOGIN_DELAYED', undefined, { retryAfterMs });
    else call.respond({ header, session: 'abc' });
    retryAfterMs = undefined;
  });
  const client = cluster.client({ log, consumer: false, user: 'web', password: 'secret' }, { watchQuietMs: 1_000 });
  const view = client.config.view({ namespace: 'prod' });
  await view.ready();
  retryAfterMs = '1500';
  streams.at(-1)?.stream.reject('INVALID_TOKEN');
  const before = streams.length;
  await until('the view has the error', () => view.error?.reason === 'LOGIN_DELAYED');
  await until('the watch has resumed', () => streams.length > before);
  expect(streams[before]?.member).toBe(0);
});

test('a client without streams stops probing members that have no quorum', async () => {
  const stale = { header: { ...header, staleMs: 9_000 } };
  let probedAt = 0;
  for (const member of cluster.members) {
    member.onUnary(registryService.listServices, (_, call) => call.respond(stale));
    member.onUnary(authService.logout, (_, call) => {
      probedAt = performance.now();
      call.respond(stale);
    });
  }
  const { registry } = cluster.client({ log }, { deniedMs: 20, watchQuietMs: 300 });
  await until('the client probes', () => registry.listServices('prod').then(() => probedAt > 0));
  await until('the probes have ended', () => performance.now() - probedAt > 600);
});

test('members that reject the connection get no probes beside the retries of a watch', async () => {
  const view = cluster.client({ log, consumer: false }, { deniedMs: 20 }).config.view({ namespace: 'prod' });
  await view.ready();
  let [probes, retries] = [0, 0];
  for (const member of cluster.members) {
    member.onStream(configService.watch, (_, stream) => stream.fail(16, `expired certificate ${++retries}`));
    member.onUnary(authService.logout, (_, call) => call.fail(16, `expired certificate ${++probes}`));
  }
  streams[0]?.stream.fail(16, 'expired certificate');
  await until('the watch has retried', () => retries > 15);
  expect(probes).toBeLessThanOrEqual(3);
});

test('a view with a cache file that opens after close() fails like any other', async () => {
  const cacheDir = mkdtempSync(path.join(tmpdir(), 'quorate-selector-'));
  onTestFinished(() => rmSync(cacheDir, { recursive: true, force: true }));
  cluster.member(0).onStream(registryService.watch, (_, stream) => {
    stream.send({ header, snapshot: { instances: [{ namespace: 'prod', service: 'db', id: 'a', port: 1 }] } });
  });
  const client = cluster.client({ log, cacheDir });
  await client.registry.view('prod', 'db').ready();
  for (const member of cluster.members) member.kill();
  await expect(client.registry.listServices('prod', { timeoutMs: 200 })).rejects.toThrow();
  await client.close();
  // A probe is due by then.
  await sleep(250);
  await expect(client.registry.view('prod', 'db').ready()).rejects.toMatchObject({ reason: 'CANCELLED' });
});
