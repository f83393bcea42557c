/** Tests the lock that makes heavy jobs wait for each other, with real processes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../support/ports.js';

let port: number;

beforeEach(async () => {
  [port = 0] = await freePorts(1);
});

function start(...args: string[]) {
  const env = { ...process.env, QUORATE_LOCK_HELD: '', QUORATE_LOCK_PORT: String(port) };
  const child = spawn(process.execPath, args, { env });
  const job = { child, output: '', exited: once(child, 'exit') };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (job.output += chunk));
  onTestFinished(() => {
    child.stdin.end();
    child.kill();
  });
  return job;
}

/** Runs until its input ends. */
const locked = () => start('.ci/locked.mjs', process.execPath, '-e', 'console.log("started"); process.stdin.resume()');
const hasStarted = ({ output }: { output: string }) => /^started$/m.test(output);

it('runs one job at a time, and tells the others which', async () => {
  let waiting = [locked(), locked(), locked()];
  while (waiting.length > 0) {
    await expect.poll(() => waiting.some(hasStarted)).toBe(true);
    const holder = waiting.find(hasStarted);
    waiting = waiting.filter((job) => job !== holder);
    for (const job of waiting) await expect.poll(() => job.output).toContain(`(pid ${holder?.child.pid}, `);
    expect(waiting.filter(hasStarted)).toEqual([]);
    holder?.child.stdin.end();
    expect(await holder?.exited).toEqual([0, null]);
  }
});

it('is released when its holder is killed', async () => {
  const holder = locked();
  await expect.poll(() => hasStarted(holder)).toBe(true);
  const next = locked();
  await expect.poll(() => next.output).toContain('waiting for');
  holder.child.kill('SIGKILL');
  await expect.poll(() => hasStarted(next)).toBe(true);
});

it('is inherited by the jobs that its holder starts, and passes on their exit code', async () => {
  const job = start('.ci/locked.mjs', process.execPath, '.ci/locked.mjs', process.execPath, '-e', 'process.exit(7)');
  expect(await job.exited).toEqual([7, null]);
});

it.each([
  ['verify', 'compat'],
  ['bench', 'etcd'],
])('makes %s %s wait', async (group, name) => {
  const holder = locked();
  await expect.poll(() => hasStarted(holder)).toBe(true);
  const job = start('tools/run.mjs', group, name);
  await expect.poll(() => job.output).toMatch(/^waiting for .*\n$/);
  job.child.kill();
  expect(await job.exited).toEqual([null, 'SIGTERM']);
});

it('says what to do if another program has its port', async () => {
  const server = createServer((socket) => socket.on('error', () => {}).end('SSH-2.0\r\n')).listen(port, '127.0.0.1');
  await once(server, 'listening');
  const job = locked();
  await expect.poll(() => job.output).toContain('set QUORATE_LOCK_PORT to a free port');
  server.close();
  await expect.poll(() => hasStarted(job)).toBe(true);
});
