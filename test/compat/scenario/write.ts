/** Creates every kind of record, through the protocol that owns it. Nothing here expires or is probed during a run. */
import * as z from 'zod';
import { instance } from '../../protocols/eureka/rest.js';
import { Mode } from '../../protocols/zookeeper/calls.js';
import { Client } from '../../protocols/zookeeper/client.js';
import type { Session } from './session.js';

export const password = 'correct horse battery';
export const secret = 'a sealed value';
/** The maximum session timeout that a ZooKeeper client may request. */
export const zooKeeperTimeoutMs = 300_000;

const withId = z.object({ id: z.number() });

export function json(value: object) {
  return { value: { text: JSON.stringify(value) }, contentType: 'application/json' };
}

export async function write020(session: Session): Promise<void> {
  for (const write of [documents, secrets, releases, proposals, users, services, etcd, consul, eureka, zooKeeper])
    await write(session);
}

export async function write030(session: Session): Promise<void> {
  for (const write of [webhooks, quotas, routing, springLayers, sasl]) await write(session);
}

/** Call it before the members start, so that they all load the key. */
export async function createMasterKey(session: Session): Promise<void> {
  await session.cli('secrets keygen k1 --json');
}

async function documents(session: Session): Promise<void> {
  const schema = { type: 'object', properties: { limit: { type: 'integer' } }, required: ['limit'] };
  await session.http('PUT /api/v1/namespaces/prod/settings', { checkForm: true });
  await session.http('PUT /api/v1/schemas/prod/web/*', { text: JSON.stringify(schema) });
  await session.http('PUT /api/v1/documents/shared/base.json', json({ limit: 1, color: 'red' }));
  await session.http('PUT /api/v1/documents/prod/web/app.json', {
    ...json({ color: 'blue' }),
    layers: ['shared/base.json'],
    part: 'own',
  });
  for (const text of ['one', 'two', 'three'])
    await session.http('PUT /api/v1/documents/prod/plain', { value: { text } });
  await session.http('POST /api/v1/rollback/prod/plain', { toVersion: 2, author: 'ann', comment: 'back' });
  await session.http('POST /api/v1/forget/prod/plain', { version: 1 });
  await session.http('PUT /api/v1/documents/prod/deleted', { value: { hex: '00ff' } });
  await session.http('DELETE /api/v1/documents/prod/deleted', {});
}

async function secrets(session: Session): Promise<void> {
  await session.cli('secrets use k1 --json');
  await session.http('PUT /api/v1/documents/prod/db/password', { value: { text: secret }, secret: true });
  await session.cli('secrets rotate prod --json');
}

/** One release that was rolled back, and one that stays open. */
async function releases(session: Session): Promise<void> {
  await session.http('PUT /api/v1/documents/prod/canary', { value: { text: 'stable' } });
  for (const text of ['aborted', 'candidate']) {
    const rollout = { steps: [{ percent: 10, zones: ['a'] }, { percent: 50 }], byHand: true };
    const begun = await session.http('POST /api/v1/releases/prod', {
      changes: [{ key: 'canary', value: { text } }],
      ...rollout,
    });
    session.values.set('release', String(z.object({ release: withId }).parse(begun).release.id));
    if (text === 'aborted') await session.http('POST /api/v1/releases/prod/{release}/move', { move: 'BACK' });
  }
}

/** Creates one scheduled proposal and one temporary proposal. */
async function proposals(session: Session): Promise<void> {
  for (const [key, when] of Object.entries({ scheduled: { at: '+48h' }, temporary: { until: '+48h' } })) {
    const changes = [{ key, value: { text: key } }];
    const proposal = await session.http('POST /api/v1/proposals', { namespace: 'prod', changes, ...when });
    session.values.set(key, String(withId.parse(proposal).id));
  }
}

async function users(session: Session): Promise<void> {
  await session.cli("role add writers --grant 'config write prod' --grant 'config approve prod' --json");
  for (const user of ['ann', 'bob']) {
    await session.http('POST /api/v1/users', { user, password, roles: ['writers'] });
    const token = await session.cli(`token create ci --for ${user} --ttl 30d --json`);
    session.values.set(user, z.object({ secret: z.string() }).parse(token).secret);
  }
}

async function services(session: Session): Promise<void> {
  for (const id of ['w1', 'w2'])
    await session.cli(
      `service register prod/web 127.0.0.1:80 --id ${id} --zone a --meta lane=blue --ttl 1h --detach --json`,
    );
  await session.http('PUT /api/v1/services/prod/web/settings', { policy: 'least_request' });
  await session.http('PUT /api/v1/services/prod/web/instances/w2/status', { status: 'DOWN', reason: 'maintenance' });
}

async function etcd(session: Session): Promise<void> {
  await session.http('POST /v3/lease/grant', { ID: '77', TTL: '3600' });
  await session.http('POST /v3/kv/put', { key: btoa('leased'), value: btoa('value'), lease: '77' });
}

async function consul(session: Session): Promise<void> {
  await session.http('PUT /v1/agent/service/register', {
    ...{ ID: 'api-1', Name: 'api', Address: '127.0.0.1', Port: 81, Tags: ['v1'], Meta: { lane: 'green' } },
    Check: { CheckID: 'api-alive', TTL: '1h', Status: 'passing' },
  });
  await session.http('PUT /v1/agent/check/register', { ID: 'disk', Name: 'disk', TTL: '1h', Status: 'passing' });
  await session.http('PUT /v1/catalog/register', {
    ...{ Node: 'db-host', Address: '127.0.0.2', NodeMeta: { rack: 'r1' } },
    Service: { ID: 'db-1', Service: 'db', Port: 5432, Tags: ['primary'] },
    Check: { CheckID: 'db-alive', Name: 'db', ServiceID: 'db-1', Status: 'warning' },
  });
  const created = await session.http('PUT /v1/session/create', { Name: 'leader', TTL: '1h', LockDelay: '0s' });
  session.values.set('consulSession', z.object({ ID: z.string() }).parse(created).ID);
  await session.http('PUT /v1/kv/locks/leader?acquire={consulSession}&flags=42', 'api-1');
}

async function eureka(session: Session): Promise<void> {
  const registration = instance('BILLING', 'b1', { leaseInfo: { durationInSecs: 3_600 }, metadata: { zone: 'a' } });
  await session.http('POST /eureka/apps/BILLING', { instance: registration }, { status: 204 });
  await session.http('PUT /eureka/apps/BILLING/b1/status?value=OUT_OF_SERVICE');
  await session.http('PUT /eureka/apps/BILLING/b1/metadata?weight=5');
}

async function zooKeeper(session: Session): Promise<void> {
  const client = await Client.openWithRetry(session.address, { timeoutMs: zooKeeperTimeoutMs });
  try {
    await client.must('create', '/app', { data: 'first' });
    await client.must('setData', '/app', { data: 'second' });
    await client.must('create', '/app/job-', { mode: Mode.sequential });
    await client.must('create', '/app/owner', { mode: Mode.ephemeral });
    await client.must('create', '/read-only', { acl: [{ permissions: 1, scheme: 'world', id: 'anyone' }] });
    await client.must('createContainer', '/container', { mode: Mode.container });
    await client.must('create', '/container/child');
    await client.must('createTtl', '/ttl', { mode: Mode.ttl, ttlMs: 3_600_000 });
    session.values.set('zooKeeperId', client.terms.id);
    session.values.set('zooKeeperPassword', Buffer.from(client.terms.password).toString('hex'));
  } finally {
    // Disconnect without closing the session, so that its ephemeral node stays.
    client.wire.socket.destroy();
  }
}

/** The webhook is paused before its first event, so that its backlog stays. */
async function webhooks(session: Session): Promise<void> {
  const settings = { name: 'chat', url: 'http://127.0.0.1:1/hook', events: ['config.*'], namespaces: ['hooked'] };
  await session.http('POST /api/v1/webhooks', settings);
  await session.http('PUT /api/v1/webhooks/chat', { paused: true });
  await session.http('POST /api/v1/documents/hooked', { changes: [{ key: 'first', value: { text: 'x' } }] });
}

async function quotas(session: Session): Promise<void> {
  await session.http('PUT /api/v1/quotas/namespace', { name: 'small', limits: { documents: 1 } });
  await session.http('PUT /api/v1/quotas/user', { name: 'ann', limits: { leases: 10 } });
  await session.http('POST /api/v1/copy/hooked/small', {
    documents: [{ key: 'first', sourceVersion: 1, targetVersion: 0 }],
  });
}

async function routing(session: Session): Promise<void> {
  await session.http('PUT /api/v1/services/prod/routed/settings', {
    routing: { hashHeader: 'x-user', split: [{ version: 'v2', percent: 5 }] },
  });
}

async function springLayers(session: Session): Promise<void> {
  await session.http('PUT /api/v1/documents/prod/spring.json', json({ pool: { maxSize: 2 } }));
  await session.http('PUT /api/v1/documents/shared/spring.json', json({ pool: { 'max-size': 1, idle: 1 } }));
  await session.cli('config layers prod/spring.json shared/spring.json --merge spring --json');
}

async function sasl(session: Session): Promise<void> {
  session.writeFile('sasl', `sasl ${password}`);
  await session.cli('user sasl-password ann --new-password-file sasl --json');
}
