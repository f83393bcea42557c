/** Operations of `/api/v1` and Quorate's other native HTTP endpoints. */
import { probedNamespace } from '../targets.js';
import type { Fields } from '../value.js';
import * as native from './native.js';
import { httpOperation, type Operation, type Traits } from './operation.js';

function call(route: string, sample: Fields = {}, traits: Traits = {}): Operation {
  return httpOperation('api', route.replace(' ', ' /api/v1'), sample, traits);
}

const { namespace } = native;
const service = { namespace: 'default', service: 'native-$n' };
const instance = { ...service, id: 'one' };
const ofInstance = { needs: [native.register] };
const endpoint = { address: '127.0.0.1', port: '$mockPort' };
const owned = { lease: '$ownLease' };
const name = { namespace, key: 'app.json' };
const content = { value: { text: '{"pool":{"size":7}}' }, contentType: 'application/json' };
const signed = { comment: 'why', author: 'ann', requestId: 'request-$n' };
const ofDocument = { needs: [native.put] };
const changes = [{ key: 'app.json', ...content, ifVersion: 1 }];
const step = { count: 1, services: ['default/web'], zones: ['a'], expressions: ['tier=beta'], forMs: 60_000 };
const check = { kind: 'http', path: '/health', tls: false, port: '$mockPort', intervalMs: 5_000, timeoutMs: 500 };
const ofUser = { needs: [native.addUser] };

export const httpApiOperations: readonly Operation[] = [
  call('PUT /services/{namespace}/{service}/settings', {
    ...service,
    body: {
      routing: {
        hashHeader: 'x-user',
        retry: { maxAttempts: 2, codes: ['INTERNAL'] },
        split: [{ version: 'v2', percent: 5 }],
      },
    },
  }),
  call('PUT /services/{namespace}/{service}/settings', {
    ...service,
    body: { policy: 'round_robin', guard: { off: false, percent: 30, atLeast: 2, windowMs: 60_000, holdMs: 60_000 } },
  }),
  call('PUT /services/{namespace}/{service}/settings', {
    ...service,
    namespace: probedNamespace,
    body: { checks: [check], ifVersion: 0 },
  }),
  call(
    'PUT /services/{namespace}/{service}/instances/{id}/status',
    { ...instance, body: { status: 'DOWN', reason: 'r', author: 'ann' } },
    ofInstance,
  ),
  call(
    'POST /services/{namespace}/{service}/instances/{id}/drain',
    { ...instance, body: { waitMs: 10, reason: 'r' } },
    { ...ofInstance, blocks: true },
  ),
  call('PUT /services/{namespace}/{service}/instances/{id}', {
    ...instance,
    body: { ...endpoint, ports: { admin: '$mockPort' }, weight: 5, zone: 'a', version: '1', metadata: { a: 'b' } },
  }),
  call('PUT /services/{namespace}/{service}/instances/{id}', {
    ...instance,
    namespace: probedNamespace,
    body: { ...endpoint, status: 'UP', checks: [check], ttlMs: 60_000 },
  }),
  call('PUT /services/{namespace}/{service}/instances/{id}/weight', { ...instance, body: { weight: 5 } }, ofInstance),
  call('DELETE /services/{namespace}/{service}/instances/{id}/weight', { ...instance, body: {} }, ofInstance),
  call(
    'POST /processes/{id}/poll',
    {
      id: 'process-$n',
      body: {
        consumer: 'worker',
        zone: 'a',
        documents: [{ name: 'ns-$n/app.json', tag: '1-1', pending: false, rejected: 'why', using: 1 }],
        services: [{ name: 'default/native-$n', tag: 'a' }],
        ...{ calls: 2, errors: 1, exit: { cause: 'crash', reason: 'why' }, leaving: false, waitMs: 10 },
      },
    },
    { needs: [native.put, native.register], blocks: true },
  ),
  call('POST /processes/{id}/wake', { id: 'process-$n', body: {} }),
  call('GET /hosts', { query: { q: '127' } }),
  call('GET /host', { query: { address: '127.0.0.1' } }),
  call('POST /services/{namespace}/{service}/instances/{id}/renew', { ...instance, body: owned }, ofInstance),
  call(
    'PUT /services/{namespace}/{service}/instances/{id}/status',
    { ...instance, body: { ...owned, status: 'DOWN' } },
    ofInstance,
  ),
  call(
    'POST /services/{namespace}/{service}/instances/{id}/drain',
    { ...instance, body: { ...owned, waitMs: 10 } },
    { ...ofInstance, blocks: true },
  ),
  call('DELETE /services/{namespace}/{service}/instances/{id}', { ...instance, body: owned }, ofInstance),
  call('DELETE /services/{namespace}/{service}/instances/{id}', { ...instance, body: {} }, ofInstance),
  call('GET /services/{namespace}/{service}/instances/{id}', { ...instance, query: { stale: false } }, ofInstance),
  call(
    'GET /services/{namespace}/{service}',
    { ...service, query: { usable: true, wait: '1s' }, headers: { 'if-none-match': '"1"' } },
    { ...ofInstance, blocks: true },
  ),

  call('PUT /documents/{namespace}/{key}', { ...name, body: { ...content, secret: false, ifVersion: 0, ...signed } }),
  call('PUT /documents/{namespace}/{key}', { ...name, body: { value: { hex: '00ff' } } }),
  call(
    'POST /check/{namespace}/{key}',
    { namespace, key: 'top.json', body: { ...content, part: 'own', layers: ['ns-$n/app.json'] } },
    ofDocument,
  ),
  call('DELETE /documents/{namespace}/{key}', { ...name, body: { ifVersion: 1, replace: false } }, ofDocument),
  call('POST /rollback/{namespace}/{key}', { ...name, body: { toVersion: 1 } }, { needs: [native.putAgain] }),
  call('POST /undo/{namespace}', { namespace, body: { key: name.key, ...signed } }, { needs: [native.putAgain] }),
  call('PUT /freezes/{namespace}', { namespace, body: { reason: 'incident', until: '+1h' } }),
  call('DELETE /freezes/{namespace}', { namespace, body: {} }, { needs: [native.freeze] }),
  call('DELETE /evacuations/{namespace}/{pattern}', { namespace: 'moved', pattern: 'a', body: {} }),
  call('POST /forget/{namespace}/{key}', { ...name, body: { version: 1 } }, { needs: [native.putAgain] }),
  call('GET /usage', { query: { by: 'user', sort: 'leases', limit: 5 } }),
  call('GET /quotas', { query: { stale: true } }),
  call('PUT /quotas/{scope}', {
    scope: 'namespace',
    body: { name: namespace, limits: { documents: 5 }, unset: ['bytes'] },
  }),
  call('DELETE /quotas/{scope}', { scope: 'namespace', body: { name: namespace } }, { needs: [native.setQuota] }),
  call('GET /issuers'),
  call('POST /issuers', { body: { ...native.issuer, ...native.issuerSettings } }),
  call('GET /issuers/{name}', native.issuer, native.ofIssuer),
  call('PUT /issuers/{name}', { ...native.issuer, body: { audience: 'other', scopes: ['a'] } }, native.ofIssuer),
  call('DELETE /issuers/{name}', native.issuer, native.ofIssuer),
  call('POST /issuers/{name}/test', { ...native.issuer, body: { jwt: '$jwt' } }, native.ofIssuer),
  call(
    'POST /rules',
    { body: { user: 'user-$n', name: 'pods', issuer: native.issuer.name, claims: { sub: 'a*' } } },
    { needs: [native.addUser, ...native.ofIssuer.needs] },
  ),
  call('GET /webhooks'),
  call('POST /webhooks', { body: { ...native.webhook, ...native.webhookSettings } }),
  call('GET /webhooks/{name}', { ...native.webhook, query: { reveal: true } }, native.ofWebhook),
  call('PUT /webhooks/{name}', { ...native.webhook, body: { rotateSecret: true, paused: true } }, native.ofWebhook),
  call('DELETE /webhooks/{name}', native.webhook, native.ofWebhook),
  call('POST /webhooks/{name}/skip', { ...native.webhook, body: { all: false } }, native.ofWebhook),
  call('POST /webhooks/{name}/test', native.webhook, native.ofWebhook),
  call('DELETE /namespaces/{namespace}', { namespace: 'unused', body: { dryRun: true } }),
  call('POST /purge/{namespace}', { namespace, body: { prefix: 'a', olderThanMs: 1, dryRun: false } }, ofDocument),
  call('GET /documents/{namespace}/{key}', { ...name, query: { version: 1, reveal: true } }, ofDocument),
  call('GET /config/{namespace}/{key}', name, ofDocument),
  call('GET /documents', { query: { namespace, limit: 1, pageToken: '' } }),
  call(
    'GET /search/contents',
    { query: { q: 'a', caseSensitive: true, namespace, prefix: 'a', limit: 1 } },
    ofDocument,
  ),
  call(
    'GET /compare/{source}/{target}',
    { source: namespace, target: 'copy-$n', query: { prefix: 'a', layers: 'flatten', limit: 1 } },
    ofDocument,
  ),
  call(
    'POST /copy/{source}/{target}',
    {
      source: namespace,
      target: 'copy-$n',
      body: {
        documents: [{ key: 'app.json', sourceVersion: 1, targetVersion: 0, delete: false }],
        rollout: { steps: [step] },
        proposal: { at: '+90m' },
        dryRun: false,
      },
    },
    ofDocument,
  ),
  call('PUT /namespaces/{namespace}/settings', { namespace, body: { checkForm: true, approvals: 0 } }),
  call('PUT /policies/{namespace}/{key}', { namespace, key: 'ruled*', body: { bakeMs: 60_000, requireRelease: true } }),
  call('DELETE /policies/{namespace}/{key}', { namespace, key: 'ruled*', body: {} }, { needs: [native.putPolicy] }),
  call('PUT /schemas/{namespace}/{key}', { ...name, body: { text: native.schemaText, fromNowOn: false } }, ofDocument),
  call('DELETE /schemas/{namespace}/{key}', { namespace, key: 'app*', body: {} }, { needs: [native.putSchema] }),
  call(
    'POST /releases/{namespace}',
    { namespace, body: { changes, steps: [step], byHand: false, acceptRefusals: 1 } },
    ofDocument,
  ),
  call('POST /documents/{namespace}', { namespace, body: { changes, ...signed } }, ofDocument),
  call('POST /releases/{namespace}/candidates', { namespace, body: { keys: [name.key], q: 'zone=' } }),
  call('POST /releases/{namespace}/preview', { namespace, body: { changes, steps: [step] } }, ofDocument),
  call(
    'POST /releases/{namespace}/{id}/move',
    { namespace, id: '$release', body: { move: 'HOLD', ifStep: 1 } },
    { needs: [native.begin] },
  ),
  call('POST /proposals', { body: { namespace, changes, at: '+90m', ...signed } }, ofDocument),
  call('POST /proposals/{id}/reject', { id: '$proposal', body: { reason: 'r' } }, { needs: [native.propose] }),
  call('POST /proposals/{id}/resume', { id: '$proposal' }, { needs: [native.propose] }),
  call('POST /proposals/{id}/withdraw', { id: '$proposal', body: { reason: 'r' } }, { needs: [native.propose] }),

  call('POST /users', { body: { user: 'user-$n', roles: ['role-$n'] } }, { needs: [native.addRole] }),
  call('PUT /users/{user}/password', { user: 'user-$n', body: { password: 'a password' } }, ofUser),
  call('DELETE /users/{user}/roles/{role}', { user: 'user-$n', role: 'role-$n', body: {} }, ofUser),
  call('GET /session', { headers: { cookie: 'a=b', origin: 'http://$member', host: '$member' } }),
  call('POST /session/sso', { body: native.sso }),
  call('POST /session/sso/finish', { body: native.ssoCallback }, native.ofSso),
  call('POST /roles', { body: { role: 'new-$n', grants: ['key read raw/*'] } }),
  call('POST /roles/{role}/grants', { role: 'role-$n', body: { grants: ['audit'] } }, ofUser),
  call('DELETE /roles/{role}/grants', { role: 'role-$n', body: { grants: ['config read ns'] } }, ofUser),
  call('DELETE /roles/{role}', { role: 'role-$n', body: {} }, ofUser),
  call('GET /tokens', { query: { user: 'user-$n', pageToken: '' } }),
  call('POST /tokens', { body: { user: 'user-$n', name: 'new', grants: ['key read app/a'], ttlMs: 60_000 } }, ofUser),
  call('DELETE /tokens/{user}/{name}', { user: 'user-$n', name: 'ci', body: {} }, { needs: [native.addToken] }),
  call('PUT /key', { body: { key: 'raw/http-$n', value: { hex: '00ff' }, ifRevision: 0, requestId: 'key-$n' } }),
  call('DELETE /key', { body: { key: 'raw/$n', hex: false } }, { needs: [native.putKey] }),
  call('DELETE /keys', { body: { prefix: 'raw/$n', dryRun: false } }, { needs: [native.putKey] }),
  call('GET /search', { query: { q: 'app' } }),
  call('GET /keys', { query: { folders: true, internal: false, limit: 2 } }),
  call('GET /keys', { query: { prefix: '2f', hex: true, leased: true, limit: 5, pageToken: '' } }),
  call('GET /audit', { query: { who: 'root', what: 'ns*', sinceMs: 1, limit: 5, pageToken: '' } }),
  call('GET /events', { query: { after: 1 }, headers: { 'last-event-id': '1' } }, { blocks: true }),

  httpOperation('prometheus', 'GET /sd/prometheus', { query: { ...service, port: 'metrics' } }, ofInstance),
  httpOperation('console', 'GET /{path}', { path: '', headers: { 'accept-encoding': 'br', 'if-none-match': '"a"' } }),
];
