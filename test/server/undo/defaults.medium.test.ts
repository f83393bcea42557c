/** What `config rollback` and `undo` do without options, when people and jobs respond to the same incident. */
import { describe, expect, it } from 'vitest';
import { reasonOf } from '../../../src/client/errors.js';
import { startMember, valuesOf } from './fixture.js';

const a = { namespace: 'prod', key: 'a' };
const printedIn = (errors: string) => /error: .*"quorate (.*?)"/.exec(errors)?.[1] ?? '';

describe('a second rollback', () => {
  async function start(fault: 'version' | 'release' = 'version') {
    const member = await startMember();
    const { config } = member;
    for (const value of ['older', 'good']) await config.put('prod/a', value);
    if (fault === 'version') await config.put('prod/a', 'bad');
    else await config.release('prod/a', 'bad', { manual: true, steps: [{ count: 1 }] });
    return { ...member, text: async () => (await config.get('prod/a', { stable: true }))?.text() };
  }

  it.each([
    ['a script', '', false],
    ['a terminal', '', true],
    ['a terminal', ' --yes', true],
  ])('is rejected in %s%s, with the command that forces it', async (_where, flags, interactive) => {
    const { command, text } = await start();
    expect((await command('config rollback prod/a --author ann', 'n', interactive)).code).toBe(0);
    const { code, errors } = await command(`config rollback prod/a${flags}`, 'y', interactive);
    expect([code, await text()]).toEqual([4, 'good']);
    expect(errors).toMatch(/^error: prod\/a: version 4 is already a rollback .*ann/);
    expect([(await command(printedIn(errors))).code, await text()]).toEqual([0, 'bad']);
  });

  it('is rejected by the APIs, and a dry run says so', async () => {
    const { config, http, command, text } = await start();
    await config.undo(a);
    await expect(config.undo(a, { force: true, partial: true })).rejects.toMatchObject({ reason: 'UNDO_CONFLICT' });
    await expect(http.call('POST /undo/{namespace}', a)).rejects.toMatchObject({ status: 412 });
    expect((await command('config rollback prod/a --dry-run')).output).toMatch(/would be refused.*--to 3/);
    expect(await text()).toBe('good');
  });

  it.each(['version', 'release'] as const)('fails if it races the first one over a %s', async (fault) => {
    const { config, rootAt, serve, text } = await start(fault);
    const callers = [config, rootAt(await serve()).config, config];
    const outcomes = await Promise.all(callers.map((each) => each.undo(a).then(() => 'passed', reasonOf)));
    expect([outcomes.filter((each) => each === 'passed'), await text()]).toEqual([['passed'], 'good']);
  });

  it.each(['version', 'release'] as const)('of a %s passes as a retry with the same request ID', async (fault) => {
    const { http, text } = await start(fault);
    const send = () => http.call('POST /undo/{namespace}', { ...a, requestId: 'once' });
    const { revision } = await send();
    expect([await send(), await text()]).toMatchObject([{ revision, applied: true }, 'good']);
  });

  it('passes after a new publication, and after an hour', async () => {
    const { config, command, replica, text } = await start();
    await config.undo(a);
    await config.put('prod/a', 'worse');
    expect([(await command('config rollback prod/a')).code, await text()]).toEqual([0, 'good']);
    replica.advance(3_601_000);
    expect([(await command('config rollback prod/a')).code, await text()]).toEqual([0, 'worse']);
  });
});

describe('"undo" of one document of a publication', () => {
  async function start() {
    const member = await startMember();
    const { client, config } = member;
    for (const put of ['old', 'new'])
      await config.publish(['host', 'user'].map((key) => ({ name: `prod/${key}`, put })));
    const id = (await client.changes.list({ namespace: 'prod', key: 'host' })).changes[0]?.id;
    return { ...member, line: `undo ${id}`, values: () => valuesOf(config, 'prod') };
  }

  it.each([
    ['a terminal', '', true, 'old'],
    ['a terminal', ' --only', true, 'new'],
    ['a terminal', ' --json', true, 'old'],
    ['a terminal', ' --yes', true, 'old'],
    ['a script', '', false, 'old'],
    ['a script', ' --whole', false, 'old'],
    ['a script', ' --only', false, 'new'],
  ])('in %s%s', async (_where, flags, interactive, user) => {
    const { command, replica, values, line } = await start();
    const { revision } = replica.machine;
    const { code, errors } = await command(line + flags, 'y', interactive);
    expect([code, await values(), replica.machine.revision]).toEqual([0, { host: 'old', user }, revision + 1]);
    expect(/warning: .*prod\/user.*--whole/.test(errors)).toBe(user === 'new');
  });

  it.each(['changed again', 'redacted', 'read-only'])('prints the --only command if the rest is %s', async (rest) => {
    const { config, userWith, values, line } = await start();
    if (rest === 'changed again') await config.put('prod/user', 'newer');
    if (rest === 'redacted') await config.redact('prod/user', 1);
    const { command } = userWith('config read prod', `config write prod${rest === 'read-only' ? '/host' : ''}`);
    const { code, errors } = await command(line);
    expect([code, await values()]).toMatchObject([rest === 'read-only' ? 6 : 4, { host: 'new' }]);
    expect(errors).toContain(`"quorate ${line} --only"`);
    expect([(await command(`${line} --only`)).code, await values()]).toMatchObject([0, { host: 'old' }]);
  });

  it('does not suggest --only if the entry itself is blocked', async () => {
    const { config, command, line } = await start();
    await config.put('prod/host', 'newer');
    expect(await command(line)).toMatchObject({ code: 4, errors: expect.not.stringContaining('--only') });
  });
});
