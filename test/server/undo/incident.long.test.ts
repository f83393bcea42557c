/** The recovery commands as people use them in an incident, in a terminal and in scripts. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { save } from '../../cli/workplace.js';
import { startMember, valuesOf } from './fixture.js';

const manual = { manual: true, steps: [{ count: 1 }] };

async function start() {
  const member = await startMember();
  const { client, config, command } = member;
  return {
    ...member,
    inTerminal: (line: string, answer: 'y' | 'n') => command(line, answer, true),
    values: () => valuesOf(config, 'prod'),
    idOf: async (key: string) => (await client.changes.list({ namespace: 'prod', key })).changes[0]?.id ?? 0,
    async publishPair() {
      for (const value of ['old', 'new'])
        await config.publish(['host', 'user'].map((key) => ({ name: `prod/${key}`, put: value })));
    },
  };
}

it('asks before it undoes the whole change, and reveals no part that the caller may not read', async () => {
  const { inTerminal, userWith, values, idOf, publishPair } = await start();
  await publishPair();
  const id = await idOf('host');
  expect((await inTerminal(`undo ${id}`, 'n')).code).toBe(1);
  const { changes } = userWith('config write prod/host').client;
  for (const whole of [false, true])
    expect(await changes.undo(id, { whole, dryRun: true })).toMatchObject({
      steps: [{ name: 'host' }],
      warnings: [],
      left: [],
      moreLeft: 0,
    });
  expect(await values()).toEqual({ host: 'new', user: 'new' });
});

it('says if "config rollback" splits a change, and how to undo all of it', async () => {
  const { command, inTerminal, values, idOf, publishPair } = await start();
  await publishPair();
  const errors = expect.stringMatching(`prod/user.*"quorate undo ${await idOf('host')} --whole"`);
  expect(await inTerminal('config rollback prod/host', 'n')).toMatchObject({ code: 1, errors });
  expect(await command('config rollback prod/host')).toMatchObject({ code: 0, errors });
  expect(await values()).toEqual({ host: 'old', user: 'new' });
  expect(await command('config rollback prod/user')).toMatchObject({ code: 0, errors: '' });
});

it.each(['1', 'TIME'])('says if "config rollback --to %s" splits an earlier change', async (to) => {
  const { config, command, inTerminal, values, idOf, moment } = await start();
  const pair = (value: string) => config.publish(['host', 'user'].map((key) => ({ name: `prod/${key}`, put: value })));
  await pair('old');
  const line = `config rollback prod/user --to ${to.replace('TIME', moment().toISOString())}`;
  await pair('new');
  const errors = expect.stringMatching(`prod/host.*"quorate undo ${await idOf('user')} --whole"`);
  await config.put('prod/user', 'newer');
  expect(await inTerminal(line, 'n')).toMatchObject({ code: 1, errors });
  expect(await command(line)).toMatchObject({ code: 0, errors });
  expect(await values()).toEqual({ host: 'new', user: 'old' });
});

it('rolls back the whole change with a document, but not a change that its undo has canceled', async () => {
  const { config, replica, values, publishPair } = await start();
  await publishPair();
  const user = { namespace: 'prod', key: 'user', to: 1, whole: true };
  const { revision } = replica.machine;
  expect(await config.undo(user)).toMatchObject({ revision: revision + 1, restOfChange: 1, left: [], warnings: [] });
  expect(await values()).toEqual({ host: 'old', user: 'old' });
  await config.put('prod/user', 'newer');
  expect(await config.undo(user)).toMatchObject({ restOfChange: 0, steps: [{ name: 'user' }] });
  expect(await values()).toEqual({ host: 'old', user: 'old' });
});

it('lists a change with the command that undoes all of it', async () => {
  const { command, values, publishPair } = await start();
  await publishPair();
  const [, undo = ''] = /2 entries \(quorate (undo \d+ --whole)\)/.exec((await command('changes')).output) ?? [];
  expect((await command('changes --document prod/host')).output).toMatch(/one change; quorate undo \d+ --whole/);
  expect((await command(undo)).code).toBe(0);
  expect(await values()).toEqual({ host: 'old', user: 'old' });
});

it('names the change before an incident first, however many responses follow it', async () => {
  const { client, config, command, http, idOf, moment } = await start();
  const web = { namespace: 'prod', service: 'web' };
  const owners = [];
  for (let n = 0; n < 9; n++)
    owners.push(await client.registry.register({ ...web, id: `w${n}`, address: '127.0.0.1', port: 1 }));
  const candidates = async () => (await http.call('GET /degradations', {})).degradations[0]?.candidates ?? [];
  for (const value of ['good', 'bad']) await config.put('prod/web/app', value);
  const bad = await idOf('web/app');
  await owners[0]?.setStatus('DOWN');
  moment();
  await command('service set prod/web --hash-header user');
  await command(`undo ${bad}`);
  await owners[1]?.setStatus('DOWN');
  expect((await candidates()).map(({ role }) => role)).toEqual(['response', 'later', 'earlier', 'earlier']);
  expect((await command('service health prod/web')).output).toMatch(
    /Possible causes.*version 2 [^\n]*\(undone.*version 1.*hashHeader \(after the incident.*Responses.*Rolled back/s,
  );
  for (let n = 2; n < 8; n++) await client.registry.setStatus({ ...web, id: `w${n}` }, 'DRAINING', { operator: 'ann' });
  const listed = await candidates();
  expect(listed.map(({ role }) => role)).toEqual(['response', 'response', 'later', 'earlier', 'earlier']);
  expect(listed[3]?.change.id).toBe(bad);
});

it("undoes a dependent's entry through its layer, and keeps the dependent's own later change", async () => {
  const { config, command, idOf } = await start();
  await config.put('prod/base.json', { base: 1 });
  await config.put('prod/app.json', { own: 1 }, { layers: ['prod/base.json'] });
  await config.put('prod/base.json', { base: 2 });
  const id = await idOf('app.json');
  expect((await command(`changes ${id}`)).output).toMatch(/^.*prod\/app.json.*prod\/base.json/);
  await config.put('prod/app.json', { own: 2 }, { part: 'own' });
  expect((await command(`undo ${id} --whole`)).code).toBe(0);
  expect((await config.get('prod/app.json'))?.json()).toEqual({ base: 1, own: 2 });
});

it('does not claim to undo a dependent whose layer the caller may not read', async () => {
  const { config, userWith, values, idOf } = await start();
  await config.put('shared/base.json', { base: 1 });
  await config.put('prod/app.json', { own: 1 }, { layers: ['shared/base.json'] });
  await config.put('prod/host', 'old');
  await config.publish([
    { name: 'shared/base.json', put: { base: 2 } },
    { name: 'prod/host', put: 'new' },
  ]);
  const [dependent, host] = [await idOf('app.json'), await idOf('host')];
  const { changes } = userWith('config write prod/*').client;
  await expect(changes.undo(dependent, { whole: true })).rejects.toMatchObject({ reason: 'UNDO_BLOCKED' });
  expect(await values()).toMatchObject({ host: 'new' });
  const plan = await changes.undo(host, { whole: true });
  expect(plan).toMatchObject({ steps: [{ name: 'host' }], left: [{ id: dependent, undoable: false }] });
  expect(JSON.stringify(plan)).not.toContain('base.json');
});

it('undoes a run of apply, with its schema, policies and service settings', async () => {
  const { command, idOf } = await start();
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const write = (n: number) => {
    const manifest = {
      name: 'shop',
      schemas: { 'prod/*': { file: 'schema.json' } },
      policies: { 'prod/x': { protectInUse: n > 1 }, 'prod/y': { requireRelease: n > 1 } },
      services: { 'prod/web': { minUsable: n } },
    };
    save(`${directory}/quorate.yaml`, JSON.stringify(manifest));
    save(`${directory}/schema.json`, `{"const": ${n}}`);
    for (const key of ['a', 'b']) save(`${directory}/documents/prod/${key}.json`, `${n}`);
  };
  for (const n of [1, 2]) {
    write(n);
    expect(await command(`apply ${directory} --yes`)).toMatchObject({ code: 0 });
  }
  expect(await command(`undo ${await idOf('a.json')} --whole`)).toMatchObject({ code: 0 });
  write(1);
  expect((await command(`plan ${directory}`)).output).toMatch(/no changes/i);
});

it.each([' --to 2', ' --to TIME'])('names the author of a recent rollback before "config rollback%s"', async (to) => {
  const { config, command, inTerminal, replica, values, moment } = await start();
  for (const value of ['good', 'bad']) await config.put('prod/a', value);
  const line = `config rollback prod/a${to.replace('TIME', moment().toISOString())}`;
  expect((await inTerminal('config rollback prod/a --author ann', 'n')).code).toBe(0);
  const errors = expect.stringMatching(/warning: prod\/a: version 3 is already a rollback .*ann/);
  expect(await inTerminal(line, 'n')).toMatchObject({ code: 1, errors });
  expect(await values()).toEqual({ a: 'good' });
  expect(await command(`${line} --json`)).toMatchObject({ code: 0, errors });
  expect(await values()).toEqual({ a: 'bad' });
  replica.advance(3_601_000);
  expect((await inTerminal('config rollback prod/a', 'n')).code).toBe(0);
});

it('rejects a second rollback also if the first aborted a release, deleted the document, or was published again', async () => {
  const { config, command, inTerminal, idOf } = await start();
  for (const value of ['older', 'good']) await config.put('prod/a', value);
  await config.release('prod/a', 'bad', manual);
  await command('config rollback prod/a --author ann');
  await config.put('prod/b', 'bad');
  await command(`undo ${await idOf('b')} --author ann --comment alert`);
  for (const value of ['good', 'bad']) await config.put('prod/c', value);
  await command('config rollback prod/c --author ann');
  await config.put('prod/c', 'good');
  for (const key of ['a', 'b', 'c'])
    expect(await inTerminal(`config rollback prod/${key}`, 'n')).toMatchObject({
      code: 4,
      errors: expect.stringContaining('as ann'),
    });
  await config.delete('prod/a');
  expect((await inTerminal('config rollback prod/a', 'n')).code).toBe(0);
});

it.each(['config freeze prod --until 1h --reason incident', 'config policy put prod/* --require-release'])(
  'deletes an established document only with an override after "%s"',
  async (rule) => {
    const { config, command, userWith, replica, audited, values } = await start();
    await config.put('prod/old', '1');
    replica.advance(limits.freeRollbackMs + 1_000);
    for (const key of ['old', 'new']) await config.put(`prod/${key}`, '2');
    expect((await command(rule)).code).toBe(0);
    const writer = userWith('config write prod');
    const line = 'config rollback prod --to 2001-01-01T00:00Z --yes';
    expect(await writer.command(line)).toMatchObject({
      code: 4,
      errors: expect.stringMatching(/24 hours.*--override/),
    });
    expect((await writer.command(`${line} --override why`)).errors).toContain('config override');
    await writer.command(`${line} --partial`);
    expect(await values()).toEqual({ old: '2' });
    await command(`${line} --override why`);
    expect(await values()).toEqual({});
    expect(await audited.summaries()).toContain('root: config override prod/old why ok');
  },
);

it('lists what a rollback to a time leaves, with the command that undoes it', async () => {
  const { config, command, userWith, moment } = await start();
  await config.put('prod/a', '1');
  await command('service set prod/earlier --split v2=5%');
  const line = `config rollback prod --to ${moment().toISOString()} --yes`;
  for (const name of ['prod/web', 'test/web']) await command(`service set ${name} --split v2=100%`);
  const { output } = await command(line);
  expect(output).not.toMatch(/already in that state|earlier|test/);
  const [, undo = ''] = /prod\/web: routing.split +\(quorate (undo \d+)\)/.exec(output) ?? [];
  expect((await command(undo)).code).toBe(0);
  expect((await command(line)).output).toContain('already in that state');
  await command('service set prod/web --split v2=100%');
  expect((await userWith('config write prod').command(line)).output).not.toContain('prod/web');
});

it("lists another document's rollback if it went back further than the time", async () => {
  const { config, moment } = await start();
  for (const name of ['prod/a', 'prod/b']) await config.put(name, '1');
  await config.put('prod/b', '2');
  const to = moment();
  await config.put('prod/b', '3');
  await config.rollback('prod/b', 1);
  const { left } = await config.undo({ namespace: 'prod', key: 'a', to });
  expect(left).toMatchObject([{ summary: 'Rolled back prod/b to version 1' }]);
});

it('selects the version whose time is pasted from the history, also that of a promoted release', async () => {
  const { config, command, values, moment } = await start();
  for (const value of ['1', '2', '3', '4']) {
    moment();
    const release =
      value === '3' ? await config.release('prod/a', value, manual) : void (await config.put('prod/a', value));
    moment();
    if (release) await config.releases.promote(release);
  }
  const rows = (await command('config history prod/a')).output.trim().split('\n').slice(1);
  expect(rows).toHaveLength(4);
  for (const [version, time] of rows.map((row) => row.trim().split(/ +/))) {
    await command(`config rollback prod/a --to ${time}`);
    expect(await values()).toEqual({ a: version });
  }
});

it('asks before any deletion in a terminal, and keeps a protected document in use even in a script', async () => {
  const { config, command, inTerminal, values, idOf } = await start();
  await config.put('prod/a', '1');
  const lines = ['config rollback prod/a --to 1h', 'config rollback prod --to 1h', `undo ${await idOf('a')}`];
  for (const line of lines) expect((await inTerminal(line, 'n')).code).toBe(1);
  await config.policies.put('prod/*', { protectInUse: true });
  await config.view({ namespace: 'prod', key: 'a' }).ready();
  for (const line of lines)
    for (const flags of ['--yes', '--yes --override why'])
      expect(await command(`${line} ${flags}`)).toMatchObject({ code: 4, errors: expect.stringContaining('in use') });
  expect(await values()).toEqual({ a: '1' });
});

it('shifts traffic during a freeze with an override', async () => {
  const { config, command, userWith, audited } = await start();
  expect((await command('config freeze prod --until 1h --reason incident')).errors).toMatch(/raw keys.*quorate audit/);
  const line = 'service set prod/web --split v1=100%';
  expect(await command(line)).toMatchObject({ code: 4, errors: expect.stringContaining('--override') });
  expect((await userWith('service manage prod').command(`${line} --override why`)).errors).toContain('config override');
  expect((await command(`${line} --override why`)).code).toBe(0);
  expect((await command('changes --kind settings')).output).toContain('override: why');
  expect(await audited.summaries()).toContain('root: service override prod/web why ok');
  expect(await config.policies.freezes()).toHaveLength(1);
});
