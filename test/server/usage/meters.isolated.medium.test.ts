import { Socket } from 'node:net';
import { afterEach, expect, test, vi } from 'vitest';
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
