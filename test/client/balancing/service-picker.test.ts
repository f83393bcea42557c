/** Tests pick(service, key), for programs that send their own requests. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import { ServicePicker, type ServicePickerOptions } from '../../../src/client/balancing/service-picker.js';
import { instanceOf } from '../../../src/client/registry/instance.js';
import { registryViewModel } from '../../../src/client/registry/registry-watch.js';
import type { RegistryEvent } from '../../../src/client/watch/events.js';
import { LiveView, type ViewSource } from '../../../src/client/watch/view.js';
import {
  Instance,
  type InstanceIn,
  registryService,
  type WatchRegistryResponseIn,
} from '../../../src/wire/proto/gen/quorate.js';
import { until } from '../../support/until.js';
import { FakeCluster, type FakeStream } from '../fake-server.js';

const instance = (id: string, more: InstanceIn = {}): InstanceIn => ({
  namespace: 'prod',
  service: 'web',
  id,
  address: `10.0.0.${id.charCodeAt(0)}`,
  port: 80,
  weight: 100,
  status: 1,
  health: 1,
  createRevision: 1,
  revision: 1,
  ...more,
});

describe('a picker', () => {
  let cluster: FakeCluster;
  let streams: FakeStream<WatchRegistryResponseIn>[];
  let listed: InstanceIn[];
  let now: number;
  let pickers: ServicePicker[];

  beforeEach(async () => {
    cluster = await FakeCluster.start(1);
    streams = [];
    pickers = [];
    now = 0;
    listed = [instance('a'), instance('b'), instance('c')];
    cluster.member(0).onStream(registryService.watch, (_request, stream: FakeStream<WatchRegistryResponseIn>) => {
      streams.push(stream);
      if (listed.length > 0) stream.send({ header: { revision: 5 }, snapshot: { instances: listed } });
    });
  });
  afterEach(() => {
    for (const picker of pickers) picker.close();
    return cluster.stop();
  });

  function picker(options: Partial<ServicePickerOptions> = {}): ServicePicker {
    const made = new ServicePicker(cluster.client().registry, { namespace: 'prod', now: () => now, ...options });
    pickers.push(made);
    return made;
  }

  test('returns an instance and its address according to the policy', async () => {
    const web = picker({ policy: 'round_robin' });
    const picked = [await web.pick('web'), await web.pick('web'), await web.pick('web')];
    expect(picked.map(({ authority }) => authority).sort()).toEqual(['10.0.0.97:80', '10.0.0.98:80', '10.0.0.99:80']);
    expect(picked[0]?.instance).toMatchObject({ namespace: 'prod', service: 'web', port: 80 });
    expect(streams).toHaveLength(1);
  });

  test('maps a key to the same instance and skips instances already tried', async () => {
    const web = picker({ policy: 'consistent_hash' });
    const first = await web.pick('web', 'ann');
    first.done();
    const again = await web.pick('web', 'ann');
    again.done();
    expect(again.authority).toBe(first.authority);
    const second = await web.pick('web', 'ann', { tried: [first] });
    const third = await web.pick('web', 'ann', { tried: [first, second] });
    expect(new Set([first, second, third].map(({ authority }) => authority)).size).toBe(3);
    // If all instances were tried, reusing one is better than failing.
    expect((await web.pick('web', 'ann', { tried: [first, second, third] })).authority).toBeDefined();
  });

  test('keeps at most 1,000 empty services, and drops those that were used least recently', async () => {
    const open = new Set<string>();
    const view = (_namespace: string, name: string) => {
      const items = name === 'web' ? [instanceOf(Instance.decode(Instance.encode(instance('a'))))] : [];
      const source: ViewSource<RegistryEvent> = {
        drifts: 0,
        start: (sink) => sink.onEvent({ kind: 'snapshot', revision: 5, resync: false, items }),
        acknowledge() {},
        close: () => void open.delete(name),
      };
      open.add(name);
      return new LiveView(source, registryViewModel, silentLog, undefined);
    };
    const getService = async () => ({ policy: 'round_robin' });
    const gateway = new ServicePicker({ view, getService, settingsMs: 60_000 }, { namespace: 'prod' });
    pickers.push(gateway);
    await gateway.pick('web');
    for (let n = 0; n < 1_100; n++) await expect(gateway.pick(`gone-${n}`)).rejects.toThrow('no usable instance');
    expect([open.size, open.has('web'), open.has('gone-99'), open.has('gone-100')]).toEqual([1_001, true, false, true]);
  });

  test('counts in-flight requests', async () => {
    const web = picker({ policy: 'least_request' });
    const held = await web.pick('web');
    for (let i = 0; i < 30; i++) {
      const other = await web.pick('web');
      expect(other.authority).not.toBe(held.authority);
      other.done();
      other.done('failed');
    }
  });

  test('ejects a failed instance temporarily, with backoff', async () => {
    const web = picker({ policy: 'round_robin' });
    const bad = await web.pick('web');
    const given = async (): Promise<boolean> => {
      const names = [];
      for (let i = 0; i < 6; i++) names.push((await web.pick('web')).authority);
      return names.includes(bad.authority);
    };
    bad.done('failed');
    expect(await given()).toBe(false);
    now = 999;
    expect(await given()).toBe(false);
    now = 1000;
    expect(await given()).toBe(true);
    const tried: Awaited<ReturnType<ServicePicker['pick']>>[] = [];
    for (let i = 0; i < 6; i++) tried.push(await web.pick('web'));
    tried.find(({ authority }) => authority === bad.authority)?.done('failed');
    now = 2999;
    expect(await given()).toBe(false);
    now = 3000;
    expect(await given()).toBe(true);
    // If every instance has failed, all of them are eligible again.
    for (let i = 0; i < 3; i++) (await web.pick('web')).done('failed');
    expect(await web.pick('web')).toBeDefined();
  });

  test('does not spend a retry on another instance whose ejection has just ended', async () => {
    listed = [
      ...['a', 'b', 'c'].map((id) => instance(id, { zone: 'lost' })),
      instance('d', { zone: 'alive', weight: 1 }),
    ];
    const web = picker({ zone: 'lost' });
    for (let i = 0; i < 3; i++) (await web.pick('web')).done('failed');
    now = 1000;
    const first = await web.pick('web');
    first.done('failed');
    const second = await web.pick('web', undefined, { tried: [first] });
    const third = await web.pick('web', undefined, { tried: [first, second] });
    expect([first, second, third].map(({ instance }) => instance.zone)).toEqual(['lost', 'alive', 'lost']);
  });

  test('counts concurrent failures once, and does not readmit an instance on an earlier success', async () => {
    const web = picker({ policy: 'round_robin' });
    const calls: Awaited<ReturnType<ServicePicker['pick']>>[] = [];
    for (let i = 0; i < 30; i++) calls.push(await web.pick('web'));
    const [bad] = calls;
    const ofBad = calls.filter(({ authority }) => authority === bad?.authority);
    expect(ofBad).toHaveLength(10);
    const [responded, ...failed] = ofBad;
    for (const each of failed) each.done('failed');
    responded?.done();
    const given = async () => {
      const names = [];
      for (let i = 0; i < 6; i++) names.push((await web.pick('web')).authority);
      return names.includes(bad?.authority ?? '');
    };
    now = 999;
    expect(await given()).toBe(false);
    now = 1000;
    const again = [await web.pick('web'), await web.pick('web'), await web.pick('web')];
    const second = again.find(({ authority }) => authority === bad?.authority);
    expect(second).toBeDefined();
    // A second consecutive failure, from a request that started after the first failure.
    second?.done('failed');
    now = 2999;
    expect(await given()).toBe(false);
    now = 3000;
    expect(await given()).toBe(true);
  });

  test('follows registry changes and fails with NO_INSTANCE if none is usable', async () => {
    const web = picker();
    await web.pick('web');
    const removed = ['a', 'b', 'c'].map((id) => ({ namespace: 'prod', service: 'web', id }));
    streams[0]?.send({ header: { revision: 6 }, changes: { updated: [instance('d')], removed } });
    await until('only d is there', async () => (await web.pick('web')).instance.id === 'd');
    streams[0]?.send({ header: { revision: 7 }, changes: { updated: [instance('d', { status: 2 })] } });
    await until('none is there', async () => {
      const failed = await web.pick('web').catch((error: unknown) => error);
      return failed instanceof Error && 'reason' in failed && failed.reason === 'NO_INSTANCE';
    });
  });

  test('times out waiting for the first list, and stops when closed', async () => {
    listed = [];
    const web = picker();
    await expect(web.pick('web', undefined, { timeoutMs: 30 })).rejects.toMatchObject({ reason: 'DEADLINE_EXCEEDED' });
    await until('the member is asked', () => streams.length > 0);
    streams[0]?.send({ header: { revision: 5 }, snapshot: { instances: [instance('a')] } });
    expect((await web.pick('web')).instance.id).toBe('a');
    web.close();
    await expect(web.pick('web')).rejects.toMatchObject({ reason: 'CANCELLED' });
    await until('the watch has ended', () => streams[0]?.cancelled);
  });

  test('returns no cached instance after the client is closed', async () => {
    const client = cluster.client();
    const web = new ServicePicker(client.registry, { namespace: 'prod' });
    pickers.push(web);
    await web.pick('web');
    await client.close();
    await expect(web.pick('web')).rejects.toMatchObject({ reason: 'CANCELLED' });
  });

  test('rejects an invalid service name', async () => {
    cluster.member(0).onStream(registryService.watch, (_request, stream: FakeStream<WatchRegistryResponseIn>) => {
      stream.reject('INVALID_NAME');
    });
    await expect(picker().pick('no/name')).rejects.toMatchObject({ reason: 'INVALID_NAME' });
  });
});
