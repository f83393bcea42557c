/** The release and traffic drills for the recipes of real servers, with TLS and authentication. */
import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { concurrently } from '../../../src/base/async/concurrently.js';
import { Serial } from '../../../src/base/async/serial.js';
import { connect, type Release } from '../../../src/client/index.js';
import { freePort, until } from '../../../src/testing/index.js';
import { Greeter } from '../../clients/greeter.js';
import { languages, pythonFromSource } from '../../clients/languages.js';
import { stop } from '../../compat/processes.js';
import { TestCluster } from '../../support/cluster.js';
import { runDrill, type Verdict } from '../drill.js';
import { rootLogin } from '../site.js';
import { Deployment, type Surroundings, waitMs } from './deployment.js';
import type { Place, Recipe } from './recipe.js';
import { buildRecipes } from './recipes/all.js';

const checkedStepMs = 47_000;
const recipesAtOnce = Number(process.env.AT_ONCE ?? 6);

async function release(deployment: Deployment, message: string): Promise<Release> {
  const { around, document, loaded, recipe } = deployment;
  const steps = [{ count: 1, forMs: recipe.wait || recipe.hasCheck ? checkedStepMs : 30_000 }];
  const begun = await around.admin.config.release(document, deployment.contentOf(message), { steps });
  await until(`a canary has loaded "${message}"`, () => loaded.has(message), waitMs, 200);
  return begun;
}

/** Returns the states that the release was seen in, until it ended or the time was up. */
async function follow(deployment: Deployment, begun: Release): Promise<Release[]> {
  const seen = [begun];
  const endMs = Date.now() + 2 * waitMs;
  for (; seen.at(-1)?.state === 'RUNNING' && Date.now() < endMs; await pause(1_000)) {
    seen.push(await deployment.around.admin.config.releases.get(begun));
    // The previous event can explain a crash. The release then waits for a supervisor to restart the canary, and retries.
    if (seen.at(-1)?.suspended) await deployment.startMissing();
  }
  return seen;
}

async function releaseBad(deployment: Deployment, message: 'error' | 'crash'): Promise<Verdict> {
  const { loaded, places } = deployment;
  const begun = await release(deployment, message);
  const { state, why, judgement, movedAtMs } = (await follow(deployment, begun)).at(-1) ?? begun;
  if (state !== 'TAKEN_BACK') return { summary: state, violation: `not rolled back: ${judgement?.why}` };
  const isStable = async (place: (typeof places)[number]) => {
    await deployment.startMissing();
    return /^(?:stable|good) /.test(await deployment.get(place, '').catch(() => ''));
  };
  for (const place of places) await until('it has the stable value', () => isStable(place), waitMs, 200);
  assert.match(
    why,
    message === 'crash'
      ? /crashed|exited (?:unexpectedly|with 1)|keeps restarting|disconnected|DOWN|lost/
      : /errors|failed|not ready/,
  );
  const violation = loaded.get(message)?.size === 1 ? undefined : 'both instances loaded the value';
  return { summary: `back ${Math.round((movedAtMs - begun.beganAtMs) / 1_000)}s`, violation };
}

/** Restarts both instances during a good release, each while it serves a request that takes 12 s. */
async function restartDuringRelease(deployment: Deployment): Promise<Verdict> {
  const { around, places, recipe } = deployment;
  const requests = { sent: 0, failures: [] };
  deployment.requests = requests;
  async function whileBusy<T>(busy: readonly Place[], change: () => Promise<T>): Promise<T> {
    const slow = busy.map((place) => deployment.count(() => deployment.get(place, 'do/slow')));
    await pause(500);
    const [result] = await Promise.all([change(), ...slow]);
    return result;
  }
  // Under `quorate run --restart`, the release itself restarts the canary.
  const begun = await whileBusy(recipe.wait ? places : [], () => release(deployment, 'good'));
  const following = recipe.isControl ? undefined : follow(deployment, begun);
  for (const place of places) {
    for (const command of recipe.redeployments ?? [])
      await whileBusy([place], () => deployment.redeploy(place, command));
    await whileBusy([place], () => deployment.terminate(place));
    await deployment.startMissing();
  }
  const seen = (await following) ?? [];
  if (recipe.isControl) await around.admin.config.releases.abort(begun).catch(() => {});
  const { sent, failures } = requests;
  const summary = `${failures.length}/${sent}`;
  if (failures.length > 0) return { summary, violation: `${summary} requests failed, the first from ${failures[0]}` };
  const { state, why, judgement } = seen.at(-1) ?? begun;
  if (state !== 'FOR_ALL') return { summary, violation: `not promoted: ${why || judgement?.why}` };
  const doubt = seen.find((each) => each.judgement?.why.includes('unknown reason'));
  return { summary, violation: doubt && `a planned exit was not recognized: ${doubt.judgement?.why}` };
}

/** The recipe calls a service, and is listed as its subscriber. */
async function checkDiscovery(deployment: Deployment): Promise<void> {
  const { around, places, recipe } = deployment;
  const [place] = places;
  if (recipe.wait || !place) return;
  const names = async () =>
    (await around.admin.registry.listSubscribers('demo', 'greeter')).subscribers.map(({ name }) => name);
  const before = await names();
  assert.match(await deployment.get(place, 'call/demo/greeter'), /^Hello from/);
  // The TypeScript client names a subscriber after its host.
  assert(
    (await names()).some((name) => name.includes(place.id) || (name.includes(hostname()) && !before.includes(name))),
    'it is not listed as a subscriber',
  );
}

async function startSurroundings(): Promise<Surroundings> {
  const cluster = await TestCluster.start({ tls: true, timers: 'default' });
  onTestFinished(() => cluster.stop());
  const { directory, endpoints, tls } = cluster;
  await cluster.client().auth.enable(rootLogin.user, rootLogin.password, { timeoutMs: waitMs });
  const admin = connect({ endpoints, tls, ...rootLogin, timeoutMs: waitMs });
  onTestFinished(() => admin.close());
  await admin.auth.addRole('apps', ['service register demo/*', 'service read demo/*', 'config read demo/*']);
  await admin.auth.addUser('apps', { roles: ['apps'] });
  await admin.config.put('demo/greeter.json', { message: 'Hello' });
  const env = {
    QUORATE_ENDPOINTS: endpoints.join(),
    QUORATE_CACERT: path.join(directory, 'certs/ca.crt'),
    QUORATE_TOKEN: (await admin.auth.createToken('drill', { user: 'apps' })).secret,
  };
  const callers: Greeter[] = [];
  for (const launch of [pythonFromSource, await languages.go.install(directory)]) {
    const caller = new Greeter(launch, await freePort(), directory, env);
    onTestFinished(async () => void (await stop(caller.child, 'SIGKILL')));
    await until('the caller has started', () => caller.get(), waitMs, 100);
    callers.push(caller);
  }
  return { admin, directory, env, callers };
}

const events = Object.entries<(deployment: Deployment) => Promise<Verdict>>({
  restart: restartDuringRelease,
  errors: (deployment) => releaseBad(deployment, 'error'),
  crashes: (deployment) => releaseBad(deployment, 'crash'),
}).filter(([name]) => new RegExp(process.env.EVENTS ?? '').test(name));

/** Starting several servers at once would starve the members. */
const starts = new Serial();

/** Returns the verdicts by event. The events share the recipe's two instances, so they take turns. */
async function runRecipe(deployment: Deployment): Promise<Map<string, Verdict>> {
  const { name, notApplicable, isControl } = deployment.recipe;
  const verdicts = new Map<string, Verdict>();
  try {
    await starts.run(() => deployment.prepare().then(() => checkDiscovery(deployment)));
    for (const [event, happen] of events) {
      if (notApplicable?.[event]) continue;
      const verdict = await happen(deployment);
      verdicts.set(event, verdict);
      console.log(`${name}, ${event}: ${verdict.violation ?? verdict.summary}`);
      if (verdict.violation && !isControl) console.error(deployment.logs);
    }
  } catch (error) {
    // The remaining cells have no verdict, which fails the drill.
    console.error(`${name}: ${error}\n${deployment.logs}`);
  }
  await deployment.stop();
  return verdicts;
}

it('in every recipe, a bad value is rolled back, and a restart fails no request', async () => {
  const around = await startSurroundings();
  const recipes = await buildRecipes(around.directory, new RegExp(process.env.RECIPES ?? ''));
  const deployments = recipes.map((recipe, at) => new Deployment(around, recipe, `app-${at}`));
  const results = new Map(events.map(([name]) => [name, new Map<Recipe, Verdict>()]));
  for (const deployment of deployments) onTestFinished(() => deployment.stop());
  await concurrently(
    deployments,
    async (deployment) => {
      for (const [event, verdict] of await runRecipe(deployment)) results.get(event)?.set(deployment.recipe, verdict);
    },
    recipesAtOnce,
  );
  const columns = [...results].map(([name, verdicts]) => ({ name, run: async () => verdicts }));
  const { table, problems } = await runDrill(recipes, columns);
  console.log(`Failed/all requests, or the time until a bad value was rolled back:\n\n${table}`);
  expect(problems).toEqual([]);
});
