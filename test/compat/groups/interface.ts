/** Runs the same scenario with the release and with this version, and compares what programs see of each. */
import path from 'node:path';
import * as z from 'zod';
import { expectEqual } from '../checks.js';
import { completions } from '../cli/output.js';
import type { Play } from '../group.js';
import { MixedCluster } from '../mixed-cluster.js';
import { loadObservation, saveObservation } from '../observations.js';
import { runOrThrow } from '../processes.js';
import { metricsOf } from '../protocol/metrics.js';
import { request } from '../protocol/request.js';
import { expectRecorded } from '../recorded.js';
import { isAtLeast, type Release } from '../releases.js';
import { Session } from '../scenario/session.js';
import { scenarioMembers, stagesOf } from '../scenario/stages.js';
import { expectSameShapes } from '../scenario/transcripts.js';
import { createMasterKey } from '../scenario/write.js';
import type { Version, Versions } from '../versions.js';

const openApiPath = '/api/v1/openapi.json';
const OpenApi = z.object({ paths: z.record(z.string(), z.record(z.string(), z.unknown())) });

type Observed = Awaited<ReturnType<typeof observe>>;

/** The transcript of a release's stages is a prefix of that of a later release, so this version runs them only once. */
let newest: { readonly release: Release; readonly observed: Promise<Observed> } | undefined;

export async function publicInterface({ versions, checks, keep }: Play): Promise<void> {
  const { release } = versions;
  if (!newest || !isAtLeast(newest.release, release.version)) newest = { release, observed: observe(versions, 'new') };
  // A kept run must leave the release's data directory.
  const known = keep ? undefined : loadObservation<Observed>(release);
  const [before, after] = await Promise.all([known ?? observe(versions, 'old'), newest.observed]);
  await checks.check('the scenario calls every route in the OpenAPI document of the release', () => {
    const uncalled = before.routes.filter((route) => !before.requests.some((sent) => matches(route, sent)));
    expectEqual(uncalled, [], 'routes to add to the scenario');
  });
  await expectSameShapes(checks, 'response', before, after);
  const lastStage = stagesOf(release).at(-1)?.since ?? '';
  const listingsOf = ({ listings, metrics }: Observed): typeof listings => ({
    ...listings,
    metric: metrics.get(lastStage) ?? {},
  });
  const kept = listingsOf(after);
  for (const [part, promised] of Object.entries(listingsOf(before)))
    for (const [item, expected] of Object.entries(promised)) {
      const name = `${part}: ${item}`;
      await checks.check(name, () => expectRecorded(name, kept[part]?.[item], expected));
    }
  // An observation that caused a failure may itself be at fault.
  if (!known && !checks.hasFailed) saveObservation(release, before);
}

async function observe(versions: Versions, version: Version) {
  const { command, directory } = versions[version];
  const cluster = new MixedCluster(
    versions,
    path.join(versions.work, `interface-${version}`),
    await scenarioMembers(versions.release, 1),
  );
  const session = new Session(command, cluster, 'n1');
  await createMasterKey(session);
  await cluster.up(version);
  const metrics = new Map<string, Record<string, unknown>>();
  for (const { since, write, read, steps, rest } of stagesOf(versions.release)) {
    for (const step of [write, read, ...Object.values(steps), rest]) await step(session);
    metrics.set(since, metricsOf(await request(session.address, { method: 'GET', path: '/metrics' })));
  }
  const openApi = await request(session.address, { method: 'GET', path: openApiPath });
  session.requests.push(`GET ${openApiPath}`);
  await cluster.down();

  const exitCodes = await runOrThrow([...command, 'exit-codes']);
  const listings: Record<string, Record<string, unknown>> = {
    'flags of': completions(await runOrThrow([...command, 'completion', 'bash'])),
    'exit code': Object.fromEntries([...exitCodes.matchAll(/^ *(\d+) /gm)].map(([, code]) => [code, true])),
    'client library': JSON.parse(await runOrThrow([process.execPath, 'programs/exports.mjs'], { cwd: directory })),
  };
  const { paths } = OpenApi.parse(JSON.parse(openApi.text));
  const routes = Object.entries(paths).flatMap(([template, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${template}`),
  );
  return { transcript: session.transcript, requests: session.requests, metrics, listings, routes };
}

/** Keys and schema patterns may contain slashes; other path parameters may not. */
function matches(route: string, sent: string): boolean {
  const pattern = route.replace(/\{(key|pattern)\}/, '.+').replaceAll(/\{\w+\}/g, '[^/]+');
  return new RegExp(`^${pattern}$`).test(sent);
}
