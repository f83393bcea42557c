/** Every public method of the client, with a call of each one that waits. */
import { z } from 'zod';
import { type QuorateClient, ServicePicker } from '../../../src/client/index.js';

export interface Wait {
  start(client: QuorateClient, options: { readonly signal: AbortSignal }, endpoint: string): Promise<unknown>;
  /** What it does without a cluster. */
  readonly alone: 'fails' | 'warns' | 'resolves';
  /** True if an abort ends it without an error. */
  readonly endsQuietly?: boolean;
}

const fails = (start: Wait['start']): Wait => ({ start, alone: 'fails' });
const warns = (start: Wait['start']): Wait => ({ start, alone: 'warns' });
const closes = (start: Wait['start']): Wait => ({ start, alone: 'resolves', endsQuietly: true });

const instance = { namespace: 'p', service: 's', id: 'i', address: '127.0.0.1', port: 1 };
const member = { name: 'n', clientAddress: '127.0.0.1:1', peerAddress: '127.0.0.1:2' };
const changes = [{ name: 'p/k', put: 'v' }];
const release = { namespace: 'p', id: 1 };
const owner = { scope: 'namespace', name: 'p' } as const;
const url = 'http://127.0.0.1:1';

const view = (q: QuorateClient) => q.config.view({ namespace: 'p' });
const binding = (q: QuorateClient) => q.config.bind('p', '', z.unknown());
const picker = (q: QuorateClient) => new ServicePicker(q.registry, { namespace: 'p' });
const registration = (q: QuorateClient) => q.registry.register(instance, { retryInBackground: true, timeoutMs: 0 });
const service = (q: QuorateClient) => q.service('p/s', { address: '127.0.0.1', port: 1, graceMs: 5_000 });

function written(q: QuorateClient) {
  const bulk = q.bulk();
  void bulk.put('k', 'v');
  return bulk;
}

/** By `Class.method`. Further cases of a method follow a space. */
export const waits: Readonly<Record<string, Wait>> = {
  'AuditClient.list': fails((q, o, endpoint) => q.audit.list(endpoint, o)),
  'AuditClient.verify': fails((q, o, endpoint) => q.audit.verify(endpoint, o)),
  'AuthClient.whoAmI': fails((q, o) => q.auth.whoAmI(o)),
  'AuthClient.login': fails((q, o) => q.auth.login('u', 'pw', o)),
  'AuthClient.enable': fails((q, o) => q.auth.enable('u', 'pw', o)),
  'AuthClient.disable': fails((q, o) => q.auth.disable(o)),
  'AuthClient.rotateSessionKey': fails((q, o) => q.auth.rotateSessionKey(o)),
  'AuthClient.addUser': fails((q, o) => q.auth.addUser('u', o)),
  'AuthClient.setPassword': fails((q, o) => q.auth.setPassword('pw', o)),
  'AuthClient.setSaslPassword': fails((q, o) => q.auth.setSaslPassword('u', 'pw', o)),
  'AuthClient.deleteUser': fails((q, o) => q.auth.deleteUser('u', o)),
  'AuthClient.setPerson': fails((q, o) => q.auth.setPerson('u', 'p', o)),
  'AuthClient.grantRole': fails((q, o) => q.auth.grantRole('u', 'r', o)),
  'AuthClient.revokeRole': fails((q, o) => q.auth.revokeRole('u', 'r', o)),
  'AuthClient.addRole': fails((q, o) => q.auth.addRole('r', [], o)),
  'AuthClient.deleteRole': fails((q, o) => q.auth.deleteRole('r', o)),
  'AuthClient.grant': fails((q, o) => q.auth.grant('r', 'config read p', o)),
  'AuthClient.revoke': fails((q, o) => q.auth.revoke('r', 'config read p', o)),
  'AuthClient.createToken': fails((q, o) => q.auth.createToken('t', o)),
  'AuthClient.createRule': fails((q, o) => q.auth.createRule('t', { issuer: 'i', claims: { sub: 's' } }, o)),
  'AuthClient.exchangeJwt': fails((q, o) => q.auth.exchangeJwt(o)),
  'AuthClient.revokeToken': fails((q, o) => q.auth.revokeToken('t', o)),
  'AuthClient.users': fails((q, o) => q.auth.users(o)),
  'AuthClient.roles': fails((q, o) => q.auth.roles(o)),
  'AuthClient.tokens': fails((q, o) => q.auth.tokens(o)),
  'AuthClient.remains': fails((q, o) => q.auth.remains([], o)),
  'AuthClient.whoCan': fails((q, o) => q.auth.whoCan('config read p', o)),
  'AuthClient.anonymousCallers': fails((q, o, endpoint) => q.auth.anonymousCallers(endpoint, o)),
  'ChangesClient.list': fails((q, o) => q.changes.list(o)),
  'ChangesClient.get': fails((q, o) => q.changes.get(1, o)),
  'ChangesClient.undo': fails((q, o) => q.changes.undo(1, o)),
  'ChangesClient.degradations': fails((q, o) => q.changes.degradations(o)),
  'ClusterClient.status': fails((q, o) => q.cluster.status(o)),
  'ClusterClient.conditions': fails((q, o) => q.cluster.conditions(o)),
  'ClusterClient.members': fails((q, o) => q.cluster.members(o)),
  'ClusterClient.identity': fails((q, o) => q.cluster.identity(o)),
  'ClusterClient.transferLeadership': fails((q, o) => q.cluster.transferLeadership('n', o)),
  'ClusterClient.addMember': fails((q, o) => q.cluster.addMember(member, o)),
  'ClusterClient.promoteMember': fails((q, o) => q.cluster.promoteMember('n', o)),
  'ClusterClient.setReadReplica': fails((q, o) => q.cluster.setReadReplica('n', true, o)),
  'ClusterClient.removeMember': fails((q, o) => q.cluster.removeMember('n', o)),
  'ClusterClient.replaceMember': fails((q, o) => q.cluster.replaceMember('n', member, o)),
  'ClusterClient.upgrade': fails((q, o) => q.cluster.upgrade(o)),
  'ClusterClient.compact': fails((q, o) => q.cluster.compact(1, o)),
  'ClusterClient.invalidRecords': fails((q, o) => q.cluster.invalidRecords(o)),
  'ClusterClient.deleteInvalidRecord': fails((q, o) => q.cluster.deleteInvalidRecord('k', o)),
  'ConfigClient.get': fails((q, o) => q.config.get('p/k', o)),
  'ConfigClient.put': fails((q, o) => q.config.put('p/k', 'v', o)),
  'ConfigClient.putJson': fails((q, o) => q.config.putJson('p/k', 1, o)),
  'ConfigClient.delete': fails((q, o) => q.config.delete('p/k', o)),
  'ConfigClient.publish': fails((q, o) => q.config.publish(changes, o)),
  'ConfigClient.release': fails((q, o) => q.config.release('p/k', 'v', o)),
  'ConfigClient.check': fails((q, o) => q.config.check(changes, o)),
  'ConfigClient.source': fails((q, o) => q.config.source('p/k', o)),
  'ConfigClient.namespace': fails((q, o) => q.config.namespace('p', o)),
  'ConfigClient.putNamespace': fails((q, o) => q.config.putNamespace('p', {}, o)),
  'ConfigClient.removeNamespace': fails((q, o) => q.config.removeNamespace('p', o)),
  'ConfigClient.namespaces': fails((q, o) => q.config.namespaces(o)),
  'ConfigClient.list': fails((q, o) => q.config.list('p', o).next()),
  'ConfigClient.listPage': fails((q, o) => q.config.listPage('p', o)),
  'ConfigClient.search': fails((q, o) => q.config.search('t', o)),
  'ConfigClient.compare': fails((q, o) => q.config.compare('p', 'q', o)),
  'ConfigClient.copy': fails((q, o) => q.config.copy('p', 'q', ['k'], o)),
  'ConfigClient.consumers': fails((q, o) => q.config.consumers('p/k', o)),
  'ConfigClient.history': fails((q, o) => q.config.history('p/k', o)),
  'ConfigClient.redact': fails((q, o) => q.config.redact('p/k', 1, o)),
  'ConfigClient.purge': fails((q, o) => q.config.purge('p', o)),
  'ConfigClient.rollback': fails((q, o) => q.config.rollback('p/k', 1, o)),
  'ConfigClient.undo': fails((q, o) => q.config.undo({ namespace: 'p', key: 'k' }, o)),
  'IssuersClient.create': fails((q, o) => q.issuers.create('i', url, {}, o)),
  'IssuersClient.update': fails((q, o) => q.issuers.update('i', {}, o)),
  'IssuersClient.delete': fails((q, o) => q.issuers.delete('i', o)),
  'IssuersClient.get': fails((q, o) => q.issuers.get('i', o)),
  'IssuersClient.revealSecret': fails((q, o) => q.issuers.revealSecret('i', o)),
  'IssuersClient.list': fails((q, o) => q.issuers.list(o)),
  'IssuersClient.test': fails((q, o) => q.issuers.test('i', o)),
  'IssuersClient.testJwt': fails((q, o) => q.issuers.testJwt('i', 'jwt', o)),
  'PolicyClient.put': fails((q, o) => q.config.policies.put('p/*', {}, o)),
  'PolicyClient.delete': fails((q, o) => q.config.policies.delete('p/*', o)),
  'PolicyClient.list': fails((q, o) => q.config.policies.list('p', o)),
  'PolicyClient.freeze': fails((q, o) => q.config.policies.freeze('p', { reason: 'r', until: new Date() }, o)),
  'PolicyClient.unfreeze': fails((q, o) => q.config.policies.unfreeze('p', o)),
  'PolicyClient.freezes': fails((q, o) => q.config.policies.freezes(o)),
  'PolicyClient.protection': fails((q, o) => q.config.policies.protection('p', o)),
  'ProposalClient.propose': fails((q, o) => q.config.proposals.propose(changes, o)),
  'ProposalClient.approve': fails((q, o) => q.config.proposals.approve(1, o)),
  'ProposalClient.reject': fails((q, o) => q.config.proposals.reject(1, o)),
  'ProposalClient.resume': fails((q, o) => q.config.proposals.resume(1, o)),
  'ProposalClient.withdraw': fails((q, o) => q.config.proposals.withdraw(1, o)),
  'ProposalClient.get': fails((q, o) => q.config.proposals.get(1, o)),
  'ProposalClient.list': fails((q, o) => q.config.proposals.list(o).next()),
  'QuotasClient.set': fails((q, o) => q.quotas.set(owner, {}, o)),
  'QuotasClient.remove': fails((q, o) => q.quotas.remove(owner, o)),
  'QuotasClient.list': fails((q, o) => q.quotas.list(o)),
  'QuotasClient.usage': fails((q, o) => q.quotas.usage({}, o)),
  'RegistryClient.register': fails((q, o) => q.registry.register(instance, o)),
  'RegistryClient.grant': fails((q, o) => q.registry.grant(instance, o)),
  'RegistryClient.deregister': fails((q, o) => q.registry.deregister(instance, o)),
  'RegistryClient.setStatus': fails((q, o) => q.registry.setStatus(instance, 'UP', o)),
  'RegistryClient.setWeight': fails((q, o) => q.registry.setWeight(instance, 1, o)),
  'RegistryClient.drain': fails((q, o) => q.registry.drain(instance, o)),
  'RegistryClient.putService': fails((q, o) => q.registry.putService('p', 's', {}, o)),
  'RegistryClient.getService': fails((q, o) => q.registry.getService('p', 's', o)),
  'RegistryClient.listServices': fails((q, o) => q.registry.listServices('p', o)),
  'RegistryClient.listSubscribers': fails((q, o) => q.registry.listSubscribers('p', 's', o)),
  'RegistryClient.listInstances': fails((q, o) => q.registry.listInstances('p', 's', o)),
  'ReleaseClient.begin': fails((q, o) => q.config.releases.begin(changes, o)),
  'ReleaseClient.preview': fails((q, o) => q.config.releases.preview(changes, o)),
  'ReleaseClient.advance': fails((q, o) => q.config.releases.advance(release, o)),
  'ReleaseClient.promote': fails((q, o) => q.config.releases.promote(release, o)),
  'ReleaseClient.abort': fails((q, o) => q.config.releases.abort(release, o)),
  'ReleaseClient.pause': fails((q, o) => q.config.releases.pause(release, o)),
  'ReleaseClient.resume': fails((q, o) => q.config.releases.resume(release, o)),
  'ReleaseClient.move': fails((q, o) => q.config.releases.move(release, 'NEXT', o)),
  'ReleaseClient.get': fails((q, o) => q.config.releases.get(release, o)),
  'ReleaseClient.list': fails((q, o) => q.config.releases.list('p', o).next()),
  'SchemaClient.put': fails((q, o) => q.config.schemas.put('p/k', {}, o)),
  'SchemaClient.get': fails((q, o) => q.config.schemas.get('p/k', o)),
  'SchemaClient.delete': fails((q, o) => q.config.schemas.delete('p/k', o)),
  'SchemaClient.list': fails((q, o) => q.config.schemas.list('p', o)),
  'SecretsClient.status': fails((q, o) => q.secrets.status(o)),
  'SecretsClient.use': fails((q, o) => q.secrets.use('k', o)),
  'SecretsClient.rotate': fails((q, o) => q.secrets.rotate('p', o)),
  'WebhooksClient.create': fails((q, o) => q.webhooks.create('w', url, {}, o)),
  'WebhooksClient.update': fails((q, o) => q.webhooks.update('w', {}, o)),
  'WebhooksClient.rotateSecret': fails((q, o) => q.webhooks.rotateSecret('w', o)),
  'WebhooksClient.skip': fails((q, o) => q.webhooks.skip('w', o)),
  'WebhooksClient.delete': fails((q, o) => q.webhooks.delete('w', o)),
  'WebhooksClient.get': fails((q, o) => q.webhooks.get('w', o)),
  'WebhooksClient.reveal': fails((q, o) => q.webhooks.reveal('w', o)),
  'WebhooksClient.list': fails((q, o) => q.webhooks.list(o)),
  'WebhooksClient.test': fails((q, o) => q.webhooks.test('w', o)),

  'BulkWriter.put': fails((q, o) => q.bulk({ ...o, window: 1 }).put('k', 'v')),
  'BulkWriter.delete': fails((q, o) => q.bulk({ ...o, window: 1 }).delete('k')),
  'BulkWriter.publish': fails((q, o) => q.bulk({ ...o, window: 1 }).publish('p/k', 'v')),
  'BulkWriter.unpublish': fails((q, o) => q.bulk({ ...o, window: 1 }).unpublish('p/k')),
  'BulkWriter.flush': fails((q, o) => written(q).flush(o)),
  'BulkWriter.end': fails((q, o) => written(q).end(o)),
  'Registration.setStatus': fails(async (q, o) => (await registration(q)).setStatus('UP', o)),
  'Registration.update': fails(async (q, o) => (await registration(q)).update({}, o)),
  'Registration.drain': fails(async (q, o) => (await registration(q)).drain(o)),
  'ServicePicker.pick': fails((q, o) => picker(q).pick('s', undefined, o)),
  'ServicePicker.fetch': fails((q, o) => picker(q).fetch('s', '/', o)),
  'LiveView.ready with a timeout': fails((q, o) => view(q).ready({ ...o, timeoutMs: 5_000 })),
  'ConfigBinding.ready with a timeout': fails((q, o) => binding(q).ready({ ...o, timeoutMs: 5_000 })),

  'ConfigClient.get without a timeout': warns((q, o) => q.config.get('p/k', { ...o, timeoutMs: Infinity })),
  'ClusterClient.snapshot': warns((q, o) => q.cluster.snapshot(o).next()),
  'ReleaseClient.ended': warns((q, o) => q.config.releases.ended(release, o)),
  'LiveView.ready': warns((q, o) => view(q).ready(o)),
  'ConfigBinding.ready': warns((q, o) => binding(q).ready(o)),
  'ConfigClient.view': warns((q, o) => q.config.view({ namespace: 'p' }, o).ready()),
  'ConfigClient.bind': warns((q, o) => q.config.bind('p', '', z.unknown(), o).ready()),
  'RegistryClient.view': warns((q, o) => q.registry.view('p', 's', o).ready()),
  'ConfigClient.watch': { ...warns((q, o) => q.config.watch({ namespace: 'p', ...o }).next()), endsQuietly: true },
  'RegistryClient.watch': { ...warns((q, o) => q.registry.watch({ namespace: 'p', ...o }).next()), endsQuietly: true },

  'RegistryClient.register in the background': {
    start: (q, o) => q.registry.register(instance, { ...o, retryInBackground: true, timeoutMs: 5_000 }),
    alone: 'resolves',
  },
  'Service.start': {
    start: async (q, o) => (await service(q)).start(undefined, { ...o, timeoutMs: 5_000 }),
    alone: 'resolves',
  },
  'Service.stop': closes(async (q, o) => (await service(q)).stop(() => new Promise(() => {}), o)),
  'Registration.close': closes(async (q, o) => (await registration(q)).close(o)),
  'QuorateClient.lock': warns((q, o) => q.lock('p/cron', o)),
  'QuorateClient.lock with a timeout': fails((q, o) => q.lock('p/cron', { ...o, timeoutMs: 5_000 })),
  'QuorateClient.lock if it is free': fails((q, o) => q.lock('p/cron', { ...o, timeoutMs: 0 })),
  'QuorateClient.close': closes((q, o) => registration(q).then(() => q.close(o))),
};

/** The methods that cannot be called without a cluster. test/client/locks covers their waits. */
export const needCluster = ['Lock.release'];

/** The methods that return at once. A watch's `next` is covered by the methods that create one, and `serve` by `start`. */
export const immediate = [
  'BulkWriter.close',
  'ConfigBinding.close',
  'ConfigBinding.count',
  'ConfigBinding.onChange',
  'ConfigBinding.onProblem',
  'ConfigClient.requestCounter',
  'LiveView.close',
  'LiveView.onChange',
  'QuorateClient.bulk',
  'QuorateClient.service',
  'Service.serve',
  'ServicePicker.close',
  'Watch.close',
  'Watch.next',
  'Watch.return',
];
