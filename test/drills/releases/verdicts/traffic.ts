/** The untidy services that canary analysis must get right: their durations, their errors and their callers. */
import type { Behavior, Query, Shop } from '../outcomes/shop.js';

/** Returns how long a request takes, in milliseconds. */
export type Duration = (query: Query) => number;

const normal = () => Math.sqrt(-2 * Math.log(1 - Math.random())) * Math.cos(2 * Math.PI * Math.random());

export function logNormal(medianMs: number, sigma: number): Duration {
  return () => medianMs * Math.exp(sigma * normal());
}

export const typical = logNormal(40, 0.4);

/** Three routes, with 60%, 30% and 10% of the requests. */
export const mixedRoutes: Duration = (query) => {
  const draw = Math.random();
  return logNormal(draw < 0.6 ? 8 : draw < 0.9 ? 150 : 1_500, 0.2)(query);
};

/** Any change of an instance's value empties its cache. Misses then halve at this interval, down to 5%. */
export function coldCache(shop: Shop, halfLifeMs: number): Duration {
  return ({ from }) => (Math.random() < 0.05 + 0.95 * 0.5 ** (shop.msSinceChange(from) / halfLifeMs) ? 120 : 8);
}

/** Each instance fails on its own schedule, whatever its value. */
export function bursts(forMs: number, everyMs: number): (query: Query) => boolean {
  const starts = new Map<string, number>();
  return ({ from }) => {
    const nowMs = Date.now();
    let startMs = starts.get(from) ?? nowMs + everyMs * Math.random();
    while (startMs + forMs < nowMs) startMs += everyMs * (0.75 + Math.random() / 2);
    starts.set(from, startMs);
    return nowMs >= startMs;
  };
}

/** Responds with 404 to 3% of the requests, and with 500 to 1%. Health checks always pass. */
export function ordinary(duration = typical, isFailing = (_: Query) => false): Behavior {
  return (query) => {
    if (query.path === 'health') return { ms: 0 };
    const draw = Math.random();
    return { status: isFailing(query) || draw < 0.01 ? 500 : draw < 0.04 ? 404 : 200, ms: duration(query) };
  };
}

/** Sends requests at random times. `choose` returns a server for each, or undefined to skip it. */
export function callAtRandom(shop: Shop, perSecond: number, choose: () => string | undefined): void {
  shop.repeat(
    () => (-1_000 * Math.log(1 - Math.random())) / perSecond,
    () => {
      const port = choose();
      if (port) shop.send(port, '/');
    },
  );
}

export function anyOf(ports: readonly string[]): string | undefined {
  return ports[Math.floor(Math.random() * ports.length)];
}
