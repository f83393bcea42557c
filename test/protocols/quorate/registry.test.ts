import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Code } from '../../../src/base/errors.js';
import { NO_LEASE } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { type InstanceIn, registryService } from '../../../src/wire/proto/gen/quorate.js';
import { type Api, startApi } from '../../server/api-client.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const name = { namespace: 'prod', service: 'compute', id: 'c-1' };
const instance: InstanceIn = { ...name, address: '10.0.0.1', port: 8080 };
const { register, deregister, drain, setStatus, listServices, listInstances } = registryService;

const registerIt = (change: InstanceIn = {}, request: object = {}) =>
  api.client.call(register, { instance: { ...instance, ...change }, ttlMs: 5_000, ...request });
const listed = async (request: object = {}) =>
  (await api.client.call(listInstances, { namespace: 'prod', service: 'compute', ...request })).instances;

test('an instance is registered with a new lease and listed with its defaults', async () => {
  const before = Date.now();
  const { lease, ttlMs, header } = await registerIt();
  expect(ttlMs).toBe(5_000);
  expect(lease).toMatch(/^[1-9a-f][0-9a-f]*$/);
  const [found] = await listed();
  expect(found).toMatchObject({
    ...instance,
    weight: 100,
    status: 1,
    lease,
    createRevision: header?.revision,
    revision: header?.revision,
  });
  expect(found?.registeredAtMs).toBeGreaterThanOrEqual(before);
});

test('several instances can share a lease and expire with it', async () => {
  const { lease } = await registerIt();
  await registerIt({ id: 'c-2' }, { lease, ttlMs: 0 });
  expect((await listed()).map((found) => found.lease)).toEqual([lease, lease]);
  api.replica.advance(5_001);
  expect(await listed()).toEqual([]);
});

test('an unknown lease is LEASE_NOT_FOUND', async () => {
  expect(await api.client.failure(register, { instance, lease: 'abc' })).toMatchObject({
    code: Code.NOT_FOUND,
    reason: 'LEASE_NOT_FOUND',
    metadata: { lease: 'abc' },
  });
});

describe('deregister', () => {
  test('removes the instance', async () => {
    await registerIt();
    await api.client.call(deregister, name);
    expect(await listed()).toEqual([]);
    expect(await api.client.failure(deregister, name)).toMatchObject({
      code: Code.NOT_FOUND,
      reason: 'INSTANCE_NOT_FOUND',
    });
  });

  test('by a former owner does not remove its successor', async () => {
    const { lease: former } = await registerIt();
    await registerIt();
    expect(await api.client.failure(deregister, { ...name, lease: former })).toMatchObject({
      code: Code.FAILED_PRECONDITION,
      reason: 'LEASE_MISMATCH',
    });
    expect(await listed()).toHaveLength(1);
  });
});

describe('status', () => {
  test('changes together with its timestamp, and nothing else changes', async () => {
    await registerIt({ metadata: { b: '2', a: '1' }, zone: 'z' });
    const [before] = await listed();
    const { header } = await api.client.call(setStatus, { ...name, status: 2 });
    const [after] = await listed();
    const { statusChangedAtMs } = after ?? {};
    expect(statusChangedAtMs).toBeGreaterThanOrEqual(before?.statusChangedAtMs ?? 0);
    expect(after).toEqual({ ...before, status: 2, statusChangedAtMs, revision: header?.revision });
  });

  test('set by an operator survives re-registration until an operator clears it', async () => {
    const { lease } = await registerIt();
    const set = { ...name, reason: 'new kernel', operatorName: 'ann' };
    expect((await api.client.call(setStatus, { ...set, status: 3 })).status).toBe(3);
    const marked = {
      status: 3,
      statusReason: 'new kernel',
      mark: { status: 3, reason: 'new kernel', operatorName: 'ann' },
    };
    for (const request of [{ lease }, {}]) {
      await registerIt({ metadata: { a: 'b' } }, request);
      expect(await listed()).toMatchObject([marked]);
    }
    const [{ lease: owner } = { lease: '' }] = await listed();
    expect((await api.client.call(setStatus, { ...name, status: 1, lease: owner })).status).toBe(3);
    expect((await api.client.call(setStatus, { ...name, status: 2, lease: owner })).status).toBe(3);
    expect((await api.client.call(setStatus, { ...set, status: 1 })).status).toBe(2);
    expect(await listed()).toMatchObject([{ status: 2, mark: null, ownStatus: 2 }]);
    await api.client.call(drain, { ...name, operatorName: 'ann', waitMs: 1 });
    await api.client.call(deregister, name);
    await registerIt();
    expect(await listed()).toMatchObject([{ status: 2, mark: { operatorName: 'ann' } }]);
  });

  test('cannot be set with both a lease and an operator name', async () => {
    const { lease } = await registerIt();
    await registerIt();
    const both = { ...name, lease, operatorName: 'ann' };
    const rejected = { reason: 'INVALID_FIELD', metadata: { field: 'operator_name' } };
    expect(await api.client.failure(setStatus, { ...both, status: 3 })).toMatchObject(rejected);
    expect(await api.client.failure(drain, both)).toMatchObject(rejected);
  });

  test('of an unknown instance is INSTANCE_NOT_FOUND', async () => {
    expect(await api.client.failure(setStatus, { ...name, status: 2 })).toMatchObject({
      code: Code.NOT_FOUND,
      reason: 'INSTANCE_NOT_FOUND',
    });
  });
});

describe('lists', () => {
  test('are in ID order and filtered by the selector', async () => {
    await registerIt({ id: 'b', zone: 'z1' });
    await registerIt({ id: 'a', zone: 'z2', metadata: { lang: 'ts' } });
    await registerIt({ id: 'c', zone: 'z1', status: 2 });
    await registerIt({ service: 'compute2', id: 'x' });
    const ids = async (selector?: object) => (await listed({ selector })).map(({ id }) => id);
    expect(await ids()).toEqual(['a', 'b', 'c']);
    expect(await ids({ zones: ['z1'] })).toEqual(['b', 'c']);
    expect(await ids({ statuses: [1] })).toEqual(['a', 'b']);
    expect(await ids({ metadata: { lang: 'ts' } })).toEqual(['a']);
  });

  test('show every change to an instance that has been listed before', async () => {
    const selected = async (selector: object) => (await listed({ selector })).map(({ port }) => port);
    const { lease } = await registerIt({ zone: 'z1', metadata: { lang: 'ts' } });
    expect(await selected({ zones: ['z1'], metadata: { lang: 'ts' } })).toEqual([8080]);
    await registerIt({ zone: 'z2', port: 9090, metadata: { lang: 'go' } }, { lease });
    expect(await selected({ zones: ['z1'] })).toEqual([]);
    expect(await selected({ metadata: { lang: 'ts' } })).toEqual([]);
    expect(await selected({ zones: ['z2'], metadata: { lang: 'go' } })).toEqual([9090]);
  });

  test('count the instances of each service', async () => {
    await registerIt({ id: 'a' });
    await registerIt({ id: 'b', status: 3 });
    await registerIt({ service: 'other', id: 'c' });
    await registerIt({ namespace: 'test', id: 'd' });
    const { services } = await api.client.call(listServices, { namespace: 'prod' });
    expect(services).toEqual([
      { name: 'compute', instances: 2, up: 1, usable: 1 },
      { name: 'other', instances: 1, up: 1, usable: 1 },
    ]);
  });

  test('that span several event loop turns are complete and from one revision', async () => {
    const count = 1_201;
    for (let i = 0; i < count; i++) registerDirectly(`i-${String(i).padStart(5, '0')}`);
    const { machine } = api.replica;
    const revision = machine.revision;
    const range = machine.range.bind(machine);
    machine.range = (...query) => {
      const result = range(...query);
      // A write between two turns: the list must not show it. The service index may also be scanning.
      if (query[0].key.includes('/prod/compute/')) registerDirectly(`z-${machine.revision}`);
      return result;
    };
    const { instances, header } = await api.client.call(listInstances, { namespace: 'prod', service: 'compute' });
    expect(machine.revision).toBeGreaterThan(revision + 1);
    expect(instances).toHaveLength(count);
    expect(header?.revision).toBe(revision);
  });

  test('that exceed the message size are rejected with advice', async () => {
    for (let i = 0; i < 300; i++) registerDirectly(`i-${i}`, { metadata: { text: 'x'.repeat(15_000) } });
    const request = { namespace: 'prod', service: 'compute' };
    expect(await api.client.failure(listInstances, request)).toMatchObject({
      code: Code.RESOURCE_EXHAUSTED,
      reason: 'ANSWER_TOO_LARGE',
      text: expect.stringContaining('page_size'),
    });
    expect(await listed({ selector: { statuses: [2] } })).toEqual([]);
  });

  describe('in pages', () => {
    const request = { namespace: 'prod', service: 'compute' };
    const pageOf = (pageSize: number, pageToken = '', more: object = {}) =>
      api.client.call(listInstances, { ...request, pageSize, pageToken, ...more });

    /** Reads all pages while instances are registered or changed between them. */
    const readPages = async (pageSize: number, more: object = {}) => {
      const ids: string[][] = [];
      const revisions = new Set<number | undefined>();
      let checksum = 0;
      for (let token: string | undefined; token !== ''; ) {
        const page = await pageOf(pageSize, token, more);
        expect(page.paged).toBe(true);
        ids.push(page.instances.map(({ id }) => id));
        revisions.add(page.header?.revision);
        checksum = (checksum + page.checksum) % 2 ** 48;
        token = page.nextPageToken;
        registerDirectly(`z-${api.replica.machine.revision}`);
        // Changes an instance on either the next page or one already read.
        registerDirectly(`i-${2 * ids.length}`, { zone: 'changed' });
      }
      return { ids, revisions, checksum };
    };

    test('return all instances from one revision despite concurrent changes', async () => {
      for (let i = 0; i < 9; i++) registerDirectly(`i-${i}`, { zone: i % 2 === 0 ? 'even' : 'odd' });
      const { checksum, header } = await api.client.call(listInstances, request);
      const all = await readPages(4);
      expect(all.ids).toEqual([['i-0', 'i-1', 'i-2', 'i-3'], ['i-4', 'i-5', 'i-6', 'i-7'], ['i-8']]);
      expect(all.revisions).toEqual(new Set([header?.revision]));
      expect(all.checksum).toBe(checksum);
      expect((await readPages(1, { selector: { zones: ['even'] } })).ids).toEqual([['i-0'], ['i-8']]);
    });

    test('end a page before it exceeds the message size', async () => {
      const count = 300;
      for (let i = 0; i < count; i++) registerDirectly(`i-${i}`, { metadata: { text: 'x'.repeat(15_000) } });
      const { ids, revisions } = await readPages(1_000);
      expect(ids.length).toBeGreaterThan(4);
      expect(new Set(ids.flat()).size).toBe(count);
      expect(revisions.size).toBe(1);
    });

    test('reject a compacted revision and the page token of another list', async () => {
      for (let i = 0; i < 3; i++) registerDirectly(`i-${i}`);
      const { nextPageToken } = await pageOf(2);
      const failure = (change: object) =>
        api.client.failure(listInstances, { ...request, pageSize: 2, pageToken: nextPageToken, ...change });
      expect(await failure({ selector: { zones: ['a'] } })).toMatchObject({ reason: 'INVALID_PAGE_TOKEN' });
      expect(await failure({ service: 'other' })).toMatchObject({ reason: 'INVALID_PAGE_TOKEN' });
      expect(await failure({ pageSize: 0 })).toMatchObject({ reason: 'INVALID_FIELD' });
      expect(await failure({ pageSize: 1_001 })).toMatchObject({ reason: 'INVALID_FIELD' });
      registerDirectly('i-3');
      api.replica.apply({ kind: 'compact', revision: api.replica.machine.revision });
      expect(await failure({})).toMatchObject({ reason: 'REVISION_COMPACTED' });
    });
  });

  function registerDirectly(id: string, change: InstanceIn = {}): void {
    const json = Buffer.from(JSON.stringify({ ...instance, id, ...change }));
    const command = { kind: 'register', ...name, instance: id, json, lease: NO_LEASE, ttlMs: 60_000 } as const;
    api.replica.apply(command);
  }
});

describe('invalid input', () => {
  const fails = (change: InstanceIn, request: object = {}) =>
    api.client.failure(register, { instance: { ...instance, ...change }, ttlMs: 5_000, ...request });

  test.each([
    ['namespace', () => fails({ namespace: '' }), 'INVALID_NAME'],
    ['service', () => fails({ service: 'a/b' }), 'INVALID_NAME'],
    ['no id', () => fails({ id: '' }), 'INVALID_NAME'],
    ['address', () => fails({ address: '' }), 'INVALID_FIELD'],
    ['port', () => fails({ port: 65_536 }), 'INVALID_FIELD'],
    ['weight', () => fails({ weight: 10_001 }), 'INVALID_FIELD'],
    ['status', () => fails({ status: 9 as 0 }), 'INVALID_FIELD'],
    ['metadata', () => fails({ metadata: { a: 'x'.repeat(limits.metadataBytes) } }), 'INVALID_FIELD'],
    ['no instance', () => api.client.failure(register, { ttlMs: 5_000 }), 'INVALID_FIELD'],
    ['negative ttl', () => fails({}, { ttlMs: -1 }), 'INVALID_TTL'],
    ['no ttl', () => fails({}, { ttlMs: 0 }), 'INVALID_TTL'],
    ['huge ttl', () => fails({}, { ttlMs: Number.MAX_SAFE_INTEGER }), 'INVALID_TTL'],
    ['lease', () => fails({}, { lease: 'XYZ' }), 'INVALID_FIELD'],
    ['request id', () => fails({}, { requestId: 'x'.repeat(129) }), 'INVALID_FIELD'],
    ['deregister', () => api.client.failure(deregister, { ...name, id: '' }), 'INVALID_NAME'],
    ['deregister lease', () => api.client.failure(deregister, { ...name, lease: '0' }), 'INVALID_FIELD'],
    ['unset status', () => api.client.failure(setStatus, name), 'INVALID_FIELD'],
    ['service in setStatus', () => api.client.failure(setStatus, { ...name, service: '', status: 1 }), 'INVALID_NAME'],
    ['list', () => api.client.failure(listInstances, { namespace: 'prod' }), 'INVALID_NAME'],
    [
      'selector',
      () => api.client.failure(listInstances, { ...name, selector: { statuses: [7 as 0] } }),
      'INVALID_FIELD',
    ],
    ['services has', () => api.client.failure(listServices, {}), 'INVALID_NAME'],
  ] as const)('%s', async (_what, act, reason) => {
    expect(await act()).toMatchObject({ code: Code.INVALID_ARGUMENT, reason });
    expect(api.replica.submitted).toEqual([]);
  });
});
