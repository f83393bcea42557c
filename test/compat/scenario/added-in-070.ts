/** The stage of the scenario for 0.7.0. */
import * as z from 'zod';
import { until } from '../../support/until.js';
import { expectEqual } from '../checks.js';
import { expectContains } from '../difference.js';
import { evacuation, unrecorded } from './added-in-060.js';
import type { Steps } from './resume.js';
import type { Session } from './session.js';
import type { Stage } from './stages.js';
import { json, secret } from './write.js';

const removed = 'pr-1';
/** Its name starts with that of the removed namespace, and it has the same contents, apart from the quota. */
const kept = 'pr-10';
/** It has only a quota. The usage of one with history would change in a restore, which compacts it. */
const limited = 'pr-11';
const contents = {
  ...{ exists: true, documents: 2, deletedDocuments: 1, versions: 6, services: 1 },
  ...{ schemas: 1, policies: 1, openProposals: 1 },
};
const commit = 'decade'.padEnd(40, '0');
const ports = [
  { Name: 'http', Port: 8080, Default: true },
  { Name: 'admin', Port: 8081, Default: false },
];

const WithId = z.object({ id: z.number() });
const Settings = z.object({ version: z.number(), minUsable: z.number().default(0) });
const Conditions = z.object({ conditions: z.array(z.looseObject({ kind: z.string(), subject: z.string() })) });

function partOf(id: string) {
  return { headers: { 'quorate-change': String(new URLSearchParams({ id, commit })) } };
}

/** Gives the namespace documents, a secret, a proposal, rules and settings. */
async function fill(session: Session, namespace: string): Promise<void> {
  const documents = `/api/v1/documents/${namespace}`;
  await session.http(`PUT /api/v1/schemas/${namespace}/app`, { text: JSON.stringify({ required: ['n'] }) });
  for (const n of [1, 2, 3]) await session.http(`PUT ${documents}/app`, json({ n }));
  await session.http(`PUT ${documents}/deleted`, json({}));
  await session.http(`DELETE ${documents}/deleted`, {});
  await session.http(`PUT ${documents}/password`, { value: { text: secret }, secret: true });
  for (const minUsable of [1, 2]) await session.http(`PUT /api/v1/services/${namespace}/web/settings`, { minUsable });
  const changes = [{ key: 'app', ...json({ n: 4 }) }];
  await session.http('POST /api/v1/proposals', { namespace, changes, at: '+48h' });
  await session.http(`PUT /api/v1/policies/${namespace}/app`, { requireRelease: true });
  await session.http(`PUT /api/v1/namespaces/${namespace}/settings`, { checkForm: true });
}

async function removal(session: Session): Promise<void> {
  for (const namespace of [kept, removed]) await fill(session, namespace);
  for (const name of [limited, removed])
    await session.http('PUT /api/v1/quotas/namespace', { name, limits: { documents: 2 } });
  const page = await session.http(`GET /api/v1/change-log?namespace=${removed}&key=app&kind=document&limit=1`);
  session.values.set('beforeRemoval', String(z.object({ changes: z.tuple([WithId]) }).parse(page).changes[0].id));
  expectContains(await session.cli(`config namespace ${removed} --remove --yes --json`), { ...contents, quotas: 1 });
}

/** Leaves a change of two documents, the undo of another, and entries that are not documents but have a commit. */
async function timeline(session: Session): Promise<void> {
  for (const n of [1, 2])
    for (const key of ['a', 'b'])
      await session.http(`PUT /api/v1/documents/dock/${key}`, json({ n }), partOf(`push ${n}`));
  for (const n of [1, 2]) await session.http('PUT /api/v1/documents/dock/undone', json({ n }));
  await session.http('POST /api/v1/undo/dock', { key: 'undone' });

  const rollout = { changes: [{ key: 'undone', ...json({ n: 3 }) }], steps: [{ percent: 10 }], byHand: true };
  const started = await session.http('POST /api/v1/releases/dock', rollout);
  session.values.set('aborted', String(z.object({ release: WithId }).parse(started).release.id));
  await session.http('POST /api/v1/releases/dock/{aborted}/move', { move: 'BACK' }, partOf('abort'));
  await session.http('PUT /api/v1/freezes/dock', { reason: 'a strike', until: '+2h' }, partOf('freeze'));
}

/** A token with two days left is announced at its first use. */
async function expiringToken(session: Session): Promise<void> {
  const created = await session.http('POST /api/v1/tokens', { user: 'ann', name: 'expiring', ttlMs: 48 * 3_600_000 });
  const token = z.object({ secret: z.string() }).parse(created).secret;
  await session.http('GET /api/v1/config/prod/plain', undefined, { token });
  await until('the token is a condition', async () => (await conditions(session)).some(({ kind }) => kind === 'token'));
}

async function consulPorts(session: Session): Promise<void> {
  const Service = { ID: 'winch-1', Service: 'winch', Ports: ports };
  await session.http('PUT /v1/catalog/register', { Node: 'dock-host', Address: '127.0.0.11', Service });
}

/** Returns only the conditions of this stage, because others depend on timing, or change in a restore. */
async function conditions(session: Session) {
  const path = '/api/v1/conditions';
  const listed = Conditions.parse(await unrecorded(session, 'GET', path)).conditions;
  session.requests.push(`GET ${path}`);
  return listed.filter(({ kind, subject }) => kind === 'token' || (kind === 'freeze' && subject === 'dock'));
}

const paths = [
  `change-log?namespace=${removed}`,
  `documents/${kept}/password?reveal=true`,
  `history/${kept}/app`,
  'change-log?namespace=dock',
  'namespaces',
  'quotas',
  'secrets',
];

async function read(session: Session): Promise<void> {
  for (const path of paths) await session.http(`GET /api/v1/${path}`);
  await session.http('GET /v1/catalog/service/winch');
  // The wording may change.
  const listed = (await conditions(session)).map(({ title, message, remedy, ...fields }) => fields);
  session.note('GET /api/v1/conditions', listed);
}

const steps: Steps = {
  async 'a removed namespace stays removed, and those with longer names are complete'(session) {
    const contentsOf = (name: string) => session.http(`DELETE /api/v1/namespaces/${name}`, { dryRun: true });
    expectContains(await contentsOf(removed), { exists: false });
    for (const path of [`config/${removed}/app`, `config/${removed}/password`, `history/${removed}/deleted`])
      await session.http(`GET /api/v1/${path}`, undefined, { status: 404 });
    expectContains(await contentsOf(kept), contents);
    expectContains(await contentsOf(limited), { quotas: 1 });
    expectEqual(await session.http(`GET /api/v1/config/${kept}/password`), secret);
  },

  async 'a re-created namespace starts above the removed versions, without the old rules'(session) {
    const documents = `/api/v1/documents/${removed}`;
    // The old schema, policy and quota would each reject one of these.
    await session.http(`PUT ${documents}/app`, json({}));
    await session.http(`PUT ${documents}/new`, json({}));
    await session.http(`PUT ${documents}/password`, { value: { text: 'another' }, secret: true });
    expectEqual(await session.http(`GET /api/v1/config/${removed}/password`), 'another');
    // The removal deleted `app` as version 4.
    for (const key of ['app', 'new'])
      expectContains(await session.http(`GET /api/v1/history/${removed}/${key}`), { versions: [{ version: 5 }] });
    const settings = `/api/v1/services/${removed}/web/settings`;
    await session.http(`PUT ${settings}`, { policy: 'least_request' });
    expectEqual(Settings.parse(await session.http(`GET ${settings}`)), { version: 3, minUsable: 0 });
  },

  async 'an entry from before the removal cannot be undone in the re-created namespace'(session) {
    const rejected = await session.http('POST /api/v1/change-log/{beforeRemoval}/undo', {}, { status: 412 });
    expectContains(rejected, { reason: 'NOT_UNDOABLE' });
  },

  async 'a freeze is a condition, has its commit, and prevents a removal'(session) {
    expectContains(await conditions(session), [
      { kind: 'token', severity: 'warning' },
      { kind: 'freeze', severity: 'planned', reason: 'a strike' },
    ]);
    const page = await session.http('GET /api/v1/change-log?namespace=dock&kind=freeze');
    expectContains(page, { changes: [{ commit }] });
    const rejected = await session.http('DELETE /api/v1/namespaces/dock', {}, { status: 412 });
    expectContains(rejected, { reason: 'NAMESPACE_FROZEN' });
  },

  async 'a rollback of one document can cover its whole change'(session) {
    expectContains(await session.http('POST /api/v1/undo/dock', { key: 'a', dryRun: true }), { restOfChange: 1 });
    await session.http('POST /api/v1/undo/dock', { key: 'a', whole: true });
    expectContains(await session.http('GET /api/v1/config/dock/b'), { n: 1 });
    const page = await session.http('GET /api/v1/change-log?namespace=dock&key=b&limit=1');
    expectContains(page, { changes: [{ isUndo: true }] });
  },

  async 'a Consul service keeps its ports'(session) {
    expectContains(await session.http('GET /v1/health/service/winch'), [{ Service: { Ports: ports } }]);
  },
};

async function rest(session: Session): Promise<void> {
  await session.cli('config freeze dock --until +1h --reason shorter --yes --json');
  await session.http('DELETE /api/v1/freezes/dock', {});
  await session.http('DELETE /api/v1/tokens/ann/expiring', {});

  await session.cli(`config namespace ${kept} --remove --dry-run --json`);
  expectContains(await session.http(`DELETE /api/v1/namespaces/${kept}`, {}), { ...contents, more: false });
  const rejected = await session.http('DELETE /api/v1/namespaces/port', {}, { status: 412 });
  expectContains(rejected, { reason: 'NAMESPACE_IN_USE' });

  await evacuation(session);
  await session.cli('service wait port/crane/c1 --accept-evacuated --json');
  await session.http('DELETE /api/v1/evacuations/port/*', { author: 'ann' });
  await session.http('GET /api/v1/services/port/crane?usable');
}

export const stage070: Stage = {
  since: '0.7.0',
  async write(session) {
    for (const write of [timeline, expiringToken, consulPorts, removal]) await write(session);
  },
  read,
  steps,
  rest,
};
