/** The stage of the scenario for 0.6.0. */
import * as z from 'zod';
import { until } from '../../support/until.js';
import { expectEqual, messageOf } from '../checks.js';
import { expectContains } from '../difference.js';
import { request } from '../request.js';
import { retryIfStarved, timeLimitsOf } from '../slow-host.js';
import type { Steps } from './resume.js';
import type { Session } from './session.js';
import type { Stage } from './stages.js';
import { json } from './write.js';

const service = '/api/v1/services/port/crane';
const hourMs = 3_600_000;
const origin = { kind: 'region', name: 'us' };
const local = { address: '127.0.0.9', port: 80, ttlMs: hourMs };
/** Canary analysis may roll a release back if its canary has been gone for this long. */
const canaryGoneMs = 15_000;
const pushed = ['a', 'b'];
const schemas = [{ type: 'object' }, { type: 'object', required: ['n'] }].map((each) => JSON.stringify(each));

const Started = z.object({ release: z.object({ id: z.number() }) });
const Newest = z.object({ changes: z.tuple([z.object({ id: z.number(), group: z.string() })]) });
const Sample = z.object({ step: z.number(), canaries: z.object({ refusedRate: z.number().optional() }) });
const Analyzed = z.object({ judgement: z.object({ history: z.array(Sample) }).nullish() });

/** Returns the options that make a request part of a change, as `config push` does in a Git checkout. */
function partOf(id: string) {
  const change = new URLSearchParams({ id, commitAuthor: 'Carol', subject: 'Raise the limits' });
  return { headers: { 'quorate-change': String(change) } };
}

/** Keeps the ID of the namespace's newest entry as `{name}`, and its group as `{nameGroup}`. */
async function keepEntry(session: Session, name: string): Promise<void> {
  const [{ id, group }] = Newest.parse(await session.http('GET /api/v1/change-log?namespace=port&limit=1')).changes;
  session.values.set(name, String(id)).set(`${name}Group`, encodeURIComponent(group));
}

/** Sends a request whose response depends on timing, and so stays out of the transcript. */
export async function unrecorded(session: Session, method: string, path: string, body?: object): Promise<unknown> {
  return retryIfStarved(`${method} ${path}`, timeLimitsOf(method), async () => {
    const { status, text } = await request(session.address, { method, path: session.fill(path), body });
    expectEqual(status, 200, `${method} ${path}: ${text.slice(0, 300)}: status`);
    return JSON.parse(text);
  });
}

/** One change of three requests: two documents, and their schema. */
async function groupedEntries(session: Session): Promise<void> {
  for (const [i, text] of schemas.entries()) {
    const options = i === 0 ? {} : partOf('push');
    await session.http('PUT /api/v1/schemas/port/limits/*', { text }, options);
    for (const key of pushed)
      await session.http(`PUT /api/v1/documents/port/limits/${key}`, json({ n: i + 1 }), options);
  }
  await keepEntry(session, 'pushed');
}

/** It advances only by hand, because every round of canary analysis raises the revision. */
async function openRelease(session: Session): Promise<void> {
  await session.http('PUT /api/v1/documents/port/open', json({ n: 1 }));
  const rollout = { changes: [{ key: 'open', ...json({ n: 2 }) }], steps: [{ percent: 10 }], byHand: true };
  const { release } = Started.parse(await session.http('POST /api/v1/releases/port', rollout, partOf('release')));
  session.values.set('open', String(release.id));
  await keepEntry(session, 'started');
}

/** Leaves an aborted release whose history has the outcomes of its canary's requests. */
async function analyzedRelease(session: Session): Promise<void> {
  await session.http('PUT /api/v1/documents/port/quota', json({ n: 1 }));
  const policy = { steps: [{ count: 1, forMs: hourMs }], tolerate: ['refusals'] };
  await session.http('PUT /api/v1/policies/port/quota', policy);
  await retryIfStarved('the analyzed release', /^the canary stalled/, (attempt) => runCanary(session, attempt + 1));
}

async function runCanary(session: Session, n: number): Promise<void> {
  const Polled = z.object({ documents: z.array(z.object({ tag: z.string() })) });
  let tag: string | undefined;
  let polledAt = performance.now();
  let longestGapMs = 0;
  const poll = async (fields: object) => {
    const body = { consumer: 'crane-1', documents: [{ name: 'port/quota', tag }], ...fields };
    const polled = await unrecorded(session, 'POST', '/api/v1/processes/p2/poll', body);
    tag = Polled.parse(polled).documents[0]?.tag ?? tag;
    longestGapMs = Math.max(longestGapMs, performance.now() - polledAt);
    polledAt = performance.now();
  };
  await poll({});
  const rollout = { changes: [{ key: 'quota', ...json({ n }) }], tolerate: ['slowdown'] };
  const { release } = Started.parse(await unrecorded(session, 'POST', '/api/v1/releases/port', rollout));
  session.values.set('analyzed', String(release.id));
  const abort = () => unrecorded(session, 'POST', '/api/v1/releases/port/{analyzed}/move', { move: 'BACK' });
  try {
    await until('the history has the outcomes', async () => {
      await poll({ calls: 4, outcomes: { calls: 4, refused: 1, hung: 0, durations: [0, 3] } });
      return (await sampleWithOutcomes(session)) !== undefined;
    });
    await abort();
  } catch (error) {
    if (Math.max(longestGapMs, performance.now() - polledAt) < canaryGoneMs) throw error;
    // The release may have ended already.
    await abort().catch(() => {});
    throw new Error(`the canary stalled: ${messageOf(error)}`);
  }
  await poll({ exit: { cause: 'orderly' }, leaving: true });
}

async function sampleWithOutcomes(session: Session) {
  const { judgement } = Analyzed.parse(await unrecorded(session, 'GET', '/api/v1/releases/port/{analyzed}'));
  return judgement?.history.find(({ canaries }) => canaries.refusedRate !== undefined);
}

/** Makes the requests of `quorate region sync --name us` and `quorate region evacuate`. */
export async function evacuation(session: Session): Promise<void> {
  const register = (instance: object) =>
    session.raw.call('quorate.v1.RegistryService/Register', { instance, ttl_ms: hourMs });
  const setEvacuation = (fields: object) =>
    session.raw.call<{ header: { revision: string } }>('quorate.v1.RegionService/SetEvacuation', {
      ...{ patterns: ['port/*'], operator_name: 'ann', reason: 'network maintenance' },
      ...fields,
    });

  await session.http(`PUT ${service}/instances/c1`, local);
  const metadata = { services: 'port/*', excluded: 'port/gate' };
  await register({ namespace: 'quorate-sync', service: 'us', id: 'sync-1', address: '127.0.0.1', origin, metadata });
  const { header } = await setEvacuation({ step: 'request', excluded: ['port/gate'], region: 'us' });
  const remote = { id: 'us.c1', address: '127.0.0.10', port: 80, origin: { ...origin, replaces: 1 } };
  await register({ namespace: 'port', service: 'crane', ...remote });
  await setEvacuation({ step: 'start', revision: header.revision });
}

const paths = [
  'change-log?group={pushedGroup}',
  'change-log?group={startedGroup}',
  'change-log?namespace=port&author=Carol&afterId={pushed}',
  'change-log?namespace=port&search=raise+limits',
  'change-log?namespace=port&service=crane',
  'change-log?kind=quota,webhook,issuer',
  'policies/port',
  'releases/port/{open}',
  'services/port/crane?balanced',
  'services/port/crane/instances',
];

async function read(session: Session): Promise<void> {
  for (const path of paths) await session.http(`GET /api/v1/${path}`);
  const getRegion = 'quorate.v1.RegionService/GetRegion';
  const { header: _, ...region } = await session.raw.call<{ header: unknown }>(getRegion, { with_services: true });
  session.note(getRegion, region);
}

async function expectUsable(session: Session, ids: readonly string[]): Promise<void> {
  expectContains(await session.http(`GET ${service}?usable`), { instances: ids.map((id) => ({ id })) });
}

const steps: Steps = {
  async 'an undo covers a whole change, with its schema'(session) {
    const preview = await session.http('POST /api/v1/change-log/{pushed}/undo', { dryRun: true });
    expectContains(preview, { steps: [{ name: 'limits/b' }], left: [{ undoable: true }, { undoable: true }] });
    await session.http('POST /api/v1/change-log/{pushed}/undo', { whole: true });
    for (const key of pushed) expectContains(await session.http(`GET /api/v1/config/port/limits/${key}`), { n: 1 });
    expectContains(await session.http('GET /api/v1/schemas/port/limits/*'), { text: schemas[0] });
  },

  async "an open release's promotion joins the change that started it"(session) {
    await session.http('POST /api/v1/releases/port/{open}/move', { move: 'FINISH' });
    expectContains(await session.http('GET /api/v1/config/port/open'), { n: 2 });
    const newest = await session.http('GET /api/v1/change-log?group={startedGroup}&limit=1');
    expectContains(newest, { changes: [{ action: 'published', commitAuthor: 'Carol' }] });
  },

  async "a release keeps what it tolerated, and the outcomes of its canary's requests"(session) {
    const release = await unrecorded(session, 'GET', '/api/v1/releases/port/{analyzed}');
    expectContains(release, { tolerate: ['refusals', 'slowdown'] });
    expectEqual(await sampleWithOutcomes(session), { step: 1, canaries: { refusedRate: 0.25 } });
  },

  async 'an evacuation drains a new local instance too, until the region returns'(session) {
    await session.http(`PUT ${service}/instances/c2`, { ...local, port: 81 });
    await expectUsable(session, ['us.c1']);
    const status = await session.cli('region status --json');
    expectContains(status, { syncs: [{ evacuations: [{ pattern: 'port/*', excluded: ['port/gate'] }] }] });
    await session.cli('region return --comment done --json');
    await expectUsable(session, ['c1', 'c2', 'us.c1']);
  },
};

async function rest(session: Session): Promise<void> {
  await session.http('PUT /api/v1/freezes/port', { reason: 'a storm', until: '+2h' });
  const rejected = await session.http(`PUT ${service}/settings`, { minUsable: 1 }, { status: 412 });
  expectContains(rejected, { reason: 'NAMESPACE_FROZEN' });
  await session.cli('service set port/crane --min-usable 1 --override urgent --json');
  await session.http('DELETE /api/v1/freezes/port', {});

  for (const key of pushed)
    await session.http(`PUT /api/v1/documents/port/limits/${key}`, json({ n: 3 }), partOf('another push'));
  await keepEntry(session, 'pushed');
  for (const line of [
    'changes --namespace port --author Carol',
    'undo {pushed} --whole --yes',
    'config policy put port/other --to 1 --tolerate refusals,slowdown',
    'service list port',
  ])
    await session.cli(`${line} --json`);

  // The drain reports the recent readers of the service, so there must always be one.
  await expectUsable(session, ['c1', 'c2', 'us.c1']);
  // Without a sync to check the other region, the command can only repeat an evacuation.
  await evacuation(session);
  await session.cli('region evacuate --json');
  await session.cli('region return --json');
}

export const stage060: Stage = {
  since: '0.6.0',
  async write(session) {
    for (const write of [analyzedRelease, groupedEntries, openRelease, evacuation]) await write(session);
  },
  read,
  steps,
  rest,
};
