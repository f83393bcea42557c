import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type Revision, revision } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { Permissions } from '../../../src/core/model/permissions.js';
import { keyNamed } from '../../../src/protocols/consul/names.js';
import type { Query } from '../../../src/protocols/consul/queries/blocking.js';
import { type Requester, SharedResponses } from '../../../src/protocols/consul/queries/shared-responses.js';
import { maxWokenPerTurn, SharedWatches } from '../../../src/protocols/consul/queries/shared-watches.js';
import type { RequestHandle } from '../../../src/replica/types.js';
import { until } from '../../support/until.js';
import { ConsulApi } from './consul-api.js';

let consul: ConsulApi;
let index: Revision;
beforeEach(async () => {
  consul = await ConsulApi.start();
  await consul.put('kv/k', '1');
  index = consul.api.replica.machine.revision;
});
afterEach(() => {
  vi.restoreAllMocks();
  return consul.stop();
});

const watches = () => consul.api.replica.hub.size;

describe('identical blocking queries', () => {
  async function waiting(query = 'raw') {
    const { calls } = vi.spyOn(SharedWatches.prototype, 'add').mock;
    const before = calls.length;
    const leaving = new AbortController();
    const reply = fetch(`${consul.url}/kv/k?index=${index}&${query}`, { signal: leaving.signal }).then(
      async (response) => `${response.status} ${await response.text()}`,
      () => 'gone',
    );
    const [{ call }] = await until('it waits', () => calls[before]);
    const leave = () => {
      leaving.abort();
      return until('the member knows that it is gone', () => 'over' in call && call.over === true);
    };
    return { response: reply, leave };
  }

  it('share one watch and get individually formatted responses', async () => {
    const [plain, pretty] = [await waiting(''), await waiting('pretty')];
    expect(watches()).toBe(1);
    const raw = await waiting();
    expect(watches()).toBe(2);
    await consul.put('kv/k', '2');
    expect(await plain.response).toContain('"Value":"Mg=="');
    expect(await pretty.response).toContain('"Value": "Mg=="');
    expect(await raw.response).toBe('200 2');
    expect(watches()).toBe(0);
  });

  it('continue when the first one disconnects and another times out', async () => {
    const [first, patient, hasty] = [await waiting(), await waiting(), await waiting('raw&wait=1s')];
    await first.leave();
    expect(await hasty.response).toBe('200 1');
    await consul.put('kv/k', '2');
    expect(await patient.response).toBe('200 2');
  });

  it('keep blocking after a change that does not affect their response', async () => {
    const all = [await waiting(), await waiting()];
    await consul.put('kv/k?flags=7', '1');
    await until('they wait again', () => watches() === 1);
    await consul.put('kv/k', '2');
    for (const { response } of all) expect(await response).toBe('200 2');
  });

  it('compare large responses by digest', async () => {
    const large = 'x'.repeat(5_000);
    await consul.put('kv/k', large);
    index = consul.api.replica.machine.revision;
    const { response } = await waiting();
    await consul.put('kv/k?flags=7', large);
    await until('it waits again', () => watches() === 1);
    await consul.put('kv/k', `${large}y`);
    expect(await response).toBe(`200 ${large}y`);
  });

  it('leave no watch behind', async () => {
    for (const { leave } of [await waiting(), await waiting()]) await leave();
    expect(watches()).toBe(0);
  });

  it('all end when the member stops', async () => {
    const all = [await waiting(), await waiting()];
    void consul.api.server.stop(0);
    for (const { response } of all) expect(await response).toMatch(/^500 .*shutting down/);
    expect(watches()).toBe(0);
  });
});

describe('a shared watch', () => {
  const sleeper = (wake: () => void) => ({
    call: consul.api.replica.hub,
    queryKey: 'k',
    ranges: [{ key: keyNamed('k'), end: undefined }],
    wake,
  });

  it('wakes a query that joins with an older revision', async () => {
    const [shared, wake] = [new SharedWatches(), vi.fn()];
    shared.add(sleeper(wake), index);
    shared.add(sleeper(wake), revision(index - 1));
    await until('both are woken', () => wake.mock.calls.length === 2);
    expect(watches()).toBe(0);
  });

  it('wakes more queries than fit in one event loop turn', async () => {
    const [shared, wake] = [new SharedWatches(), vi.fn()];
    for (let n = 0; n <= maxWokenPerTurn; n++) shared.add(sleeper(wake), index);
    await consul.put('kv/k', '2');
    await until('all are woken', () => wake.mock.calls.length === maxWokenPerTurn + 1);
  });
});

describe('a query that takes several event loop turns', () => {
  function three() {
    const responses = new SharedResponses();
    const runQuery = vi.fn<Query>();
    const ask = () => {
      const call = { over: false, wait: vi.fn<(waiting: RequestHandle) => void>(), fail: vi.fn() };
      const wake = (): void => responses.find(requester, consul.api.replica.machine);
      const requester = {
        call,
        permissions: Permissions.all,
        queryKey: 'k',
        runQuery,
        onResponse: vi.fn<Requester['onResponse']>(),
        wake,
      };
      wake();
      return requester;
    };
    const requesters = [ask(), ask(), ask()] as const;
    /** Completes the latest query and returns how many responses each requester has received. */
    const end = () => {
      runQuery.mock.lastCall?.[1]({ index: 1, body: '[]' });
      return requesters.map(({ onResponse }) => onResponse.mock.calls.length);
    };
    return { runQuery, askers: requesters, end };
  }

  it('runs once for all remaining requesters', () => {
    const { runQuery, askers, end } = three();
    askers[1].call.wait.mock.lastCall?.[0].cancel();
    expect(end()).toEqual([1, 0, 1]);
    expect(runQuery).toHaveBeenCalledOnce();
  });

  it('is taken over by another requester when its call ends', async () => {
    const { runQuery, askers, end } = three();
    askers[0].call.over = true;
    await until('another looks', () => runQuery.mock.calls.length === 2);
    expect(end()).toEqual([0, 1, 1]);
  });

  it('fails only the requester whose response handler throws', () => {
    const { askers, end } = three();
    askers[1].onResponse.mockImplementation(() => {
      throw new Error('its own');
    });
    expect(end()).toEqual([1, 1, 1]);
    expect(askers.map(({ call }) => call.fail.mock.calls.length)).toEqual([0, 1, 0]);
  });
});

it('cached responses are evicted when too many distinct queries run at one revision', () => {
  const responses = new SharedResponses();
  const body = 'x'.repeat(limits.consulCacheBytes / 4);
  const runQuery = vi.fn<Query>((_machine, found) => found({ index: 1, body }));
  const requesters = Array.from({ length: 20 }, (_, n): Requester => {
    const call = { over: false, wait() {}, fail() {} };
    return { call, permissions: Permissions.all, queryKey: `k?${n}`, runQuery, onResponse() {}, wake() {} };
  });
  for (const requester of requesters) responses.find(requester, consul.api.replica.machine);
  const looksFor = (n: number) => {
    runQuery.mockClear();
    responses.find(requesters[n] as Requester, consul.api.replica.machine);
    return runQuery.mock.calls.length;
  };
  expect([looksFor(19), looksFor(15)]).toEqual([0, 1]);
});
