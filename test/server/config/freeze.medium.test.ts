import { expect, it } from 'vitest';
import { failure, inEmptyFolder, manifest, startSite, write } from '../../programs/apply/fixture.js';
import { startMember } from '../secrets/fixture.js';
import { outcomeText } from './config-member.js';

const terms = { reason: 'incident 7', until: '+1h' };

it('stops every write path, even for an administrator, and says why and until when', async () => {
  const { config, client, http, command } = await startMember();
  await config.put('shared/base.json', { a: 1 });
  await config.put('shared/other', '1');
  await config.put('prod/app.json', {}, { layers: ['shared/base.json'] });
  await config.policies.put('prod/exempt/*', {});
  await config.policies.freeze('prod', terms);
  const message = /^NAMESPACE_FROZEN: prod is frozen until \S+ \S+ UTC: incident 7;/;
  for (const change of [
    () => config.put('prod/exempt/a', '2'),
    () =>
      config.publish([
        { name: 'shared/other', put: '2' },
        { name: 'prod/b', put: '2' },
      ]),
    () => config.copy('shared', 'prod', [{ key: 'other' }]),
    () => client.registry.putService('prod', 'web', {}),
  ])
    expect(await outcomeText(change())).toMatch(message);
  expect(await outcomeText(config.put('shared/base.json', { a: 2 }))).toMatch(/^NAMESPACE_FROZEN: .*uses this layer/);
  const rejected: string[] = [];
  const bulk = client.bulk({ onRefused: ({ error }) => rejected.push(error.reason) });
  await bulk.publish('prod/b', '2');
  await bulk.end();
  expect(rejected).toEqual(['NAMESPACE_FROZEN']);

  const instance = { namespace: 'prod', service: 'web', id: 'w1' };
  await http.call('PUT /services/{namespace}/{service}/instances/{id}', { ...instance, address: '127.0.0.1', port: 1 });
  await http.call('PUT /services/{namespace}/{service}/instances/{id}/weight', { ...instance, weight: 5 });
  expect((await command('config put prod/b 2 --override fire')).code).toBe(0);
  expect((await command('config policy list prod')).output).toMatch(/^prod is frozen until .* by root: incident 7/);
  expect((await command('config unfreeze prod')).code).toBe(0);
  expect((await command('config unfreeze prod')).code).toBe(3);
  await config.put('prod/b', '3');
});

it('accepts proposals, but not the approval that would publish one', async () => {
  const { config, userWith } = await startMember();
  await config.putNamespace('prod', { approvals: 1 });
  await config.policies.freeze('prod', terms);
  const [ann, bob] = [userWith('config write prod'), userWith('config approve prod')];
  const { id } = await ann.config.proposals.propose([{ name: 'prod/a', put: '1' }]);
  expect(await outcomeText(bob.config.proposals.approve(id))).toMatch(/^NAMESPACE_FROZEN/);
  expect(await ann.config.policies.freezes()).toMatchObject([{ namespace: 'prod', author: 'root' }]);
  expect(await userWith('config read dev').config.policies.freezes()).toEqual([]);
  await config.policies.unfreeze('prod');
  expect(await bob.config.proposals.approve(id)).toMatchObject({ state: 'PUBLISHED' });
});

it.each([{ reason: ' ' }, { until: '' }, { until: '2001-01-01T00:00Z' }, { until: '+91d' }])(
  'rejects %j',
  async (given) => {
    const { config } = await startMember();
    expect(await outcomeText(config.policies.freeze('prod', { ...terms, ...given }))).toMatch(/^INVALID_FIELD/);
  },
);

it('stops an apply before its first change, survives one, and a rollback names the directory', async () => {
  inEmptyFolder();
  const site = await startSite();
  write({ ...manifest('policies:', "  'prod/*': {protectInUse: true}"), 'documents/prod/a': '1' });
  await site.converge();
  await site.config.policies.freeze('prod', terms);
  write({ 'documents/prod/a': '2', 'documents/dev/a': '2', ...manifest() });
  const plan = await site.unchanged('plan shop --prune');
  expect([plan.code, plan.output + plan.errors]).toEqual([7, expect.stringContaining('prod is frozen')]);
  expect(await site.unchanged('apply shop --prune --yes')).toMatchObject(failure(4, 'incident 7'));
  await site.converge('--prune --override fire');
  expect(await site.config.policies.freezes()).toHaveLength(1);
  expect((await site.quorate('config rollback prod/a')).output).toContain('the directory "shop" manages this');
  expect((await site.quorate('config rollback prod/a --to 2')).errors).toContain('revert it in Git');
});
