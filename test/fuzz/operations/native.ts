/** Operations of the native gRPC API. Excludes membership changes, leader transfers and toggling authentication. */
import { issuerSettings as fixedKeys } from '../jwts.js';
import { probedNamespace } from '../targets.js';
import { type Fields, toText } from '../value.js';
import { grpcOperation, lease, type Operation, type Traits } from './operation.js';

function rpc(method: string, sample: Fields = {}, traits: Traits = {}): Operation {
  return grpcOperation('native', `quorate.v1.${method}`, sample, traits);
}

const read = { consistency: 0 };
const named = { namespace: 'default', service: 'native-$n', id: 'one' };
const instance = { ...named, address: '127.0.0.1', port: '$mockPort' };
const timing = { intervalMs: 5_000, timeoutMs: 500, rise: 1, fall: 1 };
const checks: readonly Fields[] = [
  { http: { path: '/health' }, ...timing },
  { tcp: {}, ...timing },
  { grpc: { service: 'web' }, port: '$grpcMockPort', ...timing },
];
const selector = {
  statuses: [1],
  zones: ['a'],
  metadata: { tier: 'web' },
  versions: ['1'],
  healths: [1],
  expressions: ['tier=web'],
};
const details = { weight: 5, zone: 'a', version: '1', metadata: { tier: 'web' }, ports: { metrics: 9090 } };

export const register = rpc(
  'RegistryService/Register',
  { instance: { ...instance, ...details }, ttlMs: 60_000 },
  { yields: { ownLease: /"lease":"(\w+?)"/ } },
);
const ofInstance = { needs: [register] };
const registerProbed = rpc('RegistryService/Register', {
  instance: { ...instance, namespace: probedNamespace },
  ttlMs: 60_000,
});

/** A namespace for each case, so that its schemas, releases and approvals do not block the others. */
export const namespace = 'ns-$n';
const name = { namespace, key: 'app.json' };
const json = { value: '{"pool":{"size":5}}', contentType: 'application/json' };
const change = { ...name, put: { ...json, value: '{"pool":{"size":6}}' } };
const consumer = { name: 'c', service: 'default/web', zone: 'a', labels: { tier: 'beta' }, holds: [1] };
const audience = { services: ['default/web'], zones: ['a'], versions: ['1'], expressions: ['tier=beta'] };
export const schemaText = '{"type":"object","properties":{"pool":{"type":"object"},"name":{"pattern":"^a"}}}';

export const put = rpc('ConfigService/Put', { ...name, ...json, author: 'ann', comment: 'first' });
export const putAgain = rpc('ConfigService/Put', { ...name, ...json, value: '{}', ifVersion: 1 }, { needs: [put] });
const ofDocument = { needs: [put] };
export const putLayered = rpc(
  'ConfigService/Put',
  { namespace, key: 'top.yaml', value: 'a: [1]\n', contentType: 'application/yaml', layers: ['ns-$n/app.json'] },
  ofDocument,
);
export const useMasterKey = rpc('SecretService/UseMasterKey', { name: 'fuzz' });
export const setQuota = rpc('QuotaService/Set', {
  scope: 'namespace',
  name: namespace,
  limits: { bytes: 1_000_000, documents: 5 },
  unset: ['instances'],
});
export const webhook = { name: 'hook-$n' };
export const webhookSettings = {
  url: 'http://$mock/hook',
  format: 'text',
  events: ['config', 'service.down'],
  namespaces: [namespace],
  secret: 'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw',
};
export const issuer = { name: 'issuer-$n' };
export const issuerSettings = {
  url: 'http://$mock/reply/$n',
  audience: 'quorate',
  maxLifetimeMs: 3_600_000,
  clientId: 'quorate',
  scopes: ['groups'],
  groupsClaim: '/realm/groups',
  groupMap: [{ group: '/ops', role: 'root' }],
};
const createIssuer = rpc('IssuerService/Create', { ...issuer, settings: issuerSettings });
export const ofIssuer = { needs: [createIssuer] };
const directory = { name: 'dir-$n', token: 't' };
const lockDirectory = rpc('DirectoryService/Lock', directory);
const createWebhook = rpc('WebhookService/Create', { ...webhook, ...webhookSettings });
export const ofWebhook = { needs: [createWebhook, put] };
const putSecret = rpc('ConfigService/Put', { namespace, key: 'db.toml', value: 'a = 1', secret: true });
export const putSchema = rpc('SchemaService/Put', { namespace, pattern: 'app*', text: schemaText }, ofDocument);
export const putPolicy = rpc('ReleaseService/PutPolicy', {
  namespace,
  policy: { pattern: 'ruled*', steps: [{ count: 1 }], bakeMs: 60_000, protectInUse: true },
});
export const freeze = rpc('ReleaseService/Freeze', { namespace, reason: 'incident', until: '+1h', author: 'ann' });
export const begin = rpc(
  'ReleaseService/Begin',
  {
    changes: [change],
    rollout: { steps: [{ who: audience, count: 1, by: 'tier', forMs: 60_000 }, { percent: 50 }] },
  },
  { ...ofDocument, yields: { release: /"id":"(\d+)"/ } },
);
export const propose = rpc(
  'ProposalService/Propose',
  { changes: [change], at: '+1h', until: '+2h' },
  { ...ofDocument, yields: { proposal: /"id":"(\d+)"/ } },
);

const changeAuth = (sample: Fields, ...needs: Operation[]) => rpc('AuthService/Change', sample, { needs });
const role = { name: 'role-$n', grants: ['key readwrite app/*', 'service register default/web', 'config read ns'] };
export const addRole = changeAuth({ addRole: role });
export const addUser = changeAuth({ addUser: { user: 'user-$n', roles: ['role-$n'] } }, addRole);
const token = { user: 'user-$n', name: 'ci' };
export const putKey = rpc('KeyService/Put', { key: 'raw/$n', value: 'v', requestId: 'put-$n' });
const lock = { name: 'locks/$n' };
const acquire = rpc(
  'LockService/Acquire',
  { ...lock, ttlMs: 60_000, requestId: 'lock-$n' },
  { yields: { lockLease: /"lease":"(\w+?)"/ } },
);
const ofLock = { needs: [acquire] };
export const addToken = changeAuth(
  { addToken: { ...token, sha256: '$hash', grants: ['key read app/*'], ttlMs: 3_600_000 } },
  addUser,
);

const trustKey = rpc('IssuerService/Create', { ...issuer, settings: { url: 'http://$mock/$n', ...fixedKeys } });
const rule = { issuer: issuer.name, claims: { '/sub': 'fuzzer-*' } };
const addRule = changeAuth({ addToken: { ...token, rule, replace: true } }, addUser, trustKey);

/** The issuer `people` is a real provider, which every round adds. */
export const sso = { issuer: 'people', redirectUri: 'http://127.0.0.1:1/login' };
const startSso = rpc('AuthService/StartSso', sso, {
  yields: { flow: /"flow":"([^"]+)"/, state: /[?&]state=([^&"]+)/ },
});
const startDevice = rpc('AuthService/StartSso', { issuer: sso.issuer }, { yields: { flow: /"flow":"([^"]+)"/ } });
export const ssoCallback = { flow: '$flow', callback: 'code=a&state=$state' };
export const ofSso = { needs: [startSso] };

/** Sends a mutated session instead of the caller's, which later cases need. */
function withSession(operation: Operation): Operation {
  return {
    ...operation,
    sample: { ...operation.sample, session: 'qs_sso_9.9999999999999.AAAAAAAA.A' },
    send: ({ session, ...input }, delivery) =>
      operation.send(input, { ...delivery, token: /^[!-~]{1,9000}$/.exec(toText(session))?.[0] }),
  };
}

/** Authenticates the request with the case's JWT, which is mutated like a field. */
function withJwt(operation: Operation): Operation {
  return {
    ...operation,
    sample: { ...operation.sample, jwt: '$jwt' },
    send: ({ jwt, ...input }, delivery) =>
      operation.send(
        input,
        typeof jwt === 'string' && /^[!-~]{1,9000}$/.test(jwt) ? { ...delivery, token: jwt } : delivery,
      ),
  };
}

export const nativeOperations: readonly Operation[] = [
  register,
  ...checks.map((check) =>
    rpc('RegistryService/Register', { instance: { ...instance, checks: [check] }, lease: lease.toString(16) }),
  ),
  rpc('RegistryService/ListSubscribers', { namespace: 'default', service: 'native-$n' }),
  rpc('RegistryService/KeepAlive', { lease: '$ownLease', instance: named }, ofInstance),
  rpc('RegistryService/SetStatus', { ...named, status: 3, reason: 'r', operatorName: 'ann' }, ofInstance),
  rpc('RegionService/GetRegion', { withServices: true }),
  rpc('RegionService/SetEvacuation', { step: 'request', patterns: ['moved/*'], excluded: ['moved/a'], region: 'eu' }),
  rpc(
    'RegionService/AwaitDrain',
    { namespace, service: named.service, sinceMs: 1, revision: 1, waitMs: 1 },
    ofInstance,
  ),
  rpc('RegistryService/SetWeight', { ...named, weight: 5, operatorName: 'ann' }, ofInstance),
  rpc('RegistryService/Drain', { ...named, waitMs: 10 }, { ...ofInstance, blocks: true }),
  rpc('RegistryService/Deregister', { ...named, lease: '$ownLease' }, ofInstance),
  rpc('RegistryService/Acknowledge', { subscriber: 'someone', revision: 1 }),
  rpc(
    'RegistryService/PutService',
    { settings: { namespace: 'default', name: 'native-$n', guard: { percent: 30 }, policy: 'round_robin' } },
    ofInstance,
  ),
  rpc(
    'RegistryService/PutService',
    { settings: { namespace: probedNamespace, name: 'native-$n', checks }, ifVersion: 0 },
    { needs: [registerProbed] },
  ),
  rpc('RegistryService/PutService', {
    settings: {
      namespace: 'default',
      name: 'native-$n',
      routing: {
        hashHeader: 'x-user',
        retry: { maxAttempts: 2, codes: ['INTERNAL'] },
        split: [{ version: 'v2', percent: 5 }],
      },
    },
  }),
  rpc('RegistryService/Watch', { namespace: 'default', services: ['native-$n'], withSettings: true }),
  rpc('RegistryService/GetService', { namespace: 'default', name: 'native-$n' }, ofInstance),
  rpc('RegistryService/ListInstances', { namespace: 'default', service: 'native-$n', selector, read }, ofInstance),
  rpc('RegistryService/Watch', { namespace: 'default', services: ['native-$n'], selector, afterRevision: 1 }),

  put,
  putAgain,
  putLayered,
  putSecret,
  rpc('ConfigService/Put', { ...name, ...json, value: '{"name":"a"}' }, { needs: [putSchema, putLayered] }),
  rpc('ConfigService/Publish', {
    changes: [change, { namespace, key: 'other', put: { value: 'x' }, ifVersion: 0 }],
    preconditions: [{ namespace, key: 'absent' }],
  }),
  rpc('ConfigService/Publish', { changes: [{ ...name, delete: true }] }, ofDocument),
  rpc('ConfigService/Delete', name, ofDocument),
  rpc('ConfigService/Rollback', { ...name, toVersion: 1 }, { needs: [putAgain] }),
  rpc('ConfigService/Forget', { ...name, version: 1 }, { needs: [putAgain] }),
  rpc('ConfigService/RemoveNamespace', { namespace: 'unused', dryRun: true }),
  rpc('ConfigService/Purge', { ...name, olderThanMs: 1 }, ofDocument),
  rpc('ConfigService/Get', { ...name, consumer }, { needs: [begin] }),
  rpc('ConfigService/GetSources', { documents: [{ namespace, key: 'top.yaml' }] }, { needs: [putLayered] }),
  rpc('ConfigService/GetSource', { namespace, key: 'top.yaml', origins: true }, { needs: [putLayered] }),
  rpc('ConfigService/List', { namespace, prefix: 'a', pageSize: 1 }, ofDocument),
  rpc('ConfigService/Search', { text: 'a', caseSensitive: false, namespace, prefix: 'a', pageSize: 1 }, ofDocument),
  rpc(
    'CompareService/Compare',
    { source: namespace, target: 'copy-$n', patterns: ['app.json', 't*'], layers: 'keep', pageSize: 1 },
    { needs: [putLayered] },
  ),
  rpc(
    'CompareService/Copy',
    {
      source: namespace,
      target: 'copy-$n',
      documents: [{ key: 'app.json', sourceVersion: 1, targetVersion: 0 }, { key: 'top.yaml' }],
      layers: 'copy',
    },
    { needs: [putLayered] },
  ),
  rpc('ConfigService/History', name, ofDocument),
  rpc('ConfigService/Watch', { ...name, afterRevision: 1, subscriber: 's-$n', consumer, reports: true }, ofDocument),
  rpc('ConfigService/Report', { subscriber: 's-$n', heldBack: [{ key: 'app.json', version: 1, reason: 'r' }] }),
  rpc('ConfigService/Consumers', name, { ...ofDocument, blocks: true }),
  rpc('ConfigService/PutNamespace', { namespace, settings: { checkForm: true, approvals: 0 } }),
  putSchema,
  rpc('SchemaService/Check', { changes: [change] }, { needs: [putSchema] }),
  rpc('SchemaService/Delete', { namespace, pattern: 'app*' }, { needs: [putSchema] }),
  begin,
  ...[1, 2, 3].map((move) =>
    rpc('ReleaseService/Move', { namespace, id: '$release', move, ifStep: 1 }, { needs: [begin] }),
  ),
  rpc('ReleaseService/Preview', {
    release: { changes: [change], rollout: { steps: [{ who: audience, count: 1, by: 'zone' }] } },
    skipChecks: false,
  }),
  rpc('ReleaseService/List', { namespace }),
  putPolicy,
  rpc('ProtectionService/List', { namespace }),
  rpc('ChangeService/List', { namespace, service: 'web', kinds: ['document'], sinceMs: 1, limit: 5 }),
  rpc('ChangeService/Get', { id: 1 }),
  rpc('ChangeService/ListDegradations', { namespace, service: 'web' }),
  freeze,
  rpc('ReleaseService/ListFreezes'),
  rpc('ReleaseService/Unfreeze', { namespace }, { needs: [freeze] }),
  rpc('UndoService/Documents', { ...name, ifVersion: 2, options: { author: 'ann' } }, { needs: [putAgain] }),
  rpc('UndoService/Documents', { namespace, prefix: 'app', to: '1h', options: { partial: true } }, ofDocument),
  rpc('ReleaseService/ListPolicies', { namespace }),
  rpc('ReleaseService/DeletePolicy', { namespace, pattern: 'ruled*' }, { needs: [putPolicy] }),
  propose,
  rpc(
    'ProposalService/Propose',
    { changes: [change], at: '+1s', until: '+2s', replaces: '$proposal' },
    { needs: [propose] },
  ),
  rpc('ProposalService/Propose', { changes: [change], at: '+1s', rollout: { steps: [{ count: 1 }] } }, ofDocument),
  rpc('ProposalService/Reject', { id: '$proposal', reason: 'r' }, { needs: [propose] }),
  rpc('ProposalService/Resume', { id: '$proposal' }, { needs: [propose] }),
  rpc('ProposalService/Withdraw', { id: '$proposal', reason: 'r' }, { needs: [propose] }),
  rpc('ProposalService/List', { namespace }),
  setQuota,
  rpc('QuotaService/Remove', { scope: 'namespace', name: namespace }, { needs: [setQuota] }),
  rpc('QuotaService/List', { read }),
  rpc('QuotaService/Usage', { read, by: 'user', sort: 'leases', limit: 5 }),
  createIssuer,
  rpc('IssuerService/Update', { ...issuer, settings: issuerSettings, fields: ['audience', 'group_map'] }, ofIssuer),
  rpc('IssuerService/Delete', issuer, ofIssuer),
  rpc('IssuerService/Get', { ...issuer, read }, ofIssuer),
  rpc('IssuerService/List', { read }),
  lockDirectory,
  rpc('DirectoryService/Get', { name: directory.name }),
  rpc('DirectoryService/Unlock', directory, { needs: [lockDirectory] }),
  rpc(
    'DirectoryService/Update',
    {
      ...directory,
      claim: [{ kind: 'document', name: `${namespace}/owned-$n` }],
      disown: [{ kind: 'role', name: 'readers' }],
      takeOver: true,
      commit: { hash: '0123abc', timeMs: 1 },
    },
    { needs: [lockDirectory] },
  ),
  rpc('DirectoryService/DryRun', { changes: [{ namespace, key: 'new-$n', put: { value: 'v' } }], release: true }),
  rpc('DirectoryService/ListConfigured', {}),
  rpc('IssuerService/Test', { ...issuer, jwt: '$jwt' }, ofIssuer),
  addRule,
  withJwt(rpc('AuthService/ExchangeJwt', { sha256: '$hash', ttlMs: 60_000 }, { needs: [addRule] })),
  rpc('AuthService/Login', { user: 'user-$n', password: '$jwt' }, { needs: [addRule] }),
  startSso,
  rpc('AuthService/StartSso', { issuer: issuer.name }, ofIssuer),
  rpc('AuthService/FinishSso', ssoCallback, ofSso),
  rpc('AuthService/FinishSso', { flow: '$flow' }, { needs: [startDevice] }),
  withSession(rpc('AuthService/Logout', {})),
  createWebhook,
  rpc('WebhookService/Update', { ...webhook, ...webhookSettings, namespaces: ['*'], paused: false }, ofWebhook),
  rpc('WebhookService/Skip', { ...webhook, all: true }, ofWebhook),
  rpc('WebhookService/Delete', webhook, ofWebhook),
  rpc('WebhookService/Get', { ...webhook, reveal: true, read }, ofWebhook),
  rpc('WebhookService/List', { read }),
  rpc('WebhookService/Test', webhook, ofWebhook),
  putKey,
  rpc('KeyService/Put', { key: 'raw/new-$n', value: 'v', ifRevision: 0 }),
  rpc('KeyService/Get', { key: 'raw/$n', read }, { needs: [putKey] }),
  rpc('KeyService/List', { prefix: 'raw/', startKey: 'raw/1', separator: '/', keysOnly: true, limit: 5, read }),
  rpc('KeyService/Watch', { prefix: 'raw/', afterRevision: 1, progressMs: 2_000 }),
  rpc('KeyService/Delete', { key: 'raw/$n' }, { needs: [putKey] }),
  rpc('KeyService/Delete', { prefix: 'raw/', dryRun: true }),
  acquire,
  rpc('LockService/Watch', { ...lock, lease: '$lockLease', progressMs: 2_000 }, ofLock),
  rpc('RegistryService/KeepAlive', { lease: '$lockLease', lock: lock.name }, ofLock),
  rpc('LockService/Release', { ...lock, lease: '$lockLease' }, ofLock),
  rpc('SecretService/RotateDataKey', { namespace }, { needs: [putSecret] }),
  useMasterKey,
  rpc('BulkService/Write', {
    stream: 'stream-$n',
    first: 1,
    operations: [
      { action: 0, key: 'bulk/$n', value: 'v', lease: lease.toString(16) },
      { action: 1, key: 'bulk/$n' },
      { action: 2, ...name, ...json, ifVersion: 0 },
      { action: 3, ...name },
    ],
  }),

  addRole,
  addUser,
  addToken,
  changeAuth({ revokeToken: token }, addToken),
  changeAuth({ addGrants: { name: 'role-$n', grants: ['session'] } }, addRole),
  changeAuth({ revokeGrants: role }, addRole),
  changeAuth({ setSaslPassword: { user: 'user-$n', password: '' } }, addUser),
  changeAuth({ setPerson: { user: 'user-$n', person: 'ann' } }, addUser),
  changeAuth({ deleteRole: 'role-$n' }, addUser),
  changeAuth({ deleteUser: 'user-$n' }, addToken),
  rpc('AuthService/List', { kind: 'users' }),
  rpc('AuthService/WhoCan', { grant: 'key read app/a' }),
  rpc('AuthService/ListRemains', {
    subjects: [
      { user: 'user-$n' },
      { token: { user: 'user-$n', token: 'token-$n' } },
      { access: { users: ['user-$n'], grants: ['config read ns'] } },
      { namespace: 'ns' },
    ],
  }),
  rpc('AuditService/List', { what: 'ns*', limit: 5 }),
  rpc('ClusterService/Status'),
  rpc('ClusterService/DeleteInvalidRecord', { key: '/quorate/registry/default/native-$n/one' }, ofInstance),
];
