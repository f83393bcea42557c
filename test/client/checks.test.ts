import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { QuorateClient } from '../../src/client/client.js';
import {
  type ConnectOptions,
  connect,
  type InstanceData,
  ServicePicker,
  type StandardSchema,
} from '../../src/client/index.js';
import {
  bulkService,
  configService,
  type PublishRequest,
  type PutConfigRequest,
  type RegisterRequest,
  registryService,
} from '../../src/wire/proto/gen/quorate.js';
import { FakeCluster, type FakeMember } from './fake-server.js';

const header = { revision: 1 };
const instance = { namespace: 'prod', service: 'web', id: 'w1', address: '10.0.0.5', port: 80 };

/** Bypasses type checking, as a JavaScript caller would. */
function untyped<T>(value: unknown): T {
  return value as T;
}

let cluster: FakeCluster;
let member: FakeMember;
let client: QuorateClient;
beforeEach(async () => {
  cluster = await FakeCluster.start(1);
  member = cluster.member(0);
  client = cluster.client();
});
afterEach(() => cluster.stop());

describe('the value of a document', () => {
  let put: PutConfigRequest | undefined;
  beforeEach(() => {
    put = undefined;
    member.onUnary(configService.put, (request, call) => {
      put = request;
      call.respond({ header, version: 1 });
    });
  });

  test.each<[string, object, string]>([
    ['an object', { limit: 10 }, '{"limit":10}'],
    ['an array', [80, 443], '[80,443]'],
    [
      'an object of a class',
      new (class Limits {
        readonly limit = 10;
      })(),
      '{"limit":10}',
    ],
  ])('%s is stored as JSON with a JSON content type', async (_what, value, json) => {
    await client.config.put('prod/a', value);
    expect([put?.value.toString(), put?.contentType]).toEqual([json, 'application/json']);
    await client.config.put('prod/a', value, { contentType: 'application/x' });
    expect([put?.value.toString(), put?.contentType]).toEqual([json, 'application/x']);
  });

  test('stays binary for any byte container', async () => {
    const bytes = new Uint8Array([9, 1, 255]);
    for (const value of [bytes, Buffer.from(bytes), bytes.buffer, new DataView(bytes.buffer), new Int8Array(bytes)]) {
      await client.config.put('prod/a', value);
      expect([[...(put?.value ?? [])], put?.contentType]).toEqual([[9, 1, 255], '']);
    }
  });

  test.each([
    5,
    Number.NaN,
    true,
    null,
    undefined,
    5n,
    () => 5,
    new Map([[1, 2]]),
    Promise.resolve('x'),
    new Error('x'),
  ])('%s is rejected, and nothing is published', async (value) => {
    const rejection = { name: 'TypeError', message: expect.stringMatching(/^value must be /) };
    await expect(client.config.put('prod/a', untyped<string>(value))).rejects.toMatchObject(rejection);
    await expect(client.bulk().publish('prod/a', untyped<string>(value))).rejects.toMatchObject(rejection);
    await expect(client.config.publish([{ name: 'prod/a', put: untyped<string>(value) }])).rejects.toMatchObject({
      name: 'TypeError',
      message: expect.stringMatching(/^changes\[0\]\.put must be /),
    });
    expect(put).toBeUndefined();
  });

  test('is converted the same way by publish(), which requires delete to be true', async () => {
    const published: PublishRequest[] = [];
    member.onUnary(configService.publish, (request, call) => {
      published.push(request);
      call.respond({ header, versions: [1] });
    });
    await client.config.publish([{ name: 'prod/a', put: { limit: 10 } }]);
    const [change] = published[0]?.changes ?? [];
    expect([change?.put?.value.toString(), change?.put?.contentType]).toEqual(['{"limit":10}', 'application/json']);
    await expect(client.config.publish([{ name: 'prod/a', delete: untyped<true>(false) }])).rejects.toThrow(TypeError);
    expect(published).toHaveLength(1);
  });

  test('is converted the same way by bulk writes', async () => {
    const operations: string[] = [];
    member.onBulk((request, stream) => {
      for (const { value, contentType } of request.operations) operations.push(`${contentType} ${value}`);
      stream.respond({ upTo: request.first + request.operations.length - 1, header });
    });
    const bulk = client.bulk();
    await bulk.publish('prod/a', { limit: 10 });
    await expect(bulk.put('a', untyped<string>({ limit: 10 }))).rejects.toThrow('value must be a string or bytes');
    await expect(bulk.put('a', 'b', { lease: untyped<string>(5) })).rejects.toThrow('lease must be a string');
    expect(await bulk.end()).toMatchObject({ number: 1, refused: 0 });
    expect(operations).toEqual(['application/json {"limit":10}']);
    expect(bulkService.write.path).toContain('Write');
  });
});

describe('numbers, strings and names', () => {
  let registered: RegisterRequest['instance'] | undefined;
  beforeEach(() => {
    registered = undefined;
    member.onUnary(registryService.register, (request, call) => {
      registered = request.instance;
      call.respond({ header, lease: 'a', ttlMs: request.ttlMs });
    });
  });
  const register = (changes: object) => client.registry.grant(untyped<InstanceData>({ ...instance, ...changes }));

  test.each<[object, object]>([
    [{ port: '80' }, { port: 80 }],
    [{ port: ' 80 ' }, { port: 80 }],
    [{ weight: '1e2' }, { weight: 100 }],
    [
      { port: null, zone: null, metadata: null },
      { port: 0, zone: '', metadata: {} },
    ],
    [{ ports: { metrics: '90' } }, { ports: { metrics: 90 } }],
    [{ status: 'down' }, { status: 3 }],
    [{ checks: [{ kind: 'tcp', intervalMs: '5000' }] }, { checks: [{ intervalMs: 5_000 }] }],
    [{ checks: [{ kind: 'tcp', intervalMs: 1_000 / 3 }] }, { checks: [{ intervalMs: 333 }] }],
  ])('%j is converted to %j', async (given, taken) => {
    await register(given);
    expect(registered).toMatchObject(taken);
  });

  test.each<[object, string]>([
    [{ port: '80a' }, 'instance.port must be an integer, not the string "80a"'],
    [{ port: '' }, 'instance.port must be an integer, not the string ""'],
    [{ port: Number.NaN }, 'instance.port must be an integer, not the number NaN'],
    [{ port: 80.5 }, 'instance.port must be an integer, not the number 80.5'],
    [{ port: true }, 'instance.port must be an integer, not the boolean true'],
    [{ port: 2 ** 32 + 80 }, 'instance.port must be an integer of at most 4294967295, not the number 4294967376'],
    [{ ports: { metrics: '9o' } }, 'instance.ports.metrics must be an integer, not the string "9o"'],
    [{ zone: 5 }, 'instance.zone must be a string, not the number 5'],
    [{ metadata: { lane: 5 } }, 'instance.metadata.lane must be a string, not the number 5'],
    [{ metadata: ['a'] }, 'instance.metadata must be a plain object, not an array'],
    [{ metadata: new Map([['a', 'b']]) }, 'instance.metadata must be a plain object, not an object (Map)'],
    [{ status: 'dwn' }, 'status must be one of UP, DRAINING, DOWN, STARTING, not the string "dwn"'],
    [{ checks: [{ kind: 'https' }] }, 'the kind of a health check must be grpc, http or tcp, not the string "https"'],
    [{ checks: { kind: 'tcp' } }, 'checks must be an array, not an object (Object)'],
  ])('%j is rejected: %s', async (given, message) => {
    await expect(register(given)).rejects.toMatchObject({ name: 'TypeError', message: message });
    expect(registered).toBeUndefined();
  });

  test('a registration discards a rejected update', async () => {
    const registration = await client.registry.register(instance);
    await expect(registration.update({ port: untyped<number>('80a') })).rejects.toThrow('instance.port');
    expect(registration.instance.port).toBe(80);
  });

  test('a single string is treated as a one-element list', async () => {
    const zones: string[][] = [];
    member.onUnary(registryService.listInstances, (request, call) => {
      zones.push(request.selector?.zones ?? []);
      call.respond({ header, instances: [] });
    });
    await client.registry.listInstances('prod', 'web', { zones: untyped<string[]>('eu-1') });
    await client.registry.listInstances('prod', 'web', { zones: untyped<string[]>(new Set(['eu-1', 'eu-2'])) });
    expect(zones).toEqual([['eu-1'], ['eu-1', 'eu-2']]);
  });

  test('conditions and flags are converted exactly or rejected', async () => {
    const seen: unknown[] = [];
    member.onUnary(configService.put, (request, call) => {
      seen.push(request.ifVersion);
      call.respond({ header, version: 6 });
    });
    member.onUnary(configService.list, (request, call) => {
      seen.push(request.keysOnly);
      call.respond({ header });
    });
    await client.config.put('prod/a', 'x', { ifVersion: untyped<number>('5') });
    await client.config.put('prod/a', 'x', { ifVersion: untyped<number>({ low: 5, high: 0, unsigned: false }) });
    await client.config.listPage('prod', { keysOnly: false });
    expect(seen).toEqual([5, 5, false]);
    for (const ifVersion of ['5a', '', true, 5.5, Number.NaN])
      await expect(client.config.put('prod/a', 'x', { ifVersion: untyped<number>(ifVersion) })).rejects.toThrow(
        'ifVersion must be an integer',
      );
    for (const keysOnly of ['no', 'true', 'false', 1, 0])
      await expect(client.config.listPage('prod', { keysOnly: untyped<boolean>(keysOnly) })).rejects.toThrow(
        'keysOnly',
      );
    await expect(client.config.get('prod/a', { consistency: untyped('fast') })).rejects.toThrow('consistency');
    expect(seen).toHaveLength(3);
  });
});

describe('client-side options', () => {
  test('a timeout may be a numeric string, and a non-numeric one is rejected instead of crashing the process', async () => {
    member.onUnary(configService.get, (_request, call) => call.reject('CONFIG_NOT_FOUND'));
    const timeouts = [untyped<number>('4000'), Number.POSITIVE_INFINITY, 4_000.5];
    for (const timeoutMs of timeouts) expect(await client.config.get('prod/a', { timeoutMs })).toBeUndefined();
    for (const timeoutMs of [untyped<number>('4s'), Number.NaN, untyped<number>('')])
      await expect(client.config.get('prod/a', { timeoutMs })).rejects.toThrow('timeoutMs must be a number');
    expect(() => cluster.client({ timeoutMs: Number.NaN })).toThrow('timeoutMs must be a number');
  });

  test('rejects an AbortController passed as a signal', async () => {
    const signal = untyped<AbortSignal>(new AbortController());
    await expect(client.config.get('prod/a', { signal })).rejects.toThrow('signal must be an AbortSignal');
  });

  test('watch(), view() and bind() throw synchronously on a wrong type', () => {
    const { config, registry } = client;
    expect(() => config.watch({ namespace: untyped<string>(5) })).toThrow('namespace must be a string');
    expect(() => config.watch({ namespace: 'prod', afterRevision: Number.NaN })).toThrow('afterRevision');
    expect(() => config.view({ namespace: 'prod', prefix: untyped<string>(['a']) })).toThrow('prefix must be a string');
    expect(() => registry.view('prod', untyped<string>(5))).toThrow('services[0] must be a string');
    expect(() => registry.watch({ namespace: 'prod', services: untyped<string[]>(5) })).toThrow(
      'services must be an array',
    );
    const schema: StandardSchema = { '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) } };
    expect(() => config.bind('prod', 'app', untyped<StandardSchema>({ parse: () => 5 }))).toThrow('schema must be');
    expect(() => config.bind('prod', untyped<string>(5), schema)).toThrow('prefix must be a string');
  });

  test('a picker validates its source and options', () => {
    const { registry } = client;
    expect(() => new ServicePicker(untyped(client), { namespace: 'prod' })).toThrow('source must be quorate.registry');
    const make = (options: object) => () => new ServicePicker(registry, { namespace: 'prod', ...options });
    expect(make({ policy: 'fastest' })).toThrow('policy must be one of pick_first');
    expect(make({ port: 8080 })).toThrow('port (a key of `ports`) must be a string');
    expect(make({ loadFactor: 0.5 })).toThrow('loadFactor must be a number of at least 1');
    expect(make({ loadFactor: '1.5', slowStartMs: '0', zone: null })).not.toThrow();
  });

  test('bulk() validates its options', () => {
    expect(() => client.bulk({ window: Number.NaN })).toThrow('window');
    expect(() => client.bulk({ author: untyped<string>(5) })).toThrow('author must be a string');
  });

  test('malformed endpoints do not fall back to the default', () => {
    for (const options of [{ endpoints: null }, { endpoints: 5 }, { endpoints: [5] }])
      expect(() => connect(untyped<ConnectOptions>(options))).toThrow(/^endpoints.* must be /);
    for (const options of ['127.0.0.1:1', ['127.0.0.1:1'], null])
      expect(() => connect(untyped<ConnectOptions>(options))).toThrow(/^options must be /);
  });
});

test.each([new Headers({ a: 'b' }), new Map([['a', 'b']])])('rejects %o as the headers of a check', async (headers) => {
  const checks = [{ kind: 'http', headers: untyped<Record<string, string>>(headers) }] as const;
  await expect(client.registry.register({ ...instance, checks })).rejects.toThrow(
    'instance.checks[0].http.headers must be a plain object',
  );
});
