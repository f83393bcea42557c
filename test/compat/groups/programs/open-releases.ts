/** Canary releases that are open during a rolling upgrade end as they would without it. */

import assert from 'node:assert/strict';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { build } from 'esbuild';
import { concurrently } from '../../../../src/base/async/concurrently.js';
import type { Release } from '../../../../src/client/index.js';
import { baselineMs } from '../../../drills/releases/outcomes/events.js';
import { type Behavior, Shop } from '../../../drills/releases/outcomes/shop.js';
import { type Cluster, Site } from '../../../drills/site.js';
import { untilSucceeds } from '../../../support/until.js';
import { messageOf } from '../../checks.js';
import type { Play } from '../../group.js';
import type { Program } from '../../languages.js';
import { MixedCluster, membersOnFreePorts } from '../../mixed-cluster.js';
import type { Installed, Version } from '../../versions.js';

/** After `stable`, the phases start with the release, with the first upgraded member and with the new feature level. */
type Phase = 'stable' | 'released' | 'mixed' | 'upgraded';

interface Case {
  /** The release's state when the upgrade starts. */
  readonly state: 'running' | 'paused' | 'suspended';
  /** A behavior lasts until a later phase has another. Health checks always pass. */
  readonly behavior: Partial<Record<Phase, Behavior>>;
  readonly isBad?: true;
}

interface Cell extends Case {
  readonly title: string;
  readonly shop: Shop;
}

type Begun = Cell & { readonly release: Release };

const libraries: readonly Version[] = ['old', 'new'];
const stepMs = 45_000;

const works: Behavior = () => false;
const outage: Behavior = () => ({ status: 503 });
const fails: Behavior = ({ isNew }) => isNew && { status: 500 };
const refuses: Behavior = ({ isNew }) => isNew && { status: 429 };
/** Refusals and slow requests that precede the release must not look new after the upgrade. */
const noisy: Behavior = () => (Math.random() < 0.4 ? { status: 404 } : { ms: 300 });

const cases: Readonly<Record<string, Case>> = {
  'a good value': { state: 'running', behavior: { stable: noisy } },
  'a value that starts to fail': { state: 'running', behavior: { mixed: fails }, isBad: true },
  'a good value, paused': { state: 'paused', behavior: { stable: noisy } },
  'a bad value, paused': { state: 'paused', behavior: { upgraded: fails }, isBad: true },
  'a good value in an outage': { state: 'suspended', behavior: { released: outage, upgraded: works } },
  'a bad value in an outage': {
    state: 'suspended',
    behavior: { released: outage, upgraded: fails },
    isBad: true,
  },
  'a value that refuses requests': { state: 'running', behavior: { mixed: refuses }, isBad: true },
};

export async function openReleases(play: Play): Promise<void> {
  const { versions } = play;
  const directory = path.join(versions.work, 'open-releases');
  const cluster = new MixedCluster(versions, directory, await membersOnFreePorts());
  try {
    await cluster.up('old');
    const endpoints = cluster.endpoints.split(',');
    await Site.on<Cluster, void>({ directory, endpoints, members: [] }, (site) => run(play, site, cluster));
  } finally {
    await cluster.down();
  }
}

async function run(play: Play, site: Site<Cluster>, cluster: MixedCluster): Promise<void> {
  const cells = await startCells(play, site);
  await pause(baselineMs);
  // The running releases begin last, so that they cannot end before the upgrade.
  const begun = await Promise.all(cells.filter(({ state }) => state !== 'running').map(begin));
  begun.push(...(await Promise.all(cells.filter(({ state }) => state === 'running').map(begin))));

  const upgrade = async (name: string) => {
    await cluster.stop(name);
    cluster.start(name, 'new');
    await cluster.ready(name);
  };
  const analyzeOn = async (name: string) => {
    await untilSucceeds(`${name} leads`, () => site.admin.cluster.transferLeadership(name));
    const sinceMs = Date.now();
    await site.until(`${name} has found a release healthy`, async () =>
      (await Promise.all(begun.map(latestOf))).some(
        ({ judgement }) => judgement?.verdict === 'GOOD' && judgement.atMs > sinceMs,
      ),
    );
  };
  await upgrade('n1');
  for (const cell of cells) enter(cell, 'mixed');
  // Each version has to go on from the other's stored results.
  await analyzeOn('n1');
  await upgrade('n2');
  await analyzeOn('n3');
  await upgrade('n3');
  await analyzeOn('n2');
  await site.admin.cluster.upgrade();
  await Promise.all(begun.map((cell) => play.checks.check(cell.title, () => finish(cell))));
}

async function startCells({ versions }: Play, site: Site<Cluster>): Promise<Cell[]> {
  const { token } = await site.addUser('apps', ['config read default/*', 'service register default/*']);
  const programs = { old: await programIn(versions.old), new: await programIn(versions.new) };
  const cells = Object.entries(cases).flatMap(([name, each], at) =>
    libraries.map((library) => {
      const shop = new Shop(site, token, programs[library], `${library}-${at}`);
      site.onStop(() => shop.stop());
      return { ...each, title: `${name}, with the ${library} library`, shop };
    }),
  );
  const start = async (cell: Cell) => {
    enter(cell, 'stable');
    await cell.shop.open();
    await cell.shop.addServers();
    for (const port of cell.shop.ports) cell.shop.call(port, '/', 4);
  };
  await concurrently(cells, start, 2);
  return cells;
}

async function programIn({ directory }: Installed): Promise<Program> {
  const source = path.join(import.meta.dirname, '../../../drills/releases/outcomes/programs/shop.ts');
  const outfile = path.join(directory, 'shop.mjs');
  await build({ entryPoints: [source], outfile });
  return { command: [process.execPath, outfile] };
}

function enter({ shop, behavior }: Cell, phase: Phase): void {
  const next = behavior[phase];
  if (next) shop.behavior = (query) => query.path !== 'health' && next(query);
}

function latestOf({ shop, release }: Begun): Promise<Release> {
  return shop.site.admin.config.releases.get(release);
}

async function begin(cell: Cell): Promise<Begun> {
  const { shop, state, title } = cell;
  const { config } = shop.site.admin;
  const release = await config.release(shop.document, 'new', { steps: [{ count: 1, forMs: stepMs }] });
  await shop.site.until(`${title}: a canary has it`, () => shop.reached.size > 0);
  enter(cell, 'released');
  if (state === 'paused') await config.releases.pause(release);
  await shop.site.until(`${title}: it is ${state}`, async () => {
    const latest = await config.releases.get(release);
    return stateOf(latest) === state && (state === 'paused' || latest.judgement !== undefined);
  });
  return { ...cell, release };
}

function stateOf({ state, suspended }: Release): string {
  if (state === 'RUNNING') return suspended ? 'suspended' : 'running';
  return state === 'WAITING' ? 'paused' : state;
}

async function finish(cell: Begun): Promise<void> {
  const { shop, state, release, isBad } = cell;
  let latest = await latestOf(cell);
  const reason = () => `it is ${stateOf(latest)}: ${latest.why || latest.judgement?.why}`;
  if (state !== 'running' || !isBad) assert.equal(stateOf(latest), state, `right after the upgrade, ${reason()}`);
  if (state === 'suspended') assert.match(latest.judgement?.detail ?? '', /requests failed/);
  enter(cell, 'upgraded');
  if (state === 'paused') await shop.site.admin.config.releases.resume(release);
  await shop.site
    .until('it has ended', async () => {
      latest = await latestOf(cell);
      return latest.state !== 'RUNNING';
    })
    .catch((error) => assert.fail(`${messageOf(error)}; ${reason()}`));
  assert.equal(latest.state, isBad ? 'TAKEN_BACK' : 'FOR_ALL', reason());
  await shop.site.until('all servers have the same value', () => shop.holding.size === (isBad ? 0 : 3));
  if (isBad) assert.equal(shop.reached.size, 1, 'the value reached more than its canary');
  await shop.stop();
}
