/** The values that are released, what happens meanwhile, and the outcome that each must have. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { limits } from '../../../src/base/limits.js';
import type { CanaryOptions, Release } from '../../../src/client/index.js';
import type { Verdict } from '../drill.js';
import { Fleet, stepMs } from './fleet.js';

export type BadValue = 'rejects' | 'crashes' | 'crash-loops' | 'hangs' | 'DOWN' | 'check' | 'errors' | 'slow';

/** The values from which a program recovers when it gets the stable version back. */
const reversible: readonly BadValue[] = ['check', 'errors', 'slow'];

/** A release that has not advanced after this long is held. */
const heldMs = 3 * stepMs;
const promotionMs = 300_000;
const oneCanary = [{ count: 1, forMs: stepMs }];

/** Only the TypeScript client reports errors. For other programs, and for latency, the release asks Prometheus. */
export function conditionsFor({ consumer }: Fleet, event: string): string[] {
  const canaries = consumer.names ? 'name=~$canary_names' : 'instance=~$canary_addresses';
  const perCall = (name: string) => `sum(rate(${name}{${canaries}}[10s])) / sum(rate(calls_total{${canaries}}[10s]))`;
  if (event === 'slow' || event === 'deployment') return [`${perCall('seconds_total')} < 0.3`];
  return event === 'errors' && consumer.reads !== 'client' ? [`${perCall('errors_total')} < 0.05`] : [];
}

export async function releaseBad(fleet: Fleet, mode: BadValue): Promise<Verdict> {
  fleet.restarts = mode === 'crash-loops';
  const begun = await begin(fleet, mode, { conditions: conditionsFor(fleet, mode) });
  // The verdict on a Eureka instance that stays DOWN waits until that cannot be a shutdown.
  const waitMs = mode === 'DOWN' && fleet.consumer.registers === 'eureka' ? limits.incidents.eurekaShutdownMs : 0;
  // The control's release must be promoted, and a step's timer stops whenever a member stalls.
  const seen = await follow(fleet, begun, fleet.consumer.isControl ? promotionMs : heldMs + waitMs);
  // An overloaded host can stall a member or cause an election. The analysis then doubts the canary's failure, and
  // keeps the release suspended until the canary has recovered and the step can be retried.
  const isDoubted = seen.some(({ judgement }) => judgement?.why.includes('the consumer list may be wrong'));
  const canRetry = reversible.includes(mode);
  if (isDoubted && canRetry) seen.push(...(await follow(fleet, seen.at(-1) ?? begun, promotionMs)));
  const { state, movedAtMs } = seen.at(-1) ?? begun;
  if (state === 'FOR_ALL') await fleet.around.site.until('the value has spread', () => fleet.loaded(mode).length > 1);
  const claim = seen.find(({ judgement }) => judgement?.verdict === 'GOOD' && !judgement.unverified);
  assert(!claim, `${fleet.consumer.name}: the release was called healthy: ${claim?.judgement?.why}`);
  if (fleet.loaded(mode).length > 1) return { summary: 'spread', violation: `${fleet.loaded(mode)} loaded the value` };
  if (state === 'TAKEN_BACK') return { summary: `back ${Math.round((movedAtMs - begun.beganAtMs) / 1_000)}s` };
  if (isDoubted && !canRetry) return { summary: 'held in doubt' };
  // A failure that cannot be attributed, or that comes and goes, only has to stop the release.
  const mayBeHeld = fleet.consumer.names !== undefined || mode === 'crash-loops';
  return { summary: 'held', violation: mayBeHeld ? undefined : `not rolled back: ${seen.at(-1)?.judgement?.why}` };
}

/** Adds a smaller service that reads the same document, and releases a value that breaks only that one. */
export async function releaseShared(web: Fleet): Promise<Verdict> {
  const pay = new Fleet(web.around, web.consumer, `${web.service}-pay`, web.service);
  await pay.prepare(2);
  const mode = `check-${pay.service}`;
  const begun = await begin(web, mode, {});
  const { state, movedAtMs, why } = (await follow(web, begun, promotionMs)).at(-1) ?? begun;
  const reached = [web, pay].map((each) => each.loaded(mode).length).join();
  await pay.stop();
  if (state !== 'TAKEN_BACK' || reached !== '1,1') return { summary: state, violation: `reached ${reached}: ${why}` };
  return { summary: `back ${Math.round((movedAtMs - begun.beganAtMs) / 1_000)}s` };
}

/** Gives a good and a bad release to the same program at once. */
export async function releaseTwo(fleet: Fleet): Promise<Verdict> {
  const [id] = fleet.programs.keys();
  const steps = [{ expressions: [`instance=${id}`], forMs: stepMs }];
  const good = await fleet.around.site.admin.config.release(`default/${fleet.service}/other`, 'good', { steps });
  const bad = await begin(fleet, 'check', { steps });
  const ends = await Promise.all([good, bad].map(async (each) => (await follow(fleet, each, promotionMs)).at(-1)));
  const states = ends.map((each) => each?.state).join();
  if (states !== 'FOR_ALL,TAKEN_BACK' || fleet.loaded('check').length > 1)
    return { summary: states, violation: ends.map((each) => each?.judgement?.why).join('; ') };
  return { summary: `${Math.round((Date.now() - good.beganAtMs) / 1_000)}s` };
}

/** Replaces every program, starting with the canary. The release also has a metric condition, and bakes. */
export function releaseDuringDeployment(fleet: Fleet): Promise<Verdict> {
  return releaseGood(fleet, { conditions: conditionsFor(fleet, 'deployment'), bakeMs: stepMs }, async () => {
    for (const id of canaryFirst(fleet)) {
      await fleet.add(1);
      await fleet.terminate(id);
    }
  });
}

/** Stops the canary and one other program. */
export function releaseDuringScaleIn(fleet: Fleet): Promise<Verdict> {
  return releaseGood(fleet, {}, () =>
    Promise.all(
      canaryFirst(fleet)
        .slice(0, 2)
        .map((id) => fleet.terminate(id)),
    ),
  );
}

export async function releaseGood(
  fleet: Fleet,
  options: CanaryOptions,
  meanwhile: () => Promise<unknown>,
): Promise<Verdict> {
  const begun = await begin(fleet, 'good', options);
  const { site } = fleet.around;
  // The analysis recognizes a replacement only if it has seen the fleet before.
  await site.until('the analysis has begun', async () =>
    Boolean((await site.admin.config.releases.get(begun)).judgement),
  );
  await meanwhile();
  const { state, movedAtMs, judgement } = (await follow(fleet, begun, promotionMs)).at(-1) ?? begun;
  if (state !== 'FOR_ALL') return { summary: state, violation: `not promoted: ${judgement?.why}` };
  await site.until('every program has the value', () =>
    [...fleet.programs.keys()].every((id) => fleet.loaded('good').includes(id)),
  );
  assert.equal(judgement?.unverified, fleet.consumer.names !== undefined && !options.conditions, judgement?.why);
  return { summary: `${Math.round((movedAtMs - begun.beganAtMs) / 1_000)}s` };
}

/** Starts a release, and waits until a program has loaded it. */
async function begin(fleet: Fleet, mode: string, options: CanaryOptions): Promise<Release> {
  const { site } = fleet.around;
  const begun = await site.admin.config.release(fleet.document, fleet.contentOf(mode), {
    steps: oneCanary,
    ...options,
  });
  await site.until(`a canary has loaded ${fleet.document}`, () => fleet.loaded(mode).length > 0);
  return begun;
}

/** Returns the states that the release was seen in, until it stopped running or the time was up. */
async function follow({ around }: Fleet, release: Release, forMs: number): Promise<Release[]> {
  const seen = [release];
  for (const endMs = Date.now() + forMs; seen.at(-1)?.state === 'RUNNING' && Date.now() < endMs; await pause(2_000))
    seen.push(await around.site.admin.config.releases.get(release));
  return seen;
}

function canaryFirst(fleet: Fleet): string[] {
  return [...new Set([...fleet.loaded('good'), ...fleet.programs.keys()])];
}
