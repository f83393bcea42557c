/** Behavior common to all commands, and the operator commands. */
import { execFile, execSync } from 'node:child_process';
import { cpSync, readFileSync, statSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { packageFile } from '../../src/base/package.js';
import { examineCluster } from '../../src/cli/doctor/cluster.js';
import type { MemberStatus } from '../../src/client/index.js';
import { inOrder, memberViews } from '../../src/terminal/connect/member-views.js';
import { freePorts } from '../support/ports.js';
import { save, workplace } from './workplace.js';

const { quorate, address, api } = workplace();
const execute = promisify(execFile);
const output = async (line: string, like = {}) => (await quorate(line, like)).output;

async function saveSettings(client: string, more = ''): Promise<void> {
  const [peer] = await freePorts(1);
  save('s.yml', `cluster: shop\nmembers: [{ name: n1, client: "${client}", peer: "127.0.0.1:${peer}" }]\n${more}`);
}

describe('output', () => {
  it.each(['no', '012', 'a\n\n'])('has the same value %j in YAML and JSON', async (input) => {
    await quorate('config put prod/a -', { input });
    expect(parse(await output('-o yaml config cat prod/a'), { version: '1.1' })).toEqual(
      JSON.parse(await output('config get prod/a -o json')),
    );
    expect(await output('--json config get prod/a -o table')).toBe(input);
  });

  it('names the target cluster of a write only on a terminal', async () => {
    expect(await quorate('config put prod/a 1')).toEqual({ code: 0, output: 'prod/a: version 1\n', errors: '' });
    expect((await quorate('config get prod/a', { interactive: true })).errors).toBe('');
    expect((await quorate('config rm prod/a', { interactive: true })).errors).toBe(`cluster shop at ${address()}`);
  });

  it.each(['config put prod/a.json --file a.json', 'config push . prod --dry-run'])(
    'of "%s" reports invalid JSON, on a terminal and in a pipe',
    async (line) => {
      save('a.json', '{a');
      expect((await quorate(line, { interactive: true })).errors).toContain('prod/a.json: this is not valid JSON');
      expect(await quorate(line)).toMatchObject({ code: 4, errors: expect.stringContaining('this is not valid JSON') });
      save('a.json', '{}');
      expect((await quorate(line, { interactive: true })).errors).not.toContain('JSON');
    },
  );

  it('is colored on a terminal, with escape sequences in documents escaped', async () => {
    const like = { interactive: true, colours: true };
    await quorate('config put prod/a \u001b[2J');
    expect(await output('config diff prod/a', like)).toContain('\u001b[32m+\\x1b[2J\u001b[0m');
    expect(await output('status', like)).toContain('\u001b[32mn1');
  });
});

describe('hints', () => {
  it.each([
    ['config put prod/a 1', /"(node .*) config watch prod"/],
    ['config namespaces', /: (node .*) config put/],
    ['config set', /"(node .*?) config put"/],
    ['help', /^ {2}(node .*?) up/m],
  ])('of "%s" work in any directory when the CLI was run through npm', async (line, pattern) => {
    const environment = { npm_command: 'exec', QUORATE_ENDPOINTS: address() };
    const { output, errors } = await quorate(line, { interactive: true, environment });
    expect(output + errors).toMatch(pattern);
    const command = pattern.exec(output + errors)?.[1];
    expect(execSync(`${command} --version`, { cwd: '/', encoding: 'utf8' })).toMatch(/^\d+\.\d+\.\d+$/m);
    expect(JSON.stringify(await quorate(line, { interactive: true }))).not.toContain('quorate.cjs');
  });

  it.each([
    ['config env prd', 'see "quorate config namespaces"'],
    ['config env prod/wbe', 'see "quorate config list prod"'],
    ['config env prod node -e 1', 'put -- before the program'],
    ['config pull prod', 'quorate config pull DIRECTORY prod'],
  ])('suggest a next step after "%s"', async (line, advice) => {
    await quorate('config put prod/a 1');
    expect((await quorate(line, { interactive: true })).errors).toContain(advice);
  });
});

describe('settings', () => {
  it('take precedence over the environment and are reread when they change', async () => {
    await saveSettings(address());
    expect((await quorate('--settings s.yml status')).code).toBe(0);
    await saveSettings(`127.0.0.1:${await freePorts(1)}`);
    expect((await quorate('status --settings s.yml')).code).toBe(5);
    await saveSettings(address(), 'nonsense: 1');
    for (const name of ['status', 'up'])
      expect((await quorate(`--settings s.yml ${name}`)).errors).toContain('s.yml:3:1');
  });

  it('are written by init with comments, and never overwritten', async () => {
    await quorate('init');
    expect((await quorate('init --members 1')).code).toBe(4);
    expect(readFileSync('cluster.yml', 'utf8')).toBe(readFileSync(packageFile('cluster.yml'), 'utf8'));
    await quorate('init --cluster 007 --members 1 --port 9000 --settings s.yml');
    expect(parse(readFileSync('s.yml', 'utf8'))).toMatchObject({
      cluster: '007',
      members: [{ peer: '127.0.0.1:9100' }],
    });
  });

  it('get their own data directory from init, unless they describe a cluster of that folder again', async () => {
    await quorate('init --settings old.yml');
    expect((await quorate('init --settings again.yml')).output).not.toContain('its data');
    expect((await quorate('init --port 9000 --settings other.yml')).output).toContain('its data in data-other');
    const dataOf = (file: string) => parse(readFileSync(file, 'utf8')).data;
    expect([dataOf('again.yml'), dataOf('other.yml')]).toEqual([dataOf('old.yml'), 'data-other']);
  });

  it('are not read by init if they exceed 64 KiB', async () => {
    await quorate('init --settings large.yml');
    const settings = readFileSync('large.yml');
    const padTo = (bytes: number) =>
      writeFileSync('large.yml', Buffer.concat([settings, Buffer.alloc(bytes - settings.length, '#')]));
    padTo(64 * 1024);
    expect((await quorate('init --port 9000 --settings a.yml')).output).toContain('its data in data-a');
    padTo(64 * 1024 + 1);
    expect((await quorate('init --port 9010 --settings b.yml')).output).not.toContain('its data');
  });
});

describe('completion', () => {
  it.each([
    ['config get p', 'prod/'],
    ['config cat prod/', 'prod/db/'],
    ['config put --comment x prod/db/', 'prod/db/url'],
    ['config --timeout = 9s pull dir prod/', 'prod/db/'],
    ['service ls p', 'prod'],
    ['run --service prod/', 'prod/web'],
    ['service rm prod/web/', 'prod/web/w1'],
    ['status -o y', 'yaml'],
    ['config put prod/a --file p', ''],
  ])('of "%s" is "%s"', async (line, offer) => {
    await quorate('config put prod/db/url x');
    await quorate('service register prod/web 127.0.0.1:80 --id w1 --detach');
    expect((await output(`completion bash -- ${line}`)).trim()).toBe(offer);
  });

  const withoutProfile: Record<string, string> = { bash: '--norc', zsh: '-f', fish: '-N' };
  const drivers = {
    bash: 'quorate() { echo "$6-asked"; }; . ./script; COMP_WORDS=($LINE); COMP_CWORD=$(($(wc -w <<< $LINE) - 1)); _quorate; declare -p COMPREPLY',
    zsh: 'quorate() { echo "$6-asked"; }; compdef() {}; compadd() { echo $@; }; . ./script; words=($=LINE); CURRENT=$#words; _quorate; true',
    fish: 'function quorate; echo "$argv[6]-asked"; end; source script; complete -C $LINE',
  };
  it.for(Object.entries(drivers))('runs in %s', async ([shell, driver], { skip }) => {
    await execute(shell, ['--version']).catch(() => skip(`${shell} is not installed`));
    save('script', await output(`completion ${shell}`));
    const offers = {
      co: 'config',
      'help config ed': 'edit',
      'config rm a/b --if': '--if-version',
      'config cat p': 'p-asked',
    };
    for (const [line, offer] of Object.entries(offers))
      expect(
        await execute(shell, [withoutProfile[shell] ?? '', '-c', driver], {
          env: { ...process.env, LINE: `quorate ${line}` },
        }),
      ).toEqual({
        stdout: expect.stringContaining(offer),
        stderr: '',
      });
  });
});

describe('doctor', () => {
  it.each<[string, Partial<MemberStatus>, string]>([
    ['disk', { syncMeanMs: 0.7, recentSyncMs: 400 }, 'SSD'],
    ['files', { openFilesLimit: 1024 }, 'ulimit'],
    ['memory', { memoryLimitBytes: 1 }, 'more memory'],
    ['ports', { leaderId: 0 }, 'peer ports'],
    ['versions', { serverVersion: '0.1.0' }, 'upgrade'],
    ['certificates', { certificateEndMs: Date.now() + 86_400_000 }, 'quorate certs member n1'],
    ['clock', {}, 'NTP'],
  ])('suggests a fix for the %s check', async (check, wrong, advice) => {
    const views = await memberViews({ endpoints: [address()], tls: undefined }, 60_000, false);
    expect(views).toMatchObject([{ clockOffsetMs: 0 }]);
    const unhealthy = views.map((view) => ({
      ...view,
      clockOffsetMs: -5_000,
      status: view.status && { ...view.status, ...wrong },
    }));
    expect(examineCluster(unhealthy)).toContainEqual(
      expect.objectContaining({ check, advice: expect.stringContaining(advice) }),
    );
  });

  it('lists the ports of a stopped member once, as a failure', async () => {
    const [client, peer, ownPeer] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const [own] = api().replica.members;
    Object.assign(api().replica, { members: [own, { ...own, id: 2, name: 'n2', clientAddress: client }] });
    const members = [
      { name: 'n1', client: address(), peer: ownPeer },
      { name: 'n2', client, peer },
    ];
    save('s.yml', JSON.stringify({ cluster: 'shop', members }));
    for (const flag of ['', '--production']) {
      const { output } = await quorate(`doctor --settings s.yml ${flag}`);
      expect(output.match(/^\w+(?= +ports +n2 )/gm), output).toEqual(['failure']);
    }
  });

  it('checks the host of a member that is not running', async () => {
    save(
      's.yml',
      `cluster: shop\nmembers: [{ name: n1, client: "127.0.0.1:${await freePorts(1)}", peer: "${address()}" }]\ntls: {}`,
    );
    await quorate('certs ca');
    const { code, output } = await quorate('doctor --settings s.yml');
    expect(code).toBe(4);
    for (const text of ['fsync takes', `${address()} is in use`, 'quorate certs member n1'])
      expect(output).toContain(text);
  });
});

it('status --watch sorts members by name', async () => {
  expect(await output('status --watch', { interrupted: () => AbortSignal.abort() })).toMatch(/Z, leader: n1\nNAME/);
  const views = ['n10', undefined, 'n2'].map((name) => ({ name, address: '', status: undefined }));
  expect(inOrder(views).map(({ name }) => name)).toEqual(['n2', 'n10', undefined]);
});

it('registers named ports', async () => {
  await quorate('service register prod/web 127.0.0.1:80 --port-name http --port-name metrics=9090 --detach');
  expect(await output('service instances prod/web --json')).toContain('"ports":{"http":80,"metrics":9090}');
});

it('ui opens the console of a reachable member', async () => {
  const { output, errors } = await quorate(`ui --endpoints 127.0.0.1:${await freePorts(1)},${address()}`, {
    environment: { BROWSER: './none' },
  });
  expect([output, errors]).toEqual([`http://${address()}/\n`, expect.stringContaining('could not start a browser')]);
});

it('config get runs without the large packages and repairs a truncated code cache', async () => {
  for (const name of ['package.json', 'dist/bin'])
    cpSync(packageFile(name), name, { recursive: true, filter: (file) => !/\.(?:js|map)$/.test(file) });
  symlinkSync(packageFile('node_modules'), 'node_modules');
  await quorate('config put prod/a 1');
  const cache = 'dist/.cache/config.code';
  const get = async () => {
    const { stdout } = await execute(process.execPath, [
      'dist/bin/quorate.cjs',
      'config',
      'get',
      'prod/a',
      '--endpoints',
      address(),
    ]);
    expect(stdout).toBe('1');
    return statSync(cache);
  };
  const { ino, size } = await get();
  expect(
    readFileSync(cache, 'latin1').match(/node_modules\/(?:@grpc|yaml|pino)|ZodError|Unknown encoding/)?.[0],
  ).toBeUndefined();
  expect((await get()).ino).toBe(ino);
  truncateSync(cache, size >> 1);
  expect((await get()).size).toBeGreaterThan(size >> 1);
});
