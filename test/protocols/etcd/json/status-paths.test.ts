/** The version and health endpoints that load balancers and client libraries probe. */
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { ClientBalancer } from '../../../../src/server/balance/client-balancer.js';
import { type Api, startApi } from '../../../server/api-client.js';
import { get, HttpStream, post } from '../../../server/http/http-client.js';
import { until } from '../../../support/until.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const read = (path: string) => get(api.server.port, path);

test('/version returns plain version numbers', async () => {
  const { status, type, text } = await read('/version');
  expect([status, type]).toEqual([200, 'application/json']);
  const version = JSON.parse(text) as { etcdserver: string; etcdcluster: string };
  expect(version.etcdserver).toMatch(/^3\.7\.\d+$/);
  expect(version.etcdcluster).toBe('3.7.0');
});

describe('health', () => {
  test('is true with a responsive leader', async () => {
    expect(await read('/health')).toMatchObject({ status: 200, text: '{"health":"true","reason":""}' });
  });

  test('is false without a leader', async () => {
    api.replica.leader = undefined;
    expect(await read('/health')).toMatchObject({ status: 503, text: '{"health":"false","reason":"RAFT NO LEADER"}' });
  });

  test('needs no leader with serializable=true', async () => {
    api.replica.leader = undefined;
    api.replica.quorum = false;
    expect(await read('/health?serializable=true')).toMatchObject({ status: 200 });
  });

  test('stops waiting when its client disconnects', async () => {
    api.replica.quorum = false;
    const stream = new HttpStream(api.server.port, '/health', {}, 'GET').end();
    await until('it waits', () => api.replica.waiting === 1);
    stream.cut();
    await until('it waits no longer', () => api.replica.waiting === 0);
  });
});

test('a running member is live, with or without a leader', async () => {
  api.replica.leader = undefined;
  expect(await read('/livez')).toMatchObject({ status: 200, text: 'ok\n' });
  expect((await read('/livez?verbose')).text).toBe('[+]serializable_read ok\nok\n');
});

describe('readiness', () => {
  test('requires a responsive leader', async () => {
    expect(await read('/readyz')).toMatchObject({ status: 200, text: 'ok\n' });
    api.replica.leader = undefined;
    expect(await read('/readyz')).toMatchObject({
      status: 503,
      text: expect.stringContaining('[+]serializable_read ok\n[-]linearizable_read failed: the member has no leader'),
    });
  });

  test.each([
    [false, 'the member trails the leader, and its state is up to 12 s old'],
    [true, 'the member hears from the leader, but cannot send to it'],
  ])('says why a member that hears the leader does not keep up', async (isDisconnected, reason) => {
    const { replica } = api;
    replica.leaderContactAgeMs = 11_500;
    const status = { ...replica.status(), lag: { isDisconnected, missesCommits: true } };
    replica.status = () => status;
    expect(await read('/readyz')).toMatchObject({ status: 503, text: expect.stringContaining(reason) });
  });

  test('does not say that a lagging read replica trails the leader if there is none', async () => {
    api.replica.leader = undefined;
    vi.spyOn(ClientBalancer.prototype, 'isLagging', 'get').mockReturnValue(true);
    onTestFinished(() => void vi.restoreAllMocks());
    expect((await read('/readyz')).text).toContain('linearizable_read failed: the member has no leader');
  });

  test('can exclude a check or run a single one', async () => {
    api.replica.leader = undefined;
    expect((await read('/readyz?exclude=nothing&exclude=linearizable_read')).status).toBe(200);
    expect((await read('/readyz?exclude=serializable_read')).status).toBe(503);
    expect((await read('/readyz/serializable_read')).status).toBe(200);
    expect((await read('/readyz/linearizable_read')).status).toBe(503);
  });

  test('includes learners, except for the non_learner check', async () => {
    Object.assign(api.replica, { members: api.replica.members.map((member) => ({ ...member, learner: true })) });
    expect((await read('/readyz')).status).toBe(200);
    expect((await read('/readyz/non_learner')).status).toBe(503);
  });

  test('fails while the member recovers, although it is live', async () => {
    api.replica.recovering = true;
    expect((await read('/readyz')).status).toBe(503);
    expect((await read('/livez')).status).toBe(200);
  });
});

test('other HTTP methods get 405', async () => {
  expect(await post(api.server.port, '/version')).toMatchObject({ status: 405, text: 'Method Not Allowed\n' });
});
