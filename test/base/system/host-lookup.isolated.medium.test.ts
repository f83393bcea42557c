import type { LookupAddress } from 'node:dns';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { HostLookup, lookupBusy, lookupSlots } from '../../../src/base/system/host-lookup.js';

const hangMs = 10_000;

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => void vi.useRealTimers());

/** A resolver with one slot. Names in `dead.test` fail after a long wait; the others take `state.lookupMs`. */
function resolver() {
  const state = { address: '10.0.0.1', lookupMs: 1, isDead: true, running: 0, peak: 0, asked: [] as string[] };
  const { lookup } = new HostLookup(1, async (host): Promise<LookupAddress[]> => {
    const hangs = state.isDead && host.endsWith('.dead.test');
    state.asked.push(host);
    state.peak = Math.max(state.peak, ++state.running);
    await new Promise((resolve) => setTimeout(resolve, hangs ? hangMs : state.lookupMs));
    state.running--;
    if (hangs) throw Object.assign(new Error('timed out'), { code: 'EAI_AGAIN' });
    return [{ address: state.address, family: 4 }];
  });
  /** Returns the address or error code that a health check with a one-second timeout would get. */
  const check = async (host: string) => {
    let result: unknown = 'timeout';
    lookup(host, {}, (error, address) => {
      result = error?.code ?? address;
    });
    await vi.advanceTimersByTimeAsync(1_000);
    return result;
  };
  const askFor = (hosts: readonly string[]) => {
    for (const host of hosts) lookup(host, { all: true }, () => {});
  };
  return { state, check, askFor };
}

const deadNames = Array.from({ length: 100 }, (_, i) => `h${i}.dead.test`);

test('holds a slot until the resolver returns, and coalesces lookups of the same name', async () => {
  const { state, check, askFor } = resolver();
  expect([await check('a.dead.test'), await check('a.dead.test')]).toEqual(['timeout', 'timeout']);
  askFor(deadNames);
  expect(state.asked).toEqual(['a.dead.test']);
  await vi.advanceTimersByTimeAsync(3 * hangMs);
  expect(state.peak).toBe(1);
});

test('resolves again each time while a slot is free', async () => {
  const { state, check } = resolver();
  await check('web.test');
  state.address = '10.0.0.2';
  expect(await check('web.test')).toBe('10.0.0.2');
});

test('keeps a healthy name working and up to date among hanging ones', async () => {
  const { state, check, askFor } = resolver();
  await check('web.test');
  state.address = '10.0.0.2';
  const results = [];
  for (let second = 0; second < 60; second++) {
    askFor(deadNames);
    results.push(await check('web.test'));
  }
  expect(new Set(results.slice(0, 9))).toEqual(new Set(['10.0.0.1']));
  expect(new Set(results.slice(10))).toEqual(new Set(['10.0.0.2']));
});

test('resolves a new name after one hanging lookup, however many are queued', async () => {
  const { check, askFor } = resolver();
  askFor(deadNames);
  expect(await check('web.test')).toBe(lookupBusy);
  await vi.advanceTimersByTimeAsync(hangMs);
  expect(await check('web.test')).toBe('10.0.0.1');
});

test('drops queued names that are no longer requested', async () => {
  const { state, askFor } = resolver();
  askFor(deadNames);
  await vi.advanceTimersByTimeAsync(deadNames.length * hangMs);
  expect(state.asked).toEqual(deadNames.slice(0, 7));
});

test('notices that a slow name has recovered, even if other names keep the slot busy', async () => {
  const { state, check, askFor } = resolver();
  await check('a.dead.test');
  await vi.advanceTimersByTimeAsync(hangMs);
  Object.assign(state, { isDead: false, lookupMs: 500 });
  const results = [];
  for (let second = 0; second < 40; second++) {
    askFor(['a.test', 'b.test', 'c.test', 'd.test']);
    results.push(await check('a.dead.test'));
  }
  expect([results[0], results.at(-1)]).toEqual(['EAI_AGAIN', '10.0.0.1']);
});

test('uses half of the threads that libuv allows for lookups', () => {
  expect([undefined, '', '1', '8', '64', '9999'].map(lookupSlots)).toEqual([1, 1, 1, 2, 16, 256]);
});

test("looks up another owner's name ahead of a backlog of hanging names in unknown domains", async () => {
  const asked: string[] = [];
  const names = new HostLookup(1, async (host) => {
    asked.push(host);
    await new Promise((resolve) => setTimeout(resolve, host === 'web.test' ? 1 : hangMs));
    return [{ address: '10.0.0.1', family: 4 }];
  });
  for (let i = 0; i < 300; i++) names.lookupFor(['noisy', `s${i}`])(`a.domain${i}`, {}, () => {});
  names.lookupFor(['quiet', 'web'])('web.test', {}, () => {});
  await vi.advanceTimersByTimeAsync(hangMs);
  expect(asked).toEqual(['a.domain0', 'web.test']);
});
