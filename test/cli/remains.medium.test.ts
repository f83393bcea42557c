/** Whatever takes access away lists what remains, with the command that ends each item. */

import { execFileSync } from 'node:child_process';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { KNOWN_LEVEL } from '../../src/base/levels.js';
import { connect, type QuorateClient, type RemainingItem } from '../../src/client/index.js';
import { replaySince } from '../../src/core/machine/replay-levels.js';
import { callsIn } from '../docs/shell.js';
import { secret, startMember } from '../server/secrets/fixture.js';
import { overrideLimit } from '../support/override-limit.js';
import { WebhookReceiver } from '../support/webhook-receiver.js';
import { FakeTerminal } from './fake-terminal.js';
import { runCli } from './run-cli.js';

const receiver = await WebhookReceiver.start();
afterAll(() => receiver.close());
const url = receiver.url('/credential');
const later = { at: '+1h' };

async function start() {
  const member = await startMember();
  const { endpoint: endpoints, users } = member;
  const root = users.session('root');
  const as = (token: string) => {
    const client = connect({ endpoints, token });
    onTestFinished(() => client.close());
    return client;
  };
  const cli = (line: string | string[], token = root) => runCli(line, { endpoints, token });
  async function attended(line: string, typed: string[], token = root) {
    const terminal = Object.assign(new FakeTerminal(), { interactive: true });
    return { ...(await runCli(line, { endpoints, token, typed, terminal })), questions: terminal.questions };
  }
  const remains = async (line: string, token = root) => JSON.parse((await cli(`${line} --json`, token)).output).remains;
  const listed = async (line: string, token = root) => names((await remains(line, token)).items);
  /** Runs the commands that a list shows, as a shell would. */
  async function endAll(errors: string): Promise<void> {
    for (const [, command = ''] of errors.matchAll(/to end it: (.*)/g))
      expect(await cli(callsIn(command)[0]?.slice(1) ?? []), command).toMatchObject({ code: 0 });
  }
  function person(...grants: string[]) {
    const { name, secret: session } = users.with(...grants);
    return { name, session, client: as(session) };
  }
  return { ...member, as, cli, attended, remains, listed, endAll, person };
}

const names = (items: readonly RemainingItem[]) => items.map(({ kind, name }) => `${kind} ${name}`);
const change = (name: string, put = 'x') => [{ name, put }];

describe('token revoke', () => {
  async function scheduled() {
    const member = await start();
    const ci = member.person('config write prod');
    const { config } = member.as(member.users.token(ci.name, 'deploy'));
    const { id } = await config.proposals.propose(change('prod/db'), later);
    const state = async () => (await member.config.proposals.get(id)).state;
    return { ...member, ci, deploy: config, id, state, line: `token revoke deploy --for ${ci.name}` };
  }

  it('does not promise a revert that an edit has canceled', async () => {
    const { cli, deploy, line, config } = await scheduled();
    await deploy.proposals.propose(change('prod/motd'), { until: '+1h' });
    await config.put('prod/motd', 'edited');
    expect((await cli(line)).errors).toContain('for prod/motd is published, and will not be reverted');
  });

  it("lists the token's proposals and releases on standard error, and keeps them", async () => {
    const { cli, ci, deploy, id, state, line, as, users, endAll, config } = await scheduled();
    await config.put('prod/limit', '1');
    const temporary = await deploy.proposals.propose(change('prod/motd'), { until: '+1h' });
    const release = await deploy.releases.begin(change('prod/limit', '2'), { manual: true, steps: [{ percent: 10 }] });
    await ci.client.config.proposals.propose(change('prod/by-password'), later);
    await as(users.token(ci.name, 'other')).config.proposals.propose(change('prod/by-other'), later);
    expect((await cli('config proposals')).output).toMatch(/TOKEN.*\n(?:.*\n)*.*prod\/db .* user1 +deploy/);

    const { code, output, errors } = await cli(line);
    expect([code, output]).toEqual([0, 'token deploy of user1: revoked\n']);
    expect(errors).toMatch(/^warning: 3 items remain:\n {2}proposal \d+ for prod\/db will be published at 20/);
    expect(errors).toContain(`made by token deploy of user1\n    to end it: quorate config withdraw ${id}\n`);
    expect(errors).toContain(`proposal ${temporary.id} for prod/motd is published, and will be reverted`);
    expect(errors).toContain(`release ${release.id} of prod/limit`);
    expect(await state()).toBe('WAITING');

    expect(await cli(line), 'a second run').toMatchObject({ code: 3, errors: expect.stringContaining(errors) });
    await endAll(errors);
    expect(await state()).toBe('WITHDRAWN');
    expect((await cli(line)).errors).not.toContain('remain');
  });

  it.each([
    ['', [''], 1, 'WAITING'],
    ['', ['y'], 1, 'WITHDRAWN'],
    [' --yes', ['y'], 0, 'WAITING'],
    [' --json', ['y'], 0, 'WAITING'],
  ])(
    'in a terminal, with "%s" and the answer %j, asks %i times and leaves %s',
    async (flag, typed, asked, expected) => {
      const { attended, line, state } = await scheduled();
      const { code, questions } = await attended(line + flag, typed);
      expect([code, questions.length, await state()]).toEqual([0, asked, expected]);
    },
  );

  it('adds a field to JSON', async () => {
    const { cli, line, id } = await scheduled();
    const { output, errors } = await cli(`${line} --json`);
    const items = [{ kind: 'proposal', name: String(id), command: `quorate config withdraw ${id}` }];
    expect(JSON.parse(output)).toMatchObject({ user: 'user1', name: 'deploy', remains: { items, complete: true } });
    expect(errors).toBe('');
  });

  it('names only what the caller may read, and counts the rest', async () => {
    const { cli, ci, users, as } = await scheduled();
    users.revoke(ci.name, 'config write prod');
    const { errors } = await cli('token revoke deploy', ci.session);
    expect(errors).toContain('1 item that you may not read');
    expect(errors).not.toContain('prod/db');
    for (const subject of [{ user: ci.name }, { password: 'root' }, { namespace: 'prod' }])
      await expect(ci.client.auth.remains([subject])).rejects.toMatchObject({ reason: 'PERMISSION_DENIED' });
    await expect(as(users.token(ci.name, 't')).auth.remains([{ password: ci.name }])).rejects.toMatchObject({
      reason: 'PERMISSION_DENIED',
    });
  });

  it('has the list for a caller who revokes the token that it uses', async () => {
    const { users, as, attended } = await start();
    const token = users.token('root', 'job', ['admin']);
    const { id } = await as(token).config.proposals.propose(change('prod/db'), later);
    const { code, errors, questions } = await attended('token revoke job', ['y'], token);
    expect([code, questions]).toEqual([0, []]);
    expect(errors).toContain(`quorate config withdraw ${id}`);
  });

  it.each(['root', 'the token itself'])('succeeds for %s if the list fails, and says so', async (caller) => {
    const { cli, users, replica, client } = await start();
    const token = users.token('root', 'job', ['admin']);
    vi.spyOn(replica.machine.proposals, 'heads').mockImplementation(() => {
      throw new Error('damaged');
    });
    const result = await cli('token revoke job --for root', caller === 'root' ? undefined : token);
    expect(result).toMatchObject({ code: 0, errors: expect.stringContaining('warning: cannot list') });
    expect((await client.auth.tokens()).map(({ name }) => name)).toEqual(['tests']);
  });

  it('follows tokens that were made with it, even through one that is gone', async () => {
    const { users, as, listed } = await start();
    const admin = { user: 'root', grants: ['admin'] };
    const middle = as((await as(users.token('root', 'leaked', ['admin'])).auth.createToken('middle', admin)).secret);
    const last = as((await middle.auth.createToken('last', admin)).secret);
    await last.auth.revokeToken('middle');
    await last.webhooks.create('copy', url);
    expect(await listed('token revoke leaked')).toEqual(['token last', 'webhook copy']);
  });

  it('of a rule lists what its JWTs and their derived tokens made', async () => {
    const { users, as, listed, person } = await start();
    const { name } = person('config write prod');
    const workload = as(users.jwt(name));
    const derived = as((await workload.auth.exchangeJwt()).secret);
    const first = await workload.config.proposals.propose(change('prod/a'), later);
    const second = await derived.config.proposals.propose(change('prod/b'), later);
    expect(await listed('issuer remove tests')).toEqual([`proposal ${first.id}`, `proposal ${second.id}`]);
    const { items } = await as(users.session('root')).auth.remains([{ token: { user: name, name: 'jwt' } }]);
    expect(items).toHaveLength(2);
  });

  it('counts the items beyond its limit', async () => {
    overrideLimit('remainingItems', 1);
    const { deploy, remains, line } = await scheduled();
    await deploy.proposals.propose(change('prod/b'), later);
    expect(await remains(line)).toMatchObject({ items: [{}], more: 1 });
  });
});

describe('user delete', () => {
  it('lists the credentials and webhooks that the user set up for others', async () => {
    const { person, cli, client, users } = await start();
    const eve = person('admin');
    users.jwt('root');
    await eve.client.auth.createToken("-it's $(spare)", { user: 'root', grants: ['admin'] });
    await eve.client.auth.createToken('own');
    await eve.client.auth.addUser('bob', { password: 'known to eve' });
    await eve.client.auth.setSaslPassword('bob', 'also known');
    await eve.client.issuers.update('tests', { audience: 'hers' });
    await client.issuers.update('tests', { maxLifetimeMs: 3_600_000 });
    await eve.client.webhooks.create('hers', url);
    await client.webhooks.update('hers', { events: ['config'] });
    await eve.client.webhooks.create('moved', url);
    await client.webhooks.update('moved', { url: `${url}2` });
    expect((await cli('token list --for root')).output).toMatch(
      /CREATED \(UTC\) +BY.*\n.*spare\)" +20\S+ +20\S+ +user1 /,
    );

    const { output, errors } = await cli('user delete user1');
    expect(output).toBe('user user1: deleted\n');
    expect([...errors.matchAll(/to end it.*/g)].map(([line]) => line)).toEqual([
      String.raw`to end it: quorate token revoke --for root -- '-it'\''s $(spare)'`,
      'to end it by hand: quorate user passwd bob',
      'to end it by hand: quorate user sasl-password bob',
      'to end it by hand: quorate certs rotate-ca',
      'to end it by hand: quorate issuer remove tests',
      'to end it: quorate webhook remove hers',
    ]);
    expect(errors).toContain('any client certificate for user1 stays valid');
    expect(errors).not.toContain('/credential');
  });

  it('suggests commands that a shell runs with the right names, even if those have control characters', async () => {
    const { person, cli, client } = await start();
    const eve = person('admin');
    await client.auth.addUser('b\u2028ob');
    for (const name of ["it's\u202e\\n$(x)", 'a\u202e1', String.raw`a\u202e1`])
      await eve.client.auth.createToken(name, { user: 'b\u2028ob' });
    const { errors } = await cli(`user delete ${eve.name}`);
    expect(errors).not.toMatch(/[\u2028\u202e]/);
    for (const [, command = ''] of errors.matchAll(/to end it: (.*)/g)) {
      const words = execFileSync('bash', ['-c', `quorate() { printf '%s\\n' "$@"; }; ${command}`]);
      expect(await cli(String(words).trimEnd().split('\n')), command).toMatchObject({ code: 0 });
    }
    expect(await client.auth.tokens({ user: 'b\u2028ob' })).toEqual([]);
  });

  it("says if the caller's own token is among the items, and ends it last", async () => {
    const { person, attended, client } = await start();
    const eve = person('admin');
    const admin = { user: 'root', grants: ['admin'] };
    const { secret: mine } = await eve.client.auth.createToken('mine', admin);
    await eve.client.auth.createToken('spare', admin);
    await eve.client.webhooks.create('hers', url);
    const { code, errors } = await attended(`user delete ${eve.name}`, ['y'], mine);
    expect(code, errors).toBe(0);
    expect(errors).toContain('note: this includes the token that you are using');
    expect((await client.auth.tokens()).map(({ name }) => name)).toEqual(['tests']);
    expect(await client.webhooks.list()).toEqual([]);
  });

  it('lists an approval that still counts', async () => {
    const { person, config, listed } = await start();
    const [ann, bob] = [person('config write prod'), person('config approve prod')];
    const { id } = await ann.client.config.proposals.propose(change('prod/a'), { ...later, approvals: 1 });
    await ann.client.config.proposals.propose(change('prod/b'), { ...later, approvals: 1 });
    await bob.client.config.proposals.approve(id);
    expect(await listed(`user delete ${bob.name}`)).toEqual([`certificate ${bob.name}`, `proposal ${id}`]);
    expect((await config.proposals.get(id)).state).toBe('WAITING');
  });

  it('says that a person can return through single sign-on, and names the access keys of an Apollo user', async () => {
    const { person, users, listed, config, client, cli } = await start();
    const { name } = users.person(person().name);
    expect(await listed(`user delete ${name}`)).toEqual([`sso ${name}`]);
    await client.auth.addUser('apollo/lab/shop');
    await config.put('apollo-keys/lab/shop', 'k'.repeat(32), secret);
    expect(await listed('user delete apollo/lab/shop')).toContain('access-keys apollo-keys/lab/shop');
    expect((await cli('user delete nobody')).errors).not.toContain('certificate');
  });
});

describe('user passwd', () => {
  it('lists the tokens that were made with the password, and can end them with the new one', async () => {
    const { person, client, attended } = await start();
    const ann = person('config write prod');
    await ann.client.auth.createToken('stolen');
    await client.auth.createToken('issued', { user: ann.name });
    const { code, errors } = await attended('user passwd', ['new one', 'new one', 'y'], ann.session);
    expect(errors).toContain('1 item remains:\n  token stolen of user1 was created by user1 at 20');
    expect(code).toBe(0);
    expect(await client.auth.tokens({ user: ann.name })).toMatchObject([
      { name: 'issued', createdAt: expect.any(Date), createdBy: { user: 'root', token: 'tests' } },
    ]);
  });
});

it('records no author below its feature level, and then lists or counts what may be affected', async () => {
  const { replica, person, as, users, listed, remains } = await start();
  const level = vi.spyOn(replaySince as { authorship: number }, 'authorship', 'get').mockReturnValue(KNOWN_LEVEL + 1);
  onTestFinished(() => level.mockRestore());
  const [ann, eve] = [person('config write prod'), person('admin')];
  await ann.client.auth.createToken('old');
  const { id } = await as(users.token(ann.name, 'deploy')).config.proposals.propose(change('prod/a'), later);
  level.mockRestore();
  expect(replica.machine.proposals.get(id)).not.toHaveProperty('madeBy');
  expect(await listed(`token revoke deploy --for ${ann.name}`)).toEqual([`proposal ${id}`]);
  expect(await listed(`user passwd ${ann.name} --no-password`)).toEqual(['token old', `proposal ${id}`]);
  expect(await remains(`user delete ${eve.name}`)).toMatchObject({ unattributed: 1 });
});

it('stores an anonymous release in the same bytes after a move, whether or not the member has restarted', async () => {
  const { users, replica, endpoint } = await start();
  users.grant('anonymous', 'config write prod');
  const anonymous = connect({ endpoints: endpoint });
  onTestFinished(() => anonymous.close());
  await anonymous.config.releases.begin(change('prod/a'), { manual: true, steps: [{ percent: 10 }] });
  const [live] = replica.machine.releases.open();
  const moved = (release: unknown) => JSON.stringify(Object.assign({}, release, { movedByUser: 'ann' }));
  expect(moved(live)).toBe(moved(JSON.parse(JSON.stringify(live))));
});

describe('a lost permission', () => {
  async function layered() {
    const member = await start();
    const ann = member.person('config write team', 'config read base');
    await member.config.put('base/db.yaml', 'host: one\n');
    await member.config.put('mid/db.yaml', '', { layers: ['base/db.yaml'] });
    await ann.client.config.put('team/app.yaml', 'a: 1\n', { layers: ['base/db.yaml'] });
    return { ...member, ann };
  }

  it('lists the documents that still inherit from it, and so does who-can', async () => {
    const { cli, config, ann, endAll, person } = await layered();
    await config.put('team/deep.yaml', '', { layers: ['mid/db.yaml'] });
    expect((await cli('who-can read base/db.yaml')).output).not.toContain('layer');
    const { errors } = await cli('revoke user1 config read base');
    expect(errors).toContain('access lost by user user1');
    expect(errors).toContain('2 items remain:\n  team/app.yaml inherits each new value of base/db.yaml, and user1 can');
    expect((await cli('who-can read base/db.yaml')).output).toContain(
      'user1 gets the values as a layer of: team/app.yaml, team/deep.yaml\n',
    );
    expect((await person('audit').client.auth.whoCan('config read base')).indirectReaders).toEqual([
      { user: 'user1', documents: [], more: 2 },
    ]);
    await endAll(errors);
    await config.put('base/db.yaml', 'host: two\n');
    for (const name of ['team/app.yaml', 'team/deep.yaml'])
      expect((await ann.client.config.get(name))?.text()).toContain('host: one');
    expect((await cli('who-can read base/db.yaml')).output).not.toContain('layer');
  });

  it.each(['user revoke user1 base', 'role delete base'])('is followed up by "%s" too', async (line) => {
    const { users, client, ann, listed, attended, config } = await layered();
    await client.auth.addRole('base', 'config read base');
    await client.auth.grantRole(ann.name, 'base');
    expect(await listed('revoke user1 config read base'), 'she still has it').toEqual([]);
    expect((await attended(line, ['y'])).errors).toContain('done: quorate config layers team/app.yaml --none');
    expect((await config.get('team/app.yaml'))?.layers).toBeUndefined();
    users.grant('anonymous', 'config read base', 'config read mid');
    expect(await listed('revoke anonymous config read base')).toEqual(['layer mid/db.yaml']);
  });

  it('lists a scheduled layer, and what a former administrator set up', async () => {
    const { ann, listed, client } = await layered();
    const pending = [{ name: 'team/new.yaml', put: '', layers: ['base/db.yaml'] }];
    const { id } = await ann.client.config.proposals.propose(pending, later);
    expect(await listed('revoke user1 config read base')).toEqual([`proposal ${id}`, 'layer team/app.yaml']);
    await client.auth.grantRole(ann.name, 'root');
    await ann.client.auth.createToken('own');
    await ann.client.auth.createToken('spare', { user: 'root' });
    expect((await listed('user revoke user1 root')).filter((each) => each.startsWith('token'))).toEqual([
      'token spare',
    ]);
  });
});

describe('the removal of a namespace', () => {
  const line = 'config namespace lab --remove';

  async function lab() {
    const member = await start();
    const { client, config } = member;
    await config.put('lab/db/password', 'old', secret);
    await config.put('apollo-keys/lab/shop', 'k'.repeat(32), secret);
    await config.put('apollo-keys/lab2/shop', 'k'.repeat(32), secret);
    await config.put('prod/job.json', '{"password": {"$secret": "lab/db/password"}}');
    await config.put('prod/other.json', '{"password": {"$secret": "lab2/db/password"}}');
    await config.put('lab/own.json', '{"password": {"$secret": "lab/db/password"}}');
    await client.auth.addRole('old', ['config secrets lab', 'service read lab/web', 'config write apollo-keys/lab/*']);
    await client.auth.addRole('others', ['config read *', 'config read lab2', 'config read apollo-keys']);
    await client.auth.addRole('wide', 'config read la*');
    await client.auth.createToken('lab', { grants: ['config read lab'] });
    await client.webhooks.create('all', url);
    await client.webhooks.create('both', url, { namespaces: ['lab', 'prod'] });
    await client.webhooks.create('only', url, { namespaces: ['lab'] });
    return member;
  }
  const byHand = ['grant wide', 'reference prod/job.json'];
  const all = [
    ...['token lab', 'grant old', 'grant old', 'grant old', 'grant wide', 'webhook both', 'webhook only'],
    ...['access-keys apollo-keys/lab/shop', 'reference prod/job.json'],
  ];

  const kept = ['grant wide', 'access-keys apollo-keys/lab/shop', 'reference prod/job.json'];
  const grantsOfRoles = async ({ auth }: QuorateClient) =>
    Object.fromEntries((await auth.roles()).map(({ name, grants }) => [name, grants]));

  it('with --keep-access, lists what names it in the preview and in the result, and ends none', async () => {
    const { listed, attended, cli, endAll, client } = await lab();
    const keep = `${line} --keep-access`;
    expect(await listed(`${keep} --dry-run`)).toEqual(all);
    expect(await cli(keep)).toMatchObject({ code: 2, errors: expect.stringContaining('9 items would remain') });
    const { errors, questions } = await attended(keep, ['y', 'y']);
    expect(questions).toHaveLength(1);
    expect(errors).toContain('prod/job.json refers to the secret lab/db/password');
    expect(await listed(`${keep} --yes`)).toEqual(all);
    await endAll(errors.slice(errors.indexOf('9 items remain')));
    expect(await listed(`${keep} --yes`)).toEqual(byHand);
    expect(await client.webhooks.get('both')).toMatchObject({ namespaces: ['prod'] });
  });

  it('previews and ends the grants inside it and its place in webhook filters, and leaves no empty list', async () => {
    const { listed, cli, client, as } = await lab();
    const grants = ['config read lab', 'config read prod'];
    const shared = as((await client.auth.createToken('shared', { grants })).secret);
    await client.auth.createToken('scraper', { grants: ['service read lab', 'metrics'] });
    const before = await grantsOfRoles(client);
    expect(await listed(`${line} --dry-run`)).toEqual(kept);
    const preview = await cli(line);
    expect(preview.code).toBe(2);
    for (const text of ['token lab of root is revoked', 'webhook only is removed', '3 items would remain'])
      expect(preview.errors).toContain(text);
    expect(await grantsOfRoles(client)).toEqual(before);

    expect(await listed(`${line} --yes`)).toEqual(kept);
    expect(await grantsOfRoles(client)).toEqual({ ...before, old: [] });
    const tokens = (await client.auth.tokens()).map(({ name, grants }) => [name, grants]);
    expect(Object.fromEntries(tokens)).toEqual({
      shared: ['config read prod/*'],
      scraper: ['metrics'],
      tests: ['admin'],
    });
    expect(await client.webhooks.list()).toMatchObject([
      { name: 'all', namespaces: ['*'] },
      { name: 'both', namespaces: ['prod'] },
    ]);
    expect(await shared.config.get('prod/job.json')).toBeDefined();
    await expect(shared.config.get('lab/own.json')).rejects.toMatchObject({ reason: 'PERMISSION_DENIED' });
  });

  it('ends the access in the HTTP API too, also if nothing else is stored, and asks first', async () => {
    const { http, client, cli } = await lab();
    const remove = (keepAccess?: boolean) =>
      http.call('DELETE /namespaces/{namespace}', { namespace: 'lab', keepAccess });
    expect(await remove(true)).toMatchObject({ exists: true, access: [] });
    expect((await cli(line)).code).toBe(2);
    expect((await remove()).access.map(({ name }) => name)).toEqual(['old', 'lab', 'both', 'only']);
    expect(await client.config.removeNamespace('lab')).toMatchObject({ exists: false, access: [] });
  });

  it('changes nothing if the caller may not end the access', async () => {
    const { listed, cli, person, config } = await lab();
    expect(await cli(`${line} --yes`, person('config write *').session)).toMatchObject({ code: 6 });
    expect(await config.get('lab/own.json')).toBeDefined();
    expect(await listed(`${line} --keep-access --dry-run`)).toEqual(all);
    expect(await listed(`${line} --yes`)).toEqual(kept);
  });

  it('asks about the removal first, and then about what remains', async () => {
    const { listed, attended, config } = await lab();
    expect(await attended(line, ['n'])).toMatchObject({ code: 1, errors: expect.stringContaining('prod/job.json') });
    expect(await config.get('lab/own.json')).toBeDefined();
    expect((await attended(line, ['y', 'y'])).questions[1]).toBe(
      'End 1 item now, leaving those to end by hand? [y/N] ',
    );
    expect(await listed(`${line} --yes`)).toEqual(byHand);
  });

  it('lists the versions that a proposal will publish or put back', async () => {
    const { config, listed, cli } = await start();
    await config.put('lab/base.yaml', 'a: 1\n');
    await config.put('prod/app.yaml', 'b: 1\n', { layers: ['lab/base.yaml'] });
    await config.proposals.propose([{ name: 'prod/app.yaml', put: 'b: 2\n', part: 'whole' }], { until: '+1h' });
    const { id } = await config.proposals.propose(change('prod/a.json', '{"$secret": "lab/x"}'), later);
    await config.proposals.propose(change('lab/a.json', '{"$secret": "lab/x"}'), later);
    expect(await listed(`${line} --dry-run`)).toEqual(['reference prod/app.yaml', `proposal ${id}`]);
    expect((await cli(`${line} --yes`)).errors).toContain('puts back a version that is layered on lab/base.yaml');
    await config.put('prod/app.yaml', 'b: 3\n');
    expect(await listed(`${line} --yes`)).toEqual([`proposal ${id}`]);
  });
});
