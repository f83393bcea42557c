/** Tests a grpc-js channel to `quorate:///service` with real providers and a fake registry. */
import { createRequire } from 'node:module';
import { status } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { register, useClient } from '../../../src/client/grpc/index.js';
import { QuorateResolver } from '../../../src/client/grpc/resolver.js';
import { registryService } from '../../../src/wire/proto/gen/quorate.js';
import { until } from '../../support/until.js';
import { call, callMany, FakeService, Provider } from './providers.js';

const retries = JSON.stringify({
  methodConfig: [
    {
      name: [{}],
      retryPolicy: {
        maxAttempts: 4,
        initialBackoff: '0.01s',
        maxBackoff: '0.1s',
        backoffMultiplier: 2,
        retryableStatusCodes: ['UNAVAILABLE'],
      },
    },
  ],
});

let service: FakeService;
beforeEach(async () => {
  service = await FakeService.start();
});
afterEach(() => service.stop());

/** Waits until the channel has reached all the named providers. */
async function reaches(client: Parameters<typeof call>[0], names: readonly string[]): Promise<void> {
  const seen = new Set<string>();
  await until(`${names.join()} answer`, async () => {
    seen.add(await call(client));
    return names.every((name) => seen.has(name));
  });
}

describe('a channel', () => {
  test('spreads its calls by weight over the instances of a service', async () => {
    const [a] = await service.provide(['a']);
    await service.provide(['b', 'c']);
    if (a) service.list(a, { weight: 200 });
    const client = service.channel();
    await reaches(client, ['a', 'b', 'c']);
    const responses = await callMany(client, 200);
    expect(responses.a).toBeGreaterThanOrEqual(99);
    expect(responses.a).toBeLessThanOrEqual(101);
    expect(responses.b).toBeGreaterThanOrEqual(49);
  });

  test('sends calls to new instances but not to draining, starting, down or removed ones', async () => {
    const [a, b, c, d] = await service.provide(['a', 'b', 'c', 'd']);
    if (!a || !b || !c || !d) throw new Error('not started');
    const client = service.channel('&policy=round_robin&slow_start_ms=0');
    await reaches(client, ['a', 'b', 'c', 'd']);
    service.list(a, { status: 2 });
    service.list(b, { status: 3 });
    service.list(c, { status: 4 });
    await until('d is alone', async () => Object.keys(await callMany(client, 8)).join() === 'd');
    await service.provide(['e']);
    await reaches(client, ['d', 'e']);
    service.unlist(d);
    await until('e is alone', async () => Object.keys(await callMany(client, 4)).join() === 'e');
  });

  test('skips unhealthy instances unless most are unhealthy', async () => {
    const [a, b, c] = await service.provide(['a', 'b', 'c']);
    if (!a || !b || !c) throw new Error('not started');
    const client = service.channel('&policy=round_robin');
    await reaches(client, ['a', 'b', 'c']);
    service.list(a, { health: 2 });
    await until('a is left out', async () => !('a' in (await callMany(client, 6))));
    service.list(b, { health: 2 });
    await reaches(client, ['a', 'b', 'c']);
  });

  test('lets an in-flight call finish on a draining instance, which then stops without failed calls', async () => {
    const [a, b] = await service.provide(['a', 'b']);
    if (!a || !b) throw new Error('not started');
    const client = service.channel('&policy=round_robin');
    await reaches(client, ['a', 'b']);
    let finish = () => {};
    let held = false;
    a.instead = (done) => {
      held = true;
      a.instead = undefined;
      finish = () => done(null, Buffer.from('late'));
    };
    const calls = [call(client), call(client)];
    await until('a has one', () => held);
    service.list(a, { status: 2 });
    await until('b is alone', async () => Object.keys(await callMany(client, 4)).join() === 'b');
    finish();
    expect((await Promise.all(calls)).sort()).toEqual(['b', 'late']);
    const stopped = a.stop();
    expect(await callMany(client, 20)).toEqual({ b: 20 });
    await stopped;
  });

  test('loses no calls when an instance dies with retries enabled, and only in-flight calls otherwise', async () => {
    const [a] = await service.provide(['a', 'b', 'c']);
    if (!a) throw new Error('not started');
    const client = service.channel('', { 'grpc.service_config': retries });
    const plain = service.channel();
    await reaches(client, ['a', 'b', 'c']);
    await reaches(plain, ['a', 'b', 'c']);
    const before = a.calls;
    // The provider accepts calls but no longer responds.
    a.instead = () => {};
    const outcomes: PromiseSettledResult<string>[] = [];
    const many = (on: typeof client, count: number) =>
      Array.from({ length: count }, async () => {
        const [outcome] = await Promise.allSettled([call(on, {}, 60_000)]);
        if (outcome) outcomes.push(outcome);
        return outcome;
      });
    const unprotected = many(plain, 30);
    await until('the others have answered', () => outcomes.length + a.calls - before === 30);
    const lost = a.calls - before;
    const protectedCalls = many(client, 300);
    await until('the others have answered again', () => outcomes.length + a.calls - before === 330);
    expect(a.calls - before - lost).toBeGreaterThanOrEqual(99);
    a.kill();
    const answers = (outcome: PromiseSettledResult<string> | undefined) =>
      outcome?.status === 'fulfilled' ? outcome.value : 'none';
    expect(new Set((await Promise.all(protectedCalls)).map(answers))).toEqual(new Set(['b', 'c']));
    expect((await Promise.all(unprotected)).filter((outcome) => answers(outcome) === 'none')).toHaveLength(lost);
    expect(lost).toBeGreaterThanOrEqual(9);
    expect(Object.keys(await callMany(plain, 20)).sort()).toEqual(['b', 'c']);
    a.instead = undefined;
    await a.listen();
    await reaches(plain, ['a', 'b', 'c']);
  });

  test('keeps the last list while no member can be reached', async () => {
    const [a] = await service.provide(['a', 'b']);
    const client = service.channel('&policy=round_robin');
    await reaches(client, ['a', 'b']);
    service.cluster.member(0).kill();
    a?.kill();
    await until('b answers alone', async () => {
      const responses = await Promise.allSettled([call(client), call(client), call(client)]);
      return responses.every((response) => response.status === 'fulfilled' && response.value === 'b');
    });
    await a?.listen();
    await reaches(client, ['a', 'b']);
    await service.cluster.member(0).listen();
    await service.provide(['c']);
    await reaches(client, ['a', 'b', 'c']);
  });

  test('uses its last list if it wakes up from idleness while no member can be reached', async () => {
    await service.provide(['a']);
    const client = service.channel('', { 'grpc.client_idle_timeout_ms': 1_000 });
    await reaches(client, ['a']);
    await until('the watch has ended', () => service.streams[0]?.cancelled);
    service.cluster.member(0).kill();
    expect(await call(client)).toBe('a');
  });

  test('waits for the first list, fails while there is no instance, and recovers when one appears', async () => {
    const client = service.channel();
    const failed = await call(client).catch((error: unknown) => error);
    expect(failed).toMatchObject({ code: status.UNAVAILABLE });
    expect(String(failed)).toContain('service prod/echo has no usable instance');
    await service.provide(['a']);
    await until('a answers', async () => (await call(client).catch(() => '')) === 'a');
  });

  test('retries a rejected watch', async () => {
    const rejected: unknown[] = [];
    service.cluster.member(0).onStream(registryService.watch, (_request, stream) => {
      rejected.push(stream);
      stream.reject('INVALID_NAME');
    });
    await service.provide(['a']);
    const client = service.channel();
    await expect(call(client)).rejects.toThrow('service prod/echo: refused: INVALID_NAME');
    expect(rejected.length).toBeGreaterThan(0);
    service.serve();
    await until('a answers', async () => (await call(client).catch(() => '')) === 'a');
  });

  test('treats two instances at the same address as one, the newer', async () => {
    const [a] = await service.provide(['a', 'b']);
    if (!a) throw new Error('not started');
    const client = service.channel('&policy=round_robin');
    await reaches(client, ['a', 'b']);
    service.instances.set('before', { ...service.instances.get('a'), id: 'before', createRevision: 1, revision: 1 });
    service.list(a, { weight: 300 });
    const responses = await callMany(service.channel('&policy=round_robin'), 20);
    expect(responses.a).toBeLessThanOrEqual(11);
  });

  test('ends the shared watch when the last channel closes', async () => {
    await service.provide(['a']);
    const [one, two] = [service.channel(), service.channel()];
    await reaches(one, ['a']);
    await reaches(two, ['a']);
    expect(service.streams).toHaveLength(1);
    one.close();
    await reaches(two, ['a']);
    expect(service.streams[0]?.cancelled).toBe(false);
    two.close();
    await until('the watch has ended', () => service.streams[0]?.cancelled);
  });
});

describe('policies', () => {
  test('consistent_hash routes by a metadata key, and a retry uses the next instance', async () => {
    await service.provide(['a', 'b', 'c']);
    const client = service.channel('&policy=consistent_hash&hash_key=user', { 'grpc.service_config': retries });
    await reaches(client, ['a', 'b', 'c']);
    const places = new Map<string, string>();
    for (let i = 0; i < 30; i++) places.set(`u${i}`, await call(client, { user: `u${i}` }));
    expect(new Set(places.values()).size).toBe(3);
    for (const [user, name] of places) expect(await call(client, { user })).toBe(name);
    const a = service.providers[0];
    if (a) a.instead = (done) => done({ code: status.UNAVAILABLE, details: 'not now' });
    for (const [user, name] of places) {
      const response = await call(client, { user });
      if (name === 'a') expect(response).not.toBe('a');
      else expect(response).toBe(name);
    }
  });

  test('least_request avoids a busy instance', async () => {
    const [a] = await service.provide(['a', 'b', 'c']);
    if (!a) throw new Error('not started');
    const client = service.channel('&policy=least_request');
    await reaches(client, ['a', 'b', 'c']);
    const waiting: (() => void)[] = [];
    a.instead = (done) => waiting.push(() => done(null, Buffer.from('a')));
    const slow: Promise<string>[] = [];
    let responded = 0;
    await until('a is busy', async () => {
      slow.push(
        call(client).finally(() => {
          responded++;
        }),
      );
      await new Promise((resolve) => setImmediate(resolve));
      return waiting.length > 0;
    });
    // A provider that is as busy as `a` could lose the draw to it.
    await until('the others are not', () => responded === slow.length - waiting.length);
    const before = a.calls;
    for (let i = 0; i < 50; i++) expect(await call(client)).not.toBe('a');
    expect(a.calls).toBe(before);
    a.instead = undefined;
    for (const respond of waiting) respond();
    await Promise.all(slow);
    await reaches(client, ['a', 'b', 'c']);
  });

  test('pick_first sticks to one instance in the local zone', async () => {
    await service.provide(['a', 'b', 'c'], { zone: 'far' });
    await service.provide(['d'], { zone: 'near' });
    const client = service.channel('&policy=pick_first&zone=near');
    expect(await callMany(client, 10)).toEqual({ d: 10 });
    const d = service.providers[3];
    if (d) service.unlist(d);
    await until('another one answers', async () => (await call(client)) !== 'd');
    expect(Object.keys(await callMany(client, 10))).toHaveLength(1);
  });

  test('prefers the local zone while it has capacity', async () => {
    await service.provide(['a', 'b'], { zone: 'far' });
    await service.provide(['c', 'd'], { zone: 'near' });
    const client = service.channel('&zone=near');
    await reaches(client, ['c', 'd']);
    expect(Object.keys(await callMany(client, 20)).sort()).toEqual(['c', 'd']);
    for (const provider of service.providers.slice(2)) service.unlist(provider);
    await reaches(client, ['a', 'b']);
  });

  test("respects the channel's own load balancing config, including grpc-js round_robin and outlier_detection", async () => {
    await service.provide(['a', 'b', 'c', 'd']);
    const own = (config: object) => ({ 'grpc.service_config': JSON.stringify({ loadBalancingConfig: [config] }) });
    const robin = service.channel('', own({ round_robin: {} }));
    await reaches(robin, ['a', 'b', 'c', 'd']);
    const strict = [await call(robin), await call(robin), await call(robin), await call(robin)];
    expect([...strict].sort()).toEqual(['a', 'b', 'c', 'd']);
    const outliers = service.channel(
      '',
      own({
        outlier_detection: {
          interval: { seconds: 0, nanos: 50_000_000 },
          base_ejection_time: { seconds: 60, nanos: 0 },
          max_ejection_percent: 33,
          failure_percentage_ejection: { threshold: 85, minimum_hosts: 3, request_volume: 5 },
          child_policy: [{ quorate_round_robin: {} }],
        },
      }),
    );
    await reaches(outliers, ['a', 'b', 'c', 'd']);
    const a = service.providers[0];
    if (!a) throw new Error('not started');
    a.instead = (done) => done({ code: status.INTERNAL, details: 'broken' });
    await until('the broken one is left out', async () => {
      const before = a.calls;
      await Promise.allSettled(Array.from({ length: 40 }, () => call(outliers)));
      return a.calls === before;
    });
  });
});

test('follows policy changes in the service settings under traffic, and keeps the policy if they cannot be read', async () => {
  service.policy = 'round_robin';
  const [a] = await service.provide(['a', 'b', 'c']);
  if (!a) throw new Error('not started');
  service.list(a, { weight: 300 });
  useClient(service.cluster.client({}, { settingsMs: 4 }));
  let flowing = true;
  try {
    const client = service.channel('', {}, '');
    await reaches(client, ['a', 'b', 'c']);
    expect(await callMany(client, 30)).toEqual({ a: 10, b: 10, c: 10 });
    let finish: (() => void) | undefined;
    a.instead = (done) => {
      a.instead = undefined;
      finish = () => done(null, Buffer.from('late'));
    };
    // These calls stay in flight across all policy changes.
    const held = Promise.all([1, 2, 3].map(() => call(client, {}, 60_000)));
    await until('a has one of them', () => finish);
    const flow = (async () => {
      while (flowing) await call(client);
    })();
    const becomes = async (policy: string, names: string, share: (ofA: number) => boolean) => {
      service.policy = policy;
      await until(`${policy} is in force`, async () => {
        const responses = await Promise.all(Array.from({ length: 50 }, (_, i) => call(client, { user: `u${i}` })));
        const ofA = responses.filter((name) => name === 'a').length;
        return [...new Set(responses)].sort().join() === names && share(ofA);
      });
    };
    await becomes('weighted_round_robin', 'a,b,c', (ofA) => ofA >= 29 && ofA <= 31);
    service.policy = 'pick_first';
    await until('one is called', async () => Object.keys(await callMany(client, 10)).length === 1);
    await becomes('round_robin', 'a,b,c', (ofA) => ofA >= 16 && ofA <= 17);
    await becomes('a policy of a newer version', 'a,b,c', (ofA) => ofA >= 29 && ofA <= 31);
    service.policy = 'pick_first';
    await until('one is called again', async () => Object.keys(await callMany(client, 10)).length === 1);
    service.policy = undefined;
    for (let i = 0; i < 5; i++) expect(Object.keys(await callMany(client, 10))).toHaveLength(1);
    // A policy in the target overrides the service settings.
    const strict = service.channel('&policy=round_robin', {}, '');
    await reaches(strict, ['a', 'b', 'c']);
    expect(await callMany(strict, 30)).toEqual({ a: 10, b: 10, c: 10 });
    flowing = false;
    await flow;
    finish?.();
    expect((await held).filter((response) => response === 'late')).toHaveLength(1);
  } finally {
    flowing = false;
    useClient(undefined);
  }
});

describe('targets', () => {
  test.each([
    ['quorate:///echo', 'namespace is missing'],
    ['quorate:///?namespace=prod', 'must name a service'],
    ['quorate:///echo?namespace=prod&zoen=a', "unknown parameter 'zoen'"],
    ['quorate:///echo?namespace=prod&zone=a&zone=b', 'given twice'],
    ['quorate:///echo?namespace=prod&policy=random', 'policy must be one of pick_first, round_robin'],
    ['quorate:///echo?namespace=prod&load_factor=0.5', "'load_factor' must be 1 to 100"],
    ['quorate:///echo?namespace=prod&slow_start_ms=soon', "'slow_start_ms' must be 0 to 3600000"],
    ['quorate://nowhere/echo?namespace=prod', "endpoint 'nowhere' is not host:port"],
  ])('rejects %s when the channel is created', async (target, text) => {
    const { Client, credentials } = await import('@grpc/grpc-js');
    useClient(service.cluster.client());
    try {
      expect(() => new Client(target, credentials.createInsecure())).toThrow(text);
    } finally {
      useClient(undefined);
    }
  });

  test('a target without endpoints uses the client from useClient(), or explains that it is missing', async () => {
    const { Client, credentials } = await import('@grpc/grpc-js');
    expect(() => new Client('quorate:///prod/echo', credentials.createInsecure())).toThrow('call useClient()');
    await service.provide(['a']);
    useClient(service.cluster.client());
    const client = new Client('quorate:///prod/echo', credentials.createInsecure());
    try {
      expect(await call(client)).toBe('a');
    } finally {
      client.close();
      useClient(undefined);
    }
  });

  test('a resolver reports an error instead of throwing after the shared client is removed', () => {
    useClient(service.cluster.client());
    const told: unknown[] = [];
    const listener = (list: unknown) => {
      told.push(list);
      return true;
    };
    const resolver = new QuorateResolver({ path: 'prod/echo' }, listener, {});
    useClient(undefined);
    resolver.updateResolution();
    resolver.destroy();
    expect(told).toMatchObject([{ ok: false, error: { code: status.UNAVAILABLE } }]);
  });

  test('the resolver can be registered with another copy of grpc-js', async () => {
    await service.provide(['a', 'b']);
    const require = createRequire(import.meta.url);
    const mine = Object.keys(require.cache).filter((file) => file.includes('@grpc/grpc-js/'));
    const kept = mine.map((file) => [file, require.cache[file]] as const);
    for (const file of mine) delete require.cache[file];
    const other = require('@grpc/grpc-js') as typeof import('@grpc/grpc-js');
    for (const [file, module] of kept) require.cache[file] = module;
    expect(other.Client).not.toBe((await import('@grpc/grpc-js')).Client);
    const target = `quorate://${service.cluster.member(0).address}/echo?namespace=prod`;
    expect(() => new other.Client(target, other.credentials.createInsecure())).not.toThrow();
    register(other);
    const client = new other.Client(target, other.credentials.createInsecure());
    const ask = () => call(client, {}, 30_000, new other.Metadata());
    try {
      expect(['a', 'b']).toContain(await ask());
      for (const provider of service.providers) service.unlist(provider);
      await until('there is none', async () => {
        const failed = await ask().catch((error: unknown) => error);
        return failed instanceof Error && failed.message.includes('no usable instance');
      });
    } finally {
      client.close();
    }
  });

  test('register() rejects grpc-js 1.13, whose resolver API differs, and leaves it unchanged', () => {
    const older = createRequire(import.meta.url)('grpc-js-1.13') as typeof import('@grpc/grpc-js');
    expect(() => register(older)).toThrow(/needs @grpc\/grpc-js 1\.14 or later, but got 1\.13 or earlier/);
    expect(older.experimental.isLoadBalancerNameRegistered('quorate_round_robin')).toBe(false);
  });

  test.each([undefined, {}, { default: {} }])('register() rejects %j', (value) => {
    expect(() => register(value as never)).toThrow(/grpc must be the module @grpc\/grpc-js/);
  });
});

test('an instance address may be a host name', async () => {
  const provider = await Provider.start('a');
  service.providers.push(provider);
  service.list(provider, { address: 'localhost' });
  expect(await call(service.channel())).toBe('a');
});

describe("the service's routing settings", () => {
  test('split calls by version, and exclude a version at 0% from the first call', async () => {
    await service.provide(['a', 'b']);
    await service.provide(['canary'], { version: 'v2' });
    service.configure({ routing: { split: [{ version: 'v2', percent: 0 }] } });
    const client = service.channel();
    expect((await callMany(client, 20)).canary).toBeUndefined();
    service.configure({ routing: { split: [{ version: 'v2', percent: 10 }] } });
    await reaches(client, ['canary']);
    expect(Math.abs(((await callMany(client, 100)).canary ?? 0) - 10)).toBeLessThanOrEqual(2);
  });

  test('move a pick_first channel to its version, and away from it if that is unreachable', async () => {
    const random = vi.spyOn(Math, 'random').mockReturnValue(0.25);
    onTestFinished(() => random.mockRestore());
    await service.provide(['a']);
    const [canary] = await service.provide(['canary'], { version: 'v2' });
    service.configure({ policy: 'pick_first', routing: { split: [{ version: 'v2', percent: 0 }] } });
    const client = service.channel();
    expect(await call(client)).toBe('a');
    service.configure({ policy: 'pick_first', routing: { split: [{ version: 'v2', percent: 50 }] } });
    await reaches(client, ['canary']);
    expect(await callMany(client, 10)).toEqual({ canary: 10 });
    canary?.kill();
    await until('the channel fails over', async () => (await call(client).catch(String)) === 'a');
  });

  test('name the hash header, unless the target does', async () => {
    await service.provide(['a', 'b', 'c']);
    service.configure({ policy: 'consistent_hash', routing: { hashHeader: 'user' } });
    const channels = { user: service.channel(), tenant: service.channel('&hash_key=tenant') };
    for (const [header, client] of Object.entries(channels)) {
      await reaches(client, ['a', 'b', 'c']);
      const responses = new Set<string>();
      for (let i = 0; i < 20; i++)
        responses.add(await call(client, { user: `u${i}`, tenant: `t${i}`, [header]: 'fixed' }));
      expect(responses.size, header).toBe(1);
    }
  });

  test('retry calls, unless the program has its own policy or opts out', async () => {
    const [a] = await service.provide(['a']);
    if (!a) throw new Error('not started');
    a.instead = (done) => done({ code: status.UNAVAILABLE });
    const attempts = async (client: Parameters<typeof call>[0]) => {
      const before = a.calls;
      await expect(call(client)).rejects.toMatchObject({ code: status.UNAVAILABLE });
      return a.calls - before;
    };
    const plain = service.channel();
    service.configure({});
    expect(await attempts(plain)).toBe(1);
    service.configure({ routing: { retry: { maxAttempts: 2, codes: ['UNAVAILABLE'] } } });
    await until('the policy applies', async () => (await attempts(plain)) === 2);
    const withConfig = (config: string) => service.channel('', { 'grpc.service_config': config });
    expect(
      await attempts(withConfig('{"methodConfig": [{"name": [{"service": "test.Echo"}], "timeout": "60s"}]}')),
    ).toBe(2);
    expect(await attempts(withConfig(retries))).toBe(4);
    expect(await attempts(withConfig(retries.replace('[{}]', '[{"service": "other"}]')))).toBe(1);
    expect(await attempts(service.channel('&retry=off'))).toBe(1);
  });
});

test("applies a timeout from the channel's service config", async () => {
  const [a] = await service.provide(['a']);
  const withTimeout = (timeout: string) =>
    service.channel('', { 'grpc.service_config': JSON.stringify({ methodConfig: [{ name: [{}], timeout }] }) });
  service.configure({});
  expect(await call(withTimeout('60s'))).toBe('a');
  if (a) a.instead = () => {};
  const late = call(withTimeout('0.05s'), {}, 3_600_000);
  await expect(late).rejects.toMatchObject({ code: status.DEADLINE_EXCEEDED });
});
