/** Runs the same scenario with the release and with this version, and compares what programs see of each. */
import path from 'node:path';
import * as z from 'zod';
import { expectEqual } from '../checks.js';
import { completions } from '../cli/output.js';
import type { Play } from '../group.js';
import { MixedCluster, membersOnFreePorts } from '../mixed-cluster.js';
import { runOrThrow } from '../processes.js';
import { metricsOf } from '../protocol/metrics.js';
import { request } from '../protocol/request.js';
import { expectRecorded } from '../recorded.js';
import { readRecords } from '../scenario/read.js';
import { callTheRest } from '../scenario/rest.js';
import { resumeSteps } from '../scenario/resume.js';
import { Session } from '../scenario/session.js';
import { expectSameShapes } from '../scenario/transcripts.js';
import { createMasterKey, writeRecords } from '../scenario/write.js';
import type { Version, Versions } from '../versions.js';

const openApiPath = '/api/v1/openapi.json';
const OpenApi = z.object({ paths: z.record(z.string(), z.record(z.string(), z.unknown())) });

export async function publicInterface({ versions, checks }: Play): Promise<void> {
  const before = await observe(versions, 'old');
  const after = await observe(versions, 'new');
  await checks.check('the scenario calls every route in the OpenAPI document of the release', () => {
    const uncalled = before.routes.filter((route) => !before.session.requests.some((sent) => matches(route, sent)));
    expectEqual(uncalled, [], 'routes to add to the scenario');
  });
  await expectSameShapes(checks, 'response', before.session, after.session);
  for (const [part, promised] of Object.entries(before.listings))
    for (const [item, expected] of Object.entries(promised)) {
      const name = `${part}: ${item}`;
      await checks.check(name, () => expectRecorded(name, after.listings[part]?.[item], expected));
    }
}

async function observe(versions: Versions, version: Version) {
  const { command, directory } = versions[version];
  const cluster = new MixedCluster(
    versions,
    path.join(versions.work, `interface-${version}`),
    await membersOnFreePorts(1),
  );
  const session = new Session(command, cluster, 'n1');
  await createMasterKey(session);
  await cluster.up(version);
  for (const step of [writeRecords, readRecords, ...Object.values(resumeSteps(versions.release)), callTheRest])
    await step(session);
  const metrics = await request(session.address, { method: 'GET', path: '/metrics' });
  const openApi = await request(session.address, { method: 'GET', path: openApiPath });
  session.requests.push(`GET ${openApiPath}`);
  await cluster.down();

  const exitCodes = await runOrThrow([...command, 'exit-codes']);
  const listings: Record<string, Record<string, unknown>> = {
    metric: metricsOf(metrics),
    'flags of': completions(await runOrThrow([...command, 'completion', 'bash'])),
    'exit code': Object.fromEntries([...exitCodes.matchAll(/^ *(\d+) /gm)].map(([, code]) => [code, true])),
    'client library': JSON.parse(await runOrThrow([process.execPath, 'programs/exports.mjs'], { cwd: directory })),
  };
  const { paths } = OpenApi.parse(JSON.parse(openApi.text));
  const routes = Object.entries(paths).flatMap(([template, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${template}`),
  );
  return { session, listings, routes };
}

/** Keys and schema patterns may contain slashes; other path parameters may not. */
function matches(route: string, sent: string): boolean {
  const pattern = route.replace(/\{(key|pattern)\}/, '.+').replaceAll(/\{\w+\}/g, '[^/]+');
  return new RegExp(`^${pattern}$`).test(sent);
}
