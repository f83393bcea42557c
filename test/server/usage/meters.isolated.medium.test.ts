import { Socket } from 'node:net';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import type { Principal } from '../../../src/base/ids.js';
import { silentLog } from '../../../src/base/log.js';
import { originOf } from '../../../src/server/auth/origin.js';
import { Meters } from '../../../src/server/usage/meters.js';
import { rateWindowMs } from '../../../src/server/usage/rate.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { liveBytes as collectGarbage } from '../../support/live-bytes.js';

afterEach(() => void vi.useRealTimers());

test("a proxy's connection does not retain deleted users", async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  const meters = new Meters(silentLog);
  const socket = new Socket();
  const useBy = (user: number) => meters.useOf(originOf(socket), socket, user as Principal);
  const deleted = new WeakRef(useBy(1_001).meter);
  const { connection } = useBy(1_002);
  vi.advanceTimersByTime(rateWindowMs);
  meters.tick(new FakeReplica().machine.auth, () => []);
  await collectGarbage();
  expect(deleted.deref()).toBeUndefined();
  expect(connection.isShared).toBe(true);
});

test('a user does not retain closed connections', async () => {
  const meters = new Meters(silentLog);
  const useOnce = async () => {
    const socket = new Socket();
    meters.useOf(originOf(socket), socket, 1_001 as Principal);
    await new Promise((resolve) => socket.destroy().once('close', resolve));
    // A request can be counted after its connection has closed.
    meters.useOf(originOf(socket), socket, 1_002 as Principal);
    return new WeakRef(socket);
  };
  const closed = await useOnce();
  await collectGarbage();
  expect(closed.deref()).toBeUndefined();
  expect(meters.users.size).toBe(2);
});

test.each([
  { leases: 0, isReused: false },
  { leases: 1_001, isReused: true },
])('a usage report with $leases leases is retained only while it can be reused', async ({ leases, isReused }) => {
  const meters = new Meters(silentLog);
  const { machine } = new FakeReplica();
  vi.spyOn(machine, 'status').mockReturnValue({ ...machine.status(), leases });
  let nowMs = performance.now();
  // Counting seems to take 20 ms.
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => {
    nowMs += 20;
    return nowMs;
  });
  onTestFinished(() => clock.mockRestore());
  const rows = new WeakRef(meters.stored.read(machine));
  meters.tick(machine.auth, () => []);
  expect(meters.stored.read(machine) === rows.deref()).toBe(isReused);
  const latest = new WeakRef(meters.stored.read(machine));
  nowMs += 10_000;
  meters.tick(machine.auth, () => []);
  await collectGarbage();
  expect(latest.deref()).toBeUndefined();
});
