/** Releases to ordinary services, with the default steps and a policy that requires traffic. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Release } from '../../../../src/client/index.js';
import type { Verdict } from '../../drill.js';
import type { Behavior, Shop } from '../outcomes/shop.js';
import {
  anyOf,
  bursts,
  callAtRandom,
  coldCache,
  type Duration,
  logNormal,
  mixedRoutes,
  ordinary,
  typical,
} from './traffic.js';
import { Trial } from './trial.js';

export type Event = (shop: Shop) => Promise<Verdict>;

/** Spreads the requests over the servers, while `isOn` holds. */
function serve(shop: Shop, perSecond: number, behavior: Behavior, isOn = () => true): void {
  shop.behavior = behavior;
  callAtRandom(shop, perSecond, () => (isOn() ? anyOf(shop.ports) : undefined));
}

const fiveTimesSlower =
  (perSecond: number, duration: Duration): Event =>
  async (shop) => {
    serve(
      shop,
      perSecond,
      ordinary((query) => duration(query) * (query.isNew ? 5 : 1)),
    );
    const trial = await Trial.start(shop);
    // A quiet canary can need eight minutes to prove a slowdown, and as long again in the retry.
    if (perSecond <= 1) trial.limitMs *= 2;
    // A minute of noisy durations may not show that the canary has recovered. The retry then uses another canary.
    const verdict = await trial.expectRollback(/slower/, 2);
    return shop.mostHolding > 1 ? trial.failure('two servers had the value at the same time') : verdict;
  };

const harmless =
  (perSecond: number, behaviorOf: (shop: Shop) => Behavior): Event =>
  async (shop) => {
    serve(shop, perSecond, behaviorOf(shop));
    return (await Trial.start(shop)).expectPromotion();
  };

/** Four callers keep their connections. Returns a function that moves them, evenly, to these servers. */
function stickyCallers(shop: Shop): (ports: readonly string[]) => void {
  let targets = shop.ports;
  shop.behavior = ordinary();
  for (const caller of [0, 1, 2, 3]) callAtRandom(shop, 1.5, () => targets[caller % targets.length]);
  return (ports) => {
    targets = ports;
  };
}

async function callersMove(shop: Shop): Promise<Verdict> {
  const moveTo = stickyCallers(shop);
  const trial = await Trial.start(shop);
  const first = await trial.canary();
  // The callers move every three minutes, and their first move happens to leave the canary out.
  await pause(45_000);
  moveTo(shop.ports.filter((port) => port !== first));
  shop.repeat(
    () => 180_000,
    () => moveTo(shop.ports),
  );
  // Both steps after a substitution would take too long.
  if (!(await trial.until(({ step }) => step > 1))) return trial.failure('the first step did not pass');
  if (shop.reached.size !== 2) return trial.failure(`the value reached ${shop.reached.size} servers`);
  return shop.holding.has(first) ? trial.failure('the idle canary has kept the value') : trial.success('step 2 at');
}

async function callersFlee(shop: Shop): Promise<Verdict> {
  const moveTo = stickyCallers(shop);
  shop.repeat(
    () => 5_000,
    () => moveTo(shop.ports.filter((port) => !shop.holding.has(port))),
  );
  return (await Trial.start(shop)).expectRollback(/requests/, 2);
}

async function callersGiveUp(shop: Shop): Promise<Verdict> {
  shop.behavior = ordinary();
  for (const port of shop.ports) callAtRandom(shop, 2, () => (shop.holding.has(port) ? undefined : port));
  return (await Trial.start(shop)).expectRollback(/requests/, 2);
}

async function trafficFades(shop: Shop): Promise<Verdict> {
  let fadesAtMs = Number.POSITIVE_INFINITY;
  serve(shop, 6, ordinary(), () => Math.random() < (fadesAtMs - Date.now()) / 120_000);
  const trial = await Trial.start(shop);
  fadesAtMs = Date.now() + 210_000;
  return trial.expectPromotion();
}

async function tooFewRequests(shop: Shop): Promise<Verdict> {
  let served = 0;
  const count: Behavior = ({ isNew, path }) => {
    if (isNew && path !== 'health') served++;
    return false;
  };
  serve(shop, 1, count, () => served < 15);
  const trial = await Trial.start(shop);
  // A request just after the delivery can be reported along with those of the stable version.
  const isExplained = ({ judgement }: Release) =>
    served >= 15 && Math.abs(served - Number(/(\d+) of 20 requests/.exec(judgement?.why ?? '')?.[1])) <= 2;
  return (await trial.until(isExplained)) ? trial.success('explained at') : trial.failure(`${served} were served`);
}

async function freezeWhileSuspended(shop: Shop): Promise<Verdict> {
  const { policies } = shop.site.admin.config;
  // A late failure could be a coincidence, so the analysis wants to retry.
  serve(
    shop,
    6,
    ordinary(typical, ({ from, isNew }) => isNew && shop.msSinceChange(from) > 60_000),
  );
  const trial = await Trial.start(shop);
  if (!(await trial.until(({ suspended }) => suspended === true))) return trial.failure('it was not suspended');
  await policies.freeze(shop.namespace, { reason: 'drill', until: '+1h' });
  await shop.site.until('the canary has the stable value', () => shop.holding.size === 0);
  const endMs = Date.now() + 180_000;
  await trial.until(() => shop.holding.size > 0 || Date.now() > endMs);
  if (shop.holding.size > 0) return trial.failure('callers got the bad value during the freeze');
  await policies.unfreeze(shop.namespace);
  return trial.expectRollback(/failed/);
}

async function outageInBakeTime(shop: Shop): Promise<Verdict> {
  let endMs = 0;
  serve(
    shop,
    6,
    ordinary(typical, () => Date.now() < endMs),
  );
  const trial = await Trial.start(shop, { steps: [{ count: 1, forMs: 60_000 }], bakeMs: 300_000 });
  if (!(await trial.until(() => shop.holding.size === shop.ports.length))) return trial.failure('it did not bake');
  await pause(60_000);
  endMs = Date.now() + 25_000;
  // A retry may follow, or a rollback. The user must learn of the missing comparison in either case.
  const isExplained = ({ judgement }: Release) => /no control group/.test(judgement?.why ?? '');
  if (!(await trial.until(isExplained))) return trial.failure('no result mentioned the control group');
  await shop.site.until('a server has the stable value', () => shop.holding.size < shop.ports.length);
  return trial.success('explained at');
}

export const events: Readonly<Record<string, Event>> = {
  'slower, heavy tail': fiveTimesSlower(6, logNormal(40, 1.4)),
  'slower, mixed routes': fiveTimesSlower(6, mixedRoutes),
  'slower, quiet': fiveTimesSlower(1, typical),
  'long bursts': harmless(10, () => ordinary(typical, bursts(3_000, 300_000))),
  'short bursts': harmless(20, () => ordinary(typical, bursts(1_000, 100_000))),
  'cold cache': harmless(9, (shop) => ordinary(coldCache(shop, 21_000))),
  'colder cache': harmless(9, (shop) => ordinary(coldCache(shop, 42_000))),
  'callers move': callersMove,
  'callers flee': callersFlee,
  'callers give up': callersGiveUp,
  'traffic fades': trafficFades,
  'too few requests': tooFewRequests,
  freeze: freezeWhileSuspended,
  'outage in bake time': outageInBakeTime,
};
