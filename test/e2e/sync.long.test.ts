/** `quorate config sync`, and the configuration options of `quorate run`, with a real member. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { ConfigClient } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { quorate, type RunningCommand, start } from '../support/command.js';
import { canMount } from '../support/mount.js';
import { freePorts } from '../support/ports.js';
import { until } from '../support/until.js';

/** Prints its configuration at startup and on SIGHUP, and exits if PHASE or its file says so. */
const program = `
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
const show = (when) => console.log(when, process.env.PHASE, readFileSync(process.argv[2], 'utf8'));
if (process.env.PHASE === 'crash' || readFileSync(process.argv[2], 'utf8') === 'crash') process.exit(9);
process.on('SIGHUP', () => show('reloaded'));
createServer((socket) => socket.on('error', () => {}).end()).listen(process.env.PORT, '127.0.0.1', () => show('started'));
`;

let cluster: TestCluster;
let config: ConfigClient;
let nowhere: string[];
/** The member and the endpoint in `nowhere`, so that the files count in a later start with only that one. */
let everywhere: string[];
/** Reserved for the programs. Another test could take a port from `--port auto` before its program listens. */
let ports: number[];
const started: RunningCommand[] = [];
const at = (file: string) => path.join(cluster.directory, file);
const read = (file: string) => (existsSync(at(file)) ? readFileSync(at(file), 'utf8') : undefined);
const shows = (file: string, text: string | undefined) => until(`${file} is ${text}`, () => read(file) === text);
const rejects = (name: string) =>
  until(`${name} is rejected`, async () => (await config.consumers(name)).refused === 1);
const prints = (run: RunningCommand, text: string) =>
  until(text, () => (run.output + run.errors).includes(text)).catch((error: unknown) => {
    throw new Error(`${error}\n${run.output}${run.errors}`);
  });

function begin(...words: string[]): RunningCommand {
  const run = start(cluster, ...words);
  started.push(run);
  return run;
}

function run(name: string, ...options: string[]): RunningCommand {
  const instance = ['--service', `prod/${name}`, '--port', String(ports.pop()), '--address', '127.0.0.1'];
  const files = ['--sync', `prod/${name}`, '--sync-dir', name];
  return begin('run', ...instance, ...files, ...options, '--', process.execPath, 'program.mjs', `${name}/a`);
}

beforeAll(async () => {
  cluster = await TestCluster.start({ members: 1 });
  config = cluster.client().config;
  nowhere = ['--endpoints', `127.0.0.1:${(await freePorts(1))[0]}`, '--timeout', '300ms'];
  everywhere = ['--endpoints', `${cluster.member('n1').client},${nowhere[1]}`];
  ports = await freePorts(16);
  writeFileSync(at('program.mjs'), program);
});
afterEach(async () => {
  for (const each of started) each.signal('SIGTERM');
  await Promise.all(started.splice(0).map((each) => each.ended()));
});
afterAll(() => cluster?.stop());

it('recreates and locks a directory that is deleted while it runs', async () => {
  await config.put('prod/gone/a', 'good');
  await prints(begin('config', 'sync', 'prod/gone', 'gone', '--check', '! grep invalid {}/a'), 'synced');
  // A rename, because a recursive delete could race with the sync's own writes.
  renameSync(at('gone'), at('gone.old'));
  await config.put('prod/gone/a', 'invalid');
  await rejects('prod/gone/a');
  expect(read('gone/a')).toBe('good');
  await config.put('prod/gone/a', 'better');
  await shows('gone/a', 'better');
  await prints(begin('config', 'sync', 'prod/gone', 'gone', '--once'), 'already syncing');
});

it('removes the last file if its document was deleted while the sync was stopped, but not if it is unknown', async () => {
  const once = (name: string) => quorate(cluster, 'config', 'sync', `prod/${name}`, name, '--once');
  for (const name of ['revoked', 'purged']) {
    await config.put(`prod/${name}/a`, 'key');
    expect((await once(name)).code).toBe(0);
    await config.delete(`prod/${name}/a`);
  }
  expect((await quorate(cluster, 'config', 'purge', 'prod/purged/', '--yes')).code).toBe(0);
  expect([(await once('revoked')).code, read('revoked/a')]).toEqual([0, undefined]);
  expect([(await once('purged')).code, read('purged/a')]).toEqual([3, 'key']);
});

it('explains that a file name is not a prefix', async () => {
  await prints(begin('config', 'sync', 'prod/web/nginx.conf', 'single', '--once'), 'specify a prefix, not a document');
});

it('follows changes, and keeps the last good files if the check or the reload fails', async () => {
  const hooks = ['--check', '! grep -H invalid {}/a', '--reload', 'cat {}/a >> reloads; ! grep -q fatal {}/a'];
  const sync = begin('config', 'sync', 'prod/one', 'one', ...hooks);
  await prints(sync, 'no documents found');
  await config.put('prod/one/a', '1;');
  await shows('reloads', '1;');

  await config.publish([
    { name: 'prod/one/a', put: 'invalid' },
    { name: 'prod/one/sub/b', put: 'b' },
  ]);
  await rejects('prod/one/a');
  expect(JSON.stringify(await config.consumers('prod/one/a'))).toContain('the check command exited with 1: a:invalid');
  await config.put('prod/one/c', 'unrelated');
  await shows('one/c', 'unrelated');
  expect([read('one/a'), read('one/sub/b')]).toEqual(['1;', undefined]);

  await config.put('prod/one/a', 'fatal;');
  await prints(sync, 'the reload command exited with 1');
  expect(read('reloads')).toContain('fatal;1;');

  const { uptake } = await config.put('prod/one/a', '2;', { waitMs: 60_000 });
  expect(uptake).toMatchObject({ current: 1, refused: 0 });
  expect([read('one/a'), read('one/sub/b')]).toEqual(['2;', 'b']);
  await config.delete('prod/one/sub/b');
  await shows('one/sub/b', undefined);
  expect((await quorate(cluster, 'config', 'sync', 'prod/one', 'one', '--once')).code).toBe(4);
  sync.signal('SIGTERM');
  expect((await sync.ended()).code).toBe(0);
});

it('rolls back a canary that fails the check, and restores the stable files after an abort', async () => {
  await config.put('prod/two/a', 'stable');
  begin('config', 'sync', 'prod/two', 'two', '--check', '! grep invalid {}/a');
  await until('it follows', async () => (await config.consumers('prod/two/a')).current === 1);
  const good = await config.release('prod/two/a', 'canary', { steps: [{ count: 1 }] });
  await shows('two/a', 'canary');
  await config.releases.abort(good);
  await shows('two/a', 'stable');
  const bad = await config.release('prod/two/a', 'invalid', { steps: [{ count: 1 }] });
  expect((await bad.ended()).state).toBe('TAKEN_BACK');
  expect(read('two/a')).toBe('stable');
});

it('keeps a rollback whose check and reload fail, and installs a fix while the program is down', async () => {
  // The program dies after it has loaded a fatal value, so that every later hook fails.
  const hooks = ['--check', 'test ! -e dead || grep -q fix {}/a', '--reload'];
  const reload = 'test ! -e dead && if grep -q fatal {}/a; then touch dead; fi';
  await config.put('prod/loop/a', 'stable');
  const sync = begin('config', 'sync', 'prod/loop', 'loop', ...hooks, reload);
  await until('it follows', async () => (await config.consumers('prod/loop/a')).current === 1);
  const release = await config.release('prod/loop/a', 'fatal', { steps: [{ count: 1 }] });
  await shows('dead', '');
  await config.releases.abort(release);
  await prints(sync, 'keeping the files, because they are the stable ones');
  expect(read('loop/a')).toBe('stable');
  await config.put('prod/loop/a', 'fix');
  await prints(sync, 'the program does not load the earlier ones either');
  expect(read('loop/a')).toBe('fix');
  expect(await config.consumers('prod/loop/a')).toMatchObject({ current: 0, refused: 0 });
});

it('restarts as a canary only if the cluster confirms the release', async () => {
  const options = [
    'config',
    'sync',
    'prod/restart',
    'restart',
    '--consumer',
    'host-1',
    '--check',
    '! grep invalid {}/a',
  ];
  const once = async (...more: string[]) => [
    (await quorate(cluster, ...options, '--once', ...more)).code,
    read('restart/a'),
  ];
  await config.put('prod/restart/a', 'stable');
  const sync = begin(...options, ...everywhere);
  await until('it follows', async () => (await config.consumers('prod/restart/a')).current === 1);
  const release = await config.release('prod/restart/a', 'canary', { steps: [{ count: 1 }], manual: true });
  await shows('restart/a', 'canary');
  sync.signal('SIGTERM');
  await sync.ended();
  expect(await once(...nowhere)).toEqual([0, 'stable']);
  expect(await once()).toEqual([0, 'canary']);
  // The rollback arrives together with a version that is rejected.
  await config.releases.abort(release);
  await config.put('prod/restart/a', 'invalid');
  expect(await once()).toEqual([1, 'stable']);
});

it('withdraws a rejection when a retry succeeds', async () => {
  await config.put('prod/retry/a', '1');
  begin('config', 'sync', 'prod/retry', 'retry', '--check', 'test -e repaired');
  await rejects('prod/retry/a');
  writeFileSync(at('repaired'), '');
  await until('it is applied', async () => (await config.consumers('prod/retry/a')).current === 1);
  expect(read('retry/a')).toBe('1');
});

it('is not current until its first reload has succeeded, and retries it', async () => {
  await config.put('prod/first/a', '1');
  await prints(begin('config', 'sync', 'prod/first', 'first', '--reload', 'test -e running'), 'no earlier ones');
  expect(await config.consumers('prod/first/a', { waitMs: 1_500 })).toMatchObject({ total: 1, current: 0, refused: 0 });
  writeFileSync(at('running'), '');
  expect(await config.consumers('prod/first/a', { waitMs: 60_000 })).toMatchObject({ current: 1 });
});

it('--once reports the result in its exit code', async () => {
  const once = async (...options: string[]) =>
    (await quorate(cluster, 'config', 'sync', 'prod/once', 'once', '--once', ...options)).code;
  expect([await once(), await once(...nowhere)]).toEqual([3, 5]);
  await config.put('prod/once/a', '1');
  expect([await once('--check', 'false'), read('once/a')]).toEqual([1, undefined]);
  expect([await once(...everywhere), await once(...nowhere), read('once/a')]).toEqual([0, 0, '1']);
});

it('repairs an edited file, with or without the cluster', async () => {
  const once = (options: string[]) => quorate(cluster, 'config', 'sync', 'prod/edited', 'edited', '--once', ...options);
  await config.put('prod/edited/a', 'intact');
  await once(everywhere);
  for (const options of [everywhere, nowhere]) {
    writeFileSync(at('edited/a'), 'in');
    expect([(await once(options)).code, read('edited/a')]).toEqual([0, 'intact']);
  }
});

it('does not start from files that share no endpoint, unless the cluster turns out to be theirs', async () => {
  const once = (...options: string[]) =>
    quorate(cluster, 'config', 'sync', 'prod/moved', 'moved', '--once', ...options);
  await config.put('prod/moved/a', 'staging');
  await once();
  expect(await once(...nowhere)).toMatchObject({ code: 5, errors: expect.stringContaining('shares no endpoint') });
  const waiting = run('moved', ...nowhere);
  await prints(waiting, 'shares no endpoint');
  waiting.signal('SIGTERM');
  await waiting.ended();
  expect([waiting.output.includes('started undefined'), read('moved/a')]).toEqual([false, 'staging']);
  // Files that are recognized need no check.
  const alias = cluster.member('n1').client.replace('127.0.0.1', 'localhost');
  expect(await once('--endpoints', `${alias},${nowhere[1]}`, '--check', 'false')).toMatchObject({
    code: 0,
    errors: '',
  });
  const errors = expect.stringMatching(/refused.*from the cache files .*age \d+s/s);
  expect(await once(...nowhere, '--timeout', '1h')).toMatchObject({ code: 0, errors });
});

it('run does not start from the files of another cluster with the same name and a shared endpoint', async () => {
  const other = await TestCluster.start({ members: 1 });
  onTestFinished(() => other.stop());
  await other.client().config.put('prod/foreign/a', 'staging');
  const endpoints = `${other.member('n1').client},${nowhere[1]}`;
  await quorate(cluster, 'config', 'sync', 'prod/foreign', 'foreign', '--once', '--endpoints', endpoints);
  const running = run('foreign', ...everywhere);
  await prints(running, 'another cluster');
  await prints(running, 'not started yet');
  await config.put('prod/foreign/a', 'production');
  await prints(running, 'started undefined production');
});

it('run signals its program, and starts it from the last good files without the cluster', async () => {
  await config.put('prod/hup/a', '1');
  const first = run('hup', '--reload-signal', 'hup', ...everywhere);
  await prints(first, 'started undefined 1');
  await config.put('prod/hup/a', '2', { waitMs: 60_000 });
  await prints(first, 'reloaded undefined 2');
  first.signal('SIGTERM');
  await first.ended();
  await prints(run('hup', ...nowhere), 'started undefined 2');
});

it('run lets canary analysis see a program that dies after a reload', async () => {
  await config.put('prod/dies/a', '1');
  const running = run('dies', '--reload-signal', 'USR2');
  await prints(running, 'registered at');
  await until('it follows', async () => (await config.consumers('prod/dies/a')).current === 1);
  const release = await config.release('prod/dies/a', '2', { steps: [{ count: 1 }] });
  expect(await release.ended()).toMatchObject({ state: 'TAKEN_BACK', why: expect.stringContaining('exited') });
});

it('run restarts its program under one registration, and falls back if the new process exits', async () => {
  await config.put('prod/again/a', '1');
  await config.put('prod/again/app.env', 'PHASE=one');
  const running = run('again', '--env', 'prod/again/app.env', '--expand', '--restart');
  await prints(running, 'registered at');
  await config.put('prod/again/app.env', 'PHASE=two');
  await prints(running, 'back in service');
  await config.put('prod/again/app.env', 'PHASE=crash');
  await rejects('prod/again/app.env');
  await until('it is back in service', () => running.errors.match(/back in service/g)?.length === 2);
  expect(running.errors).toContain('the restarted program exited with 9');
  expect(running.errors).not.toContain('deregistered');
  running.signal('SIGTERM');
  expect(await running.ended()).toMatchObject({ code: 143, output: 'started one 1\nstarted two 1\nstarted two 1\n' });
});

it('run restarts by default, so that files with which the program cannot start are rolled back', async () => {
  await config.put('prod/plain/a', '1');
  await prints(run('plain'), 'registered at');
  await until('it follows', async () => (await config.consumers('prod/plain/a')).current === 1);
  const release = await config.release('prod/plain/a', 'crash', { steps: [{ count: 1, forMs: 15_000 }] });
  expect(await release.ended()).toMatchObject({ state: 'TAKEN_BACK', why: expect.stringContaining('exited with 9') });
  await shows('plain/a', '1');
});

it.each([
  ['watches', '--no-restart'],
  ['polls', '--reload=true'],
])('run only switches the files of a program that %s, with %s', async (name, flag) => {
  await config.put(`prod/${name}/a`, '1');
  const running = run(name, flag);
  await prints(running, 'registered at');
  expect((await config.put(`prod/${name}/a`, '2', { waitMs: 60_000 })).uptake).toMatchObject({ current: 1 });
  expect([read(`${name}/a`), running.output]).toEqual(['2', 'started undefined 1\n']);
});

it('config env expands a document only on request', async () => {
  await config.put('prod/env/app.json', '{"db":{"url":"x"}}');
  const env = async (...words: string[]) => (await quorate(cluster, 'config', 'env', ...words)).output;
  expect(await env('prod/env')).toBe(`export APP_JSON='{"db":{"url":"x"}}'\n`);
  expect(await env('prod/env/app.json', '--expand')).toBe('export DB_URL=x\n');
});

it('resolves secret references only with --secrets, and follows the secret', async () => {
  const reference = '{"$secret": "prod/vault/db"}';
  await config.put('prod/vault/db', 'a "b"');
  await config.put('prod/refs/app.json', `{\n\t"id": 12345678901234567890,\n\t"password": ${reference}\n}`);
  await config.put('prod/refs/app.yaml', 'password:\n  $secret: prod/vault/db # why\nport: 1\n');
  const env = (...words: string[]) => quorate(cluster, 'config', 'env', 'prod/refs/app.json', '--expand', ...words);
  const rejected = { code: 1, output: '', errors: expect.stringMatching(/--secrets.*--keep-references/) };
  expect(await env()).toMatchObject(rejected);
  expect(await env('--keep-references')).toMatchObject({
    errors: '',
    output: expect.stringContaining('prod/vault/db'),
  });
  expect((await env('--secrets', 'prod/vault/*')).output).toContain(`export PASSWORD='a "b"'`);
  expect(await env('--secrets', 'prod/other')).toMatchObject({ code: 1, output: '' });
  expect(await quorate(cluster, 'config', 'sync', 'prod/refs', 'refs', '--once')).toMatchObject(rejected);
  expect(read('refs/app.json')).toBeUndefined();

  const sync = () => begin('config', 'sync', 'prod/refs', 'refs', '--secrets', 'prod/vault/db');
  const first = sync();
  await shows('refs/app.yaml', 'password:\n  "a \\"b\\"" # why\nport: 1\n');
  expect(statSync(at('refs/app.json')).mode & 0o777).toBe(0o600);
  const showsPassword = (text: string) =>
    shows('refs/app.json', `{\n\t"id": 12345678901234567890,\n\t"password": "${text}"\n}`);
  await config.put('prod/vault/db', 'second');
  await showsPassword('second');
  first.signal('SIGTERM');
  await first.ended();
  await config.put('prod/vault/db', 'third');
  const second = sync();
  await showsPassword('third');
  await config.delete('prod/vault/db');
  await prints(second, 'there is no document prod/vault/db');
  await showsPassword('third');
});

it('keeps its last good files when a reference arrives, and is not blocked by one that it has written', async () => {
  const reference = '{"password": {"$secret": "prod/vault/db"}}';
  await config.put('prod/kept/old.json', reference);
  await config.put('prod/kept/a.json', '{}');
  const words = ['config', 'sync', 'prod/kept', 'kept'];
  expect(await quorate(cluster, ...words, '--once', '--keep-references')).toMatchObject({ code: 0, errors: '' });
  const sync = begin(...words);
  await config.put('prod/kept/b', 'unrelated');
  await shows('kept/b', 'unrelated');
  await config.put('prod/kept/a.json', reference);
  await rejects('prod/kept/a.json');
  await prints(sync, '--secrets');
  expect([read('kept/a.json'), read('kept/old.json')]).toEqual(['{}', reference]);
});

it.skipIf(!canMount)('run starts from the last good files on a full disk, and syncs once there is space', async () => {
  mkdirSync(at('full'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=256k', 'none', at('full')]);
  onTestFinished(() => void execFileSync('umount', ['--lazy', at('full')]));
  await config.put('prod/full/a', '1');
  await quorate(cluster, 'config', 'sync', 'prod/full', 'full', '--once');
  expect(() => writeFileSync(at('full/filler'), Buffer.alloc(300_000))).toThrow(/ENOSPC/);
  await prints(run('full'), 'started undefined 1');
  rmSync(at('full/filler'));
  await config.put('prod/full/a', '2');
  await shows('full/a', '2');
});

// Runs last, because it enables authentication.
it('needs permissions, and never writes a withheld secret as an empty file', async () => {
  const succeed = async (line: string) => {
    const { code, errors } = await quorate(cluster, ...line.split(' '));
    expect(code, errors).toBe(0);
  };
  await succeed('secrets keygen k1');
  await succeed('secrets use k1');
  await config.put('prod/safe/key', 'hunter2', { secret: true });
  writeFileSync(at('password'), 'a long password', { mode: 0o600 });
  const { auth } = cluster.client();
  await auth.addRole('reader', ['config read prod']);
  await auth.addUser('reader', { password: 'a long password', roles: ['reader'] });
  await auth.enable('root', 'a long password');
  const once = async (...options: string[]) =>
    (await quorate(cluster, 'config', 'sync', 'prod/safe', 'safe', '--once', ...options)).code;
  const as = (user: string) => once('--user', user, '--password-file', 'password');
  expect([await once(), await as('reader'), read('safe/key')]).toEqual([6, 6, undefined]);
  expect([await as('root'), read('safe/key')]).toEqual([0, 'hunter2']);
  expect(statSync(at('safe/key')).mode & 0o777).toBe(0o600);
  expect([await once(), read('safe/key')]).toEqual([6, 'hunter2']);
});
