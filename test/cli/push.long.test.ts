/** `config push` from a fresh checkout, as in CI. */
import { readFileSync, rmSync } from 'node:fs';
import { beforeEach, describe, expect, it } from 'vitest';
import { failure, inEmptyFolder, startSite } from '../programs/apply/fixture.js';
import { Repository } from './repository.js';
import { save } from './workplace.js';

let site: Awaited<ReturnType<typeof startSite>>;

beforeEach(async () => {
  inEmptyFolder();
  site = await startSite();
});

describe.each([false, true])('a Git checkout (shallow: %s)', (isShallow) => {
  let repository: Repository;
  const push = () => site.quorate(`config push ${repository.clone({ isShallow })}/conf prod --strict --yes`);

  beforeEach(() => {
    repository = new Repository('.');
  });

  it('publishes a second change, but not over an edit in the cluster', async () => {
    for (const value of ['1', '2']) {
      repository.commit();
      repository.commit({ 'conf/a': value });
      expect([await push(), await site.text('prod/a')]).toMatchObject([{ code: 0 }, value]);
    }
    await site.config.put('prod/a', 'hotfix');
    repository.commit({ 'conf/a': '3' });
    expect([await push(), await site.text('prod/a')]).toMatchObject([{ code: 4 }, 'hotfix']);
  });

  it('publishes a revert to the pulled value, but not an older commit', async () => {
    await site.config.put('prod/a', '1');
    await site.quorate('config pull origin/conf prod');
    repository.commit();
    repository.commit({ 'conf/a': '2' });
    const older = repository.clone();
    await push();
    repository.revert();
    expect([await push(), await site.text('prod/a')]).toMatchObject([{ code: 0 }, '1']);
    repository.commit({ 'conf/a': '3' });
    await push();
    expect([(await site.quorate(`config push ${older}/conf`)).code, await site.text('prod/a')]).toEqual([4, '3']);
  });
});

it('says that an unchanged file differs from the cluster, and makes them equal with --force', async () => {
  await site.config.publish(['prod/a', 'prod/b'].map((name) => ({ name, put: '1' })));
  await site.quorate('config pull conf prod');
  await site.config.publish([
    { name: 'prod/a', put: '2' },
    { name: 'prod/b', delete: true },
  ]);
  const { code, output } = await site.quorate('config push conf');
  expect([code, output]).toEqual([
    0,
    expect.stringMatching(/keep +prod\/a .*\nkeep +prod\/b .*\n.*2 files still differ/),
  ]);
  expect(await site.unchanged('config push conf --strict')).toMatchObject(failure(4, '--force'));
  expect((await site.quorate('config push conf --force')).code).toBe(0);
  expect([await site.text('prod/a'), await site.text('prod/b')]).toEqual(['1', '1']);
});

it('deletes a document that has no file with --force --delete, even without a pull', async () => {
  await site.config.publish(['prod/a', 'prod/b', 'dev/a'].map((name) => ({ name, put: '1' })));
  save('all/prod/a', '1');
  expect((await site.unchanged('config push all --delete')).output).toMatch(/^keep +prod\/b/);
  expect((await site.quorate('config push all --force --delete')).code).toBe(0);
  expect([await site.text('prod/b'), await site.text('dev/a')]).toEqual([undefined, '1']);
  rmSync('all/prod/a');
  expect(await site.unchanged('config push all dev --force --delete')).toMatchObject(failure(4, 'has no files'));
});

it('does not claim that --force has published a file whose document is a secret', async () => {
  await site.config.put('prod/key', 'hunter2', { secret: true });
  save('conf/key', 'other');
  expect(await site.unchanged('config push conf prod --force')).toMatchObject(failure(4, 'prod/key'));
});

it('starts a canary release, and does not call it published', async () => {
  await site.config.put('prod/a', '1');
  await site.config.policies.put('prod/*', { requireRelease: true });
  await site.quorate('config pull conf prod');
  save('conf/a', '2');
  expect((await site.unchanged('config push conf --release --dry-run')).code).toBe(0);
  expect((await site.quorate('config push conf --to 1 --to 50%')).output).not.toContain('published');
  expect(await site.openReleases()).toMatchObject([{ steps: [{ count: 1 }, { percent: 50 }] }]);
  save('conf/a', '1');
  expect(await site.unchanged('config push conf --force')).toMatchObject(failure(0, /release \d+ .* prod\/a/));
});

it('pulls and pushes the own values of layered documents with --overrides', async () => {
  await site.config.put('base/all.json', { a: 1 });
  await site.config.put('prod/app.json', '{"b": 1}', { layers: ['base/all.json'] });
  await site.quorate('config pull conf prod --overrides');
  expect(readFileSync('conf/app.json', 'utf8')).toBe('{"b": 1}');
  await site.config.put('base/all.json', { a: 2 });
  save('conf/app.json', '{"b": 2}');
  expect((await site.quorate('config push conf')).code).toBe(0);
  expect((await site.config.get('prod/app.json'))?.json()).toEqual({ a: 2, b: 2 });
  await site.quorate('config pull merged prod');
  expect(await site.unchanged('config push merged --overrides')).toMatchObject(failure(4, 'merged values'));
});
