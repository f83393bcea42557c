/** The stage of the scenario for 0.5.0. */
import * as z from 'zod';
import { audience, SigningKey } from '../../support/issuer.js';
import { until } from '../../support/until.js';
import { expectContains } from '../difference.js';
import { request } from '../request.js';
import type { Steps } from './resume.js';
import type { Session } from './session.js';
import type { Stage } from './stages.js';
import { json } from './write.js';

const service = '/api/v1/services/mall/till';
const hourMs = 3_600_000;
const workloadIssuer = 'https://jobs.invalid';
const key = new SigningKey('jobs');
const WithId = z.object({ id: z.number() });

/** Keeps the ID of the timeline's newest entry in the namespace as `{name}`. */
async function keepChange(session: Session, name: string): Promise<void> {
  const page = await session.http('GET /api/v1/change-log?namespace=mall&limit=1');
  session.values.set(name, String(z.object({ changes: z.tuple([WithId]) }).parse(page).changes[0].id));
}

async function documents(session: Session): Promise<void> {
  for (const name of ['undone', 'limit'])
    for (const n of [1, 2])
      await session.http(`PUT /api/v1/documents/mall/${name}`, { ...json({ n }), author: 'ann', comment: `try ${n}` });
  await keepChange(session, 'published');
  await session.http('POST /api/v1/undo/mall', { key: 'undone' });

  await session.http('PUT /api/v1/documents/mall/gated', json({ n: 1 }));
  const steps = [{ percent: 10, forMs: hourMs, approval: true }];
  await session.http('PUT /api/v1/policies/mall/gated', { steps, requireTraffic: true });
}

/** This is not among the stored records, because every round of canary analysis raises the revision. */
async function pausedRelease(session: Session): Promise<void> {
  const changes = [{ key: 'gated', ...json({ n: 2 }) }];
  const release = await session.http('POST /api/v1/releases/mall', { changes });
  expectContains(release, { release: { steps: [{ approval: true }] } });
  session.values.set('gated', String(z.object({ release: WithId }).parse(release).release.id));
  // Responses have a `judgement` only after the first round.
  const read = { method: 'GET', path: session.fill('/api/v1/releases/mall/{gated}') };
  await until('the release is analyzed', async () => (await request(session.address, read)).text.includes('"verdict"'));
  await session.http('POST /api/v1/releases/mall/{gated}/move', { move: 'HOLD' });
}

async function freeze(session: Session): Promise<void> {
  for (const n of [1, 2]) await session.http('PUT /api/v1/documents/frozen/limit', json({ n }));
  await session.http('PUT /api/v1/freezes/frozen', { reason: 'an incident', until: '+2h' });
}

async function instances(session: Session): Promise<void> {
  await session.http(`PUT ${service}/instances/t1`, { address: '127.0.0.7', port: 80, ttlMs: hourMs });
  await session.http(`PUT ${service}/settings`, { minUsable: 1 });
  await session.http(`PUT ${service}/settings`, { policy: 'least_request' });
  await keepChange(session, 'configured');
  await session.http(`PUT ${service}/instances/t1/weight`, { weight: 7, author: 'ann', reason: 'a small host' });
  await keepChange(session, 'weighted');
}

/** Registers an instance as `quorate region sync --name eu` does. */
async function registerRemote(session: Session, namespace: string, service: string): Promise<void> {
  const origin = { kind: 'region', name: 'eu' };
  const instance = { namespace, service, id: 'remote', address: '127.0.0.8', port: 80, zone: 'eu-2', origin };
  await session.raw.call('quorate.v1.RegistryService/Register', { instance, ttl_ms: hourMs });
}

async function nestedRules(session: Session): Promise<void> {
  const jwks = JSON.stringify({ keys: [key.jwk] });
  await session.http('POST /api/v1/issuers', { name: 'jobs', url: workloadIssuer, audience, jwks });
  const rule = { user: 'ann', issuer: 'jobs' };
  await session.http('POST /api/v1/rules', { ...rule, name: 'any-ref', claims: { sub: 'job' } });
  await session.http('POST /api/v1/rules', { ...rule, name: 'main', claims: { sub: 'job', ref: 'main' } });
}

/** The key's flags and lock index are attached to the session's lease. */
async function leasedKey(session: Session): Promise<void> {
  const created = await session.http('PUT /v1/session/create', { Behavior: 'delete' });
  session.values.set('deleting', z.object({ ID: z.string() }).parse(created).ID);
  await session.http('PUT /v1/kv/mall/lock?acquire={deleting}&flags=7', 'held');
}

const paths = [
  'change-log?namespace=mall&kind=document',
  'change-log?namespace=mall&service=till',
  'change-log?namespace=mall&service=pay',
  'change-log?namespace=frozen',
  'change-log/{published}',
  'freezes',
  'policies/mall',
  'history/mall/undone',
  'services/mall/till/settings',
  'services/mall/pay?balanced',
  'services/mall/pay/instances',
  'issuers/jobs',
];

const steps: Steps = {
  async 'a freeze rejects a write, but not a rollback'(session) {
    const rejected = await session.http('PUT /api/v1/documents/frozen/limit', json({ n: 3 }), { status: 412 });
    expectContains(rejected, { reason: 'NAMESPACE_FROZEN' });
    await session.http('POST /api/v1/undo/frozen', { key: 'limit' });
    expectContains(await session.http('GET /api/v1/config/frozen/limit'), { n: 1 });
  },

  async 'entries of the timeline can be undone'(session) {
    for (const entry of ['published', 'configured', 'weighted'])
      await session.http(`POST /api/v1/change-log/{${entry}}/undo`, {});
    expectContains(await session.http('GET /api/v1/config/mall/limit'), { n: 1 });
    expectContains(await session.http(`GET ${service}/settings`), { policy: 'weighted_round_robin', minUsable: 1 });
    expectContains(await session.http(`GET ${service}`), { instances: [{ weight: 100 }] });
  },

  async 'the minimum of usable instances rejects maintenance'(session) {
    const rejected = await session.http(`PUT ${service}/instances/t1/status`, { status: 'DOWN' }, { status: 412 });
    expectContains(rejected, { reason: 'BELOW_MIN_USABLE' });
  },

  async 'a remote instance gets traffic, and its removal is a failback'(session) {
    const poll = { consumer: 'till-1', services: [{ name: 'mall/pay' }], documents: [{ name: 'mall/undone' }] };
    const polled = await session.http('POST /api/v1/processes/p1/poll', poll);
    expectContains(polled, { services: [{ instances: [{ id: 'remote' }] }] });
    await session.http('POST /api/v1/processes/p1/wake', {});
    await session.http('POST /api/v1/processes/p1/poll', {
      consumer: 'till-1',
      exit: { cause: 'orderly' },
      leaving: true,
    });
    await session.cli('region status --json');
    await session.cli('region cleanup --name eu --services mall/pay --json');
    const page = await session.http('GET /api/v1/change-log?namespace=mall&service=pay&kind=failover');
    expectContains(page, { changes: [{ action: 'failback' }, { action: 'failover' }] });
  },

  async 'the narrower of two rules accepts a JWT'(session) {
    const jwt = key.sign({ iss: workloadIssuer, sub: 'job', ref: 'main' });
    expectContains(await session.http('POST /api/v1/issuers/jobs/test', { jwt }), { jwt: { error: '', rule: 'main' } });
  },

  async 'a key with flags ends with its session'(session) {
    await session.http('PUT /v1/session/destroy/{deleting}');
    await session.http('GET /v1/kv/mall/lock', undefined, { status: 404 });
  },
};

async function rest(session: Session): Promise<void> {
  for (const path of ['protection?namespace=mall', 'degradations?namespace=mall', 'services/mall/till/trend'])
    await session.http(`GET /api/v1/${path}`);
  await session.http('DELETE /api/v1/freezes/frozen', {});
  await session.http('PUT /api/v1/documents/mall/limit', json({ n: 3 }));
  await keepChange(session, 'published');
  for (const line of [
    'changes --namespace frozen',
    'undo {published} --yes',
    'config put mall/limit 4',
    'config rollback mall/limit',
    'config freeze mall --until +1h --reason sale',
    'config unfreeze mall',
    'config protection mall',
    'service consumers mall/till',
    'service wait mall/till',
  ])
    await session.cli(`${line} --json`);
  await pausedRelease(session);
  await session.cli('config resume mall/gated --json');
  await session.http('POST /api/v1/releases/mall/{gated}/move', { move: 'BACK' });
}

export const stage050: Stage = {
  since: '0.5.0',
  async write(session) {
    for (const write of [documents, freeze, instances, nestedRules, leasedKey]) await write(session);
    await registerRemote(session, 'mall', 'pay');
  },
  async read(session) {
    for (const path of paths) await session.http(`GET /api/v1/${path}`);
    await session.http('GET /v1/kv/mall/lock');
    // Not all keys and releases: the member is still removing and analyzing some of the previous stage's.
    for (const list of ['namespaces', 'documents', 'services']) await session.http(`GET /api/v1/${list}`);
  },
  steps,
  rest,
};
