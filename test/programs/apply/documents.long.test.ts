/** `apply` with layers, schemas, canary releases and review. */
import { beforeEach, describe, expect, it } from 'vitest';
import { present } from '../../../src/base/assert.js';
import type { Proposal } from '../../../src/client/index.js';
import { until } from '../../support/until.js';
import { DIFFERENT, failure, inEmptyFolder, manifest, startSite, write } from './fixture.js';

let site: Awaited<ReturnType<typeof startSite>>;

beforeEach(async () => {
  inEmptyFolder();
  site = await startSite();
});

const json = async (name: string) => (await site.config.get(name))?.json();
const openRelease = () => until('a release is open', async () => (await site.openReleases())[0]);

it('gives the env type only to new documents', async () => {
  await site.config.put('prod/web/.env.test', 'A=1', { contentType: '' });
  write({
    ...manifest('documents: {prod/web/.env.local: {file: a.env}, prod/web/.env.test: {file: a.env}}'),
    'a.env': 'A=1',
  });
  await site.converge();
  const stored = await Promise.all(['local', 'test'].map((name) => site.config.get(`prod/web/.env.${name}`)));
  expect(stored).toMatchObject([{ contentType: 'text/x-env' }, { contentType: '', version: 1 }]);
});

describe('layers and schemas', () => {
  const layered = 'documents: {prod/app.json: {layers: [base/all.json]}}';
  const withSchema = manifest(layered, 'schemas: {prod/*: {file: app.schema.json}}');
  const requiring = (...required: string[]) => ({ 'app.schema.json': JSON.stringify({ required, maxProperties: 2 }) });
  const contents = (base: object, own: object) => ({
    'documents/base/all.json': JSON.stringify(base),
    'documents/prod/app.json': JSON.stringify(own),
  });

  beforeEach(async () => {
    write({ ...withSchema, ...requiring('a', 'b'), ...contents({ a: 1 }, { b: 1 }) });
    await site.converge();
  });

  it('change together with their dependents, in one revision', async () => {
    write(contents({ b: 2 }, { a: 2 }));
    await site.converge();
    const [layer, dependent] = await Promise.all([site.config.get('base/all.json'), site.config.get('prod/app.json')]);
    expect([dependent?.json(), dependent?.version, dependent?.revision]).toEqual([{ a: 2, b: 2 }, 2, layer?.revision]);
  });

  it('reject a root that is not a mapping in the plan', async () => {
    write(contents({ a: 1 }, [1]));
    expect(await site.unchanged('plan shop')).toMatchObject(failure(4, /would replace all keys/));
    write(contents([1], { a: 1, b: 1 }));
    expect(await site.unchanged('plan shop')).toMatchObject(failure(4, /base\/all.json is not a mapping/));
  });

  it('accept a schema and a document that each reject the old version of the other', async () => {
    write({ ...requiring('a', 'c'), ...contents({ a: 1 }, { c: 1 }) });
    await site.converge();
    expect(await json('prod/app.json')).toEqual({ a: 1, c: 1 });
  });

  it('check the dependents of a layer, and documents outside the directory, before any write', async () => {
    write(contents({}, { b: 1 }));
    expect(await site.unchanged('apply shop')).toMatchObject(failure(4, /prod\/app.json:1: .*SCHEMA_MISMATCH/));
    await site.config.put('prod/other.json', { a: 1, b: 1 });
    write({ ...requiring('a', 'c'), ...contents({ a: 1 }, { c: 1 }) });
    expect(await site.unchanged('apply shop')).toMatchObject(failure(4, 'quorate.yaml:3: prod/other.json'));
  });

  it('name the line that violates a schema', async () => {
    write({
      'app.schema.json': '{"properties": {"b": {"maximum": 1}}}',
      'documents/prod/app.json': '{\n"a": 1,\n"b": 2\n}',
    });
    expect(await site.unchanged('plan shop')).toMatchObject(failure(4, 'shop/documents/prod/app.json:3: '));
  });

  it('prune a layer only once nothing uses it', async () => {
    await site.config.put('dev/app.json', '{}', { layers: ['base/all.json'] });
    write({ ...manifest(), ...contents({}, { a: 1, b: 1 }) });
    write({ 'documents/base': null });
    expect(await site.unchanged('apply shop --prune')).toMatchObject(
      failure(1, 'dev/app.json: its layer base/all.json would be deleted'),
    );
    await site.config.delete('dev/app.json');
    await site.converge('--prune');
    expect([await json('base/all.json'), (await site.config.get('prod/app.json'))?.layers]).toEqual([
      undefined,
      undefined,
    ]);
  });

  it('change more related documents than one request holds', async () => {
    const names = Array.from({ length: 140 }, (_, i) => `dev/${i}.json`);
    const entries = names.map(
      (name, i) => `  ${name}: {layers: [${i < 100 ? 'base/x.json, ' : ''}${i > 90 ? 'base/y.json' : ''}]}`,
    );
    write({ 'many.quorate.yaml': ['documents:', ...entries].join('\n') });
    for (const n of [1, 2]) {
      write(
        Object.fromEntries(
          [...names, 'base/x.json', 'base/y.json'].map((name) => [`documents/${name}`, JSON.stringify({ [name]: n })]),
        ),
      );
      await site.converge();
    }
    expect(await json('dev/95.json')).toEqual({ 'base/x.json': 2, 'base/y.json': 2, 'dev/95.json': 2 });
  });

  it('turn review on and off for a layer and its dependents in the order that the cluster needs', async () => {
    const approvals = (base: number, prod: number) =>
      write({ 'review.quorate.yaml': `namespaces: {prod: {approvals: ${prod}}, base: {approvals: ${base}}}` });
    approvals(0, 1);
    expect(await site.unchanged('apply shop')).toMatchObject(failure(1, 'at least as many approvals'));
    for (const count of [1, 0]) {
      approvals(count, count);
      await site.converge();
    }
  });
});

describe('a release policy', () => {
  const policy = 'policies: {prod/*: {requireRelease: true, steps: [{count: 1, for: 15s}]}}';

  beforeEach(async () => {
    write({ ...manifest(policy), 'documents/prod/a': '1', 'documents/prod/b': '1' });
    await site.converge();
    write({ 'documents/prod/a': '2' });
  });

  it('is not finished until the release is promoted, and starts it only once', async () => {
    expect(await site.quorate('apply shop')).toMatchObject(failure(DIFFERENT, 'waiting for release'));
    expect((await site.unchanged('apply shop')).code).toBe(DIFFERENT);
    expect(await site.unchanged('plan shop')).toMatchObject({
      code: DIFFERENT,
      output: expect.stringContaining('pending in release'),
    });
    const following = site.quorate('apply shop --follow');
    await site.config.releases.promote(await openRelease());
    expect([(await following).code, await site.text('prod/a')]).toEqual([0, '2']);
  });

  it('tolerates an effect for one release, also through a saved plan', async () => {
    expect((await site.quorate('plan shop --tolerate slowdown --out plan.json')).output).toContain(
      'tolerates slowdown',
    );
    await site.quorate('apply shop --plan plan.json');
    expect((await site.config.releases.get(await openRelease())).tolerate).toEqual(['slowdown']);
  });

  it('stores the effects that a policy tolerates, in any order', async () => {
    write({ ...manifest('policies: {prod/*: {tolerate: [slowdown, refusals]}}'), 'documents/prod/a': '1' });
    await site.converge();
    expect((await site.config.policies.list('prod'))[0]?.tolerate).toEqual(['refusals', 'slowdown']);
  });

  it('fails on a rollback, and does not release the same content again', async () => {
    const following = site.quorate('apply shop --follow');
    site.rollBack(await openRelease());
    expect(await following).toMatchObject(failure(1, 'rolled back'));
    expect((await following).errors).not.toContain('have taken effect');
    write({ 'documents/dev/c': '1' });
    for (const verb of ['plan', 'apply'])
      expect(await site.unchanged(`${verb} shop`)).toMatchObject(failure(4, /prod\/a: .*TAKEN_BACK/));
    expect((await site.quorate('apply shop --again')).code).toBe(DIFFERENT);
  });

  it.each([[{ 'documents/prod/a': '1' }], [{ 'documents/prod/a': '1', 'documents/prod/new': null }]])(
    'aborts its release when the change is reverted: %j',
    async (revert) => {
      if ('documents/prod/new' in revert) write({ 'documents/prod/a': '1', 'documents/prod/new': '1' });
      await site.quorate('apply shop');
      write(revert);
      expect(await site.quorate('plan shop')).toMatchObject({
        code: DIFFERENT,
        output: expect.stringContaining('abort release'),
      });
      await site.converge();
      expect(await site.openReleases()).toEqual([]);
    },
  );

  it('carries the changes of a superseded release into the next one', async () => {
    write({ 'documents/prod/b': '2' });
    await site.quorate('apply shop');
    write({ 'documents/prod/b': '3' });
    expect((await site.quorate('apply shop')).code).toBe(DIFFERENT);
    await site.config.releases.promote(await openRelease());
    expect([await site.text('prod/a'), await site.text('prod/b')]).toEqual(['2', '3']);
  });

  it("aborts someone else's release only with --replace", async () => {
    write({ 'documents/prod/a': '1' });
    await site.config.release('prod/b', 'theirs');
    expect(await site.unchanged('apply shop')).toMatchObject(failure(4, '--replace'));
    await site.converge('--replace');
    expect(await site.openReleases()).toEqual([]);
  });

  it('holds for a commit that removes it, and for one that adds it', async () => {
    write(manifest());
    expect((await site.quorate('apply shop --prune')).code).toBe(DIFFERENT);
    await site.config.releases.promote(await openRelease());
    write({ ...manifest(policy), 'documents/prod/a': '3' });
    expect([(await site.quorate('apply shop')).code, await site.text('prod/a')]).toEqual([DIFFERENT, '2']);
    expect((await openRelease()).steps).toMatchObject([{ count: 1, forMs: 15_000 }]);
  });

  it('rejects a layer in another namespace that would reach protected documents at once', async () => {
    write({
      'documents/prod/a': '1',
      'documents/base/l': '1',
      'documents/prod/b': '',
      ...manifest(policy, 'documents: {prod/b: {layers: [base/l]}}'),
    });
    await site.converge();
    write({ 'documents/base/l': '2' });
    expect(await site.unchanged('apply shop')).toMatchObject(failure(4, 'a release covers one namespace'));
    await site.converge('--override incident');
    expect(await site.text('prod/b')).toBe('2');
  });

  it('adds a dependent after the release of its layer', async () => {
    const rules = 'policies: {prod/*: {steps: [{count: 1}]}}';
    write({ ...manifest(rules), 'documents/prod/a': '1' });
    await site.converge();
    write({
      ...manifest(rules, 'documents: {prod/c: {layers: [prod/a]}}'),
      'documents/prod/a': '2',
      'documents/prod/c': '',
    });
    const following = site.quorate('apply shop --follow');
    await site.config.releases.promote(await openRelease());
    expect([await following, await site.text('prod/c')]).toMatchObject([{ code: 0 }, '2']);
  });

  it('does not undo an edit that is made while it follows a release', async () => {
    const following = site.quorate('apply shop --follow');
    const release = await openRelease();
    await site.config.proposals.propose([{ name: 'prod/b', put: 'hotfix' }], { override: 'incident' });
    await site.config.releases.promote(release);
    expect([await following, await site.text('prod/b')]).toMatchObject([
      failure(4, 'prod/b: applying overwrites the edit'),
      'hotfix',
    ]);
  });
});

describe('review', () => {
  async function proposals(): Promise<Proposal[]> {
    const open: Proposal[] = [];
    for await (const proposal of site.config.proposals.list()) open.push(proposal);
    return open;
  }
  const approve = async () =>
    site
      .userWith('config approve prod')
      .config.proposals.approve(present((await proposals())[0], 'a proposal is open').id);

  beforeEach(async () => {
    write({ ...manifest('namespaces: {prod: {approvals: 1}}'), 'documents/prod/a': '1' });
    await site.converge();
    write({ 'documents/prod/a': '2' });
  });

  it('proposes a change once, and reports success only after its approval', async () => {
    expect(await site.quorate('apply shop')).toMatchObject(failure(DIFFERENT, 'has 0 of 1 approval'));
    expect((await site.unchanged('apply shop')).code).toBe(DIFFERENT);
    await approve();
    expect([(await site.unchanged('apply shop')).code, await site.text('prod/a')]).toEqual([0, '2']);
  });

  it('withdraws a proposal that a later commit replaces or reverts', async () => {
    await site.quorate('apply shop');
    write({ 'documents/prod/a': '3' });
    await site.quorate('apply shop');
    expect(await proposals()).toHaveLength(1);
    write({ 'documents/prod/a': '1' });
    await site.converge();
    expect(await proposals()).toEqual([]);
  });

  it('follows a proposal into its release, and fails if either ends badly', async () => {
    await site.config.policies.put('prod/*', { requireRelease: true });
    const withdrawn = site.quorate('apply shop --follow');
    await site.config.proposals.withdraw((await until('it is proposed', async () => (await proposals())[0])).id);
    expect(await withdrawn).toMatchObject(failure(1, 'withdrawn'));
    const rolledBack = site.quorate('apply shop --follow');
    await until('it is proposed', async () => (await proposals())[0]);
    await approve();
    site.rollBack(await openRelease());
    expect(await rolledBack).toMatchObject(failure(1, 'rolled back'));
  });
});
