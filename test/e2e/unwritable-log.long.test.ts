/** A long-running process keeps working, and stops on SIGTERM, whatever has happened to its stdout and stderr. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { packageFile } from '../../src/base/package.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { freePort } from '../support/ports.js';
import { until, untilSucceeds } from '../support/until.js';

const isSupported = process.platform === 'linux' && spawnSync('script', ['-qec', 'true', '/dev/null']).status === 0;

/** Shell commands that redirect stdout. Descriptor 3 is the reader of the pipe. */
const outputs = {
  'a full disk': 'exec >/dev/full',
  'an unread pipe': 'mkfifo pipe; exec 3<>pipe >pipe; dd if=/dev/zero of=pipe bs=4096 oflag=nonblock 2>/dev/null',
  'a closed pipe': 'mkfifo pipe; exec 3<>pipe >pipe 3<&-',
  'a stopped terminal': 'read line',
};
type Output = keyof typeof outputs;

/** Runs the CLI in a terminal, in which Ctrl-S has been typed. Returns a function that sends SIGTERM. */
function start(cluster: TestCluster, line: string, output: Output): () => Promise<number | null> {
  const cwd = mkdtempSync(path.join(cluster.directory, 'run-'));
  const command = `${process.execPath} ${packageFile('bin/quorate.cjs')} ${line}`;
  const env = { ...process.env, QUORATE_ENDPOINTS: cluster.endpoints.join(), CACHE_DIRECTORY: cwd, SHELL: '/bin/sh' };
  const shell = `echo $$ > pid; ${outputs[output]}; cd ..; exec ${command} 2>&1`;
  const terminal = spawn('script', ['-qec', shell, '/dev/null'], { cwd, env, stdio: ['pipe', 'ignore', 'ignore'] });
  const exited = once(terminal, 'exit');
  terminal.stdin.write('\u0013\n');
  const send = async (signal: NodeJS.Signals) => {
    const file = path.join(cwd, 'pid');
    if (terminal.exitCode === null && existsSync(file)) process.kill(Number(readFileSync(file, 'utf8')), signal);
    await until('the process has exited', () => terminal.exitCode !== null);
    return terminal.exitCode;
  };
  onTestFinished(async () => {
    await send('SIGKILL');
    await exited;
  });
  return () => send('SIGTERM');
}

/** A sync has logged nothing until its first attempt to connect has failed. */
function responds(address: string): Promise<unknown> {
  return untilSucceeds(
    `${address} responds`,
    async () => !(await (await fetch(`http://${address}/readyz`)).text()).includes('not connected yet'),
    60_000,
  );
}

describe.runIf(isSupported)('a cluster takes writes, and stops', () => {
  test.each<[string, Output, string]>([
    ['member --name n1', 'a full disk', 'json'],
    ['member --name n1', 'an unread pipe', 'pretty'],
    ['member --name n1', 'a stopped terminal', 'auto'],
    ['up', 'a full disk', 'pretty'],
    ['up', 'a closed pipe', 'json'],
    ['up', 'a stopped terminal', 'auto'],
  ])('%s, with %s and the format %s', async (line, output, format) => {
    const cluster = await TestCluster.prepare({ members: 1 });
    onTestFinished(() => cluster.stop());
    const settings = path.join(cluster.directory, 'cluster.yml');
    writeFileSync(settings, readFileSync(settings, 'utf8').replace('format: json', `format: ${format}`));
    const stop = start(cluster, line, output);
    await responds(cluster.member('n1').client);
    await cluster.client().config.put('prod/a', 'b', { timeoutMs: 60_000 });
    expect(await stop()).toBe(0);
  });
});

describe.runIf(isSupported)('a program beside the cluster responds, and stops', () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start({ members: 1 });
    await quorate(cluster, 'context', 'set', 'eu', '--endpoints', `127.0.0.1:${await freePort()}`);
  });
  afterAll(() => cluster.stop());

  const agent = 'agent --node a --address 127.0.0.1 --no-dns --http';
  const regionSync = 'region sync --name eu --source-context eu --services app/web --listen';
  const kubernetesSync = 'kubernetes sync --name k --namespace app --api-server http://CLOSED --listen';
  test.each<[string, Output]>([
    [agent, 'a full disk'],
    [regionSync, 'an unread pipe'],
    [kubernetesSync, 'a stopped terminal'],
  ])('%s, with %s', async (line, output) => {
    const [address, closed] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
    const stop = start(cluster, `${line.replace('CLOSED', closed)} ${address}`, output);
    await responds(address);
    expect(await stop()).toBe(0);
  });

  test('config sync, with a full disk', async () => {
    const file = path.join(cluster.directory, 'live', 'a');
    const stop = start(cluster, `config sync app ${path.dirname(file)}`, 'a full disk');
    for (const value of ['1', '2', '3']) {
      await cluster.client().config.put('app/a', value);
      await until(`the file holds ${value}`, () => existsSync(file) && readFileSync(file, 'utf8') === value);
    }
    expect(await stop()).toBe(0);
  });
});
