/** `plan` and `apply`: validation, saved plans, ownership, pruning, permissions and output. */
import { readFileSync, symlinkSync } from 'node:fs';
import { beforeEach, describe, expect, it } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { directoryService } from '../../../src/wire/proto/gen/quorate.js';
import { FakeTerminal } from '../../cli/fake-terminal.js';
import { save } from '../../cli/workplace.js';
import { until } from '../../support/until.js';
import { DIFFERENT, type Files, failure, inEmptyFolder, manifest, startSite, write } from './fixture.js';

let site: Awaited<ReturnType<typeof startSite>>;

beforeEach(async () => {
  inEmptyFolder();
  site = await startSite();
  write({ ...manifest(), 'documents/prod/a.json': '{"n": 1}\n', 'documents/prod/b': 'one' });
});

const numbered = (count: number, folder = 'documents/prod/n'): Files =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [`${folder}/${i}`, `${i}`]));

describe('plan and apply', () => {
  it('tell drift from errors, and do nothing the second time', async () => {
    expect(await site.unchanged('plan shop')).toMatchObject({
      code: DIFFERENT,
      output: expect.stringContaining('+ create document prod/a.json\n    | @@ -0,0 +1 @@\n    | +{"n": 1}\n'),
    });
    await site.converge();
    expect(await site.config.get('prod/a.json')).toMatchObject({ contentType: 'application/json', user: 'root' });
    expect((await site.unchanged('apply shop')).code).toBe(0);
    await site.config.put('prod/b', 'edited');
    const { code, output } = await site.unchanged('plan shop --json');
    expect([code, JSON.parse(output).changes]).toMatchObject([
      DIFFERENT,
      [{ kind: 'document', name: 'prod/b', action: 'update', diff: ['@@ -1 +1 @@', '-edited', '+one'] }],
    ]);
    await site.converge('--overwrite');
    expect(await site.quorate('plan elsewhere')).toMatchObject(failure(2, 'quorate.yaml does not exist'));
  });

  it.each<[Files, string | RegExp]>([
    [{ 'documents/prod/c.json': '{\n"a": 1,\n}' }, 'shop/documents/prod/c.json:3: '],
    [{ 'documents/prod/c.txt': Buffer.from('größe', 'latin1') }, 'c.txt: prod/c.txt: the value is not UTF-8 text'],
    [{ 'documents/prod/a b': '' }, 'cannot be a document'],
    [manifest('role: {}'), 'shop/quorate.yaml:2: unknown field "role": did you mean "roles"?'],
    [manifest('roles:', '  a: {}', '  a: {}'), 'quorate.yaml:4: duplicate key a'],
    [manifest('roles:', '  a:', '    grants: [config eat prod]'), /quorate.yaml:3: role a: grant/],
    [manifest('roles: {a: [}'), 'quorate.yaml:2: invalid YAML'],
    [
      manifest('users:', '  ann: {roles: [nobody]}'),
      'quorate.yaml:3: user ann has the role nobody, which does not exist',
    ],
    [manifest('quotas: {user ann: {leases: 1}}'), 'user ann would not exist'],
    [manifest('quotas: {namespace prod: {leases: 1}}'), 'does not apply to a namespace quota'],
    [
      manifest('policies:', '  prod/*:', '    steps:', '      - {count: 1, for: 5}'),
      'quorate.yaml:5: policies.prod/*.steps.0.for',
    ],
    [manifest('policies: {prod/*: {bake: 1s}}'), 'must last between'],
    [manifest('policies: {prod/*: {conditions: ["up > 0"]}}'), 'needs Prometheus'],
    [manifest('services: {prod/web: {split: [{version: a, percent: 101}]}}'), 'must be 0 to 100'],
    [manifest('webhooks: {ci: {url: {env: UNSET}}}'), 'quorate.yaml:2: webhook ci: the environment variable UNSET'],
    [manifest('documents: {prod/gone: {contentType: text/plain}}'), 'prod/gone does not exist'],
    [manifest('documents: {prod/b: {layers: [prod/none]}}'), 'its layer prod/none does not exist'],
    [manifest('documents: {prod/b: {layers: [prod/b]}}'), 'layer cycle'],
    [{ ...manifest('schemas: {prod/*: {file: s.json}}'), 's.json': '{"tipe": 1}' }, 'quorate.yaml:2: schema prod/*'],
    [
      { ...manifest('roles: {a: {}}'), 'team.quorate.yaml': '\nroles: {a: {}}' },
      'team.quorate.yaml:2: role a is already declared',
    ],
    [{ ...manifest('documents: {prod/c: {file: ../outside}}'), '../outside': 'x' }, 'must be inside the directory'],
    [manifest('cluster: another'), 'not another'],
  ])('change nothing if the directory has the problem %#', async (files, message) => {
    write(files);
    for (const verb of ['plan', 'apply']) {
      const { code, errors } = await site.unchanged(`${verb} shop`);
      expect(errors).toMatch(message);
      expect([1, 4]).toContain(code);
    }
  });

  it('reject a symlink instead of pruning its document', async () => {
    await site.converge();
    write({ 'documents/prod/b': null });
    symlinkSync('a.json', 'shop/documents/prod/b');
    expect(await site.unchanged('apply shop --prune')).toMatchObject(failure(1, 'must be a regular file'));
  });

  it.each(['utf8', 'utf16le'] as const)('read files with a BOM and CRLF in %s like clean ones', async (encoding) => {
    const clean: Record<string, string> = {
      'quorate.yaml': [
        'name: shop',
        'documents:\n  prod/app.yaml: {layers: [prod/base.yaml]}\n  prod/key: {secret: {file: ../key}}',
        'schemas:\n  prod/app.yaml: {file: app.schema.json}\n',
      ].join('\n'),
      'app.schema.json': '{\n"required": ["größe"]\n}\n',
      'documents/prod/base.yaml': 'größe: 1\nb: 2\n',
      'documents/prod/app.yaml': '# mine\nb: 3\n',
      '../key': 'hunter2\n',
    };
    const windows = (text: string) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, encoding);
    write(Object.fromEntries(Object.entries(clean).map(([file, text]) => [file, windows(text)])));
    await site.converge();
    expect(await Promise.all(['base.yaml', 'app.yaml', 'key'].map((key) => site.text(`prod/${key}`)))).toEqual([
      'größe: 1\nb: 2\n',
      'größe: 1\nb: 3\n',
      'hunter2',
    ]);
    write(clean);
    expect((await site.unchanged('apply shop')).code).toBe(0);
  });

  it('continue after an interruption, also with a saved plan', async () => {
    write(numbered(300));
    await site.quorate('plan shop --out plan.json');
    const terminal = new FakeTerminal();
    terminal.writeError = (line) => terminal.errors.push(line) && terminal.press();
    expect(await site.quorate('apply shop --plan plan.json', {}, terminal)).toMatchObject(failure(1, 'interrupted'));
    expect((await site.config.namespaces())[0]?.documents).toBe(limits.changesPerPublish);
    await site.converge('--plan plan.json');
    expect((await site.unchanged('apply shop --plan plan.json')).code).toBe(0);
  });

  it.each<[string, () => unknown]>([
    ['prod/b has changed', () => site.config.put('prod/b', 'theirs')],
    ['prod/a.json has changed', () => site.config.put('prod/a.json', '{}')],
    ['prod/b has changed', () => site.config.policies.put('prod/*', { requireRelease: true })],
    ['role web has changed', () => site.client.auth.addRole('web')],
    ['the directory has changed', () => write({ 'documents/prod/b': 'one' })],
    ['another cluster', () => Object.assign(site.replica, { clusterId: 99 })],
  ])('reject a saved plan: %s', async (reason, change) => {
    await site.converge();
    write({ ...manifest('roles: {web: {grants: [metrics]}}'), 'documents/prod/b': 'two' });
    await site.quorate('plan shop --out plan.json --overwrite');
    await change();
    expect(await site.unchanged('apply shop --plan plan.json')).toMatchObject(failure(4, reason));
  });

  it('detect a change that is made while the prompt is open', async () => {
    const ask = () => site.config.put('prod/b', 'theirs').then(() => 'y');
    const result = await site.quorate('apply shop', {}, Object.assign(new FakeTerminal(), { ask }));
    expect([result.code, await site.text('prod/a.json'), await site.text('prod/b')]).toEqual([4, undefined, 'theirs']);
  });

  it('keep their lock only as long as they renew it', async () => {
    const { connection } = Object(site.config);
    const procedure = { method: directoryService.lock, convert: ({ held }: { held: boolean }) => held };
    const lock = (renew: boolean) => connection.unary(procedure, { name: 'shop', token: 't', renew });
    const held = [await lock(false)];
    for (const share of [0.7, 0.7, 1.2]) {
      site.replica.advance(share * limits.directoryLockMs);
      held.push(await lock(true));
    }
    expect(held).toEqual([true, true, true, false]);
  });

  it('wait for the lock of an apply that has died, until it expires', async () => {
    const { connection } = Object(site.config);
    await connection.unary({ method: directoryService.lock, convert: () => {} }, { name: 'shop', token: 'dead' });
    expect(await site.unchanged('apply shop --lock-timeout 1ms')).toMatchObject(failure(4, 'root is applying'));
    const terminal = new FakeTerminal();
    const applying = site.quorate('apply shop --yes', {}, terminal);
    await until('it waits', () => terminal.errors[0]);
    site.replica.advance(limits.directoryLockMs + 1_000);
    expect((await applying).code).toBe(0);
  });
});

describe('ownership', () => {
  it('prunes only on request, and only what the directory owns', async () => {
    write({ 'quorate.yaml': 'name: team', 'documents/prod/team': 'x' }, 'team');
    write(
      manifest('roles: {web: {}}', 'namespaces: {prod: {checkSyntax: true}}', 'services: {prod/web: {minDrain: 1s}}'),
    );
    await site.config.put('prod/manual', 'x');
    await site.converge('', 'team');
    await site.converge();
    write({ ...manifest(), 'documents/prod/b': null });
    expect((await site.converge()).output).toContain('keep document prod/b');
    expect((await site.quorate('plan shop --prune')).code).toBe(DIFFERENT);
    await site.converge('--prune');
    expect((await site.config.listPage('prod')).documents.map(({ key }) => key)).toEqual(['a.json', 'manual', 'team']);
    expect(await site.client.auth.roles()).toEqual([]);
    expect((await site.config.namespace('prod')).checkForm).toBe(false);
    expect((await site.client.registry.getService('prod', 'web')).minDrainMs).toBeUndefined();
    await site.config.put('prod/b', 'created by hand');
    expect((await site.unchanged('apply shop --prune')).code).toBe(0);
  });

  it('moves a resource to another directory only with --take-over, and lets go of one with --disown', async () => {
    await site.converge();
    write({ 'quorate.yaml': 'name: team', 'documents/prod/b': 'two' }, 'team');
    expect(await site.unchanged('apply team')).toMatchObject(failure(4, 'belongs to directory shop'));
    await site.converge('--take-over', 'team');
    write({ 'documents/prod/b': null, 'documents/prod/a.json': null, 'documents/prod/c': '' });
    await site.converge('--disown');
    await site.converge('--prune');
    expect([await site.text('prod/a.json'), await site.text('prod/b')]).toEqual(['{"n": 1}\n', 'two']);
  });

  it.each<[Files, string]>([
    [{ documents: null, ...manifest() }, 'declares nothing'],
    [{ documents: null }, 'has no files in documents/'],
    [{ documents: null, ...manifest(), 'documents/staging/a': '' }, 'keeps none'],
    [{ 'documents/prod/n': null }, 'more than half'],
  ])('rejects pruning with a mistaken directory %#', async (files, reason) => {
    write({ ...manifest('roles: {web: {}}'), ...numbered(11) });
    await site.converge();
    write(files);
    expect(await site.unchanged('apply shop --prune')).toMatchObject(failure(4, reason));
    expect((await site.unchanged('apply shop --prune --max-deletions 10')).code).toBe(4);
    await site.converge('--prune --max-deletions 14');
  });

  it('keeps the last administrator, and the permissions of the caller', async () => {
    const ci = { QUORATE_TOKEN: site.users.with('admin').secret };
    write(manifest('roles: {user1: {grants: [admin]}}', 'users: {root: {roles: [root]}, user1: {roles: [user1]}}'));
    await site.converge();
    write(manifest());
    expect(await site.unchanged('apply shop --prune')).toMatchObject(failure(1, 'the last administrator'));
    write(manifest('roles: {user1: {grants: [admin]}}', 'users: {user1: {roles: [user1]}}'));
    expect(await site.unchanged('apply shop --prune', ci)).toMatchObject(failure(1, 'the role root cannot be taken'));
    write(manifest('roles: {user1: {}}', 'users: {root: {roles: [root]}, user1: {roles: [user1]}}'));
    expect(await site.unchanged('apply shop', ci)).toMatchObject(failure(1, 'needs it to finish'));
    write(manifest('roles: {ci: {grants: [admin]}}', 'users: {root: {roles: [root]}, user1: {roles: [ci]}}'));
    expect((await site.quorate('apply shop --prune', ci)).code).toBe(0);
  });

  it('does not prune a role that a user outside the directory has', async () => {
    write(manifest('roles: {web: {}}'));
    await site.converge();
    await site.client.auth.addUser('ann', { roles: ['web'] });
    write(manifest());
    expect(await site.unchanged('apply shop --prune')).toMatchObject(
      failure(1, 'ann has the role web, which would be deleted'),
    );
  });

  it("counts toward the namespace's quota", async () => {
    await site.client.quotas.set({ scope: 'namespace', name: 'prod' }, { bytes: 1 });
    const { connection } = Object(site.userWith('config write prod').config);
    const call = (method: object, more = {}) =>
      connection.unary({ method, convert: () => {} }, { name: 'x', token: 't', ...more });
    await call(directoryService.lock);
    const claim = [{ kind: 'document', name: 'prod/never' }];
    await expect(call(directoryService.update, { claim })).rejects.toMatchObject({ reason: 'QUOTA_EXCEEDED' });
  });
});

describe('permissions', () => {
  it('are never taken for absence', async () => {
    await site.converge();
    const partial = site.as('config write prod/a.json');
    expect(await site.unchanged('plan shop', partial)).toMatchObject(failure(6, 'config read prod/b'));
    write({ 'documents/prod/b': null });
    expect(await site.unchanged('plan shop --prune', partial)).toMatchObject(
      failure(6, '1 resource that you may not read'),
    );
    write(manifest('roles: {web: {}}'));
    expect(await site.unchanged('plan shop', site.as('config write prod'))).toMatchObject(failure(6, '"admin"'));
  });

  it('to read are enough for a plan, which still validates', async () => {
    const reader = site.as('config read prod');
    expect((await site.unchanged('plan shop', reader)).code).toBe(DIFFERENT);
    expect(await site.unchanged('apply shop', reader)).toMatchObject(failure(6, 'config write prod/a.json'));
    await site.config.schemas.put('prod/a.json', { required: ['m'] });
    expect(await site.unchanged('plan shop', reader)).toMatchObject(failure(4, 'SCHEMA_MISMATCH'));
  });

  it("for one namespace are enough to apply it, but not to lock another team's directory", async () => {
    expect((await site.quorate('apply shop', site.as('config write prod'))).code).toBe(0);
    const { connection } = Object(site.userWith('config write dev').config);
    const locking = connection.unary(
      { method: directoryService.lock, convert: () => {} },
      { name: 'shop', token: 't' },
    );
    await expect(locking).rejects.toMatchObject({ reason: 'PERMISSION_DENIED' });
    expect(await site.audited.summaries()).toContainEqual(expect.stringMatching(/^user1: directory claim shop/));
  });
});

describe('secrets', () => {
  const declared = manifest(
    'documents: {prod/db.json: {secret: {env: DB}}}',
    'users: {ann: {initialPassword: {env: PASSWORD}}}',
    'webhooks: {chat: {url: {env: HOOK}, paused: true}}',
    'services: {prod/web: {checks: [{kind: http, headers: {authorization: {env: HEADER}}}]}}',
  );
  const values = (word: string) => ({
    DB: `"${word}"`,
    PASSWORD: word,
    HOOK: `http://127.0.0.1:1/${word}`,
    HEADER: word,
  });

  it('appear in no plan or log, and are compared', async () => {
    write(declared);
    const seen: string[] = [];
    for (const word of ['hunter2', 'hunter3']) {
      Object.assign(site.environment, values(word));
      for (const options of ['--json', '--markdown', '--out plan.json'])
        seen.push(JSON.stringify(await site.quorate(`plan shop ${options}`)));
      seen.push(readFileSync('plan.json', 'utf8'), JSON.stringify(await site.converge('--diff')));
      expect(await site.text('prod/db.json')).toBe(`"${word}"`);
      expect((await site.client.webhooks.reveal('chat')).url).toContain(word);
      expect((await site.client.registry.getService('prod', 'web')).checks).toMatchObject([
        { headers: { authorization: word } },
      ]);
    }
    await site.client.auth.login('ann', 'hunter2');
    for (const wrong of [{ DB: 'hunter4' }, { HOOK: 'hunter4' }, { HEADER: 'hunter4\n' }] as Record<string, string>[]) {
      const result = await site.unchanged('apply shop', wrong);
      expect(result.code).toBe(1);
      seen.push(JSON.stringify(result));
    }
    for (const line of [
      'users: {ann: {initialPassword: hunter5}}',
      'users: {ann: {initialPassword: {env: hunter5!}}}',
      'a: "\\hunter5',
    ]) {
      write(manifest(line));
      seen.push(JSON.stringify(await site.unchanged('plan shop')));
    }
    write(manifest());
    seen.push(JSON.stringify(await site.converge('--prune --diff')));
    expect(seen.join()).not.toContain('hunter');
  });

  it('that cannot be compared are an error, unless the plan is told to skip them', async () => {
    await site.config.put('prod/key', 'hunter2', { secret: true });
    write(manifest('documents: {prod/key: {secret: {env: KEY}}}'));
    const reader = site.as('config read prod');
    expect(await site.unchanged('plan shop', { ...reader, KEY: 'x' })).toMatchObject(
      failure(6, 'config secrets prod/key'),
    );
    expect(await site.unchanged('plan shop', { KEY: '' })).toMatchObject(failure(1, 'KEY is empty or not set'));
    expect(await site.unchanged('plan shop --skip-secrets', reader)).toMatchObject(
      failure(DIFFERENT, '1 secret were not compared'),
    );
    write({ ...manifest(), 'documents/prod/key': 'plain' });
    expect(await site.unchanged('plan shop')).toMatchObject({
      ...failure(1, 'is a secret in the cluster'),
      output: '',
    });
  });
});

it('keeps names and values from becoming Markdown, terminal sequences or CI commands', async () => {
  save('shop/documents/prod/b', '````\n# title\n\u001b[2J\r::error::x\u202e\n');
  write(manifest('roles: {"a` <img> # b": {grants: [metrics]}}'));
  const { output: markdown } = await site.quorate('plan shop --markdown');
  const outside = markdown.replace(/^(`{3,})\w+\n[\s\S]*?\n\1$/gm, '').replace(/(`+).*?[^`]\1(?!`)/g, '');
  expect(outside).not.toMatch(/title|img|# b|`/);
  expect(markdown).toContain('`````diff\n');
  const { output } = await site.quorate('plan shop');
  expect(output + markdown).not.toMatch(/[^\P{C}\n]/u);
  expect(output).not.toMatch(/^\s*(?:::|# b)/m);
  write(Object.fromEntries(Object.keys(numbered(200)).map((file) => [file, 'line\n'.repeat(500)])));
  expect((await site.quorate('plan shop --markdown')).output.length).toBeLessThan(65_536);
});
