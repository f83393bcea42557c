/** Runs the same scenario with the last release and with this version, and compares what programs see of each. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import * as z from 'zod';
import { releasedManual } from '../../built-release.js';
import { type Checks, expectEqual } from '../../checks.js';
import { expectCompatible } from '../../corrections.js';
import type { Play } from '../../group.js';
import { MixedCluster } from '../../mixed-cluster.js';
import { runOrThrow } from '../../processes.js';
import { request } from '../../request.js';
import { Session } from '../../scenario/session.js';
import { scenarioMembers, stagesOf } from '../../scenario/stages.js';
import { expectSameShapes } from '../../scenario/transcripts.js';
import { createMasterKey } from '../../scenario/write.js';
import type { Version, Versions } from '../../versions.js';
import { documentedCommands, wordsAfter } from './commands.js';
import { metricsOf } from './metrics.js';
import { loadObservation, saveObservation } from './observations.js';

const openApiPath = '/api/v1/openapi.json';
const OpenApi = z.object({ paths: z.record(z.string(), z.record(z.string(), z.unknown())) });

type Observed = Awaited<ReturnType<typeof observe>>;

export async function publicInterface({ versions, checks, keep }: Play): Promise<void> {
  const { release } = versions;
  // A kept run must leave the release's data directory.
  const known = keep ? undefined : loadObservation<Observed>(release);
  const [before, after] = await Promise.all([known ?? observe(versions, 'old'), observe(versions, 'new')]);
  await checks.check('the scenario calls every route in the OpenAPI document of the release', () => {
    const uncalled = before.routes.filter((route) => !before.requests.some((sent) => matches(route, sent)));
    expectEqual(uncalled, [], 'routes to add to the scenario');
  });
  await expectSameShapes(checks, 'response', before, after);
  await expectDocumentedCommands(versions, checks);
  for (const [part, promised] of Object.entries(before.listings))
    for (const [item, expected] of Object.entries(promised)) {
      const name = `${part}: ${item}`;
      await checks.check(name, () => expectCompatible(name, after.listings[part]?.[item], expected));
    }
  // An observation that caused a failure may itself be at fault.
  if (!known && !checks.hasFailed) saveObservation(release, before);
}

async function expectDocumentedCommands(versions: Versions, checks: Checks): Promise<void> {
  const reference = await readFile(path.join(await releasedManual(versions.release), 'reference/cli.md'), 'utf8');
  const script = await runOrThrow([...versions.new.command, 'completion', 'bash']);
  for (const [command, flags] of documentedCommands(reference))
    await checks.check(`the command "quorate ${command}" has its documented flags`, () => {
      const words = wordsAfter(script, command);
      expectEqual(
        flags.filter((flag) => !words.includes(flag)),
        [],
        'the list of missing flags',
      );
    });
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
  for (const { write, read, steps, rest } of stagesOf(versions.release))
    for (const step of [write, read, ...Object.values(steps), rest]) await step(session);
  const metric = metricsOf(await request(session.address, { method: 'GET', path: '/metrics' }));
  const openApi = await request(session.address, { method: 'GET', path: openApiPath });
  session.requests.push(`GET ${openApiPath}`);
  await cluster.down();

  const exitCodes = await runOrThrow([...command, 'exit-codes']);
  const listings: Record<string, Record<string, unknown>> = {
    metric,
    'exit code': Object.fromEntries([...exitCodes.matchAll(/^ *(\d+) /gm)].map(([, code]) => [code, true])),
    'client library': JSON.parse(await runOrThrow([process.execPath, 'programs/exports.mjs'], { cwd: directory })),
  };
  const { paths } = OpenApi.parse(JSON.parse(openApi.text));
  const routes = Object.entries(paths).flatMap(([template, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${template}`),
  );
  return { transcript: session.transcript, requests: session.requests, listings, routes };
}

/** Keys and schema patterns may contain slashes; other path parameters may not. */
function matches(route: string, sent: string): boolean {
  const pattern = route.replace(/\{(key|pattern)\}/, '.+').replaceAll(/\{\w+\}/g, '[^/]+');
  return new RegExp(`^${pattern}$`).test(sent);
}
