/** `npm run example -- nginx`: three nginx servers follow one document through a bad and a good canary release. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { freePorts, until } from 'quorate/testing';
import { TestCluster } from '../../test/support/cluster.js';
import { quorate } from '../../test/support/command.js';
import { WebServer } from './web-server.js';

const document = 'prod/nginx/nginx.conf';

// Debian installs nginx in a directory that is only on root's PATH.
process.env.PATH = `${process.env.PATH}${path.delimiter}/usr/sbin`;
if (spawnSync('nginx', ['-v']).error) {
  console.error(
    'error: nginx is not on the PATH; install version 1.19.5 or later, for example with: apt install nginx',
  );
  process.exit(1);
}

const interrupted = new Promise<never>((_resolve, reject) => {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => reject(new Error('interrupted')));
});
interrupted.catch(() => {});
const cluster = await TestCluster.start({ members: 3, timers: 'default' });
const servers = (await freePorts(3)).map((port, i) => new WebServer(`web-${i + 1}`, port));
const serving = () => servers.map(({ name, serves }) => `${name}: ${serves}`).join(', ');

/** Runs and prints a command. */
async function show(...words: string[]): Promise<number | null> {
  console.log(`\n$ quorate ${words.join(' ')}`);
  const { code, output, errors } = await quorate(cluster, ...words);
  console.log(`${output}${errors}`.trimEnd());
  return code;
}

async function release(file: string, content: string): Promise<number | null> {
  await writeFile(path.join(cluster.directory, file), content);
  return show('config', 'release', document, '--file', file, '--to', '1', '--for', '15s', '--follow');
}

async function demonstrate(): Promise<void> {
  const { config } = cluster.client();
  const stable = await readFile(new URL('nginx.conf', import.meta.url), 'utf8');
  await config.put(document, stable);
  await Promise.all(servers.map((server) => server.start(cluster)));
  await until('three servers follow the document', async () => (await config.consumers(document)).current === 3);
  await show('config', 'consumers', document);

  assert.notEqual(await release('typo.conf', stable.replace('return', 'retrun')), 0, 'the bad release was promoted');
  const rejecting = servers.filter(({ sync }) => sync?.errors.includes('unknown directive'));
  assert.equal(rejecting.length, 1, 'exactly one server should have received the bad release');
  for (const { name, sync } of rejecting) console.log(`\n${name} logged: ${sync?.errors.trim()}`);
  console.log(serving());
  assert(servers.every(({ serves }) => serves === 'version 1'));

  assert.equal(await release('good.conf', stable.replace('version 1', 'version 2')), 0, 'the good release failed');
  await until('all serve version 2', () => servers.every(({ serves }) => serves === 'version 2'));
  console.log(`\n${serving()}`);

  const failures = servers.flatMap((server) => server.failures);
  console.log(`${servers.reduce((sum, { requests }) => sum + requests, 0)} requests, ${failures.length} failed`);
  assert.deepEqual(failures, []);
}

try {
  await Promise.race([demonstrate(), interrupted]);
} catch (error) {
  console.error(`error: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
await Promise.all(servers.map((server) => server.stop()));
await cluster.stop();
process.exit();
