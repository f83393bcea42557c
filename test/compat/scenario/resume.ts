/** Continues to work with the records of write.ts. Each step throws if a record no longer has its effect. */
import * as z from 'zod';
import { leaseId } from '../../core/machine/builders.js';
import { instance } from '../../protocols/eureka/rest.js';
import { Mode } from '../../protocols/zookeeper/calls.js';
import { Client } from '../../protocols/zookeeper/client.js';
import { expectEqual } from '../checks.js';
import { expectContains } from '../difference.js';
import type { Session } from './session.js';
import { json, password, secret, zooKeeperTimeoutMs } from './write.js';

export type Steps = Readonly<Record<string, (session: Session) => Promise<void>>>;

export const steps030: Steps = {
  async 'a quota rejects one more document'(session) {
    const rejected = await session.http('PUT /api/v1/documents/small/second', json({}), { status: 429 });
    expectContains(rejected, { reason: 'QUOTA_EXCEEDED' });
  },

  async 'a webhook adds to its backlog'(session) {
    await session.http('PUT /api/v1/documents/hooked/second', json({}));
    expectContains(await session.http('GET /api/v1/webhooks/chat'), { backlog: 2 });
  },

  async 'a put without routing keeps the traffic split'(session) {
    await session.http('PUT /api/v1/services/prod/routed/settings', { policy: 'least_request' });
    expectContains(await session.http('GET /api/v1/services/prod/routed/settings'), {
      routing: { split: [{ version: 'v2', percent: 5 }] },
    });
  },

  async "a layer is still merged with Spring's rules"(session) {
    await session.http('PUT /api/v1/documents/shared/spring.json', json({ pool: { 'max-size': 1, idle: 3 } }));
    const merged = await session.http('GET /api/v1/config/prod/spring.json');
    expectEqual(JSON.stringify(merged).match(/\d/g)?.sort(), ['2', '3']);
  },
};

export const steps020: Steps = {
  async 'a schema rejects an invalid document'(session) {
    const rejected = await session.http('PUT /api/v1/documents/prod/web/bad.json', json({ limit: 'x' }), {
      status: 412,
    });
    expectContains(rejected, { reason: 'SCHEMA_MISMATCH' });
  },

  async 'a change of a layer reaches the document built on it'(session) {
    await session.http('PUT /api/v1/documents/shared/base.json', json({ limit: 2, color: 'red' }));
    expectEqual(await session.http('GET /api/v1/config/prod/web/app.json'), { limit: 2, color: 'blue' });
  },

  async 'secrets can be read and written'(session) {
    expectEqual(await session.http('GET /api/v1/config/prod/db/password'), secret);
    await session.http('PUT /api/v1/documents/prod/db/password', { value: { text: 'another' }, secret: true });
    expectEqual(await session.http('GET /api/v1/config/prod/db/password'), 'another');
  },

  async 'the open release can be promoted'(session) {
    for (const move of ['NEXT', 'FINISH']) await session.http('POST /api/v1/releases/prod/{release}/move', { move });
    expectEqual(await session.http('GET /api/v1/config/prod/canary'), 'candidate');
  },

  async 'withdrawing a temporary proposal undoes it'(session) {
    await session.http('POST /api/v1/proposals/{temporary}/withdraw', {});
    await session.http('GET /api/v1/config/prod/temporary', undefined, { status: 404 });
  },

  async 'a Consul session holds its lock until it is destroyed'(session) {
    await session.http('PUT /v1/agent/check/pass/api-alive');
    await session.http('PUT /v1/session/renew/{consulSession}');
    const rival = z.object({ ID: z.string() }).parse(await session.http('PUT /v1/session/create', {}));
    session.values.set('rival', rival.ID);
    expectEqual(await session.http('PUT /v1/kv/locks/leader?acquire={rival}', 'rival'), false, 'first attempt');
    await session.http('PUT /v1/session/destroy/{consulSession}');
    expectEqual(await session.http('PUT /v1/kv/locks/leader?acquire={rival}', 'rival'), true, 'second attempt');
  },

  async 'Consul services can be deregistered'(session) {
    await session.http('PUT /v1/agent/service/deregister/api-1');
    await session.http('PUT /v1/catalog/deregister', { Node: 'db-host' });
    for (const name of ['api', 'db']) expectEqual(await session.http(`GET /v1/catalog/service/${name}`), [], name);
  },

  async 'a Eureka override outlasts a new registration'(session) {
    const path = '/eureka/apps/BILLING/b1';
    const registration = instance('BILLING', 'b1', { lastDirtyTimestamp: Date.now() });
    await session.http(`PUT ${path}`);
    await session.http('POST /eureka/apps/BILLING', { instance: registration }, { status: 204 });
    expectContains(await session.http(`GET ${path}`), { instance: { status: 'OUT_OF_SERVICE' } });
    await session.http(`DELETE ${path}/status?value=UP`);
    expectContains(await session.http(`GET ${path}`), { instance: { status: 'UP' } });
  },

  async 'a ZooKeeper session reconnects, with its counters, ACLs and ephemeral node'(session) {
    const client = await resumeZooKeeperSession(session);
    try {
      expectContains(await client.must('create', '/app/job-', { mode: Mode.sequential }), {
        path: '/app/job-0000000002',
      });
      expectEqual(await client.code('setData', '/read-only', { data: 'x' }), 'noAuth', 'write to a read-only node');
      await client.must('exists', '/app/owner');
      await client.must('closeSession');
    } finally {
      client.wire.socket.destroy();
    }
    expectContains(await session.http('POST /v3/kv/range', { key: btoa('/app/'), range_end: btoa('/app0') }), {
      count: '2',
    });
  },

  async 'one user proposes and another approves'(session) {
    await enableAuth(session);
    const proposed = await session.http(
      'POST /api/v1/proposals',
      { namespace: 'prod', changes: [{ key: 'reviewed', value: { text: 'x' } }], approvals: 1 },
      { token: '{ann}' },
    );
    session.values.set('reviewed', String(z.object({ id: z.number() }).parse(proposed).id));
    const approved = await session.http('POST /api/v1/proposals/{reviewed}/approve', {}, { login: `bob:${password}` });
    expectContains(approved, { state: 'PUBLISHED', approvers: ['bob'] });
    await expectAuthEnforced(session);
  },
};

function resumeZooKeeperSession(session: Session): Promise<Client> {
  return Client.openWithRetry(session.address, {
    timeoutMs: zooKeeperTimeoutMs,
    id: leaseId(session.fill('{zooKeeperId}')),
    password: Buffer.from(session.fill('{zooKeeperPassword}'), 'hex'),
  });
}

/** The session lasts five minutes, which a slow host can take between the records and the steps. */
export async function renewZooKeeperSession(session: Session): Promise<void> {
  (await resumeZooKeeperSession(session)).wire.socket.destroy();
}

export async function enableAuth(session: Session): Promise<void> {
  session.writeFile('password', password);
  await session.cli('auth enable --yes --new-password-file password --json');
}

/** Checks passwords, tokens and roles, and then disables authentication. */
export async function expectAuthEnforced(session: Session): Promise<void> {
  await session.http('GET /api/v1/config/prod/plain', undefined, { status: 401 });
  await session.http('GET /api/v1/config/prod/plain', undefined, { token: '{ann}' });
  await session.http('GET /api/v1/config/shared/base.json', undefined, { token: '{ann}', status: 403 });
  await session.http('POST /api/v1/session', { user: 'bob', password });
  await session.cli('config get prod/plain', { code: 6 });
  await runAsRoot(session, 'auth disable --yes --json');
}

export async function runAsRoot(session: Session, line: string): Promise<void> {
  session.writeFile('password', password);
  await session.cli(`${line} --user root --password-file password`);
}
