/** What a member does about a client that keeps retrying requests that a quota rejects. */
import { once } from 'node:events';
import { Socket } from 'node:net';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { ANONYMOUS } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { ConnectionUsers } from '../../../src/server/usage/connection-use.js';
import { RejectionDelays } from '../../../src/server/usage/rejection-delays.js';
import { UserMeter } from '../../../src/server/usage/user-meter.js';
import { kvService, leaseService, watchService } from '../../../src/wire/proto/gen/etcd.js';
import { configService } from '../../../src/wire/proto/gen/quorate.js';
import { runChecks } from '../../protocols/consul/run-checks.js';
import { until } from '../../support/until.js';
import { startAll } from './member.js';

const key = Buffer.from('k');
const text = expect.stringContaining('quota exceeded');

describe('the delay of rejections', () => {
  function start() {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const delays = new RejectionDelays();
    const newUser = () => new ConnectionUsers(new Socket()).useBy(new UserMeter(ANONYMOUS));
    const send = vi.fn();
    /** Returns how many were delayed. */
    const reject = (use: ReturnType<typeof newUser>, count: number, bytes = 0, timeoutMs = 60_000) =>
      Array.from({ length: count }, () => delays.add(use, bytes, performance.now() + timeoutMs, send)).filter(Boolean)
        .length;
    return { delays, newUser, reject, send };
  }

  test('spares the first ones and other users, and ends when the loop does', () => {
    const { newUser, reject, send } = start();
    const noisy = newUser();
    expect([reject(noisy, 100), reject(noisy, 1_001), reject(newUser(), 100)]).toEqual([0, 1_000, 0]);
    vi.advanceTimersByTime(500);
    expect(send.mock.calls.length).toBeLessThanOrEqual(50);
    vi.advanceTimersByTime(limits.rejectionDelayMs);
    expect([send.mock.calls.length, vi.getTimerCount(), noisy.meter.delayedBytes]).toEqual([1_000, 0, 0]);
    vi.advanceTimersByTime(1_000);
    expect(reject(noisy, 100)).toBe(0);
  });

  test('ends before the deadline, and at shutdown', () => {
    const { delays, newUser, reject, send } = start();
    const noisy = newUser();
    const delayed = reject(noisy, 500, 0, 200);
    vi.advanceTimersByTime(120);
    expect(send).toHaveBeenCalledTimes(delayed);
    reject(noisy, 1);
    delays.stop();
    expect([send.mock.calls.length, reject(noisy, 1)]).toEqual([delayed + 1, 0]);
  });

  test('holds a bounded amount of memory', () => {
    const { newUser, reject } = start();
    expect([1, 2, 3].map(() => reject(newUser(), 100, 1_000_000))).toEqual([8, 8, 0]);
  });
});

test('deletes and keep-alives overtake delayed rejections, which all arrive', async () => {
  const { api, client, connection, limit } = await startAll();
  const { ID } = await api.client.call(leaseService.leaseGrant, { TTL: '60' });
  await limit({ writesPerSecond: 0, watches: 0 });
  // While the clock stands still, no delay ends, however slow the host is.
  const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
  onTestFinished(() => clock.mockRestore());
  let rejected = 0;
  const flood = Array.from({ length: 400 }, () => api.client.failure(kvService.put, { key }).finally(() => rejected++));
  await until('the prompt rejections arrive', () => rejected >= limits.promptRejectionsPerSecond);
  const others = [
    connection().send('PUT', '/v1/kv/a', 'x'),
    client.config
      .watch({ namespace: 'default' })
      .next()
      .catch(({ message }) => ({ text: message })),
  ];
  await api.client.call(kvService.deleteRange, { key });
  expect((await connection().send('POST', '/v3/lease/keepalive', { ID })).status).toBe(200);
  expect(rejected).toBeLessThan(flood.length);
  clock.mockRestore();

  const stream = api.client.bidi(watchService.watch).on('error', () => {});
  for (let i = 0; i < 2; i++) {
    stream.write({ create_request: { key } });
    expect((await once(stream, 'data'))[0].cancel_reason).toEqual(text);
  }
  stream.cancel();
  for (const failure of await Promise.all([...flood, ...others])) expect(failure).toMatchObject({ text });
});

describe('a loop at a replicated quota', () => {
  test('stays out of the log until there is room', async () => {
    const { api, client, connection, replica, limit } = await startAll();
    const { ID } = await api.client.call(leaseService.leaseGrant, { TTL: '60' });
    await limit({ leases: 1, proposals: 0 });
    await client.quotas.set({ scope: 'prefix', name: '' }, { bytes: 10 });
    await client.quotas.set({ scope: 'default-namespace' }, { documents: 0 });
    const grant = () => api.client.failure(leaseService.leaseGrant, { TTL: '60' });
    const first = await grant();
    const submitted = replica.submitted.length;
    expect((await grant()).text).toBe(first.text);
    expect(await api.client.failure(kvService.put, { key })).toMatchObject({ text });
    expect(await connection().send('PUT', '/v1/kv/a', 'x')).toMatchObject({ status: 403, text });
    for (const write of [
      () => client.config.put('default/a', '1'),
      () =>
        client.config.proposals.propose([{ name: 'default/a', put: '1' }], {
          approvals: 0,
          at: new Date(Date.now() + 3_600_000),
        }),
      () => client.registry.grant({ namespace: 'n', service: 's', id: 'a', address: 'h', port: 1 }, { ttlMs: 60_000 }),
    ])
      await expect(write()).rejects.toMatchObject({ reason: 'QUOTA_EXCEEDED' });
    expect(replica.submitted.slice(submitted)).toEqual([]);

    // The branch that runs only deletes.
    await api.client.call(kvService.txn, {
      success: [{ request_delete_range: { key } }],
      failure: [{ request_put: { key } }],
    });
    await api.client.call(leaseService.leaseRevoke, { ID });
    await api.client.call(leaseService.leaseGrant, { TTL: '60' });
  });

  test('is not rejected by a member that has yet to apply the freed space', async () => {
    const { api, replica, limit } = await startAll();
    await api.client.call(leaseService.leaseGrant, { TTL: '60' });
    await limit({ leases: 1 });
    await api.client.failure(leaseService.leaseGrant, { TTL: '60' });
    const readBarrier = replica.readBarrier.bind(replica);
    vi.spyOn(replica, 'readBarrier').mockImplementationOnce((...args) => {
      for (const id of replica.machine.leaseIds()) replica.apply({ kind: 'leaseRevoke', id });
      return readBarrier(...args);
    });
    expect(await api.client.call(leaseService.leaseGrant, { TTL: '60' })).toMatchObject({ TTL: '60' });
  });

  test('does not reject the retry of a request that was applied', async () => {
    const { api, client } = await startAll();
    const put = { namespace: 'default', key: 'a', value: key, requestId: 'first' };
    await api.client.call(configService.put, put);
    await api.client.call(configService.put, { ...put, value: Buffer.from('new'), requestId: 'second' });
    await client.quotas.set({ scope: 'default-namespace' }, { bytes: 1 });
    expect(await api.client.failure(configService.put, { ...put, requestId: 'third' })).toMatchObject({ text });
    expect(await api.client.call(configService.put, put)).toMatchObject({ version: 1 });
  });
});

test('an expired Consul TTL check can pass again at the memory quota', async () => {
  const { connection, replica } = await startAll();
  const { send } = connection();
  const register = (Name: string) =>
    send('PUT', '/v1/agent/service/register', { Name, Check: { CheckID: Name, TTL: '10s', Status: 'passing' } });
  await register('db');
  replica.advance(60_000);
  const checks = runChecks(replica);
  onTestFinished(() => checks.stop());
  await until('the check expires', async () => (await send('GET', '/v1/agent/checks')).text.includes('"critical"'));
  replica.quotaBytes = replica.machine.memoryBytes - 1;
  expect((await send('PUT', '/v1/agent/check/pass/db')).status).toBe(200);
  expect((await register('web')).status).toBe(500);
});
