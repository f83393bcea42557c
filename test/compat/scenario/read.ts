/** Reads the records of write.ts through every protocol, into the session's transcript. */
import { Client } from '../../protocols/zookeeper/client.js';
import type { Session } from './session.js';
import { zooKeeperTimeoutMs } from './write.js';

const nativePaths = [
  'namespaces',
  'namespaces/prod/settings',
  'changes',
  'search?q=web',
  'schemas/prod',
  'schemas/prod/web/*',
  'documents',
  'documents/prod/web/app.json',
  'documents/prod/db/password',
  'documents/prod/db/password?reveal=true',
  'config/prod/canary',
  'source/prod/web/app.json?origins=true',
  'history/prod/plain',
  'history/prod/deleted',
  'history/prod/canary',
  'releases',
  'releases/prod',
  'releases/prod/{release}',
  'proposals?all=true',
  'proposals/{scheduled}',
  'proposals/{temporary}',
  'secrets',
  'users',
  'roles',
  'services',
  'services/prod/web',
  'services/prod/web/settings',
  'services/prod/web/instances',
  'services/prod/web/instances/w2',
  'keys',
  'key?key=leased',
];

const nativePathsSince030 = [
  'webhooks',
  'webhooks/chat?reveal=true',
  'quotas',
  'tokens',
  'compare/hooked/prod',
  'search/contents?q=blue',
  'services/prod/routed/settings',
  'source/prod/spring.json',
];

const consulPaths = [
  'agent/services',
  'agent/checks',
  'catalog/nodes',
  'catalog/services',
  'catalog/service/db',
  'catalog/node/db-host',
  'health/service/api',
  'health/service/db',
  'health/state/any',
  'session/list',
  'session/info/{consulSession}',
  'kv/locks/leader',
  'kv/locks/?keys',
];

const eurekaPaths = ['apps/', 'apps/BILLING', 'apps/BILLING/b1', 'instances/b1', 'vips/billing'];
const znodes = ['/app', '/app/job-0000000000', '/app/owner', '/read-only', '/container', '/ttl'];

/** Lists that also contain the records of later stages. */
const lists = ['namespaces', 'changes', 'documents', 'releases', 'proposals?all=true', 'users', 'services', 'keys'];

export async function readLists(session: Session): Promise<void> {
  for (const path of lists) await session.http(`GET /api/v1/${path}`);
}

export async function read030(session: Session): Promise<void> {
  for (const path of nativePathsSince030) await session.http(`GET /api/v1/${path}`);
  await readLists(session);
}

export async function read020(session: Session): Promise<void> {
  for (const path of nativePaths) await session.http(`GET /api/v1/${path}`);
  for (const path of consulPaths) await session.http(`GET /v1/${path}`);
  for (const path of eurekaPaths) await session.http(`GET /eureka/${path}`);
  await session.cli('token list --for ann --json');

  const client = await Client.openWithRetry(session.address, { timeoutMs: zooKeeperTimeoutMs });
  try {
    for (const path of znodes)
      for (const op of ['getData', 'getAcl', 'getChildren'] as const)
        session.note(`ZooKeeper ${op} ${path}`, await client.must(op, path));
    await client.must('closeSession');
  } finally {
    client.wire.socket.destroy();
  }
}
