import { tokenHash } from '../../../../src/base/auth/token-secret.js';
import { consolePaths } from '../../../../src/protocols/console/console.js';
import {
  auditService,
  authService,
  bulkService,
  changeService,
  clusterService,
  compareService,
  configService,
  directoryService,
  issuerService,
  keyService,
  lockService,
  proposalService,
  protectionService,
  quotaService,
  regionService,
  registryService,
  releaseService,
  schemaService,
  secretService,
  undoService,
  webhookService,
} from '../../../../src/wire/proto/gen/quorate.js';
import { SigningKey } from '../../../support/issuer.js';
import { grpc, http, type Row } from './row.js';

const value = Buffer.from('1');
const jwks = JSON.stringify({ keys: [new SigningKey().jwk] });
/** Permissions on an existing release are tested in test/server/config/releases.long.test.ts. */
export const noRelease = { fails: /has no release/, lists: true } as const;
/** Permissions on an existing proposal are tested in test/server/config/review.long.test.ts. */
export const noProposal = { fails: /proposal \d+ does not exist/, lists: true } as const;
export const approves = ['config approve prod'];
export const document = { namespace: 'prod', key: 'web/a' };
export const schema = { namespace: 'prod', pattern: 'web/*' };
export const copy = { source: 'prod', target: 'test', documents: [{ key: document.key }] };
export const compares = ['config read prod/web/a', 'config read test/web/a'];
export const copies = ['config read prod/web/a', 'config write test/web/a'];
const instance = { namespace: 'prod', service: 'web', id: 'w1' };
export const registration = { instance: { ...instance, address: '127.0.0.1', port: 80 }, ttlMs: 60_000 };
const member = { name: 'n4', clientAddress: '127.0.0.1:1', peerAddress: '127.0.0.1:2' };
const reads = ['config read prod/web/a'];
const writes = ['config write prod/web/a'];
const finds = ['service read prod/web'];
const registers = ['service register prod/web'];
const manages = ['service manage prod/web'];
const packet = { stream: 's', first: 1 };

const changes = [
  { enable: { user: 'eve', password: 'x' } },
  { disable: true },
  { addUser: { user: 'eve' } },
  { setPassword: { user: 'user1', password: 'x' } },
  { deleteUser: 'user1' },
  { grantRole: { user: 'user1', role: 'root' } },
  { revokeRole: { user: 'user1', role: 'user1' } },
  { addRole: { name: 'new' } },
  { deleteRole: 'user1' },
  { addGrants: { name: 'user1', grants: ['admin'] } },
  { revokeGrants: { name: 'user1', grants: ['key read k'] } },
  { addToken: { user: 'user1', name: 'new', sha256: tokenHash('x') } },
  { revokeToken: { user: 'user1', name: 'ci' } },
];

export const nativeRows: readonly Row[] = [
  grpc(configService.get, reads, document),
  grpc(configService.getSource, reads, document),
  grpc(configService.getSources, reads, { documents: [document] }),
  grpc(configService.getNamespace, reads, document, { lists: true }),
  grpc(configService.putNamespace, ['admin'], { namespace: 'prod', settings: { checkForm: true } }),
  grpc(schemaService.put, ['config write prod/web/*'], { ...schema, text: '{}' }),
  grpc(schemaService.delete, ['config write prod/web/*'], schema, { fails: /no schema/ }),
  grpc(schemaService.get, reads, schema, { fails: /no schema/, lists: true }),
  grpc(schemaService.list, reads, schema, { lists: true }),
  grpc(schemaService.check, writes, { changes: [{ ...document, put: { value } }] }),
  grpc(configService.history, reads, document),
  grpc(configService.list, ['config read prod/web/*'], { namespace: 'prod', prefix: 'web/' }),
  grpc(configService.watch, reads, document, { streams: true }),
  grpc(configService.watch, ['config read prod/*'], { namespace: 'prod' }, { streams: true }),
  grpc(configService.listNamespaces, 'a name', {}),
  grpc(configService.report, reads, { subscriber: 'web-1' }, { lists: true }),
  grpc(configService.consumers, reads, document),
  grpc(
    configService.watch,
    [...reads, 'config read prod/b'],
    { namespace: 'prod', keys: [document.key, 'b'] },
    { streams: true },
  ),
  grpc(configService.search, reads, { text: '1' }, { lists: true }),
  grpc(configService.list, reads, { namespace: 'prod', readableOnly: true }, { lists: true, variant: 'readable only' }),
  grpc(compareService.compare, compares, copy, { lists: true }),
  grpc(compareService.copy, copies, copy),
  grpc(configService.put, writes, { ...document, value }),
  grpc(configService.delete, writes, document),
  grpc(configService.rollback, writes, { ...document, toVersion: 1 }),
  grpc(releaseService.begin, writes, { changes: [{ ...document, delete: true }] }),
  grpc(releaseService.preview, writes, { release: { changes: [{ ...document, delete: true }] } }),
  grpc(protectionService.list, reads, { namespace: 'prod' }, { lists: true }),
  grpc(changeService.list, 'a name', {}, { lists: true }),
  grpc(changeService.get, 'a name', { id: 0 }, { fails: /no entry 0/ }),
  grpc(undoService.change, 'a name', { id: 0 }, { fails: /no entry 0/ }),
  grpc(changeService.listDegradations, 'a name', {}, { lists: true }),
  grpc(releaseService.listPolicies, reads, { namespace: 'prod' }, { lists: true }),
  grpc(releaseService.putPolicy, ['admin'], { namespace: 'prod', policy: { pattern: 'other/*' } }),
  grpc(releaseService.deletePolicy, ['admin'], schema, { fails: /no release policy/ }),
  grpc(releaseService.listFreezes, 'a name', {}),
  grpc(releaseService.freeze, ['admin'], { namespace: 'other', reason: 'incident', until: '+1h' }),
  grpc(releaseService.unfreeze, ['admin'], { namespace: 'prod' }, { fails: /not frozen/ }),
  grpc(undoService.documents, writes, { ...document, to: '0s' }),
  grpc(undoService.documents, reads, { ...document, to: '0s', options: { dryRun: true } }, { variant: 'dry run' }),
  grpc(releaseService.list, reads, document),
  grpc(releaseService.get, reads, { namespace: 'prod', id: 1 }, noRelease),
  grpc(releaseService.move, writes, { namespace: 'prod', id: 1, move: 3 }, noRelease),
  grpc(proposalService.propose, writes, { changes: [{ ...document, delete: true }], at: '+1h' }),
  grpc(
    proposalService.propose,
    [`config override prod/${document.key}`],
    { changes: [{ ...document, delete: true }], override: 'fire' },
    { variant: 'override' },
  ),
  grpc(proposalService.list, reads, { namespace: 'prod' }, { lists: true }),
  grpc(proposalService.get, reads, { id: 1 }, noProposal),
  grpc(proposalService.approve, approves, { id: 1 }, noProposal),
  grpc(proposalService.reject, approves, { id: 1 }, noProposal),
  grpc(proposalService.withdraw, writes, { id: 1 }, noProposal),
  grpc(proposalService.resume, writes, { id: 1 }, noProposal),
  grpc(configService.publish, [...reads, 'config write test/b'], {
    changes: [{ namespace: 'test', key: 'b', put: { value } }],
    preconditions: [{ ...document, version: 1 }],
  }),
  grpc(bulkService.write, ['key write k'], { ...packet, operations: [{ key: Buffer.from('k'), value }] }),
  grpc(bulkService.write, writes, {
    ...packet,
    operations: [{ action: 2, namespace: 'prod', key: Buffer.from(document.key), value }],
  }),

  grpc(registryService.register, registers, registration),
  grpc(registryService.deregister, registers, instance),
  grpc(registryService.keepAlive, 'a name', { lease: '9' }, { streams: true }),
  grpc(registryService.setStatus, registers, { ...instance, status: 2 }),
  grpc(registryService.setStatus, manages, { ...instance, status: 2, operatorName: 'ann' }),
  grpc(registryService.setWeight, manages, { ...instance, weight: 5 }),
  grpc(regionService.getRegion, finds, { withServices: true }, { lists: true }),
  grpc(regionService.setEvacuation, manages, { step: 'request', patterns: ['prod/web'], region: 'eu' }),
  grpc(regionService.awaitDrain, manages, { namespace: 'prod', service: 'web', waitMs: 1 }),
  grpc(registryService.drain, registers, instance),
  grpc(registryService.drain, manages, { ...instance, operatorName: 'ann' }),
  grpc(registryService.acknowledge, finds, { subscriber: 's', revision: 1 }, { lists: true }),
  grpc(registryService.putService, manages, { settings: { namespace: 'prod', name: 'web' } }),
  grpc(registryService.tryChecks, manages, { settings: { namespace: 'prod', name: 'web' } }),
  grpc(registryService.getService, finds, { namespace: 'prod', name: 'web' }),
  grpc(registryService.listServices, finds, { namespace: 'prod' }, { lists: true }),
  grpc(registryService.listSubscribers, finds, { namespace: 'prod', service: 'web' }),
  grpc(registryService.listInstances, finds, instance),
  grpc(registryService.watch, finds, { namespace: 'prod', services: ['web'] }, { streams: true }),
  grpc(registryService.watch, ['service read prod/*'], { namespace: 'prod' }, { streams: true }),

  grpc(clusterService.status, 'a name', {}),
  grpc(clusterService.status, ['members'], { withStateHash: true }),
  grpc(clusterService.listConditions, 'a name', {}),
  grpc(clusterService.listMembers, 'a name', {}),
  grpc(clusterService.rebalance, 'a name', {}),
  grpc(clusterService.transferLeadership, ['members'], {}),
  grpc(clusterService.addMember, ['members'], member),
  grpc(clusterService.setReadReplica, ['members'], { name: 'n2' }),
  grpc(clusterService.promoteMember, ['members'], { name: 'n2' }),
  grpc(clusterService.removeMember, ['members'], { name: 'n2' }),
  grpc(clusterService.replaceMember, ['members'], { name: 'n2', successor: member }),
  grpc(clusterService.upgrade, ['members'], {}),
  grpc(clusterService.compact, ['admin'], {}),
  grpc(clusterService.listInvalidRecords, ['admin'], {}),
  grpc(clusterService.deleteInvalidRecord, ['admin'], { key: '/quorate/consul/node/a' }),
  grpc(clusterService.snapshot, ['snapshot'], {}),

  grpc(authService.login, 'nothing', { user: 'ann', password: 'right' }),
  grpc(authService.startSso, 'nothing', {}, { fails: /not set up/ }),
  // A rejected login would look like a missing permission.
  grpc(authService.finishSso, 'nothing', { flow: 'x'.repeat(20_000) }, { fails: /the limit is/ }),
  grpc(authService.logout, 'nothing', {}),
  grpc(authService.whoAmI, 'nothing', {}),
  ...changes.map((change) => grpc(authService.change, ['admin'], change, { variant: Object.keys(change)[0] })),
  ...['users', 'roles', 'tokens'].map((kind) =>
    grpc(authService.list, ['admin'], { kind, name: 'user1' }, { variant: kind }),
  ),
  grpc(configService.forget, ['admin'], { ...document, version: 1 }, { fails: /is in use/ }),
  grpc(configService.removeNamespace, ['admin'], { namespace: 'unused' }),
  grpc(configService.purge, ['admin'], { namespace: 'prod' }),
  grpc(secretService.status, ['admin'], {}),
  grpc(secretService.useMasterKey, ['admin'], { name: 'k1' }, { fails: /no key file/ }),
  grpc(secretService.rotateDataKey, ['admin'], { namespace: 'prod' }, { fails: /never contained a secret/ }),
  grpc(quotaService.set, ['admin'], { scope: 'prefix', name: 'unused/', limits: { bytes: 1 } }),
  grpc(quotaService.remove, ['admin'], { scope: 'anonymous' }, { fails: /no quota is set/ }),
  grpc(quotaService.list, ['admin'], {}),
  grpc(quotaService.usage, 'a name', {}),
  grpc(authService.exchangeJwt, 'a name', { sha256: tokenHash('x') }, { fails: /^ok$|authenticated with a JWT/ }),
  grpc(issuerService.create, ['admin'], { name: 'new', settings: { url: 'https://ci.test', audience: 'q', jwks } }),
  grpc(issuerService.list, ['admin'], {}),
  ...(['delete', 'get', 'test'] as const).map((method) =>
    grpc(issuerService[method], ['admin'], { name: 'missing' }, { fails: /no issuer/ }),
  ),
  grpc(issuerService.update, ['admin'], { name: 'missing', settings: {}, fields: ['ca'] }, { fails: /no issuer/ }),
  grpc(webhookService.create, ['admin'], { name: 'hook', url: 'http://127.0.0.1:1/' }),
  grpc(webhookService.list, ['admin'], {}),
  ...(['update', 'skip', 'delete', 'get', 'test'] as const).map((method) =>
    grpc(webhookService[method], ['admin'], { name: 'missing' }, { fails: /no webhook/ }),
  ),
  grpc(directoryService.get, 'a name', { name: 'shop' }),
  grpc(directoryService.listConfigured, 'a name', {}),
  grpc(directoryService.lock, 'a name', { name: 'shop', token: 't' }),
  grpc(directoryService.unlock, 'a name', { name: 'shop', token: 't' }),
  grpc(
    directoryService.update,
    ['config write prod/a'],
    { name: 'unlocked', token: 't', claim: [{ kind: 'document', name: 'prod/a' }] },
    { fails: /has expired/ },
  ),
  grpc(directoryService.dryRun, ['config write prod/new'], { changes: [{ namespace: 'prod', key: 'new', put: {} }] }),
  grpc(keyService.get, ['key read none'], { key: Buffer.from('none') }, { fails: /not found/ }),
  grpc(keyService.list, ['key read app/*'], { prefix: Buffer.from('app/') }, { lists: true }),
  grpc(keyService.put, ['key write a'], { key: Buffer.from('a') }),
  grpc(keyService.put, ['key readwrite a'], { key: Buffer.from('a'), ifRevision: 0 }, { variant: 'conditional' }),
  grpc(keyService.delete, ['key write none'], { key: Buffer.from('none') }, { fails: /not found/ }),
  grpc(keyService.delete, ['key write app/*'], { prefix: Buffer.from('app/') }, { variant: 'prefix' }),
  grpc(keyService.watch, ['key read app/*'], { prefix: Buffer.from('app/') }, { streams: true }),
  grpc(lockService.acquire, ['key readwrite cron/*'], { name: 'cron' }),
  // The key of the election's leader.
  grpc(lockService.watch, ['key readwrite e/*'], { name: 'e', lease: '8' }, { streams: true }),
  grpc(lockService.release, ['key readwrite cron/*'], { name: 'cron', lease: '9' }),
  grpc(auditService.list, ['audit'], {}),
  grpc(auditService.verify, ['audit'], {}),
  grpc(authService.whoCan, ['audit'], { grant: 'admin' }),
  grpc(authService.listRemains, ['admin'], { subjects: [{ namespace: 'prod' }] }),
  grpc(authService.listAnonymousCallers, ['audit'], {}),

  ...['GET', 'HEAD'].flatMap((method) => [
    http(`${method} /api/v1/config/{namespace}/{key...}`, reads, { url: '/api/v1/config/prod/web/a' }),
    http(`${method} /api/v1/services/{namespace}/{service}`, finds, { url: '/api/v1/services/prod/web' }),
    http(`${method} /sd/prometheus`, finds, { lists: true }),
  ]),
  http('GET /metrics', ['metrics']),
  ...consolePaths.flatMap((path) =>
    ['GET', 'HEAD'].map((method) => http(`${method} ${path}`, 'nothing', { url: path.replace(/\{.*/, 'index.html') })),
  ),
  ...['/version', '/health', '/livez', '/livez/serializable_read', '/readyz'].map((path) =>
    http(`GET ${path}`, 'nothing'),
  ),
  ...['data_corruption', 'serializable_read', 'linearizable_read', 'non_learner'].map((check) =>
    http(`GET /readyz/${check}`, 'nothing'),
  ),
  ...[
    '/grpc.health.v1.Health/Check',
    '/grpc.health.v1.Health/List',
    '/grpc.health.v1.Health/Watch',
    '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo',
    '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo',
  ].map((path) => {
    const empty = { name: '', encode: () => Buffer.alloc(0), decode: () => ({}) };
    return grpc({ ...authService.whoAmI, path, request: empty, response: empty }, 'nothing', {});
  }),
];
