/** Calls the routes and commands that write.ts, read.ts and resume.ts do not cover. Runs after them. */
import type { Session } from './session.js';
import { json, password } from './write.js';

const instance = '/api/v1/services/prod/web/instances/w1';

const commandLines = [
  'status --json',
  'config namespaces --json',
  'config namespace prod --json',
  'config schema list prod --json',
  'config get prod/web/app.json --origins --json',
  'config history prod/canary --json',
  'config releases prod --json',
  'config release prod/canary next --manual --json',
  'config abort prod/canary --json',
  'config proposals prod --all --json',
  'config proposal {scheduled} --json',
  'config withdraw {scheduled} --json',
  'config consumers prod/plain --json',
  'secrets status --json',
  'auth status --json',
  'user list --json',
  'role show writers --json',
  'who-can write prod/plain --json',
  'token revoke ci --for bob --json',
  'cluster upgrade --json',
];

export async function rest020(session: Session): Promise<void> {
  for (const line of commandLines) await session.cli(line);
  await session.cli('config put prod/web/bad.json {} --content-type application/json', { code: 4 });
  await session.cli('user delete nobody', { code: 3 });

  for (const path of ['cluster', 'session', 'audit?who=nobody', 'consumers/prod/plain', 'subscribers/services'])
    await session.http(`GET /api/v1/${path}`);
  await session.http('GET /api/v1/subscribers/services/prod/web');
  await session.http('GET /api/v1/subscribers/documents/prod/plain');
  await session.http('GET /api/v1/events', undefined, { lines: 1 });
  await session.http('POST /api/v1/cluster/leader', { to: 'nobody' }, { status: 404 });
  await session.http('POST /api/v1/check/prod/web/new.json', json({ limit: 3 }));
  await session.http('DELETE /api/v1/schemas/prod/web/*', {});
  await session.http(`POST ${instance}/drain`, { waitMs: 1_000 });
  await session.http(`GET ${instance}/drain`);
  await session.http(`DELETE ${instance}`, {});
  await session.http('PUT /api/v1/users/bob/password', { password: `new ${password}` });
  for (const method of ['DELETE', 'PUT']) await session.http(`${method} /api/v1/users/bob/roles/writers`, {});
  await session.http('DELETE /api/v1/users/bob', {});
  await session.http('DELETE /api/v1/session', {});

  for (const path of ['status/leader', 'status/peers', 'agent/self', 'agent/members', 'catalog/datacenters'])
    await session.http(`GET /v1/${path}`);
  await session.http('PUT /v1/txn', [{ KV: { Verb: 'set', Key: 'txn', Value: btoa('x') } }]);
  await session.http('DELETE /v1/kv/txn');
  await session.http('PUT /v1/agent/check/deregister/disk');
  await session.http('DELETE /eureka/apps/BILLING/b1');
}

export async function rest030(session: Session): Promise<void> {
  await session.http('PUT /api/v1/key', { key: 'raw/a', value: { text: 'x' } });
  for (const line of [
    'kv put raw/b x',
    'kv get raw/a',
    'kv ls raw/',
    'quota list',
    'webhook list',
    'config search blue',
  ])
    await session.cli(`${line} --json`);
  await session.http('DELETE /api/v1/key', { key: 'raw/a' });
  await session.http('DELETE /api/v1/keys', { prefix: 'raw/' });

  await session.http('POST /api/v1/purge/prod', { key: 'deleted' });
  await session.http('POST /api/v1/releases/prod/preview', { changes: [{ key: 'plain', value: { text: 'x' } }] });
  await session.http('POST /api/v1/releases/prod/candidates', { keys: ['plain'] });

  await session.http('POST /api/v1/roles', { role: 'hosts' });
  for (const method of ['POST', 'DELETE'])
    await session.http(`${method} /api/v1/roles/hosts/grants`, { grants: ['node write *'] });
  await session.http('DELETE /api/v1/roles/hosts', {});
  await session.http('POST /api/v1/tokens', { user: 'ann', name: 'laptop' });
  await session.http('DELETE /api/v1/tokens/ann/laptop', {});

  await session.http('GET /api/v1/usage?by=namespace&limit=1');
  await session.http('DELETE /api/v1/quotas/namespace', { name: 'small' });
  for (const action of ['test', 'skip']) await session.http(`POST /api/v1/webhooks/chat/${action}`, {});
  await session.http('DELETE /api/v1/webhooks/chat', {});
}
