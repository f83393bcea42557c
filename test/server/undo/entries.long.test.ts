import { expect, it } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { limits } from '../../../src/base/limits.js';
import { outcomeText } from '../config/config-member.js';
import { startMember, valuesOf } from './fixture.js';

const web = { namespace: 'prod', service: 'web' };
const instance = { ...web, id: 'w1' };
const manual = { manual: true, steps: [{ count: 1 }] };

async function start() {
  const member = await startMember();
  const { client, config, http } = member;
  await config.put('prod/a', '1');
  await http.call('PUT /services/{namespace}/{service}/instances/{id}', { ...instance, address: '127.0.0.1', port: 1 });
  return {
    ...member,
    lastId: async () =>
      present(
        (await client.changes.list({ limit: 50 })).changes.find((each) => each.undoable),
        'an entry',
      ).id,
    async state() {
      const { policy, routing, minDrainMs } = await client.registry.getService('prod', 'web');
      const { instances } = await http.call('GET /services/{namespace}/{service}/instances', web);
      const open = (await http.call('GET /releases', {})).releases.length;
      return {
        ...(await valuesOf(config, 'prod')),
        policy,
        routing,
        minDrainMs,
        open,
        rules: await config.policies.list('prod'),
        checkForm: member.replica.machine.rules.settingsOf('prod').checkForm,
        schema: (await config.schemas.get('prod/a.json'))?.text,
        instances: instances.map(({ status, weight }) => [status, weight]),
      };
    },
  };
}

type Member = Awaited<ReturnType<typeof start>>;
type Action = (member: Member) => Promise<unknown>;

const put =
  (value: string): Action =>
  ({ config }) =>
    config.put('prod/a', value);
const remove: Action = ({ config }) => config.delete('prod/a');
const release: Action = ({ config }) => config.release('prod/a', 'canary', manual);
const promote: Action = async ({ config }) => config.releases.promote(await config.release('prod/a', 'canary', manual));
const settings =
  (minDrainMs: number): Action =>
  ({ http }) =>
    http.call('PUT /services/{namespace}/{service}/settings', { ...web, minDrainMs, routing: { hashHeader: 'user' } });
const status =
  (to: 'UP' | 'DOWN' | 'DRAINING', reason = ''): Action =>
  ({ http }) =>
    http.call('PUT /services/{namespace}/{service}/instances/{id}/status', { ...instance, status: to, reason });
const weight =
  (to: number): Action =>
  ({ http }) =>
    http.call('PUT /services/{namespace}/{service}/instances/{id}/weight', { ...instance, weight: to });
const directly =
  (to: 'UP' | 'DOWN' | 'DRAINING'): Action =>
  ({ client }) =>
    client.registry.setStatus(instance, to);
const schema =
  (type: string): Action =>
  ({ config }) =>
    config.schemas.put('prod/a.json', JSON.stringify({ type }));
const policy =
  (bakeMs: number): Action =>
  ({ config }) =>
    config.policies.put('prod/*', { bakeMs });

it.each<[string, Action[]]>([
  ['a changed document', [put('2')]],
  ['a new document', [({ config }) => config.put('prod/b', '1')]],
  ['a deletion', [remove]],
  ['a recreation', [remove, put('2')]],
  ['an open release', [release]],
  ['a promotion', [promote]],
  ['the first settings', [settings(1_000)]],
  ['later settings', [settings(1_000), settings(2_000)]],
  ['a drain', [status('DRAINING')]],
  ['the end of an override', [status('DOWN'), status('UP')]],
  ['a weight', [weight(5)]],
  ['another weight', [weight(5), weight(7)]],
  ['a drain without an operator', [({ client }) => client.registry.drain(instance)]],
  ['another status without an operator', [directly('DRAINING'), directly('DOWN')]],
  ['a new schema', [schema('object')]],
  ['a replaced schema', [schema('object'), schema('array')]],
  ['a deleted schema', [schema('object'), ({ config }) => config.schemas.delete('prod/a.json')]],
  ['a new policy', [policy(60_000)]],
  ['a replaced policy', [policy(60_000), policy(120_000)]],
  ['a deleted policy', [policy(60_000), ({ config }) => config.policies.delete('prod/*')]],
  ["a namespace's settings", [({ config }) => config.putNamespace('prod', { checkForm: true })]],
])('undoes %s once, during a freeze', async (_what, actions) => {
  const member = await start();
  let before = await member.state();
  for (const action of actions) {
    before = await member.state();
    await action(member);
  }
  const [id, after] = [await member.lastId(), await member.state()];
  await member.config.policies.freeze('prod', { reason: 'incident', until: '+1h' });
  const reader = member.userWith('config read prod', 'service read prod');
  expect(await outcomeText(reader.client.changes.undo(id))).toMatch(/^PERMISSION_DENIED/);
  expect(await outcomeText(member.userWith('config write dev').client.changes.undo(id))).toMatch(/^CHANGE_NOT_FOUND/);
  expect((await member.command(`undo ${id} --dry-run`)).output).toContain('would make 1 change');
  expect(await member.state()).toEqual(after);
  expect(await member.command(`undo ${id}`)).toMatchObject({ code: 0, output: expect.stringContaining('undone') });
  expect(await member.state()).toEqual(before);
  expect((await member.command(`changes ${id}`)).output).toMatch(/\(undone by \d+\)/);
  expect(await member.config.policies.freezes()).toHaveLength(1);
  expect(await member.http.call('POST /change-log/{id}/undo', { id: String(id) })).toMatchObject({
    applied: false,
    steps: [],
  });
});

it.each<[string, Action]>([
  ['a document', put('2')],
  ['a promotion', promote],
  ['settings', settings(1_000)],
  ['a drain', status('DRAINING')],
  ['a drain without an operator', directly('DRAINING')],
  ['a weight', weight(5)],
  ['a schema', schema('object')],
  ['a policy', policy(60_000)],
])('stops a second responder from undoing the undo of %s unawares', async (_what, change) => {
  const member = await start();
  const { command, lastId, replica } = member;
  await change(member);
  await command(`undo ${await lastId()} --author ben --comment alert`);
  const [id, fixed] = [await lastId(), await member.state()];
  expect((await command(`changes ${id}`)).output).toMatch(/^\d+ .* (Undo of entry \d+|Rolled back)/);
  const errors = expect.stringMatching(/warning: .* is already an? (undo|rollback) .*as ben/);
  expect(await command(`undo ${id}`, 'n', true)).toMatchObject({ code: 1, errors });
  expect(await member.state()).toEqual(fixed);
  expect(await command(`undo ${id} --dry-run`)).toMatchObject({ code: 0, errors });
  replica.advance(3_601_000);
  expect((await command(`undo ${id} --dry-run`)).errors).not.toContain('as ben');
});

it('warns about an undo that a later change has followed, and about an older entry of the same service', async () => {
  const { command, lastId } = await start();
  await command('service set prod/web --hash-header user');
  const older = await lastId();
  await command('service set prod/web --split v2=100%');
  await command(`undo ${await lastId()}`);
  const undo = await lastId();
  expect((await command(`undo ${older} --dry-run`)).errors).toContain(`entry ${undo} is already an undo`);
  await command('service set prod/web --self-preservation-percent 70');
  expect((await command(`undo ${older} --dry-run`)).errors).toBe('');
  expect((await command(`undo ${undo} --dry-run`)).errors).toContain(`entry ${undo} is already an undo`);
});

it.each<[string, Action, string]>([
  ['a schema', schema('object'), 'config override prod/a.json'],
  ["a service's settings", settings(1_000), 'service override prod/web'],
])('deletes %s of more than a day during a freeze only with an override', async (_what, create, audited) => {
  const member = await start();
  const { command, config, replica, userWith } = member;
  await create(member);
  const id = await member.lastId();
  replica.advance(limits.freeRollbackMs + 1_000);
  expect((await command(`undo ${id} --dry-run`)).output).toContain('would make 1 change');
  await config.policies.freeze('prod', { reason: 'sale', until: '+1h' });
  const { revision } = replica.machine;
  const writer = userWith('config write prod', 'service manage prod');
  for (const flags of ['', ' --force', ' --partial'])
    expect(await writer.command(`undo ${id}${flags}`)).toMatchObject({
      code: 4,
      errors: expect.stringMatching(/24 hours.*frozen.*--override/),
    });
  expect((await writer.command(`undo ${id} --override why`)).errors).toContain('config override');
  expect(replica.machine.revision).toBe(revision);
  expect((await command(`undo ${id} --override why`)).code).toBe(0);
  expect((await command(`changes ${await member.lastId()}`)).output).toContain('override: why');
  expect(await member.audited.summaries()).toContain(`root: ${audited} why ok`);
});

it.each<[string, Action, Action]>([
  ['a document', put('2'), put('3')],
  ['a document that was deleted', put('2'), remove],
  ['a document that is in a release', put('2'), release],
  ['a promoted release', promote, put('3')],
  ['settings', settings(1_000), settings(2_000)],
  ['a status', status('DRAINING'), status('DOWN')],
  ['a status with another reason', status('DOWN', 'test'), status('DOWN', 'bad disk')],
  ['a weight', weight(5), weight(7)],
  ['a status without an operator', directly('DRAINING'), directly('DOWN')],
  ['a drain that an operator repeated', directly('DRAINING'), status('DRAINING')],
  ['a schema', schema('object'), schema('array')],
  ['a policy', policy(60_000), policy(120_000)],
])('discards a later change to %s only by force', async (_what, change, later) => {
  const member = await start();
  const before = await member.state();
  await change(member);
  const id = await member.lastId();
  await later(member);
  const after = await member.state();
  expect(await member.command(`undo ${id}`)).toMatchObject({
    code: 4,
    errors: expect.stringContaining('has changed again'),
  });
  expect(await member.state()).toEqual(after);
  expect((await member.command(`undo ${id} --force`)).code).toBe(0);
  expect(await member.state()).toEqual(before);
});

it('says why an entry cannot be undone', async () => {
  const { config, client } = await start();
  await config.releases.abort(await config.release('prod/a', 'canary', manual));
  await config.policies.freeze('prod', { reason: 'incident', until: '+1h' });
  const others = (await client.changes.list()).changes.filter(({ undoable }) => !undoable);
  expect(others.map(({ kind }) => kind)).toEqual(expect.arrayContaining(['freeze', 'release']));
  for (const { id } of others) expect(await outcomeText(client.changes.undo(id))).toMatch(/^NOT_UNDOABLE/);
});

it('restores only the settings that the entry changed', async () => {
  const { client, command, lastId } = await start();
  await command('service set prod/web --split v2=50%');
  const id = await lastId();
  await command('service set prod/web --hash-header user --self-preservation-percent 70');
  const unrelated = { routing: { hashHeader: 'user', split: [] }, guard: { percent: 70 } };
  expect((await command(`undo ${id}`)).code).toBe(0);
  expect(await client.registry.getService('prod', 'web')).toMatchObject(unrelated);

  await command('service set prod/web --split v2=60%');
  expect((await command(`undo ${id}`)).errors).toMatch(/routing.split; --force .* trial of changed health checks/);
  await command(`undo ${id} --force`);
  expect(await client.registry.getService('prod', 'web')).toMatchObject(unrelated);
});

it('restores only the rules that the entry changed, and only for an administrator', async () => {
  const { config, client, lastId, userWith } = await start();
  await config.policies.put('prod/*', { requireRelease: true });
  await config.policies.put('prod/*', {});
  const id = await lastId();
  await config.policies.put('prod/*', { protectInUse: true });
  await config.policies.put('prod/b', {});
  expect(await outcomeText(userWith('config override prod').client.changes.undo(id))).toMatch(/^PERMISSION_DENIED/);
  await client.changes.undo(id);
  expect(await config.policies.list('prod')).toMatchObject([
    { requireRelease: true, protectInUse: true },
    { pattern: 'b' },
  ]);
});

it('undoes a schema that blocks the undo of a document', async () => {
  const { config, command, lastId } = await start();
  await config.schemas.put('prod/a.json', '{"const": 1}');
  await config.put('prod/a.json', '1');
  await config.schemas.put('prod/a.json', '{"const": 2}', { fromNowOn: true });
  const id = await lastId();
  await config.put('prod/a.json', '2');
  expect((await command(`changes ${id}`)).output).toContain('-{"const": 1}\n+{"const": 2}');
  expect((await command(`undo ${id + 1}`)).errors).toContain('if the schema has changed, undo that first');
  expect((await command(`undo ${id} --diff`)).output).toMatch(/do not match it.*a.json.*\+\{"const": 1\}.*undone/s);
  expect((await command(`undo ${id + 1}`)).code).toBe(0);
});

it('does not end a drain that the instance has since reported itself', async () => {
  const { client, command, lastId } = await start();
  const own = { ...web, id: 'w2' };
  const registration = await client.registry.register({ ...own, address: '127.0.0.1', port: 2 });
  await client.registry.drain(own);
  const id = await lastId();
  await registration.setStatus('DRAINING');
  expect(await command(`undo ${id}`)).toEqual({
    code: 0,
    output: 'nothing to undo for this entry\n',
    errors: expect.stringContaining('stays DRAINING, because it reports that status itself'),
  });
});
