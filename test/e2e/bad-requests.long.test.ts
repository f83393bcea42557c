/**
 * Invalid requests must be rejected with the code and reason in docs/reference/errors.md, without changing state or
 * affecting other clients.
 */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { Code, type Reason, reasons } from '../../src/base/errors.js';
import { limits } from '../../src/base/limits.js';
import { Consistency } from '../../src/wire/proto/gen/quorate/v1/Consistency.js';
import { clusterService, configService, registryService } from '../../src/wire/proto/gen/quorate.js';
import type { Method } from '../../src/wire/proto/schema.js';
import { ApiClient, collect } from '../server/api-client.js';
import { TestCluster } from '../support/cluster.js';
import { type Callers, callersOf, expectUndisturbed, termOf } from '../support/undisturbed.js';

const { put, get, list, publish, rollback } = configService;
const config = configService;
const registry = registryService;

let cluster: TestCluster;
let callers: Callers;
let term: number;
let protocols: ApiClient[];
beforeAll(async () => {
  cluster = await TestCluster.start();
  callers = callersOf(cluster);
  term = await termOf(callers);
  protocols = cluster.endpoints.map((address) => new ApiClient(Number(address.split(':')[1])));
  await cluster.client().config.put('kept/doc', 'first');
});
afterAll(async () => {
  for (const api of protocols) api.close();
  await cluster.stop();
});

afterEach(() => expectUndisturbed(cluster, callers, term));

const revision = async () => (await cluster.client('n1').config.listPage('kept')).revision;

interface RejectedRequest {
  readonly title: string;
  /** Sends the request and returns its error. */
  send(api: ApiClient): ReturnType<ApiClient['failure']>;
  readonly reason: Reason;
  readonly metadata: Readonly<Record<string, string>>;
}

function rejected<Req extends object>(
  title: string,
  method: Method<Req, object, object, object>,
  request: Req,
  reason: Reason,
  metadata: Readonly<Record<string, string>> | string = {},
): RejectedRequest {
  return {
    title,
    send: (api) => api.failure(method, request),
    reason,
    metadata: typeof metadata === 'string' ? { field: metadata } : metadata,
  };
}

const doc = { namespace: 'kept', key: 'doc' };
const value = Buffer.from('second');
const tooLong = 'k'.repeat(limits.configKeyLength + 1);
const tooBig = Buffer.alloc(limits.configValueBytes + 1);
const changes = (count: number) =>
  Array.from({ length: count }, (_, i) => ({ namespace: 'kept', key: `k${i}`, put: { value } }));
const instance = { namespace: 'kept', service: 'compute', id: 'i1', address: '127.0.0.1', port: 1 };
const instanceRef = { namespace: 'kept', service: 'compute', id: 'i1' };
const register = (title: string, ttlMs: number) =>
  rejected(title, registry.register, { instance, ttlMs }, 'INVALID_TTL', 'ttl_ms');
const far = 1_000_000_000;

const rejectedRequests: RejectedRequest[] = [
  rejected('an empty namespace', put, { ...doc, namespace: '', value }, 'INVALID_NAME', 'namespace'),
  rejected('a namespace with a space', put, { ...doc, namespace: 'a b', value }, 'INVALID_NAME', 'namespace'),
  rejected('a namespace with a slash', get, { ...doc, namespace: 'a/b' }, 'INVALID_NAME', 'namespace'),
  rejected('a namespace with a NUL', get, { ...doc, namespace: 'a\0' }, 'INVALID_NAME', 'namespace'),
  rejected(
    'a namespace of 129 letters',
    put,
    { ...doc, namespace: 'n'.repeat(129), value },
    'INVALID_NAME',
    'namespace',
  ),
  rejected('an empty key', put, { ...doc, key: '', value }, 'INVALID_KEY', 'key'),
  rejected('a key that begins with a slash', put, { ...doc, key: '/doc', value }, 'INVALID_KEY', 'key'),
  rejected('a key outside ASCII', put, { ...doc, key: 'schlüssel', value }, 'INVALID_KEY', 'key'),
  rejected('a key of 513 characters', put, { ...doc, key: tooLong, value }, 'INVALID_KEY', 'key'),
  rejected('a prefix of 513 characters', list, { namespace: 'kept', prefix: tooLong }, 'INVALID_KEY', 'prefix'),
  rejected(
    'a service with a colon',
    registry.listInstances,
    { ...instanceRef, service: 'a:b' },
    'INVALID_NAME',
    'service',
  ),
  rejected('an empty instance id', registry.deregister, { ...instanceRef, id: '' }, 'INVALID_NAME', 'id'),
  rejected('a value of 1 MiB and a byte', put, { ...doc, value: tooBig }, 'VALUE_TOO_LARGE', 'value'),
  rejected(
    'two values of 1 MiB in one publish request',
    publish,
    { changes: ['a', 'b'].map((key) => ({ ...doc, key, put: { value: Buffer.alloc(limits.configValueBytes) } })) },
    'REQUEST_TOO_LARGE',
  ),
  rejected('129 changes', publish, { changes: changes(129) }, 'TOO_MANY_CHANGES', 'changes'),
  rejected(
    '129 preconditions',
    publish,
    { changes: changes(1), preconditions: changes(129).map(({ key }) => ({ namespace: 'kept', key, version: 0 })) },
    'TOO_MANY_CHANGES',
    'preconditions',
  ),
  rejected('a duplicate key', publish, { changes: [...changes(1), ...changes(1)] }, 'DUPLICATE_KEY', {
    namespace: 'kept',
    key: 'k0',
  }),
  rejected('a change that does nothing', publish, { changes: [...changes(1), doc] }, 'INVALID_FIELD', 'changes[1]'),
  register('a TTL of 0', 0),
  register('a negative TTL', -1),
  register('a TTL of 999 ms', limits.minTtlMs - 1),
  register('a TTL of a day and a millisecond', limits.maxTtlMs + 1),
  register('a TTL of 285,000 years', Number.MAX_SAFE_INTEGER),
  rejected('an unknown lease', registry.register, { instance, lease: 'abc123' }, 'LEASE_NOT_FOUND', {
    lease: 'abc123',
  }),
  rejected('a malformed lease ID', registry.register, { instance, lease: 'ABC?' }, 'INVALID_FIELD', 'lease'),
  rejected('an unknown instance', registry.deregister, instanceRef, 'INSTANCE_NOT_FOUND', instanceRef),
  rejected('a wrong version', put, { ...doc, value, ifVersion: 7 }, 'VERSION_MISMATCH', {
    ...doc,
    expected: '7',
    actual: '1',
  }),
  rejected('a version that must not exist', put, { ...doc, value, ifVersion: 0 }, 'VERSION_MISMATCH', {
    ...doc,
    expected: '0',
    actual: '1',
  }),
  rejected('a wrong version in a delete', config.delete, { ...doc, ifVersion: 2 }, 'VERSION_MISMATCH', {
    ...doc,
    expected: '2',
    actual: '1',
  }),
  rejected(
    'a wrong version in the last of many changes',
    publish,
    { changes: [...changes(127), { ...doc, put: { value }, ifVersion: 3 }] },
    'VERSION_MISMATCH',
    { ...doc, expected: '3', actual: '1' },
  ),
  rejected('a negative version', get, { ...doc, version: -1 }, 'INVALID_FIELD', 'version'),
  rejected('an unknown version', rollback, { ...doc, toVersion: 9 }, 'VERSION_NOT_FOUND', {
    ...doc,
    version: '9',
  }),
  rejected('an unknown document', config.delete, { ...doc, key: 'none' }, 'CONFIG_NOT_FOUND', {
    namespace: 'kept',
    key: 'none',
  }),
  rejected('an invalid page token', list, { namespace: 'kept', pageToken: 'abc' }, 'INVALID_PAGE_TOKEN', 'page_token'),
];

describe.each(rejectedRequests)('$title', ({ send, reason, metadata }) => {
  let before: number;
  beforeEach(async () => {
    before = await revision();
  });

  it(`is rejected by every member as ${reason} and changes nothing`, async () => {
    const errors = await Promise.all(protocols.map(send));
    for (const error of errors) {
      expect(error).toMatchObject({ code: reasons[reason], reason });
      expect(error.metadata).toMatchObject(metadata);
      expect(error.text).toMatch(/^\S[^\n]{10,400}$/);
    }
    expect(await revision()).toBe(before);
  });
});

describe('requests at the size limits', () => {
  it('are accepted: a 512-character key, a 1 MiB value and 128 changes', async () => {
    const client = cluster.client();
    const big = Buffer.alloc(limits.configValueBytes, 1);
    await client.config.put({ namespace: 'kept', key: 'k'.repeat(limits.configKeyLength) }, big);
    const { versions } = await client.config.publish(
      changes(limits.changesPerPublish).map(({ key }) => ({ name: `largest/${key}`, put: 'x' })),
    );
    expect(versions).toEqual(Array(limits.changesPerPublish).fill(1));
  });
});

describe('a revision', () => {
  it('in the future is rejected in a watch and in a compaction', async () => {
    const current = await revision();
    const metadata = { revision: String(current + far), current: String(current) };
    const compacted = await Promise.all(
      protocols.map((api) => api.failure(clusterService.compact, { revision: current + far })),
    );
    const watches = protocols.map((api) =>
      collect(api.serverStream(config.watch, { namespace: 'kept', afterRevision: current + far })),
    );
    const watched = (await Promise.all(watches)).map(({ error }) => error);
    for (const error of [...compacted, ...watched])
      expect(error).toMatchObject({ code: Code.OUT_OF_RANGE, reason: 'REVISION_IN_FUTURE', metadata });
  });

  it('in the future makes a read time out with a message that names the revision', async () => {
    const read = { consistency: Consistency.SERIALIZABLE, minRevision: far };
    const errors = await Promise.all(protocols.map((api) => api.failureWithin(1_000, get, { ...doc, read })));
    for (const error of errors) {
      expect(error).toMatchObject({ code: Code.UNAVAILABLE, reason: 'NO_QUORUM' });
      expect(error.text).toContain(`revision ${far}`);
    }
  });

  it("that is compacted fails a compaction and a list's next page, and makes a watch resync", async () => {
    const [api] = protocols as [ApiClient];
    const client = cluster.client();
    await client.config.publish(changes(3).map(({ key }) => ({ name: `paged/${key}`, put: 'x' })));
    const page = await client.config.listPage('paged', { pageSize: 1 });
    // A watch may start exactly at the compacted revision, so one more revision is needed in between.
    for (const value of ['z', 'y']) await client.config.put('paged/k0', value);
    const { compactedRevision } = await client.cluster.compact();
    expect(compactedRevision).toBeGreaterThan(page.revision);

    const metadata = { revision: String(page.revision), compacted: String(compactedRevision) };
    const rejection = { code: Code.OUT_OF_RANGE, reason: 'REVISION_COMPACTED', metadata };
    expect(await api.failure(clusterService.compact, { revision: page.revision })).toMatchObject(rejection);
    const next = { namespace: 'paged', pageToken: page.nextPageToken ?? '', pageSize: 1 };
    expect(await api.failure(list, next)).toMatchObject(rejection);
    for await (const event of client.config.watch({ namespace: 'paged', afterRevision: page.revision })) {
      expect(event).toMatchObject({ kind: 'snapshot', resync: true });
      expect(event.kind === 'snapshot' && event.items.map((item) => item.text())).toEqual(['y', 'x', 'x']);
      break;
    }
  });
});

describe('an unknown lease', () => {
  it('is reported on the keep-alive stream, which stays open', async () => {
    const { lease } = await cluster.client().registry.grant(instance, { ttlMs: 60_000 });
    const [api] = protocols as [ApiClient];
    const stream = api.bidi(registry.keepAlive);
    const responses = collect(stream);
    for (const id of ['abc123', lease]) stream.write({ lease: id });
    stream.end();
    const { messages, error } = await responses;
    expect(error).toBeUndefined();
    expect(messages.map(({ lease: id, ttlMs }) => [id, ttlMs])).toEqual([
      ['abc123', 0],
      [lease, 60_000],
    ]);
  });
});
