/** Checks each load balancing policy against its definition over 100,000 picks. */
import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../src/base/random.js';
import { type Backend, Balancer, type BalancerOptions } from '../../../src/client/balancing/balancer.js';

const picks = 100_000;

function backend(name: string, more: Partial<Backend<string>> = {}): Backend<string> {
  return {
    name,
    target: name,
    weight: 100,
    zone: '',
    version: '',
    available: true,
    sinceMs: Number.NEGATIVE_INFINITY,
    ...more,
  };
}

function balancer(options: BalancerOptions, backends: readonly Backend<string>[], seed = 1): Balancer<string> {
  const made = new Balancer<string>({ random: seededRandom(seed), now: () => 0, ...options });
  made.update(backends);
  return made;
}

/** Returns each backend's share of the picks. Each request ends before the next starts. */
function shares(from: Balancer<string>, keyOf: (i: number) => string | undefined = () => undefined) {
  const counts = new Map<string, number>();
  for (let i = 0; i < picks; i++) {
    const name = from.pick(keyOf(i))?.name ?? 'none';
    counts.set(name, (counts.get(name) ?? 0) + 1 / picks);
  }
  return counts;
}

function expectShares(counts: Map<string, number>, expected: Record<string, number>, tolerance: number) {
  expect([...counts.keys()].sort()).toEqual(Object.keys(expected).sort());
  for (const [name, share] of Object.entries(expected))
    expect(Math.abs((counts.get(name) ?? 0) / share - 1), `${name}: ${counts.get(name)} of ${share}`).toBeLessThan(
      tolerance,
    );
}

const weighted = [backend('a', { weight: 50 }), backend('b', { weight: 100 }), backend('c', { weight: 350 })];
const five = ['a', 'b', 'c', 'd', 'e'].map((name) => backend(name));
const fifth = { a: 0.2, b: 0.2, c: 0.2, d: 0.2, e: 0.2 };

describe('pick_first', () => {
  test('sticks to one available backend, and different consumers choose different backends', () => {
    const first = balancer({ policy: 'pick_first' }, five);
    const chosen = first.pick()?.name;
    expect([...shares(first).keys()]).toEqual([chosen]);
    expect(first.pick(undefined, 1, (slot) => slot.name === chosen)?.name).not.toBe(chosen);
    expect(first.pick()?.name).toBe(chosen);
    first.update(five.filter(({ name }) => name !== chosen));
    const next = first.pick()?.name;
    expect(next).not.toBe(chosen);
    first.update(five);
    expect(first.pick()?.name).toBe(next);
    const others = Array.from({ length: 200 }, (_, seed) => balancer({ policy: 'pick_first' }, five, seed).pick());
    expect(new Set(others.map((slot) => slot?.name)).size).toBe(5);
  });
});

describe('round_robin', () => {
  test('rotates strictly and ignores weights', () => {
    const turns = balancer({ policy: 'round_robin' }, weighted);
    const order = [turns.pick()?.name, turns.pick()?.name, turns.pick()?.name];
    expect([...order].sort()).toEqual(['a', 'b', 'c']);
    for (let i = 0; i < 3000; i++) expect(turns.pick()?.name).toBe(order[i % 3]);
  });

  test('keeps its position when the list changes, and does not favor a returning backend', () => {
    const turns = balancer({ policy: 'round_robin' }, five);
    for (let i = 0; i < 1000; i++) {
      turns.pick();
      turns.update(five);
    }
    expectShares(shares(turns), fifth, 0.001);
    turns.update(five.map((one) => ({ ...one, available: one.name !== 'a' })));
    for (let i = 0; i < 1000; i++) expect(turns.pick()?.name).not.toBe('a');
    turns.update(five);
    const names = Array.from({ length: 10 }, () => turns.pick()?.name);
    expect(names.filter((name) => name === 'a').length).toBeLessThanOrEqual(2);
  });

  test('stays fair while the list changes constantly', () => {
    const turns = balancer({ policy: 'round_robin' }, five);
    const counts = new Map<string, number>();
    for (let i = 0; i < picks; i++) {
      if (i % 3 === 0) turns.update(i % 6 === 0 ? five : [...five].reverse());
      const name = turns.pick()?.name ?? 'none';
      counts.set(name, (counts.get(name) ?? 0) + 1 / picks);
    }
    expectShares(counts, fifth, 0.02);
  });
});

describe('weighted_round_robin', () => {
  test('is the default and distributes by weight', () => {
    expectShares(shares(balancer({}, weighted)), { a: 0.1, b: 0.2, c: 0.7 }, 0.02);
  });

  test('interleaves a heavy backend with the others', () => {
    const turns = balancer({}, [backend('heavy', { weight: 200 }), backend('x'), backend('y')]);
    const names = Array.from({ length: 400 }, () => turns.pick()?.name);
    for (let i = 2; i < names.length; i++)
      expect(names.slice(i - 2, i + 1).filter((name) => name === 'heavy').length).toBeLessThanOrEqual(2);
  });
});

describe('least_request', () => {
  test('distributes by weight when idle', () => {
    expectShares(shares(balancer({ policy: 'least_request' }, weighted)), { a: 0.1, b: 0.2, c: 0.7 }, 0.02);
  });

  test('picks the backend with fewer in-flight requests per weight', () => {
    const two = balancer({ policy: 'least_request' }, [backend('a'), backend('b', { weight: 300 })]);
    const [a, b] = ['b', 'a'].map((not) => two.pick(undefined, 0, (slot) => slot.name === not));
    if (!a || !b) throw new Error('not there');
    a.inFlight = 1;
    for (let i = 0; i < 100; i++) expect(two.pick()?.name).toBe('b');
    b.inFlight = 4;
    for (let i = 0; i < 100; i++) expect(two.pick()?.name).toBe('a');
  });

  test.each([
    // The four fast backends have about 5 requests in flight, or 20 in the second row. The slow backend gets as many as
    // each of them.
    { perSecond: 1_000, share: 0.02, p98: 8, p99: 0.7 },
    { perSecond: 4_000, share: 0.01, p98: 8, p99: 0.03 },
  ])("nearly starves a slow instance at $perSecond calls a second, and beats round robin's p99", (expected) => {
    const robin = oneSlow('round_robin', expected.perSecond);
    const least = oneSlow('least_request', expected.perSecond);
    expect(robin.share).toBeCloseTo(0.2);
    expect(least.share).toBeLessThan(expected.share);
    expect(least.p98).toBeLessThan(expected.p98);
    expect(least.p99).toBeLessThan(expected.p99 * robin.p99);
  });

  /**
   * Simulates 100,000 requests that take 5 ms, or 200 ms on one of five backends. Returns the slow backend's share and
   * the latency percentiles.
   */
  function oneSlow(policy: 'least_request' | 'round_robin', perSecond: number) {
    const calls = balancer({ policy }, five);
    const random = seededRandom(3);
    const took: number[] = [];
    const ends: { at: number; end(): void }[] = [];
    let slow = 0;
    for (let call = 0; call < picks; call++) {
      const now = (call * 1000) / perSecond;
      for (let i = ends.length - 1; i >= 0; i--) if ((ends[i]?.at ?? 0) <= now) ends.splice(i, 1)[0]?.end();
      const slot = calls.pick();
      if (!slot) throw new Error('no slot');
      if (slot.name === 'c') slow++;
      const ms = (slot.name === 'c' ? 200 : 5) * (0.5 + random());
      slot.inFlight++;
      ends.push({ at: now + ms, end: () => slot.inFlight-- });
      took.push(ms);
    }
    took.sort((a, b) => a - b);
    const quantile = (part: number) => took[Math.floor(took.length * part)] ?? 0;
    return { share: slow / picks, p98: quantile(0.98), p99: quantile(0.99) };
  }
});

describe('consistent_hash', () => {
  const policy = 'consistent_hash';
  const keyOf = (i: number) => `user-${i}`;
  const place = (from: Balancer<string>) => Array.from({ length: picks }, (_, i) => from.pick(keyOf(i))?.name);
  const moved = (before: (string | undefined)[], after: (string | undefined)[]) =>
    before.filter((name, i) => name !== after[i]).length / picks;

  test('distributes keys by weight, identically on every host', () => {
    expectShares(shares(balancer({ policy }, five), keyOf), fifth, 0.02);
    expectShares(shares(balancer({ policy }, weighted), keyOf), { a: 0.1, b: 0.2, c: 0.7 }, 0.02);
    expect(place(balancer({ policy }, five))).toEqual(place(balancer({ policy }, [...five].reverse(), 9)));
  });

  test('distributes numeric keys and long common prefixes evenly', () => {
    expectShares(
      shares(balancer({ policy }, five), (i) => `${i}`),
      fifth,
      0.02,
    );
    expectShares(
      shares(balancer({ policy }, five), (i) => `a/very/long/prefix/${'x'.repeat(50)}${i}`),
      fifth,
      0.02,
    );
  });

  test('picks randomly without a key', () => {
    expectShares(shares(balancer({ policy }, five)), fifth, 0.03);
  });

  test('moves only the keys of a removed instance, evenly to the others', () => {
    const before = place(balancer({ policy }, five));
    const after = place(balancer({ policy }, five.slice(1)));
    expect(moved(before, after)).toBe(before.filter((name) => name === 'a').length / picks);
    expect(moved(before, after)).toBeLessThan(0.2 * 1.02);
    const successors = new Map<string, number>();
    before.forEach((name, i) => {
      const heir = after[i];
      if (name === 'a' && heir) successors.set(heir, (successors.get(heir) ?? 0) + 1);
    });
    expect(successors.size).toBe(4);
    for (const count of successors.values()) expect(Math.abs(count / (picks / 20) - 1)).toBeLessThan(0.05);
  });

  test('moves keys only to the instance whose weight increased', () => {
    const before = place(balancer({ policy }, weighted));
    const after = place(balancer({ policy }, [backend('a', { weight: 150 }), ...weighted.slice(1)]));
    after.forEach((name, i) => {
      if (name !== before[i]) expect(name).toBe('a');
    });
    expect(moved(before, after)).toBeGreaterThan(0.1);
  });

  test("limits a hot key to 1.25 times an instance's fair share", () => {
    const calls = balancer({ policy }, five);
    const first = calls.pick('hot')?.name;
    const counts = new Map<string, number>();
    for (let i = 0; i < 1000; i++) {
      const slot = calls.pick('hot');
      if (!slot) throw new Error('no slot');
      slot.inFlight++;
      counts.set(slot.name, slot.inFlight);
      expect(slot.inFlight).toBeLessThanOrEqual(Math.ceil((1.25 * (i + 1)) / 5));
    }
    expect(counts.get(first ?? '')).toBe(250);
  });

  test('under load, removing an instance moves only its keys and those displaced by the load bound', () => {
    /** Keeps 100 requests in flight and returns the backend chosen for each request. */
    const busy = (backends: readonly Backend<string>[]) => {
      const calls = balancer({ policy }, backends);
      const running: (() => void)[] = [];
      return Array.from({ length: picks }, (_, i) => {
        const slot = calls.pick(keyOf(i % 1000));
        if (!slot) throw new Error('no slot');
        slot.inFlight++;
        running.push(() => slot.inFlight--);
        if (running.length > 100) running.shift()?.();
        return slot.name;
      });
    };
    const idle = place(balancer({ policy }, five));
    const before = busy(five);
    const after = busy(five.slice(1));
    const bound = before.filter((name, i) => name !== idle[i % 1000]).length / picks;
    expect(bound).toBeLessThan(0.15);
    expect(moved(before, after)).toBeLessThan(0.2 * 1.1 + 2 * bound);
  });

  test("a retry, or avoiding the first choice, picks the key's next instance", () => {
    const calls = balancer({ policy }, five);
    for (let i = 0; i < 100; i++) {
      const order = [0, 1, 2, 3, 4].map((attempt) => calls.pick(keyOf(i), attempt)?.name);
      expect(new Set(order).size).toBe(5);
      expect(calls.pick(keyOf(i), 0, (slot) => slot.name === order[0])?.name).toBe(order[1]);
      expect(calls.pick(keyOf(i), 9)?.name).toBe(order[4]);
    }
  });
});

describe('zones', () => {
  const zones = (own: number, other: number) => [
    ...Array.from({ length: own }, (_, i) => backend(`a${i}`, { zone: 'a' })),
    ...Array.from({ length: other }, (_, i) => backend(`b${i}`, { zone: 'b' })),
  ];
  const own = (counts: Map<string, number>) =>
    [...counts].filter(([name]) => name.startsWith('a')).reduce((sum, [, share]) => sum + share, 0);

  for (const policy of ['round_robin', 'weighted_round_robin', 'least_request', 'consistent_hash'] as const) {
    const keyOf = (i: number) => `key-${i}`;
    test(`${policy} prefers the local zone while it has capacity, and spills over proportionally`, () => {
      expect(own(shares(balancer({ policy, zone: 'a' }, zones(3, 3)), keyOf))).toBeCloseTo(1);
      // 5 of 14 backends is exactly 1/1.4 of an equal share.
      expect(own(shares(balancer({ policy, zone: 'a' }, zones(5, 9)), keyOf))).toBeCloseTo(1);
      // The local zone has 1/6 of the capacity instead of 1/2, so it keeps 1.4 * 2/6 of the traffic.
      expect(own(shares(balancer({ policy, zone: 'a' }, zones(1, 5)), keyOf))).toBeCloseTo(0.4667, 2);
      expect(own(shares(balancer({ policy, zone: 'a' }, zones(0, 5)), keyOf))).toBe(0);
      expect(own(shares(balancer({ policy, zone: 'a' }, zones(2, 0)), keyOf))).toBeCloseTo(1);
      expectShares(
        shares(balancer({ policy }, zones(1, 4)), keyOf),
        { a0: 0.2, b0: 0.2, b1: 0.2, b2: 0.2, b3: 0.2 },
        0.03,
      );
    });
  }

  test('spillover is shared evenly by the remote backends', () => {
    const counts = shares(balancer({ zone: 'a' }, zones(1, 5)));
    const spilled = (1 - 1.4 / 3) / 5;
    expectShares(counts, { a0: 1.4 / 3, b0: spilled, b1: spilled, b2: spilled, b3: spilled, b4: spilled }, 0.02);
  });

  test('picks another zone if all local backends are avoided', () => {
    expect(balancer({ zone: 'a' }, zones(2, 2)).pick(undefined, 1, ({ name }) => name[0] === 'a')?.name[0]).toBe('b');
  });
});

describe('slow start', () => {
  test('ramps a new instance from a tenth to its full share over the window', () => {
    let now = 1000;
    const turns = balancer({ now: () => now, slowStartMs: 10_000 }, five.slice(1));
    turns.update([backend('a', { sinceMs: now }), ...five.slice(1)]);
    expectShares(shares(turns), { a: 0.1 / 4.1, b: 1 / 4.1, c: 1 / 4.1, d: 1 / 4.1, e: 1 / 4.1 }, 0.02);
    now += 5000;
    expectShares(shares(turns), { a: 0.5 / 4.5, b: 1 / 4.5, c: 1 / 4.5, d: 1 / 4.5, e: 1 / 4.5 }, 0.02);
    now += 5000;
    expectShares(shares(turns), fifth, 0.02);
  });

  test('is disabled by a window of 0', () => {
    const turns = balancer({ slowStartMs: 0 }, [backend('a', { sinceMs: 0 }), ...five.slice(1)]);
    expectShares(shares(turns), fifth, 0.02);
  });
});

test('picks undefined if no backend is available', () => {
  for (const policy of ['pick_first', 'round_robin', 'least_request', 'consistent_hash'] as const) {
    expect(balancer({ policy }, []).pick('key')).toBeUndefined();
    expect(balancer({ policy }, [backend('a', { available: false })]).pick()).toBeUndefined();
    expect(balancer({ policy }, five).pick('key', 0, () => true)).toBeUndefined();
  }
});

describe('a traffic split', () => {
  const fleet = [backend('a'), backend('b', { weight: 300 }), backend('canary', { version: 'v2' })];
  const withSplit = (options: BalancerOptions, backends = fleet, seed = 1) => {
    const made = balancer(options, [], seed);
    made.update(backends, [{ version: 'v2', percent: 20 }]);
    return made;
  };

  test.each(['weighted_round_robin', 'least_request', 'consistent_hash'] as const)('holds with %s', (policy) => {
    expectShares(shares(withSplit({ policy }), String), { a: 0.2, b: 0.6, canary: 0.2 }, 0.03);
  });

  test('divides the clients with pick_first', () => {
    const clients = Array.from({ length: 1_000 }, (_, seed) => withSplit({ policy: 'pick_first' }, fleet, seed));
    const chosen = clients.map((client) => client.pick()?.name);
    expect(chosen.filter((name) => name === 'canary').length / 1_000).toBeCloseTo(0.2, 1);
    expect(clients.map((client) => client.pick()?.name)).toEqual(chosen);
  });

  test("gives an unreachable version's share to the others", () => {
    const backends = fleet.map((each) => ({ ...each, available: each.version === '' }));
    expectShares(shares(withSplit({}, backends)), { a: 0.25, b: 0.75 }, 0.01);
  });

  test('keeps a key on its version, and moves a retry to another one when that version is exhausted', () => {
    const hashing = withSplit({ policy: 'consistent_hash' });
    const key = Array.from({ length: 100 }, (_, i) => `u${i}`).find((each) => hashing.pick(each)?.name === 'canary');
    expect(hashing.pick(key)?.name).toBe('canary');
    expect(hashing.pick(key, 1)?.name).toMatch(/^[ab]$/);
    expect(hashing.pick(key, 0, ({ name }) => name === 'canary')?.name).toMatch(/^[ab]$/);
  });
});
