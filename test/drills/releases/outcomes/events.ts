/** Values whose harm no health check shows, and good values on a noisy service. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Verdict } from '../../drill.js';
import type { Behavior, Shop } from './shop.js';

export interface Event {
  readonly isBad?: boolean;
  readonly withoutServers?: boolean;
  readonly tolerate?: readonly string[];
  /** A program that must have used the value before the release ends. */
  readonly tries?: string;
  before?(shop: Shop): unknown;
  meanwhile?(shop: Shop, canary: string): unknown;
}

export type Events = Readonly<Record<string, Event>>;

const stepMs = 40_000;
/** Long enough for two reports. */
export const baselineMs = 22_000;
const releaseMs = 330_000;
const never = { ms: 3_600_000 };

/** Makes the new value affect requests, but not health checks. */
const effect = (behavior: Behavior) => (shop: Shop) => {
  shop.behavior = (query) => query.isNew && query.path !== 'health' && behavior(query);
};

const cronJob = (statusIfNew: number) => (shop: Shop) => {
  shop.behavior = ({ from, isNew }) => from === 'job' && { ms: 2_000, status: isNew ? statusIfNew : 200 };
  return shop.schedule('job', 20_000);
};

export const events: Events = {
  'some hang': { isBad: true, before: effect(() => Math.random() < 0.3 && never) },
  'all hang': { isBad: true, before: effect(() => never) },
  'short timeouts': {
    isBad: true,
    before(shop) {
      // Responses after 270 ms give a disconnect threshold of 900 ms.
      shop.timeoutMs = 600;
      shop.behavior = ({ isNew, path }) => path !== 'health' && (isNew && Math.random() < 0.3 ? never : { ms: 270 });
    },
  },
  'starves others': {
    isBad: true,
    before(shop) {
      shop.behavior = ({ isNew }) => !isNew && shop.holding.size > 0 && { status: 503 };
    },
  },
  refuses: { isBad: true, before: effect(() => ({ status: 429 })) },
  slow: { isBad: true, before: effect(() => ({ ms: 2_000 })) },
  'job crashes': { isBad: true, tries: 'job', before: cronJob(500) },
  'lone job crashes': { isBad: true, withoutServers: true, tries: 'job', before: cronJob(500) },
  'job works': { tries: 'job', before: cronJob(200) },
  'lone job works': { withoutServers: true, tries: 'job', before: cronJob(200) },
  tolerated: {
    tolerate: ['refusals', 'slowdown'],
    before: effect(() => (Math.random() < 0.7 ? { status: 429 } : { ms: 2_000 })),
  },
  scanner: {
    meanwhile(shop, canary) {
      shop.behavior = ({ path }) => path === 'admin.php' && { status: 404, ms: 0 };
      shop.call(canary, '/admin.php', 12);
    },
  },
  'hot key': {
    meanwhile(shop, canary) {
      shop.behavior = ({ path }) => path === 'hot' && { ms: 600 };
      shop.call(canary, '/hot', 4);
    },
  },
  'closed tabs': {
    meanwhile: (shop, canary) => shop.call(canary, '/', 4, 20),
  },
  'cold caches': {
    async meanwhile(shop, canary) {
      await shop.restart(canary);
      const warmAtMs = Date.now() + 15_000;
      shop.behavior = ({ from, path }) => from === canary && path !== 'health' && Date.now() < warmAtMs && { ms: 800 };
    },
  },
  'shared outage': {
    async meanwhile(shop) {
      await pause(5_000);
      const endMs = Date.now() + 25_000;
      shop.behavior = () => Date.now() < endMs && { status: 503 };
    },
  },
  'recycled workers': {
    withoutServers: true,
    before(shop) {
      shop.behavior = () => ({ ms: 8_000 });
      return Promise.all(['a', 'b'].map((name) => shop.schedule(name, 0)));
    },
  },
};

/** The servers pass the backend's 500 on as INTERNAL, and its 429 as RESOURCE_EXHAUSTED. */
export const grpcEvents: Events = {
  fails: { isBad: true, before: effect(() => ({ status: 500 })) },
  refuses: { isBad: true, before: effect(() => ({ status: 429 })) },
  hangs: { isBad: true, before: effect(() => never) },
  works: {},
};

export async function release(shop: Shop, { isBad, tolerate, tries, before, meanwhile }: Event): Promise<Verdict> {
  const { site, reached, holding } = shop;
  const { config } = site.admin;
  await Promise.all([before?.(shop), pause(baselineMs)]);
  let latest = await config.releases.get(
    await config.release(shop.document, 'new', { steps: [{ count: 1, forMs: stepMs }], tolerate }),
  );
  if (meanwhile) {
    await site.until('a canary has the value', () => reached.size > 0);
    await meanwhile(shop, [...reached][0] ?? '');
  }
  let isTried = tries === undefined;
  while (latest.state === 'RUNNING' && Date.now() < latest.beganAtMs + releaseMs) {
    isTried ||= reached.has(tries ?? '');
    latest = await pause(1_000).then(() => config.releases.get(latest));
  }
  const { state, why, judgement, movedAtMs, beganAtMs } = latest;
  if (state !== (isBad ? 'TAKEN_BACK' : 'FOR_ALL'))
    return { summary: state, violation: why || judgement?.why || state };
  const summary = `${isBad ? 'back ' : ''}${Math.round((movedAtMs - beganAtMs) / 1_000)}s`;
  if (!isTried) return { summary, violation: `${tries} was not tried: ${judgement?.why}` };
  if (!isBad) return { summary };
  await site.until('every program has the stable value', () => holding.size === 0);
  const servers = [...reached].filter((name) => name !== tries);
  return { summary, violation: servers.length > 1 ? `the value reached ${servers.length} servers` : undefined };
}
