/** Timeouts beyond the range of Node's timers, which would fire them at once. */
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { type QuorateClient, ServicePicker } from '../../src/client/index.js';
import {
  configService,
  registryService,
  type WatchConfigResponseIn,
  type WatchRegistryResponseIn,
} from '../../src/wire/proto/gen/quorate.js';
import { until } from '../support/until.js';
import { FakeCluster, type FakeStream } from './fake-server.js';

const header = { revision: 1 };
const hours720 = 720 * 3_600_000;
const timedOut = { reason: 'DEADLINE_EXCEEDED' };

let cluster: FakeCluster;
let client: QuorateClient;
beforeEach(async () => {
  cluster = await FakeCluster.start(1);
  client = cluster.client();
});
afterEach(() => {
  vi.restoreAllMocks();
  return cluster.stop();
});

// Each mock replies only after a concurrent short timeout has expired.
describe.each([hours720, Number.MAX_SAFE_INTEGER, Number.MAX_VALUE, Infinity])('a timeout of %d ms', (timeoutMs) => {
  test('lets a request wait, whether set on the request or on the client', async () => {
    const replies: (() => void)[] = [];
    cluster.member(0).onUnary(configService.put, (_request, call) => {
      replies.push(() => call.respond({ header, version: 1 }));
    });
    const puts = [
      client.config.put('prod/a', '1', { timeoutMs }),
      cluster.client({ timeoutMs }).config.put('prod/a', '1'),
    ];
    await until('both puts arrive', () => replies.length === 2);
    await expect(client.config.put('prod/a', '1', { timeoutMs: 20 })).rejects.toMatchObject(timedOut);
    for (const reply of replies) reply();
    expect(await Promise.all(puts)).toMatchObject([{ version: 1 }, { version: 1 }]);
  });

  test('lets the service picker wait', async () => {
    const streams: FakeStream<WatchRegistryResponseIn>[] = [];
    cluster.member(0).onStream(registryService.watch, (_request, stream) => void streams.push(stream));
    const picker = new ServicePicker(client.registry, { namespace: 'prod' });
    const picked = picker.pick('web', undefined, { timeoutMs });
    await expect(picker.pick('web', undefined, { timeoutMs: 20 })).rejects.toMatchObject(timedOut);
    await until('the watch is open', () => streams.length > 0);
    const instance = { namespace: 'prod', service: 'web', id: 'a', address: '10.0.0.1', port: 80, weight: 100 };
    streams[0]?.send({ header, snapshot: { instances: [{ ...instance, status: 1, health: 1 }] } });
    expect((await picked).authority).toBe('10.0.0.1:80');
    picker.close();
  });

  test('lets binding.ready wait', async () => {
    const streams: FakeStream<WatchConfigResponseIn>[] = [];
    cluster.member(0).onStream(configService.watch, (_request, stream) => void streams.push(stream));
    const binding = client.config.bind('prod', 'app', z.object({}));
    const ready = binding.ready({ timeoutMs });
    await expect(binding.ready({ timeoutMs: 20 })).rejects.toMatchObject(timedOut);
    await until('the watch is open', () => streams.length > 0);
    streams[0]?.send({ header, snapshot: { documents: [] } });
    expect(await ready).toEqual({});
  });
});

test('a request with a timeout of 720 hours fails after that time', async () => {
  let isAsked = false;
  cluster.member(0).onUnary(configService.get, () => {
    isAsked = true;
  });
  const read = client.config.get('prod/a', { timeoutMs: hours720 });
  await until('the read arrives', () => isAsked);
  vi.spyOn(performance, 'now').mockReturnValue(performance.now() + hours720);
  await expect(read).rejects.toMatchObject(timedOut);
});

test('NaN is rejected, and a negative timeout has already expired', async () => {
  cluster.member(0).onUnary(configService.get, () => {});
  cluster.member(0).onStream(configService.watch, () => {});
  cluster.member(0).onStream(registryService.watch, () => {});
  const binding = client.config.bind('prod', 'app', z.object({}));
  const picker = new ServicePicker(client.registry, { namespace: 'prod' });
  const waits = [
    (timeoutMs: number) => client.config.get('prod/a', { timeoutMs }),
    (timeoutMs: number) => binding.ready({ timeoutMs }),
    (timeoutMs: number) => picker.pick('web', undefined, { timeoutMs }),
  ];
  for (const wait of waits) {
    await expect(wait(Number.NaN)).rejects.toThrow('timeoutMs must be a number of milliseconds, not the number NaN');
    await expect(wait(-5)).rejects.toMatchObject({ ...timedOut, message: expect.stringContaining('within -5 ms') });
  }
  picker.close();
});
