/** `config copy` from staging to production, within one cluster and between two. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { connect } from '../../src/client/index.js';
import { twoClusters } from './two-clusters.js';

async function start(sourceCluster: 'prod' | 'staging') {
  const all = await twoClusters();
  const clientOf = async ({ address, tokenFile }: typeof all.prod) => {
    const client = connect({ endpoints: address, tokenFile, consumer: false });
    onTestFinished(() => client.close());
    await client.secrets.use('k1');
    return client.config;
  };
  await all.done('context use prod');
  const to = await clientOf(all.prod);
  const from = sourceCluster === 'prod' ? to : await clientOf(all.staging);
  const flag = sourceCluster === 'prod' ? '' : ' --source-context staging';
  const copy = (words = '') => all.quorate(`config copy qa live --yes${flag} ${words}`.trim());
  const live = async (key: string) => (await to.get(`live/${key}`))?.text();
  return { ...all, from, to, copy, live };
}

describe.each([
  ['within a cluster', 'prod'],
  ['between clusters', 'staging'],
] as const)('%s', (_where, sourceCluster) => {
  async function layered() {
    const all = await start(sourceCluster);
    for (const [config, namespace] of [
      [all.from, 'qa'],
      [all.to, 'live'],
    ] as const) {
      await config.put(`${namespace}/env.yaml`, `db: ${namespace}-db\n`);
      await config.put(`${namespace}/app.yaml`, `limit: ${namespace.length}\n`, { layers: [`${namespace}/env.yaml`] });
    }
    return all;
  }

  it("keeps production's database unless its layer is named", async () => {
    const { copy, live } = await layered();
    for (const words of ['', "'env*' app.yaml --secrets --layers copy"]) {
      const { code, output } = await copy(words);
      expect([code, output]).toEqual([0, expect.stringMatching(/skip +live\/env.yaml +\(a layer in/)]);
      expect(await live('app.yaml')).toBe('db: live-db\nlimit: 2\n');
    }
    expect(await copy('env.yaml')).toMatchObject({ code: 0, output: expect.stringContaining('through a layer') });
    expect(await live('app.yaml')).toBe('db: qa-db\nlimit: 2\n');
  });

  it("does not put the values of the source's layers into a plain document, unless told to flatten", async () => {
    const { to, copy, live } = await layered();
    await to.put('live/app.yaml', 'db: live-db\n', { part: 'whole' });
    const { code, errors } = await copy('app.yaml');
    expect([code, errors]).toEqual([4, expect.stringMatching(/values of qa\/env.yaml.*--layers flatten/)]);
    expect(await live('app.yaml')).toBe('db: live-db\n');
    expect((await copy('app.yaml --layers flatten')).code).toBe(0);
    expect(await live('app.yaml')).toContain('qa-db');
  });

  it('keeps a document that the copy turns into a layer, and warns about a new layer', async () => {
    const { to, copy, live } = await layered();
    await to.delete('live/app.yaml');
    await copy();
    expect(await live('app.yaml')).toBe('db: live-db\nlimit: 2\n');
    await to.delete('live/app.yaml');
    await to.delete('live/env.yaml');
    expect(await copy()).toMatchObject({ code: 0, errors: expect.stringContaining('live/env.yaml is a new layer') });
  });

  it('keeps a layer whose dependents the user cannot see, even with --delete', async () => {
    const { from, to, copy, live, prod, home } = await start(sourceCluster);
    await from.put('qa/a.json', '{"a":1}');
    for (const key of ['a.json', 'b.json']) await to.put(`live/${key}`, '{}');
    await to.put('other/c.json', '{}', { layers: ['live/a.json', 'live/b.json'] });
    const tokenFile = path.join(home, 'limited.token');
    writeFileSync(tokenFile, prod.users.with('config write live', 'config read qa').secret, { mode: 0o600 });
    expect(await copy(`--delete --token-file ${tokenFile}`)).toMatchObject({
      code: 0,
      output: expect.stringContaining('nothing to copy'),
    });
    expect([await live('a.json'), await live('b.json')]).toEqual(['{}', '{}']);
  });

  it("rejects a copy that adds a reference to the source's secrets, unless it is forced", async () => {
    const { from, to, copy } = await layered();
    await from.put('qa/env.yaml', 'password: {$secret: qa/in-layer}');
    await from.put('qa/db.json', { a: { $secret: 'qa/db/password' }, b: { $secret: 'shared/key' } });
    const errors = expect.stringMatching(/: live\/db.json would reference secrets of qa: qa\/db\/password;.*--force/);
    for (const flags of ['--yes', '--dry-run']) expect(await copy(flags)).toMatchObject({ code: 4, errors });
    expect(await to.get('live/db.json')).toBeUndefined();
    expect(await copy('--force')).toMatchObject({ code: 0, errors: '' });

    // A reference that the target has already, or one to a third namespace, is no obstacle.
    await from.put('qa/db.json', { a: { $secret: 'qa/db/password' }, b: { $secret: 'shared/other' }, c: 1 });
    expect(await copy('db.json --path c')).toMatchObject({ code: 0, errors: '' });
    expect(await copy('db.json')).toMatchObject({ code: 0, errors: '' });
    expect((await to.get('live/db.json'))?.text()).toContain('shared/other');
  });

  it('copies single values, and keeps the rest byte for byte', async () => {
    const { from, to, copy, live } = await start(sourceCluster);
    await from.put('qa/a.yaml', 'db: {host: qa, pool: 20}\nkey: {$secret: qa/key}');
    await to.put('live/a.yaml', '\uFEFF# ours\r\ndb:\r\n  host: live\r\n  pool: 10\r\n  old: 1\r\n');
    expect(await copy('a.yaml --path db.pool --dry-run')).toMatchObject({
      code: 0,
      output: expect.stringContaining('+  pool: 20'),
    });
    expect(await copy('a.yaml --path db.pool --path /db/old')).toMatchObject({ code: 0, errors: '' });
    const copied = Buffer.from((await to.get('live/a.yaml'))?.value ?? []).toString();
    expect(copied).toBe('\uFEFF# ours\r\ndb:\r\n  host: live\r\n  pool: 20\r\n  old: 1\r\n');
    expect(await copy('a.yaml --path db.pool')).toMatchObject({
      code: 0,
      output: expect.stringContaining('nothing to copy'),
    });
    expect(await copy('a.yaml --path db.old --path key --delete')).toMatchObject({
      code: 4,
      errors: expect.stringContaining('qa/key'),
    });
    expect(await copy('a.yaml --path db.old --path key --delete --force')).toMatchObject({ code: 0 });
    expect(await live('a.yaml')).not.toContain('old');
    expect(await copy('a.yaml --path db.poo')).toMatchObject({ code: 3 });
    expect(await copy('--path db')).toMatchObject({ code: 2 });
    expect(await to.get('live/a.yaml')).toMatchObject({ version: 3, contentType: 'application/yaml', user: 'prod' });
  });

  it("copies single values into a layered document's own values", async () => {
    const { to, copy } = await layered();
    expect(await copy('app.yaml --path db')).toMatchObject({ code: 3, errors: expect.stringContaining('own values') });
    await copy('app.yaml --path limit');
    expect(await to.source('live/app.yaml')).toMatchObject({ own: 'limit: 2\n', layers: [{ key: 'env.yaml' }] });
  });

  it('copies a secret only on request, and never prints it', async () => {
    const { from, to, copy } = await start(sourceCluster);
    await from.put('qa/key', 'hunter2', { secret: true });
    expect((await copy()).output).toContain('skip');
    expect(JSON.stringify(await copy('--secrets --diff'))).not.toContain('hunter2');
    const copied = await to.get('live/key');
    expect([copied?.secret, copied?.text()]).toEqual([true, 'hunter2']);
    expect((await copy('key')).output).toBe('nothing to copy\n');
  });

  it("goes through the target's releases and review", async () => {
    const { from, to, copy, live } = await start(sourceCluster);
    for (const key of ['a', 'b']) await from.put(`qa/${key}`, '1');
    expect(await copy('a --to 100% --manual')).toMatchObject({ code: 0, output: expect.stringContaining('Advance') });
    await to.putNamespace('live', { approvals: 1 });
    expect(await copy('b --dry-run')).toMatchObject({ code: 4, errors: expect.stringContaining('--propose') });
    expect(JSON.parse((await copy('b --propose --json')).output)).toMatchObject({ proposal: { state: 'WAITING' } });
    expect([await live('a'), await live('b')]).toEqual([undefined, undefined]);
  });
});

it('compares and copies namespaces of the same name in two clusters', async () => {
  const { from, to, done, quorate } = await start('staging');
  await from.publish(['same', 'a', 'new'].map((key) => ({ name: `shop/${key}`, put: '1\n' })));
  await to.publish([
    { name: 'shop/same', put: '1\n' },
    ...['a', 'old'].map((key) => ({ name: `shop/${key}`, put: '2\n' })),
  ]);
  const diff = () => done('config diff shop shop --source-context staging');
  expect(await diff()).toContain('--- staging:shop/a version 1\n+++ prod:shop/a version 1\n@@ -1 +1 @@\n-1\n+2\n');
  expect(await diff()).toContain('1 different, 1 only in staging:shop, 1 only in prod:shop, 1 identical');
  const line = 'config copy shop shop --source-context staging --delete';
  expect((await quorate(line, {}, 'y')).questions).toEqual([
    '[context prod, cluster prod-eu] Publish 3 changes in shop? [y/N] ',
  ]);
  expect(await diff()).toBe('no differences in 3 documents\n');
  expect(await to.get('shop/a')).toMatchObject({ comment: 'copied from staging:shop' });
});

it('deletes nothing that the source hides, and names a source that it cannot use', async () => {
  const { from, to, quorate, done, staging, live } = await start('staging');
  for (const key of ['open/a', 'closed']) {
    await from.put(`qa/${key}`, '1');
    await to.put(`live/${key}`, '2');
  }
  writeFileSync(staging.tokenFile, staging.users.with('config read qa/open/*').secret);
  const line = 'config copy qa live --source-context staging --delete --yes';
  expect(await quorate(line)).toMatchObject({ code: 6 });
  await done(`${line} open`);
  expect([await live('open/a'), await live('closed')]).toEqual(['1', '2']);
  await done('context set staging --no-credentials');
  expect(await quorate(line)).toMatchObject({ code: 6, errors: expect.stringContaining('context staging: ') });
});
