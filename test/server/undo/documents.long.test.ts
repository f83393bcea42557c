import { expect, it } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { seededRandom } from '../../../src/base/random.js';
import { outcomeText } from '../config/config-member.js';
import { password, secret } from '../secrets/fixture.js';
import { startMember, valuesOf } from './fixture.js';

const prod = { namespace: 'prod' };
const manual = { manual: true, steps: [{ count: 1 }] };

it.each([1, 2, 3])('returns a namespace to any earlier time in one revision (seed %i)', async (seed) => {
  const { config, replica, moment } = await startMember();
  const random = seededRandom(seed);
  const below = (count: number) => Math.floor(random() * count);
  const states: { to: Date; values: Record<string, string> }[] = [];
  await config.put('prod/base.json', { base: 0 });
  for (let round = 0; round < 8; round++) {
    states.push({ to: moment(), values: await valuesOf(config, 'prod') });
    for (let change = 0; change < 4; change++) {
      const [name, value] = [`prod/${below(4)}.json`, { own: below(3) }];
      const writes = [
        () => config.put(name, value, { part: 'whole' }),
        () => config.put(name, value, { layers: ['prod/base.json'] }),
        () => config.put('prod/base.json', { base: below(3) }),
        () => config.delete(name),
        async () => config.releases.promote(await config.release(name, value, manual)),
        async () => config.releases.abort(await config.release(name, value, manual)),
      ];
      expect(await outcomeText(writes[below(writes.length)]?.() ?? Promise.resolve())).toMatch(
        /^(ok|CONFIG_NOT_FOUND|PART_NEEDED)/,
      );
    }
  }
  while (states.length > 0)
    for (const { to, values } of states.splice(below(states.length), 1)) {
      const before = replica.machine.revision;
      const { token } = await config.undo({ ...prod, to }, { dryRun: true });
      expect(replica.machine.revision).toBe(before);
      const { applied } = await config.undo({ ...prod, to }, { ifPlan: token });
      expect(await valuesOf(config, 'prod')).toEqual(values);
      expect(replica.machine.revision).toBe(before + Number(applied));
      expect((await config.undo({ ...prod, to })).steps).toEqual([]);
    }
});

it('previews and undoes changes, creations, deletions, secrets and releases under a prefix, during a freeze', async () => {
  const { config, command, audited, replica, moment } = await startMember();
  for (const key of ['db/changed', 'db/deleted', 'db/released', 'other']) await config.put(`prod/${key}`, 'old\n');
  await config.put(password, 'hunter1', secret);
  const to = moment().toISOString();
  for (const key of ['db/changed', 'db/created', 'other']) await config.put(`prod/${key}`, 'new\n');
  await config.put(password, 'hunter2');
  await config.delete('prod/db/deleted');
  const release = await config.release('prod/db/released', 'new', manual);
  await config.policies.put('prod/*', { requireRelease: true });
  await command('config freeze prod --until 1h --reason incident');

  const { output } = await command(`config rollback prod/db/ --to ${to} --dry-run --diff`);
  expect(output.split('\n').filter((line) => /^(prod|dry)/.test(line))).toEqual([
    `prod/db/released: abort release ${release.id}`,
    'prod/db/changed (version 2): restore version 1',
    'prod/db/created (version 1): delete it, because it did not exist then',
    'prod/db/deleted: recreate it from version 1',
    'prod/db/password (version 2): restore version 1',
    'dry run: the undo would make 5 changes in one revision',
  ]);
  expect(output).toContain('-new\n+old');
  expect(output).not.toContain('hunter');
  expect((await command(`config rollback prod/db/ --to ${to}`, 'n')).code).toBe(1);
  expect(await command(`config rollback prod/db/* --to ${to} --yes`)).toMatchObject({ code: 0 });
  expect(await valuesOf(config, 'prod')).toMatchObject({
    'db/changed': 'old\n',
    'db/deleted': 'old\n',
    other: 'new\n',
  });
  expect(await config.get('prod/db/created')).toBeUndefined();
  const restored = await config.get(password);
  expect([restored?.text(), restored?.secret, restored?.rollbackTo]).toEqual(['hunter1', true, 1]);
  expect(replica.machine.releases.get('prod', release.id)).toMatchObject({
    state: 'TAKEN_BACK',
    movedAt: restored?.revision,
  });
  expect(await audited.summaries()).toContain('root: config rollback prod/db/created deleted ok');
});

it('without a target, undoes the last change of a document', async () => {
  const { config, command, replica } = await startMember();
  const undone = async () => [(await command('config rollback prod/a')).code, (await config.get('prod/a'))?.text()];
  await config.put('prod/a', '1');
  expect(await undone()).toEqual([3, '1']);
  await config.releases.abort(await config.release('prod/a', 'aborted', manual));
  for (const value of ['2', '2']) await config.put('prod/a', value);
  await config.release('prod/a', 'open', manual);
  expect(await undone()).toEqual([0, '2']);
  expect(await undone()).toEqual([4, '2']);
  replica.advance(3_601_000);
  expect(await undone()).toEqual([0, '1']);
  await config.delete('prod/a');
  expect(await undone()).toEqual([0, '1']);
  expect((await command('config rollback prod')).code).toBe(2);
});

it('changes nothing if a step is blocked, unless the undo may be partial', async () => {
  const { config, http, replica, moment } = await startMember();
  const keys = ['fine', 'pruned', 'redacted', 'schema.json', 'zulu'];
  for (const key of keys) await config.put(`prod/${key}`, '1');
  await config.put('shared/base.json', { base: 1 });
  await config.put('prod/layered.json', {}, { layers: ['shared/base.json'] });
  const to = moment().toISOString();
  for (const key of keys) await config.put(`prod/${key}`, '2');
  await Promise.all(Array.from({ length: limits.keptVersions }, () => config.put('prod/pruned', '2')));
  await config.put('shared/base.json', { base: 2 });
  await config.redact('prod/redacted', 1);
  await config.schemas.put('prod/schema.json', '{"const": 2}');

  const { revision } = replica.machine;
  const { steps, revisions } = await http.call('POST /undo/{namespace}', { ...prod, to, dryRun: true });
  expect(Object.fromEntries(steps.map(({ name, blocked }) => [name, blocked]))).toEqual({
    fine: undefined,
    'layered.json': expect.stringContaining('shared/base.json is not rolled back'),
    pruned: expect.stringContaining('no longer retained'),
    redacted: 'version 1 was redacted',
    'schema.json': expect.stringContaining('schema'),
    zulu: undefined,
  });
  expect(revisions).toBe(1);
  expect(await outcomeText(config.undo({ ...prod, to }))).toMatch(/^UNDO_BLOCKED: .*and 3 more/);
  expect(replica.machine.revision).toBe(revision);
  await config.undo({ ...prod, to }, { partial: true });
  expect(await valuesOf(config, 'prod')).toMatchObject({ fine: '1', zulu: '1', pruned: '2', 'schema.json': '2' });
});

it('previews the merge that it publishes, and rejects the plan once that merge would differ', async () => {
  const { config, userWith } = await startMember();
  const layers = ['prod/base.json'];
  await config.put('prod/base.json', { host: 'old' });
  for (const name of ['prod/app.json', 'other/app.json']) await config.put(name, { pool: 1 }, { layers });
  await config.put('prod/app.json', { pool: 2 }, { part: 'whole' });
  await config.put('prod/base.json', { host: 'new' });
  const app = { ...prod, key: 'app.json', to: 1 };
  const outdated = await config.undo(app, { dryRun: true });
  await config.put('prod/base.json', { host: 'newer' });
  expect(await outcomeText(config.undo(app, { ifPlan: outdated.token }))).toMatch(/^UNDO_CONFLICT/);

  const base = { ...prod, key: 'base.json', to: 1 };
  const limited = await userWith('config write prod').config.undo(base, { dryRun: true });
  expect(limited.steps.map(({ mergedText }) => mergedText)).toEqual([undefined]);
  for (const [selection, count] of [
    [app, 1],
    [base, 2],
  ] as const) {
    const { steps, token } = await config.undo(selection, { dryRun: true });
    await config.undo(selection, { ifPlan: token });
    const merges = steps.filter(({ remerged }) => remerged);
    expect(merges).toHaveLength(count);
    for (const { namespace, name, mergedText } of merges)
      expect(mergedText).toBe((await config.get(`${namespace}/${name}`))?.text());
  }
});

it('marks the merges that do not fit into a preview', async () => {
  const { config, moment } = await startMember();
  const keys = ['a.json', 'b.json', 'c.json'];
  for (const key of keys) {
    await config.put(`prod/${key}`, { text: 'a'.repeat(400_000) });
    await config.put(`other/${key}`, {}, { layers: [`prod/${key}`] });
  }
  const to = moment();
  for (const key of keys) await config.put(`prod/${key}`, { text: 'b' });
  const { steps } = await config.undo({ ...prod, to }, { dryRun: true });
  expect(steps.filter(({ remerged }) => remerged).map(({ mergedText }) => mergedText !== undefined)).toEqual([
    true,
    true,
    false,
  ]);
});

it('splits an undo that exceeds the limits, and keeps a layer with its dependents', async () => {
  const { config, moment } = await startMember();
  const putAll = (value: string) =>
    Promise.all([
      ...Array.from({ length: 200 }, (_, i) => config.put(`prod/m/${i}`, value)),
      ...['x1', 'x2'].map((key) => config.put(`prod/${key}`, value.repeat(1_000_000))),
    ]);
  await putAll('1');
  await config.put('prod/a.json', { base: 1 });
  await config.put('prod/z.json', { own: 1 }, { layers: ['prod/a.json'] });
  const [to, values] = [moment(), await valuesOf(config, 'prod')];
  await putAll('2');
  for (const name of ['prod/z.json', 'prod/a.json']) await config.delete(name);
  expect((await config.undo({ ...prod, to })).revisions).toBe(3);
  expect(await valuesOf(config, 'prod')).toEqual(values);
});

it('respects permissions and review', async () => {
  const { config, userWith, replica, moment } = await startMember();
  for (const key of ['web/a', 'db/a']) await config.put(`prod/${key}`, '1');
  const to = moment();
  for (const key of ['web/a', 'db/a', 'web/new']) await config.put(`prod/${key}`, '2');
  await config.putNamespace('prod', { approvals: 1 });
  const undoAs = (grants: string[], options = {}) => userWith(...grants).config.undo({ ...prod, to }, options);
  expect(await outcomeText(undoAs(['config write prod/web/*'], { dryRun: true }))).toMatch(/^PERMISSION_DENIED/);
  const web = ['config read prod', 'config write prod/web/*'];
  expect(await outcomeText(undoAs(web))).toMatch(/^PERMISSION_DENIED.*prod\/db\/a/);
  await undoAs(web, { partial: true });
  expect(await valuesOf(config, 'prod')).toEqual({ 'db/a': '2', 'web/a': '1' });
  replica.advance(limits.freeRollbackMs + 1_000);
  expect(await outcomeText(undoAs(['config write prod']))).toMatch(/^UNDO_BLOCKED.*requires 1 approval/);
});

it('does only what was previewed, and only once', async () => {
  const { config, http } = await startMember();
  const undo = (input: object) => http.call('POST /undo/{namespace}', { ...prod, key: 'a', ...input });
  for (const value of ['1', '2']) await config.put('prod/a', value);
  const { token } = await undo({ dryRun: true });
  await config.put('prod/a', '3');
  await expect(undo({ ifPlan: token })).rejects.toMatchObject({ reason: 'UNDO_CONFLICT' });
  const { revision } = await undo({ requestId: 'once' });
  expect(await undo({ requestId: 'once' })).toMatchObject({ revision, applied: true });
  await expect(undo({ requestId: 'once', key: 'b' })).rejects.toMatchObject({ reason: 'REQUEST_ID_REUSED' });
  expect(await valuesOf(config, 'prod')).toEqual({ a: '2' });
});

it.each([{}, { to: 'yesterday' }, { to: '2999-01-01T00:00Z' }, { to: '1h', key: 'a', prefix: 'a' }, { toVersion: 1 }])(
  'rejects the selection %j',
  async (input) => {
    const { http } = await startMember();
    await expect(http.call('POST /undo/{namespace}', { ...prod, ...input })).rejects.toMatchObject({
      reason: 'INVALID_FIELD',
    });
  },
);
