/** The stage of the scenario for 0.12.0. */
import * as z from 'zod';
import { expectEqual } from '../checks.js';
import { expectContains } from '../difference.js';
import { enableAuth, runAsRoot, type Steps } from './resume.js';
import type { Session } from './session.js';
import type { Stage } from './stages.js';
import { json } from './write.js';

const hourMs = 3_600_000;
const yearMs = 365 * 24 * hourMs;
/** It has no documents, because removing one would raise the first version that the stage for 0.7.0 expects. */
const removed = 'pr-2';
const repaired = '/api/v1/services/mill/saw/instances/s1';
const saw = { address: '127.0.0.12', port: 80, ttlMs: hourMs };
const copy = { Node: 'mill-host', Service: { ID: 'kiln-1', Service: 'kiln', Port: 80 } };
const lock = 'mill/cron';

const WithSecret = z.object({ secret: z.string() });

interface Acquired {
  readonly lease: string;
  readonly token: string;
  readonly state: string;
}

/** Removing a namespace takes one of a token's two grants, and leaves its user's role intact. */
async function narrowedToken(session: Session): Promise<void> {
  await session.http('PUT /api/v1/quotas/namespace', { name: removed, limits: { documents: 2 } });
  await session.http('POST /api/v1/roles', { role: 'readers', grants: ['config read *'] });
  await session.http('POST /api/v1/users', { user: 'dee', roles: ['readers'] });
  const token = { user: 'dee', name: 'narrowed', grants: [`config read ${removed}`, 'config read mill'] };
  session.values.set('narrowed', WithSecret.parse(await session.http('POST /api/v1/tokens', token)).secret);
  const contents = await session.http(`DELETE /api/v1/namespaces/${removed}`, {});
  expectContains(contents, { access: [{ kind: 'token', name: 'narrowed', user: 'dee' }] });
}

async function serviceAccount(session: Session): Promise<void> {
  for (const key of ['saw.json', 'other.json']) await session.http(`PUT /api/v1/documents/mill/${key}`, json({}));
  const token = await session.cli('service account mill/saw --calls mill/belt --ttl 30d --json');
  session.values.set('account', WithSecret.parse(token).secret);
}

/** Leaves the status override of an instance that is gone. */
async function maintenance(session: Session): Promise<void> {
  await session.http(`PUT ${repaired}`, saw);
  await session.http(`PUT ${repaired}/status`, { status: 'DOWN', reason: 'a repair' });
  await session.http(`DELETE ${repaired}`, {});
}

/** Makes the requests of `quorate import --from-consul` for a service that Consul monitors. */
async function importedCopy(session: Session): Promise<void> {
  await session.http('PUT /v1/internal/import', { Verb: 'set', Node: copy.Node, Address: '127.0.0.13' });
  await session.http('PUT /v1/internal/import', { Verb: 'set', ...copy, Expires: true });
}

function acquire(session: Session, requestId: string): Promise<Acquired> {
  const request = { name: lock, ttl_ms: hourMs, request_id: requestId };
  return session.raw.callWithRetry<Acquired>('quorate.v1.LockService/Acquire', request);
}

/** Leaves a lock with a holder and a waiter. */
async function locks(session: Session): Promise<void> {
  for (const name of ['holder', 'waiter']) {
    const { lease, token } = await acquire(session, name);
    session.values.set(name, lease).set(`${name}Token`, token);
  }
}

async function lockState(session: Session, name: string): Promise<string | undefined> {
  const request = { name: lock, lease: session.values.get(name) };
  const [first] = await session.raw.stream<{ state: string }>('quorate.v1.LockService/Watch', request, () => true);
  return first?.state;
}

async function release(session: Session, lease: string): Promise<void> {
  await session.raw.callWithRetry('quorate.v1.LockService/Release', { name: lock, lease: session.fill(lease) });
}

const overrideKey = 'key?key=/quorate/mark/mill/saw/s1';
const paths = ['tokens?user=dee', 'tokens?user=mill/saw', 'roles', overrideKey];

async function read(session: Session): Promise<void> {
  for (const path of paths) await session.http(`GET /api/v1/${path}`);
  for (const path of ['health/service/kiln', 'internal/import']) await session.http(`GET /v1/${path}`);
  for (const name of ['holder', 'waiter'])
    session.note(`the lock's ${name}`, { state: await lockState(session, name) });
}

const steps: Steps = {
  async 'a narrowed token and a service account have only their grants'(session) {
    await enableAuth(session);
    for (const [token, path, status] of [
      ['{narrowed}', 'config/mill/other.json', 200],
      ['{narrowed}', `config/${removed}/app`, 403],
      ['{account}', 'config/mill/saw.json', 200],
      ['{account}', 'config/mill/other.json', 403],
      ['{account}', 'services/mill/belt/instances', 200],
    ] as const)
      await session.http(`GET /api/v1/${path}`, undefined, { token, status });
    await runAsRoot(session, 'auth disable --yes --json');
  },

  async 'maintenance mode is kept for a year, and applies when its instance returns'(session) {
    const override = await session.http(`GET /api/v1/${overrideKey}`);
    expectContains(override, { current: { lease: { ttlMs: yearMs } } });
    await session.http(`PUT ${repaired}`, saw);
    expectContains(await session.http('GET /api/v1/services/mill/saw/instances'), { instances: [{ status: 'DOWN' }] });
  },

  async 'an imported Consul service with an expiry check is still a copy'(session) {
    const expiry = [{ CheckID: `_imported:${copy.Service.ID}`, Status: 'passing' }];
    expectContains(await session.http('GET /v1/health/checks/kiln'), expiry);
    await session.http('PUT /v1/internal/import', { Verb: 'renew', ...copy, Expires: true });
    expectContains(await session.http('GET /v1/health/checks/kiln'), expiry);
    expectContains(await session.http('PUT /v1/internal/import', { Verb: 'delete', ...copy }), { Changed: true });
    expectEqual(await session.http('GET /v1/catalog/service/kiln'), []);
  },

  async 'a lock passes to its waiter, and then to a newcomer with a higher token'(session) {
    const newcomer = await acquire(session, 'newcomer');
    expectEqual(newcomer.state, 'LOCK_STATE_WAITING');
    expectEqual(
      Number(newcomer.token) > Number(session.values.get('waiterToken')),
      true,
      'whether the token is higher',
    );
    session.values.set('newcomer', newcomer.lease);
    for (const [from, to] of [
      ['holder', 'waiter'],
      ['waiter', 'newcomer'],
    ] as const) {
      expectEqual(await lockState(session, to), 'LOCK_STATE_WAITING', `the state of the ${to}`);
      await release(session, `{${from}}`);
      expectEqual(await lockState(session, to), 'LOCK_STATE_HELD', `the state of the ${to}`);
    }
  },
};

async function rest(session: Session): Promise<void> {
  await session.cli(`lock ${lock} --no-wait -- true`, { code: 4 });
  await release(session, '{newcomer}');
  const token = await session.cli(`lock ${lock} --ttl 1m --wait 1m -- printenv QUORATE_LOCK_TOKEN`);
  expectEqual(typeof token, 'number', 'the type of the fencing token');

  await session.cli('service account mill/saw --json', { code: 4 });
  await session.http(`PUT /api/v1/documents/${removed}/app`, json({}));
  await session.cli(`config namespace ${removed} --remove --keep-access --yes --json`);
  await session.http('GET /api/v1/usage?by=namespace&search=mill&limit=1');
  await session.http('GET /v1/kv/mill?partition=other', undefined, { status: 400 });
  for (const line of ['certs password --dir root', 'backup save stale.backup --stale', 'backup inspect stale.backup'])
    await session.cli(`${line} --json`);
}

export const stage0120: Stage = {
  since: '0.12.0',
  async write(session) {
    for (const write of [narrowedToken, serviceAccount, maintenance, importedCopy, locks]) await write(session);
  },
  read,
  steps,
  rest,
};
