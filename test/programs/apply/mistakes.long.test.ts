/** Mistakes that a new user makes with a directory. */
import { execFileSync } from 'node:child_process';
import { beforeEach, expect, it } from 'vitest';
import { type Files, failure, inEmptyFolder, manifest, startSite, write } from './fixture.js';

let site: Awaited<ReturnType<typeof startSite>>;

beforeEach(async () => {
  inEmptyFolder();
  site = await startSite();
});

it.each(['', ' --skip-secrets'])("rejects a secret's file that would also be published: plan%s", async (flag) => {
  write({
    ...manifest('documents:', '  prod/password: {secret: {file: documents/prod/pw.txt}}'),
    'documents/prod/pw.txt': 'hunter2',
  });
  const result = await site.unchanged(`plan shop${flag}`);
  expect(result).toMatchObject(failure(1, /quorate.yaml:3: .*pw.txt holds a secret/));
  expect(JSON.stringify(result)).not.toContain('hunter2');
});

it('does not prune every file because a secret is left, but prunes one of two secrets', async () => {
  site.environment.PASSWORD = 'hunter2';
  const secrets = (...keys: string[]) =>
    manifest('documents:', ...keys.map((key) => `  prod/${key}: {secret: {env: PASSWORD}}`));
  write({ ...secrets('a', 'b'), 'documents/prod/motd': 'hello' });
  await site.converge();
  write({ documents: null });
  expect(await site.unchanged('apply shop --prune')).toMatchObject(failure(4, 'has no files in documents/'));
  expect((await site.converge('--prune --max-deletions 1')).errors).toContain('done: delete prod/motd');
  write(secrets('a'));
  await site.converge('--prune');
  expect(await site.text('prod/b')).toBeUndefined();
});

it.each<[Files, string | RegExp]>([
  [{ 'documents/prod/motd': '<<<<<<< HEAD\na\n=======\nb\n>>>>>>> main\n' }, 'unresolved merge conflict at line 1'],
  [manifest('users:', '  ann: {roles: web}'), 'quorate.yaml:3: users.ann.roles: must be a list'],
  [manifest('users:', '  ann: {person: !x y}'), 'put text that starts with ! in quotes'],
  [manifest('users:', '\xa0\xa0ann: {}'), 'quorate.yaml:3: this line has a no-break space (U+00A0)'],
  [{ 'quorate.yaml': 'name: shop\rusers:\r  ann: {roles: web}\r' }, 'quorate.yaml:3: users.ann.roles: must be a list'],
  [{ 'documents/prod/a.yaml': 'a: !env HOME\nb: 1\nb: 2' }, 'a.yaml:3: prod/a.yaml: this is not valid YAML'],
  [manifest('---', 'roles: {}'), 'remove the "---"'],
  [{ 'quorate.yaml': null, 'quorate.yml': 'name: shop' }, 'rename quorate.yml'],
])('names the cause of mistake %#', async (files, cause) => {
  write(manifest());
  write(files);
  expect(await site.unchanged('apply shop')).toMatchObject(failure('quorate.yml' in files ? 2 : 1, cause));
});

it("blames the token if only it lacks a permission, not the token's user", async () => {
  write(manifest('roles: {web: {}}'));
  const { secret } = await site.client.auth.createToken('ci', { user: 'root' });
  const { errors } = await site.unchanged('plan shop', { QUORATE_TOKEN: secret });
  expect(errors).toContain(`token ci lacks the permission "admin", which its user root has`);
});

it('does not describe a misspelled namespace as empty', async () => {
  await site.config.put('prod/a', '1');
  expect(await site.quorate('describe out --namespace prod,prdo')).toMatchObject({
    code: 3,
    errors: expect.stringContaining('namespace prdo'),
  });
});

it('describes exact bytes so that a Windows checkout keeps them', async () => {
  await site.config.put('prod/a', '\ufeffx\ny\n');
  expect((await site.quorate('describe shop')).code).toBe(0);
  const git = (...words: string[]) =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...words]);
  git('-C', 'shop', 'init', '-q');
  git('-C', 'shop', 'add', '.');
  git('-C', 'shop', 'commit', '-qm', 'describe');
  git('clone', '-q', '-c', 'core.autocrlf=true', 'shop', 'windows');
  expect(await site.quorate('plan windows')).toMatchObject({ code: 0 });
});
