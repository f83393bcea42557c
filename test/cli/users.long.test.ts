/** The user management commands, and other commands with authentication enabled. */

import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { silentLog } from '../../src/base/log.js';
import { joinCluster } from '../../src/cli/join.js';
import { ResetListener } from '../../src/member/reset-listener.js';
import { readMessage } from '../../src/member/reset-socket.js';
import { inheritedCredentials } from '../../src/programs/run/inherited.js';
import { Authenticator } from '../../src/server/auth/authenticator.js';
import { type Api, startApi } from '../server/api-client.js';
import { until } from '../support/until.js';
import { Users } from '../support/users.js';
import { FakeTerminal } from './fake-terminal.js';
import { runCli } from './run-cli.js';

let api: Api;
let users: Users;
let folder: string;
/** The token that subsequent commands use. */
let token: string;
const addressOf = ({ server }: Api) => `127.0.0.1:${server.port}`;

function setMembers(...all: Api[]): void {
  const members = all.map((each, i) => ({
    ...api.replica.members[0],
    id: i + 1,
    name: `n${i + 1}`,
    clientAddress: addressOf(each),
  }));
  Object.assign(api.replica, { members });
}

beforeEach(async () => {
  folder = mkdtempSync(path.join(tmpdir(), 'quorate-'));
  api = await startApi();
  users = new Users(api.replica);
  setMembers(api);
  token = '';
});

afterEach(async () => {
  await api.stop();
  rmSync(folder, { recursive: true });
});

/** @param line the command line; `+` stands for a space within an argument */
async function quorate(line: string, ...typed: string[]) {
  const terminal = new FakeTerminal();
  const words = line.split(' ').map((word) => word.replaceAll('+', ' '));
  const result = await runCli(words, { endpoints: addressOf(api), token, typed, input: 'piped\r\n', terminal });
  return { ...result, questions: terminal.questions };
}

async function done(line: string, ...typed: string[]): Promise<string> {
  const { code, output, errors } = await quorate(line, ...typed);
  expect(code, `${line}: ${errors}`).toBe(0);
  return output;
}

const json = async (line: string, ...typed: string[]) => JSON.parse(await done(`${line} --json`, ...typed));
const exitWith = (code: number, text: string) => ({ code, errors: expect.stringContaining(text) });

describe('a command that queries every member', () => {
  it.each(['status', 'audit'])('logs in once: %s', async (command) => {
    await done('auth enable --yes', 'right', 'right');
    const gone = await startApi();
    const line = `${command} --user root --endpoints ${addressOf(gone)},${addressOf(api)},localhost:${api.server.port}`;
    await gone.stop();
    const logins = vi.spyOn(Authenticator.prototype, 'login');
    onTestFinished(() => logins.mockRestore());
    expect(await quorate(line, 'wrong')).toMatchObject(exitWith(6, 'LOGIN_FAILED'));
    expect(logins).toHaveBeenCalledTimes(1);
    const { output, errors } = await quorate(line, 'right');
    expect(output + errors).toMatch(/n1 +leader|audit logging is disabled on n1/);
    expect(logins).toHaveBeenCalledTimes(2);
  });
});

it('explains the errors for a secret passed as an argument and for a duplicate token name', async () => {
  expect(await quorate('whoami --token abc')).toMatchObject(exitWith(2, 'secrets are read from files'));
  await done('user add ci --no-password');
  await done('token create a --for ci');
  expect(await quorate('token create a --for ci')).toMatchObject(exitWith(4, 'another name'));
});

describe('auth enable', () => {
  it('lists anonymous callers from all members and reports unreachable members', async () => {
    const [other, gone] = [await startApi(), await startApi()];
    setMembers(api, other, gone);
    await gone.stop();
    await done('grant anonymous metrics');
    for (const each of [api, other]) await done(`config put prod/a 1 --endpoints ${addressOf(each)}`);
    const report = await done('auth enable --dry-run').finally(() => other.stop());
    expect(report).toMatch(
      /\(UTC\)\n.*ConfigService\/History +2 .*\n(?:.*ConfigService\/List.*\n)*127.0.0.1 +quorate +\S+ConfigService\/Put +2 .*\n.*ProposalService\/List.*\nn1 has counted requests only since/,
    );
    expect(report).toContain('n3 did not respond');
    expect(report).toContain('(role anonymous): metrics');
    expect(api.replica.machine.auth.enabled).toBe(false);
  });

  it('requires confirmation and a repeated password', async () => {
    expect(await quorate('auth enable')).toMatchObject(exitWith(2, '--yes'));
    expect(await quorate('auth enable --yes')).toMatchObject(exitWith(2, '--new-password-file'));
    expect(await quorate('auth enable', '')).toMatchObject(exitWith(1, 'nothing was changed'));
    expect(await quorate('auth enable', 'y', 'a', 'b')).toMatchObject(exitWith(2, 'do not match'));
    await done('auth enable', 'y', 'a', 'a');
    expect(await json('auth status')).toEqual({ enabled: true });
    expect(await quorate('auth enable')).toMatchObject(exitWith(4, 'already'));
    expect(await quorate('--user root status', 'a')).toMatchObject({ code: 0, questions: ['Password for root: '] });
    await done('auth disable --user root', 'a');
    expect(await json('auth status')).toMatchObject({ enabled: false, users: 1 });
  });
});

describe('with authentication enabled', () => {
  beforeEach(() => {
    token = users.enable().session('root');
  });

  it('permissions can be granted, listed and revoked', async () => {
    await done('role add web --grant service+register+prod/web');
    await done('grant web config write prod/web/*');
    await done('grant web key read a+z');
    await done('user add ann --role web --new-password-file -');
    expect(await json('role show web')).toEqual({
      name: 'web',
      grants: ['service register prod/web', 'config write prod/web/*', 'key read a%20z'],
      users: ['ann'],
    });
    expect(await done('who-can read prod/web/limits.json')).toMatch(/^ann +web/m);
    expect(await done('who-can manage prod/web')).not.toContain('ann');
    await done('user passwd --user ann', 'piped', 'new', 'new');
    expect(await quorate('status --user ann', 'piped')).toMatchObject(exitWith(6, 'LOGIN_FAILED'));
    await done('revoke web config write prod/web/*');
    expect(await quorate('config watch prod/web/ --user ann', 'new')).toMatchObject(exitWith(6, 'quorate whoami'));
    await done('user grant ann root');
    await done('user revoke ann web');
    expect(await done('user list')).toMatch(/^ann +yes +root$/m);
    await done('user delete ann');
    await done('role delete web');
    expect(await done('role list')).toMatch(/GRANT\nanonymous +-\ndns +-\nroot +admin\n$/);
    expect(await quorate('role show web')).toMatchObject({ code: 3 });
  });

  it('a token is written to a private file and makes its user the author', async () => {
    const file = path.join(folder, 'token');
    await done('user add ci --no-password --role root');
    expect(await done(`token create deploy --for ci --grant config+write+prod --ttl 1h --out ${file}`)).not.toContain(
      'qt_',
    );
    expect(statSync(file).mode & 0o777).toBe(0o600);
    await done(`config put prod/a 1 --token-file ${file}`);
    expect(await json('config get prod/a')).toMatchObject({ author: 'ci' });
    expect(await quorate(`token create lost --out ${folder}/no/file`)).toMatchObject(
      exitWith(1, 'the token was revoked'),
    );
    expect(await quorate(`token create lost --out ${folder}`)).toMatchObject({ code: 2 });
    expect((await json('token list')).tokens).toMatchObject([{ name: 'deploy', grants: ['config write prod/*'] }]);
    await done('token revoke deploy --for ci');
    expect(await quorate(`whoami --token-file ${file}`)).toMatchObject(exitWith(6, 'INVALID_TOKEN'));
    token = await done('token create own');
    expect(await done('whoami')).toContain('root, authenticated by token');
  });

  it.each([
    'whoami --user ann:marked',
    'whoami --password=marked',
    'user add ann:marked',
    `token revoke qt_marked${'x'.repeat(37)}`,
  ])('%s is rejected without echoing the secret', async (line) => {
    expect(await quorate(line)).toMatchObject({ code: 2, errors: expect.not.stringContaining('marked') });
  });

  it('the register permission allows draining an instance', async () => {
    token = users.with('service register prod/web').secret;
    await done('service register prod/web 127.0.0.1:80 --id a --detach');
    expect(await quorate('service drain prod/web/a')).toMatchObject(exitWith(0, 'lasts only until'));
    expect(await json('service status prod/web/a UP')).toMatchObject({ status: 'UP' });
    expect(await quorate('service drain prod/other/a')).toMatchObject({ code: 6 });
  });

  it('export prints either everything or nothing', async () => {
    await done('config put prod/a 1 --content-type text/csv');
    await done('config put prod/a/b 2 --content-type text/plain');
    const whole = await done('export');
    expect(whole).toMatch(/text\/csv.*\n.*text\/plain/);
    token = users.with('key read *').secret;
    expect(await quorate('export')).toMatchObject({ ...exitWith(6, '"config read *"'), output: '' });
    token = users.with('config read prod').secret;
    expect(await done('export --documents prod/')).toBe(whole);
  });

  it('a joining member without a token is told how to get one', async () => {
    const newcomer = { name: 'n4', clientAddress: '127.0.0.1:1', peerAddress: '127.0.0.1:2' };
    await expect(joinCluster({ endpoints: [addressOf(api)] }, newcomer, undefined)).rejects.toThrow('--grant members');
  });

  it('a child program inherits the credentials, but not a typed password', () => {
    const ann = { QUORATE_USER: 'ann', QUORATE_PASSWORD: 'p' };
    expect(inheritedCredentials({ user: 'ann', password: 'p' }, ann)).toEqual(ann);
    expect({ ...ann, ...inheritedCredentials({ tokenFile: '/t' }, ann) }).toEqual({ QUORATE_TOKEN_FILE: '/t' });
    expect(inheritedCredentials({ user: 'ann', password: 'typed' }, {})).toEqual({});
  });
});

describe('auth reset', () => {
  let listener: ResetListener;
  afterEach(() => listener.stop());

  async function listen(directory: string) {
    const warn = vi.fn();
    listener = new ResetListener(directory, api.server.calls, { ...silentLog, warn });
    await listener.start();
    return warn;
  }

  it.each([2, 150])(
    'works with authentication enabled, in a directory whose name has %i characters',
    async (length) => {
      const directory = path.join(folder, 'n'.repeat(length));
      const own = path.join(directory, 'reset');
      mkdirSync(own, { recursive: true, mode: 0o755 });
      writeFileSync(path.join(own, 'socket'), 'stale');
      const warn = await listen(directory);
      const note = vi.spyOn(api.server.calls.audit, 'note');
      expect(await quorate(`auth reset --data ${folder}`)).toMatchObject({ code: 5, questions: [] });
      users.enable();
      await until('it listens', () => existsSync(path.join(own, 'socket')));
      expect(statSync(own).mode & 0o777).toBe(0o700);
      await done(`auth reset ann --data ${folder}`, 'new', 'new');
      expect(warn.mock.calls).toEqual([[{ user: 'ann' }, expect.stringContaining('auth reset')]]);
      expect(note.mock.calls).toEqual([
        [{ via: 'local' }, { action: 'auth reset', name: 'ann' }, 'ok', expect.any(Number)],
      ]);
      await done('auth disable --user ann', 'new');
      await until('the socket is gone', () => !existsSync(own));
    },
  );

  it('rejects malformed requests', async () => {
    users.enable();
    await listen(folder);
    const open = () => connect(path.join(folder, 'reset', 'socket'));
    for (const text of ['null', '{"password', '{"user":"a","password":1}'])
      expect(await readMessage(open().end(text))).toMatchObject({ reason: 'INVALID_FIELD' });
    expect(await readMessage(open().end('x'.repeat(200_000)))).toEqual({});
  });

  it('only logs a warning if the socket cannot be created', async () => {
    users.enable();
    expect(await listen(path.join(folder, 'missing'))).toHaveBeenCalledOnce();
  });
});
