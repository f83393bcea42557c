/** Ways in which an apply could lose someone's work, and exit with 0. */

import { execFileSync } from 'node:child_process';
import { cpSync, rmSync } from 'node:fs';
import path from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { repositoryOf } from '../../../src/programs/apply/checkout.js';
import { FakeTerminal } from '../../cli/fake-terminal.js';
import { Repository } from '../../cli/repository.js';
import { TestCluster } from '../../support/cluster.js';
import { quorate } from '../../support/command.js';
import { restoreInPlace, saveBackup } from '../../support/restore.js';
import { until } from '../../support/until.js';
import { DIFFERENT, failure, inEmptyFolder, manifest, startSite, write } from './fixture.js';

let site: Awaited<ReturnType<typeof startSite>>;

beforeEach(async () => {
  inEmptyFolder();
  site = await startSite();
});

describe('a checkout', () => {
  const files = (folder: string, documents: Record<string, string>) => ({
    [`${folder}/quorate.yaml`]: 'name: config\n',
    ...Object.fromEntries(Object.entries(documents).map(([key, text]) => [`${folder}/documents/prod/${key}`, text])),
  });
  const apply = (clone: string, folder = 'shop') => `apply ${path.relative('.', clone)}/${folder} --prune`;
  let repository: Repository;
  let first: string;

  beforeEach(() => {
    repository = new Repository('ours');
    first = repository.commit(files('shop', { a: '1' }));
  });

  it('without a commit is not applied', async () => {
    write(manifest());
    for (const words of [['init'], ['add', '.']]) execFileSync('git', words, { cwd: 'shop', stdio: 'pipe' });
    expect(await site.unchanged('apply shop')).toMatchObject(failure(4, 'has no commits yet: commit the files'));
  });

  it('that Git cannot read is not applied, even the first time', async () => {
    const old = repository.clone();
    const isRejected = async () => {
      expect(await site.unchanged(apply(old), { PATH: old })).toMatchObject(failure(4, 'git is not installed'));
      expect(await site.unchanged(apply(old), { GIT_TEST_ASSUME_DIFFERENT_OWNER: '1' })).toMatchObject(
        failure(4, /dubious ownership.*safe.directory, or use --allow-older-commit/),
      );
    };
    await isRejected();
    cpSync(old, 'archive', { recursive: true });
    rmSync('archive/.git', { recursive: true });
    const onGitHub = { GITHUB_WORKSPACE: path.resolve('archive') };
    expect(await site.unchanged(apply('archive'), onGitHub)).toMatchObject(failure(4, 'the workspace has no .git'));

    repository.commit(files('shop', { a: '2', b: '2' }));
    expect((await site.quorate(apply(repository.clone()))).code).toBe(0);
    await isRejected();
    expect(await site.unchanged(apply('archive'))).toMatchObject(failure(4, 'Git does not track it'));
    expect(await site.unchanged(apply(old))).toMatchObject(failure(4, 'is not newer'));
    expect((await site.quorate(`${apply(old)} --allow-older-commit`, { PATH: old })).code).toBe(0);
    expect(await site.text('prod/a')).toBe('1');
  });

  it('of another repository or directory cannot use the same name', async () => {
    repository.commit({ ...files('shop', { b: '1' }), ...files('other', { a: '1' }) });
    const clone = repository.clone();
    expect((await site.quorate(apply(clone))).code).toBe(0);
    const theirs = new Repository('theirs');
    theirs.commit(files('shop', { a: '1' }));
    const taken = failure(4, 'the name config belongs to the directory ours/origin/shop/');
    for (const line of [apply(theirs.clone()), apply(theirs.clone({ isShallow: true })), apply(clone, 'other')]) {
      expect(await site.unchanged(line)).toMatchObject(taken);
      expect(await site.unchanged(line.replace('apply', 'plan'))).toMatchObject(taken);
    }
    // Without a remote, only the history tells the two apart.
    for (let count = 0; count < 3; count++) theirs.commit();
    expect(await site.unchanged(apply(theirs.origin))).toMatchObject(failure(4, 'from another repository'));

    repository.commit({ 'shop/quorate.yaml': null, ...files('moved', { a: '1', b: '1' }) });
    const moved = repository.clone();
    expect((await site.quorate(apply(moved, 'moved'))).code).toBe(0);
    expect((await site.quorate(`${apply(moved, 'other')} --take-over`)).code).toBe(0);
    expect(await site.unchanged(apply(moved, 'moved'))).toMatchObject(failure(4, 'ours/origin/other/'));
  });

  it.each([false, true])('of a branch from an old commit does not win by its date; shallow: %s', async (isShallow) => {
    repository.commit(files('shop', { b: '1' }));
    expect((await site.quorate(apply(repository.clone({ isShallow })))).code).toBe(0);
    repository.switchTo('feature', first);
    repository.commit(files('shop', { a: 'feature' }));
    expect(await site.unchanged(apply(repository.clone({ isShallow })))).toMatchObject(
      failure(4, isShallow ? /from branch main.*--unshallow/ : /from branch main.*does not contain it/),
    );
    repository.switchTo('main');
    for (const a of ['2', '3']) repository.commit(files('shop', { a }));
    expect((await site.quorate(apply(repository.clone({ isShallow })))).code).toBe(0);
    expect([await site.text('prod/a'), await site.text('prod/b')]).toEqual(['3', '1']);
  });

  it('names its repository in the same way for every protocol, without credentials', () => {
    const urls = [
      'https://bot:hunter2@example.com/Acme/config.git',
      'git@work:acme/config.git',
      'ssh://git@example.com:7999/acme/config/',
      'https://example.com/org/acme/_git/config',
    ];
    expect(new Set(urls.map(repositoryOf))).toEqual(new Set(['acme/config']));
    expect(repositoryOf('https://bot:hunter2@example.com/config?token=x')).toBe('config');
  });
});

describe('an emergency change', () => {
  const start = async (...lines: string[]) => {
    for (const a of ['1', '2']) {
      write({ ...manifest(...lines), 'documents/prod/a': a });
      await site.converge();
    }
    write({ 'documents/dev/unrelated': '1' });
  };
  const stopped = (text: string) => failure(4, new RegExp(`${text}.*--overwrite`));

  it('is named when an apply overwrites it', async () => {
    await start('onDrift: overwrite');
    await site.config.put('prod/a', 'fix', { author: 'ann', comment: 'incident 88' });
    expect((await site.converge()).output).toMatch(/prod\/a .*overwrites the edit by root \(as ann\) at .*incident 88/);
    write({ 'documents/prod/a': '3' });
    expect((await site.converge()).output).not.toContain('overwrites');
  });

  it.each([
    ['edit', 'config put prod/a fix'],
    ['rollback', 'config rollback prod/a --to 1'],
    ['deletion', 'config delete prod/a'],
  ])('stops an apply: %s', async (kind, command) => {
    await start();
    expect((await site.quorate(command)).code).toBe(0);
    expect(await site.unchanged('apply shop')).toMatchObject(stopped(`overwrites the ${kind} by root`));
    expect(await site.unchanged('plan shop')).toMatchObject(failure(DIFFERENT, '--overwrite'));
    await site.converge('--overwrite');
    expect(await site.text('prod/a')).toBe('2');
  });

  it('no longer stops the directory once it has been made there too', async () => {
    await start('onDrift: stop');
    await site.converge();
    await site.config.put('prod/a', 'fix');
    write({ 'documents/prod/a': 'fix' });
    await site.converge();
    expect((await site.unchanged('apply shop')).code).toBe(0);
    write({ 'documents/prod/a': '3' });
    await site.converge();
  });

  it('is told apart from the change of a layer that the directory does not own', async () => {
    await site.config.put('base/all.json', { a: 1 });
    write({
      ...manifest('onDrift: stop', 'documents: {prod/app.json: {layers: [base/all.json]}}'),
      'documents/prod/app.json': '{"b": 1}',
    });
    await site.converge();
    await site.config.put('base/all.json', { a: 2 });
    write({ 'documents/prod/app.json': '{"b": 2}' });
    await site.converge();
    await site.config.put('prod/app.json', { b: 'fix' }, { layers: ['base/all.json'], comment: 'by hand' });
    for (const a of [3, 4]) await site.config.put('base/all.json', { a });
    expect(await site.unchanged('apply shop')).toMatchObject(stopped('by hand'));
  });

  it('can be to any other resource', async () => {
    const withGrants = (...grants: string[]) =>
      manifest(
        `roles: {web: {grants: [${grants}]}}`,
        'users: {ann: {roles: [web]}}',
        'services: {prod/web: {policy: pick_first}}',
      );
    write(withGrants('config read prod', 'config write prod'));
    await site.converge();
    await site.client.auth.revoke('web', ['config write prod']);
    await site.client.registry.putService('prod', 'web', { policy: 'least_request' });
    const { errors } = await site.unchanged('apply shop');
    for (const id of ['role web', 'service prod/web']) expect(errors).toContain(`${id}: applying overwrites a change`);
    write(withGrants('config read prod'));
    expect((await site.unchanged('apply shop')).errors).not.toContain('role web');
    await site.converge('--overwrite');
    write(withGrants('config read dev'));
    expect((await site.converge()).output).not.toContain('overwrites');
  });

  it('can be the abort of a release', async () => {
    write({ ...manifest('policies: {prod/*: {steps: [{count: 1}]}}'), 'documents/prod/a': '1' });
    await site.converge();
    // The directory's own aborts do not count.
    for (const [a, code] of [
      ['2', DIFFERENT],
      ['1', 0],
      ['2', DIFFERENT],
    ] as const) {
      write({ 'documents/prod/a': a });
      expect((await site.quorate('apply shop')).code).toBe(code);
    }
    expect((await site.quorate('config abort prod/a')).code).toBe(0);
    expect(await site.unchanged('apply shop')).toMatchObject(stopped('which was aborted by root'));
    write({ 'documents/prod/a': '3' });
    expect((await site.quorate('apply shop')).code).toBe(DIFFERENT);
  });
});

it('applies the latest commit after a restore', async () => {
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  const apply = (n: number) => {
    write({ ...manifest(`services: {prod/web: {minUsable: ${n}}}`), 'documents/prod/a': `${n}` });
    return quorate(cluster, 'apply', path.resolve('shop'));
  };
  await apply(1);
  await saveBackup(cluster, path.resolve('backup'));
  await apply(2);
  await restoreInPlace(cluster, path.resolve('backup'));
  expect(await apply(2)).toMatchObject({ code: 0, output: expect.stringContaining('2 to update') });
});

it('deletes a moved document only after the new one is approved', async () => {
  write({ ...manifest('namespaces: {prod: {approvals: 1}}'), 'documents/dev/a': '1', 'documents/dev/b': '1' });
  await site.converge();
  write({ 'documents/dev/a': null, 'documents/dev/b': '2', 'documents/prod/a': '1' });
  for (const _run of [1, 2]) expect((await site.quorate('apply shop --prune')).code).toBe(DIFFERENT);
  expect([await site.text('dev/a'), await site.text('dev/b')]).toEqual(['1', '2']);
  const terminal = new FakeTerminal();
  const following = site.quorate('apply shop --prune --follow', {}, terminal);
  const id = await until('it waits', () => /config approve (\d+)/.exec(terminal.errors.join())?.[1]);
  await site.userWith('config approve prod').config.proposals.approve(Number(id));
  expect([(await following).code, await site.text('dev/a'), await site.text('prod/a')]).toEqual([0, undefined, '1']);
});

it("says how it converts a file's bytes", async () => {
  await site.config.put('prod/line', 'a');
  write({
    ...manifest('documents: {prod/exact: {verbatim: true}}'),
    'documents/prod/exact': '\ufeffa\r\nb\r\n',
    'documents/prod/line': 'b\n',
    'documents/prod/notepad': '\ufeffa\r\nb\r\n',
    'documents/prod/wide': Buffer.from('\ufeffa\nb\n', 'utf16le'),
  });
  const { changes } = JSON.parse((await site.quorate('plan shop --json')).output);
  expect(changes).toMatchObject([
    { notes: [] },
    { notes: [expect.stringContaining('overwrites'), 'removes the final newline'] },
    { notes: ['removes the byte order mark', 'converts CRLF to LF'] },
    { notes: ['converts UTF-16 to UTF-8'] },
  ]);
});

describe('a canary release that is impossible', () => {
  const policy = 'policies: {prod/*: {steps: [{count: 1}]}}';

  beforeEach(async () => {
    write({ ...manifest(policy), 'documents/prod/a.json': '{"a": 1}', 'documents/base/l.json': '{"l": 1}' });
    await site.converge();
  });

  it('stops an apply, once another namespace layers on the document', async () => {
    await site.config.put('qa/a.json', {}, { layers: ['prod/a.json'] });
    write({ 'documents/prod/a.json': '{"a": 2}' });
    for (const verb of ['plan', 'apply'])
      expect(await site.unchanged(`${verb} shop`)).toMatchObject(failure(4, /release of prod\/a.json.*qa\/a.json/));
    expect((await site.converge('--override incident')).output).toContain('bypasses');
  });

  it('stops an apply that adds a layer with new values', async () => {
    write(manifest(policy, 'documents: {prod/a.json: {layers: [base/l.json]}}'));
    expect(await site.unchanged('apply shop')).toMatchObject(failure(4, 'a release cannot add layers'));
  });

  it('stops a copy, a proposal, and the approval of an earlier proposal', async () => {
    await site.config.put('dev/a.json', { a: 2 });
    const change = { name: 'prod/a.json', put: '{"a": 2}' };
    const { id } = await site.config.proposals.propose([change], { approvals: 1, rollout: {} });
    await site.config.put('qa/a.json', {}, { layers: ['prod/a.json'] });
    for (const line of ['config copy dev prod a.json --yes --release', 'config propose prod/a.json {} --to 1'])
      expect((await site.unchanged(line)).errors).toContain('a release covers one namespace');
    await Promise.allSettled([site.userWith('config approve prod').config.proposals.approve(id)]);
    expect((await site.config.proposals.get(id)).state).not.toBe('PUBLISHED');
    expect(await site.text('prod/a.json')).toBe('{"a": 1}');
  });
});
