/** The requests that the model draws from. A run stresses one theme, so that its requests meet. */
import { present } from '../../../../src/base/assert.js';
import type { Random } from '../../../../src/base/random.js';
import type { ProposeOptions, ServiceSettings } from '../../../../src/client/index.js';
import type { EvacuationStep } from '../../../../src/core/model/evacuation.js';
import { type Intent, operatorRoles, type World, web } from './world.js';

export interface Operation extends Intent {
  readonly run: () => unknown;
}

export const themes = ['documents', 'releases', 'rules', 'instances', 'protocols', 'administration'] as const;
export type Theme = (typeof themes)[number];

export function pickFrom<T>(random: Random, items: readonly T[]): T {
  return present(items[Math.floor(random() * items.length)], 'there is something to pick');
}

const passes = { passesFreeze: true };
const goesBack = { ...passes, isUndo: true };
const byOwner = { isByOwner: true };
const op = (name: string, run: Operation['run'], intent?: Omit<Intent, 'name'>): Operation => ({
  name,
  run,
  ...intent,
});

/** For the operations that need others to come first, or to come at the same time. */
const often = (operation: Operation) => [operation, operation, operation];

/** @param n a number that no earlier operation has used */
export function operationsOf(theme: Theme | 'freezes' | 'undos', world: World, random: Random, n: number): Operation[] {
  const { root, operator, replica, log, nacos, http, now } = world;
  const { config, registry, auth } = root;
  const { namespace } = web;
  const pick = <T>(...items: T[]) => pickFrom(random, items);
  const key = pick('a.json', 'b.json');
  const [name, put] = [`default/${key}`, JSON.stringify({ n })];
  switch (theme) {
    case 'freezes':
      return [
        op('freeze', () => config.policies.freeze(namespace, { reason: `${n}`, until: new Date(now() + 2_000) })),
        op('unfreeze', () => config.policies.unfreeze(namespace)),
      ];
    case 'undos': {
      const undoes = log.commits.filter(({ entries }) => entries.length > 0).at(pick(-1, -1, -2, -4));
      return [op('undo', () => root.changes.undo(undoes?.entries.at(-1)?.id ?? 0), { ...goesBack, undoes })];
    }
    case 'documents':
      return [
        op('put', () => config.put(name, put)),
        op('delete', () => config.delete(name)),
        op('publish', () => config.publish(['a', 'b'].map((each) => ({ name: `default/${each}.json`, put })))),
        op('layer', () => config.put('shared/base.json', put)),
        op('bulk', async () => {
          const bulk = root.bulk();
          await bulk.publish(name, put);
          await bulk.end();
        }),
        op('rollback', () => config.undo({ namespace, key }), goesBack),
        ...often(
          op('rollback to a time', () => config.undo({ namespace, to: new Date(now() - pick(1, 2_000)) }), goesBack),
        ),
        op('override', () => config.proposals.propose([{ name, put }], { override: 'fire' }), passes),
        op('redact', () => config.redact('default/old', 1)),
        op('purge', () => config.purge(namespace, { key: 'old' })),
      ];
    case 'releases': {
      const { releases, proposals } = replica.machine;
      const { id = 0 } = releases.open(namespace)[0] ?? {};
      const release = { namespace, id };
      const proposal = proposals
        .heads(namespace)
        .filter(({ isOpen }) => isOpen)
        .reduce((last, each) => Math.max(last, each.id), 0);
      const steps = [{ count: 1 }, { percent: 50 }];
      return [
        ...often(op('release', () => config.release(name, put, { manual: true, steps }))),
        ...often(op('advance', () => config.releases[pick('advance', 'advance', 'promote', 'resume')](release))),
        op('stop', () => config.releases[pick('pause', 'abort')](release), passes),
        op('propose', () =>
          config.proposals.propose(
            [{ name: 'default/c.json', put }],
            pick<ProposeOptions>({ approvals: 1 }, { at: new Date(now() + 1) }),
          ),
        ),
        ...often(op('approve', () => operator.config.proposals.approve(proposal))),
        op('due', () => replica.apply({ kind: 'proposalMove', move: 'due', id: proposal, names: [], nowMs: now() })),
      ];
    }
    case 'rules':
      return [
        op('schema', () => config.schemas.put('default/a.json', JSON.stringify({ title: `${n}` }))),
        op('delete a schema', () => config.schemas.delete('default/a.json')),
        op('policy', () => config.policies.put(`default/${pick('x', 'y')}`, { bakeMs: 60_000 * n })),
        op('delete a policy', () => config.policies.delete('default/x')),
        op('namespace', () => config.putNamespace(namespace, { checkForm: pick(true, false) })),
        op('settings', () =>
          registry.putService(
            namespace,
            'web',
            pick<ServiceSettings>({ minDrainMs: n }, { routing: { hashHeader: `h${n}` } }),
          ),
        ),
      ];
    case 'instances': {
      const instance = { ...web, id: pick('w1', 'w1', 'w2') };
      const job = { namespace, service: 'job', id: 'j1' };
      return [
        op('status override', () => registry.setStatus(instance, pick('UP', 'DOWN', 'DRAINING'), { operator: 'ann' })),
        op('weight', () => registry.setWeight(instance, pick(n, n, 0) || null)),
        op('weight of w1', () => registry.setWeight({ ...web, id: 'w1' }, n)),
        op('drain without an operator', () => registry.drain(instance, { waitMs: 1 })),
        op('status without an operator', () => registry.setStatus(instance, pick('UP', 'DOWN'))),
        pick(
          op(
            'register',
            () => registry.grant({ ...job, address: '127.0.0.1', port: 1, version: `${n}` }, { ttlMs: 300_000 }),
            byOwner,
          ),
          op('evacuation', () => {
            const evacuation = {
              patterns: ['default/job'],
              excluded: [],
              region: 'us',
              operatorName: 'ann',
              reason: '',
            };
            for (const step of pick<EvacuationStep[]>(['request', 'start'], ['end']))
              replica.apply({ kind: 'setEvacuation', ...evacuation, step, revision: replica.machine.revision });
          }),
          op('deregister', () => registry.deregister(job)),
        ),
      ];
    }
    case 'protocols': {
      const service = { serviceName: 'web', protectThreshold: `${n / 1_000}` };
      const instance = { serviceName: 'pay', ip: '127.0.0.1', port: '1', ephemeral: 'false' };
      return [
        ...often(op('Nacos threshold', () => nacos('PUT', 'v1/ns/service', service))),
        ...operationsOf('freezes', world, random, n),
        op('Nacos service', () => nacos(pick('POST', 'DELETE'), 'v1/ns/service', { ...service, serviceName: 'empty' })),
        op('Nacos document', () =>
          nacos(pick('POST', 'POST', 'DELETE'), 'v1/cs/configs', { dataId: key, group: 'DEFAULT_GROUP', content: put }),
        ),
        op('Nacos registration', () => nacos('POST', 'v1/ns/instance', instance), byOwner),
        op('Nacos instance', () =>
          nacos(pick('PUT', 'PUT', 'DELETE'), 'v1/ns/instance', { ...instance, weight: `${2 + (n % 8)}` }),
        ),
        op('Consul registration', () => http('PUT', '/v1/agent/service/register', { Name: 'db', Port: 1 }), byOwner),
        op('Consul deregistration', () => http('PUT', '/v1/agent/service/deregister/db')),
        op('Consul maintenance', () => http('PUT', `/v1/agent/maintenance?enable=${pick(true, false)}`)),
        op('Eureka metadata', () => http('PUT', `/eureka/apps/WEB/w2/metadata?n=${n}`)),
        op('Consul key', () => http(pick('PUT', 'DELETE'), '/v1/kv/flag', { n })),
        op('Eureka override', () => http(pick('PUT', 'DELETE'), '/eureka/apps/WEB/w1/status?value=OUT_OF_SERVICE')),
      ];
    }
    case 'administration': {
      const role = pick(...operatorRoles);
      return [
        op('give up a role', () => operator.auth.revokeRole('operator', role), { isByOperator: true }),
        op('grant roles', async () => {
          for (const each of operatorRoles) await auth.grantRole('operator', each);
        }),
        pick(
          op('grant', () => auth[pick('grant', 'revoke')]('team', 'service read default')),
          op('token', () => auth[pick('createToken', 'revokeToken')]('ci')),
          op('issuer', () => root.issuers.update('tests', { maxLifetimeMs: 60_000 * n })),
        ),
        pick(
          op('quota', () => root.quotas.set({ scope: 'namespace', name: namespace }, { documents: 100 + n })),
          op('webhook', () => root.webhooks.create(`hook${n}`, `http://${world.endpoint}/`, { events: ['alarm'] })),
          op('compact', () => root.cluster.compact()),
        ),
      ];
    }
  }
}
