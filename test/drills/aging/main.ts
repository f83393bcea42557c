/** `npm run verify -- aging [--last-release] [--only certificates,churn,tokens,timeline]` */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { packageFile } from '../../../src/base/package.js';
import { table } from '../../../src/terminal/output/table.js';
import { checkout } from '../../clients/contract/libraries.js';
import { releasedClient, releasedCommand, releasedLibraries } from '../../compat/built-release.js';
import { lastRelease } from '../../compat/releases.js';
import type { TestClusterOptions } from '../../support/cluster.js';
import { until } from '../../support/until.js';
import { allowAnonymous, churnCalledServices, churnPreviews, expireEndedWatches, fillTimeline } from './churn.js';
import { AgingCluster, retentionMs, shortRetentions } from './cluster.js';
import * as expiries from './expiries.js';
import { buildPrograms, Fleet } from './fleet.js';
import {
  dataBytes,
  type Footprint,
  grownClasses,
  grownFigures,
  MiB,
  measure,
  newSeries,
  restartSeconds,
  unaccountedBytes,
} from './footprint.js';

/** The bound in docs/reference/memory-and-disk.md for a member whose value cache is almost empty. */
const maxUnaccountedMiB = 128;
const previews = 200;
/** Two rounds exceed the 1,000 services that a library follows at once. */
const calledServices = 550;

const { values } = parseArgs({ options: { 'last-release': { type: 'boolean' }, only: { type: 'string' } } });
const parts = values.only?.split(',') ?? ['certificates', 'churn', 'tokens', 'timeline'];
// Only for this path does the test cluster tell the current limits from those that earlier builds have left in dist.
const script = values['last-release'] ? await releasedCommand() : packageFile('dist/bin/quorate.cjs');
const sources = values['last-release']
  ? { clients: await releasedLibraries(lastRelease), typescript: await releasedClient(lastRelease) }
  : checkout;

const problems: string[] = [];
function expectNone(problem: string, names: readonly string[]): void {
  if (names.length === 0) return;
  problems.push(`${problem}: ${names.join(', ')}`);
  console.error(`  ${problems.at(-1)}`);
}

function report(text: string): void {
  console.log(`${String(Math.round(process.uptime())).padStart(4)} s  ${text}`);
}

function step<T>(title: string, work: () => Promise<T>): Promise<T> {
  report(title);
  return work();
}

async function churn(scene: expiries.Scene): Promise<void> {
  const { cluster } = scene;
  await allowAnonymous(cluster);
  const rounds: Footprint[] = [];
  for (const round of [1, 2, 3]) {
    await step(`round ${round}: previews`, () => churnPreviews(scene, round, previews));
    await step(`round ${round}: called services`, () => churnCalledServices(scene, round, calledServices));
    await cluster.setDay(10 * round);
    await cluster.admin.cluster.compact(0);
    // The libraries clean up between polls, which last 20 s.
    await step(`round ${round}: the retentions pass`, () => pause(retentionMs + 20_000));
    await expireEndedWatches(cluster);
    const isDelivered = async () => (await cluster.admin.webhooks.list()).every(({ backlog }) => backlog === 0);
    await until('the webhook has every event', isDelivered, 300_000, 500);
    rounds.push(await step(`round ${round}: measuring`, () => measure(scene, round)));
  }
  // The first round fills the caches, and the second replaces their contents.
  const [, second = assert.fail(), third = assert.fail()] = rounds;
  const rows = [...second.figures].map(([name, { margin }]) => [
    name,
    ...rounds.map(({ figures }) => figures.get(name)?.value),
    margin,
  ]);
  console.log(`\n${table(['', 'ROUND 1', 'ROUND 2', 'ROUND 3', 'MARGIN'], rounded(rows))}\n`);
  expectNone('the third round has left more behind than the second', grownFigures(second, third));
  expectNone('the third round has added metric series', newSeries(second, third, scene));
  expectNone('every round has left more objects behind', grownClasses(rounds));
}

/** Credentials expire and names come and go, while the programs keep running. */
async function ageCluster(cluster: AgingCluster): Promise<void> {
  const fleet = new Fleet(cluster, await step('building the programs', () => buildPrograms(sources, cluster)));
  const scene = { cluster, fleet, expectNone };
  try {
    await cluster.start(parts.includes('certificates') ? expiries.certificateLifeMs + 20_000 : undefined);
    await fleet.start();
    expectNone('does not follow its configuration on the first day', await fleet.stragglersAfter('started'));
    if (parts.includes('certificates')) {
      await step('the CA expires', () => expiries.authorityExpires(scene));
      await step("the members' certificates expire", () => expiries.memberCertificatesExpire(scene));
      await step("the programs' certificates expire", () => expiries.clientCertificatesExpire(scene));
    }
    if (parts.includes('churn')) await churn(scene);
    if (parts.includes('tokens')) await step("the programs' tokens expire", () => expiries.tokensExpire(scene));
  } finally {
    if (problems.length > 0)
      for (const name of fleet.names) console.error(`--- ${name}\n${fleet.logOf(name).slice(-1_000)}`);
    await fleet.stop();
  }
}

/** A member with the default retentions fills its timeline. */
async function ageMember(cluster: AgingCluster): Promise<void> {
  const [name = ''] = cluster.names;
  await cluster.start();
  const figures = async () =>
    [(await unaccountedBytes(cluster, name)) / MiB, await restartSeconds(cluster, name)] as const;
  const young = await figures();
  await step('60,000 namespaces fill the timeline', () => fillTimeline(cluster));
  await cluster.admin.cluster.compact(0);
  const aged = await figures();
  await until('the compaction has finished', async () => (await dataBytes(cluster, name)) < MiB / 4, 120_000, 500);
  const rows = [
    ['young', ...young],
    ['aged, just after a compaction', ...aged],
    ['aged, settled', ...(await figures())],
  ];
  console.log(`\n${table(['', 'HEAP BEYOND THE QUOTA, MiB', 'RESTART, CPU SECONDS'], rounded(rows))}\n`);
  expectNone(`the heap beyond the quota exceeds ${maxUnaccountedMiB} MiB`, aged[0] <= maxUnaccountedMiB ? [] : [name]);
}

async function withCluster(options: TestClusterOptions, use: (cluster: AgingCluster) => Promise<void>): Promise<void> {
  const cluster = await AgingCluster.prepare(script, options);
  try {
    await use(cluster);
  } catch (error) {
    console.error(new Date(), error);
    for (const name of cluster.names) console.error(`--- ${name}\n${cluster.members.output(name).slice(-4_000)}`);
    problems.push(`${use.name} did not finish`);
  } finally {
    await cluster.stop();
  }
}

function rounded(rows: (string | number | undefined)[][]) {
  return rows.map((row) => row.map((cell) => (typeof cell === 'number' ? Math.round(cell * 10) / 10 : cell)));
}

if (parts.some((part) => part !== 'timeline')) await withCluster({ limits: shortRetentions }, ageCluster);
if (parts.includes('timeline'))
  await withCluster({ members: 1, limits: { requestRetentionMs: retentionMs } }, ageMember);
report(problems.length > 0 ? `failed:\n${problems.join('\n')}` : 'passed');
process.exit(problems.length > 0 ? 1 : 0);
