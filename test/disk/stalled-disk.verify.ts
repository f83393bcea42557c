/** Members whose disks really hang. Each test mostly waits for a stall to be detected, so they run at once. */
import { execFile } from 'node:child_process';
import { mkdir, open, rm } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, type TestContext, test } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { TestCluster } from '../support/cluster.js';
import { quorate, start } from '../support/command.js';
import { until } from '../support/until.js';

const run = promisify(execFile);
const waitMs = 90_000;

interface Disks {
  hang(name: string): Promise<unknown>;
  resume(name: string): Promise<unknown>;
}

/** Gives the named members their own ext4 file system, which `hang` freezes. */
async function withFreezable({ onTestFinished }: TestContext, members: number, names: readonly string[]) {
  const cluster = await TestCluster.prepare({ members, timers: 'default', settings: 'disk: { warning: off }' });
  const mounted: string[] = [];
  const disks: Disks = {
    hang: (name) => run('fsfreeze', ['--freeze', mountOf(name)]),
    resume: (name) => run('fsfreeze', ['--unfreeze', mountOf(name)]),
  };
  const mountOf = (name: string): string => {
    // fsfreeze would otherwise freeze the file system that contains the directory.
    expect(mounted).toContain(name);
    return cluster.dataDirectory(name);
  };
  onTestFinished(async () => {
    // Not even SIGKILL ends a process that waits for a frozen file system.
    for (const name of mounted) await disks.resume(name).catch(() => {});
    for (const name of cluster.started) await cluster.kill(name);
    for (const name of mounted) await run('umount', [mountOf(name)]);
    await cluster.stop();
  });
  for (const name of names) {
    const [image, directory] = [path.join(cluster.directory, `${name}.img`), cluster.dataDirectory(name)];
    await mkdir(directory, { recursive: true });
    await run('mkfs.ext4', ['-q', image, '256m']);
    await run('mount', ['-o', 'loop', image, directory]);
    mounted.push(name);
    await rm(path.join(directory, 'lost+found'), { recursive: true });
  }
  for (const { name } of cluster.members) cluster.boot(name);
  await ledBy(cluster, 'n1');
  return { cluster, disks };
}

/** Starts a cluster in which `hang` blocks a member's whole thread pool. */
async function withBlockablePools({ onTestFinished }: TestContext, members: number) {
  const cluster = await TestCluster.prepare({ members, timers: 'default', settings: 'audit: { mode: always }' });
  onTestFinished(() => cluster.stop());
  const pipe = path.join(cluster.directory, 'pipe');
  await run('mkfifo', [pipe]);
  const preload = new URL(`blocked-pool.mjs?pipe=${encodeURIComponent(pipe)}`, import.meta.url);
  for (const { name } of cluster.members) cluster.boot(name, { preload });
  await ledBy(cluster, 'n1');
  const disks: Disks = {
    hang: async (name) => process.kill(cluster.pid(name), 'SIGUSR2'),
    resume: async () => {
      const writer = await open(pipe, 'r+');
      onTestFinished(() => writer.close());
    },
  };
  return { cluster, disks };
}

async function ledBy(cluster: TestCluster, name: string): Promise<void> {
  await cluster.leader();
  const client = cluster.client();
  await client.cluster.transferLeadership(name);
  await client.config.put('prod/a', '1');
  await untilAll(cluster, 'readyz', 200);
}

const get = (cluster: TestCluster, name: string, route: string) =>
  fetch(`http://${cluster.member(name).client}/${route}`, { signal: AbortSignal.timeout(10_000) });
const codeOf = async (cluster: TestCluster, name: string, route: string) => (await get(cluster, name, route)).status;
const survey = async (cluster: TestCluster, name: string) => (await get(cluster, name, 'api/v1/cluster')).json();

function untilAll(cluster: TestCluster, route: string, code: number): Promise<unknown> {
  const codes = () => Promise.all(cluster.members.map(({ name }) => codeOf(cluster, name, route)));
  return until(`all /${route} return ${code}`, async () => (await codes()).every((each) => each === code), waitMs, 200);
}

/** Waits until the metrics of one member list exactly these alarms. */
async function untilAlarms(cluster: TestCluster, name: string, wanted: string): Promise<void> {
  let alarms = '';
  const matches = async (): Promise<boolean> => {
    const metrics = await (await get(cluster, name, 'metrics')).text();
    const found = [...metrics.matchAll(/^quorate_alarm\{kind="(\w+)",member="(\w+)"/gm)];
    alarms = found
      .map(([, kind, member]) => `${kind} ${member}`)
      .sort()
      .join();
    return alarms === wanted;
  };
  await until(`the alarms are "${wanted}"`, matches, waitMs, 500).catch((cause: unknown) => {
    throw new Error(`the alarms are "${alarms}"`, { cause });
  });
}

describe('a frozen file system', () => {
  test.concurrent.for([
    ['a follower', 'n3'],
    ['the leader', 'n1'],
  ] as const)('under %s is reported everywhere, and nothing counts on it', async ([_role, name], context) => {
    const { cluster, disks } = await withFreezable(context, 3, [name]);
    await disks.hang(name);
    await untilAlarms(cluster, 'n2', `aside ${name},diskstall ${name}`);
    await cluster.pinned('n2').config.put('prod/a', '2');

    const codes = ['livez', 'readyz'].map((route) => codeOf(cluster, name, route));
    expect(await Promise.all(codes)).toEqual([200, 503]);
    expect(await survey(cluster, 'n2')).toMatchObject({
      hasQuorum: true,
      canLose: 0,
      members: expect.arrayContaining([
        expect.objectContaining({ name, state: 'behind', report: expect.objectContaining({ diskStalled: true }) }),
      ]),
    });
    expect((await quorate(cluster, 'status')).output).toMatch(new RegExp(`${name} +stepped aside, disk stalled`));
    expect(await quorate(cluster, 'doctor')).toMatchObject({
      code: 4,
      output: expect.stringContaining(`the disk of ${name} is not completing writes`),
    });
    expect(await quorate(cluster, 'cluster', 'restart', '--only', 'n2', '--', 'false', '{name}')).toMatchObject({
      code: 5,
      errors: expect.stringContaining(`${name} has a stalled disk`),
    });
    const admin = cluster.pinned('n2').cluster;
    await expect(admin.removeMember('n2')).rejects.toMatchObject({ reason: 'QUORUM_AT_RISK' });
    await expect(admin.transferLeadership(name)).rejects.toMatchObject({ reason: 'TRANSFER_FAILED' });

    await disks.resume(name);
    await untilAlarms(cluster, 'n2', '');
    expect((await cluster.pinned(name).config.get('prod/a'))?.version).toBe(2);
    await context.expect.poll(() => survey(cluster, 'n2'), { timeout: waitMs }).toMatchObject({ canLose: 1 });
  });

  test.concurrent('does not block the event loop of a member that is busy writing', async (context) => {
    const { cluster, disks } = await withFreezable(context, 3, ['n3']);
    const client = cluster.pinned('n1');
    let isFrozen = false;
    const writing = (async () => {
      for (let i = 0; !isFrozen; i++) await client.config.put('prod/b', `${i}`);
    })();
    await disks.hang('n3').finally(() => (isFrozen = true));
    await writing;
    await untilAlarms(cluster, 'n3', 'aside n3,diskstall n3');
  });

  test.concurrent.for([1, 3])('under all of %i members leaves them ready for reads', async (members, context) => {
    const names = ['n1', 'n2', 'n3'].slice(0, members);
    const { cluster, disks } = await withFreezable(context, members, names);
    await Promise.all(names.map((name) => disks.hang(name)));
    await untilAlarms(cluster, 'n1', names.map((name) => `diskstall ${name}`).join());
    // Long enough for any member to step aside.
    await expect(cluster.client().config.put('prod/b', '1', { timeoutMs: 10_000 })).rejects.toThrow();
    for (const name of names) {
      expect(await codeOf(cluster, name, 'readyz')).toBe(200);
      expect((await cluster.pinned(name).config.get('prod/a'))?.version).toBe(1);
      expect(await survey(cluster, name)).toMatchObject({ hasQuorum: false, canLose: 0 });
    }
    expect((await quorate(cluster, 'status')).output).toMatch(/n1 +leader, disk stalled/);

    for (const name of names) await disks.resume(name);
    await untilAlarms(cluster, 'n1', '');
    await cluster.client().config.put('prod/a', '2');
  });
});

describe('a member whose thread pool is blocked', () => {
  test.concurrent('still reports its status and metrics', async (context) => {
    const { cluster, disks } = await withBlockablePools(context, 1);
    await disks.hang('n1');
    await untilAlarms(cluster, 'n1', 'diskstall n1');
    expect((await quorate(cluster, 'status')).output).toMatch(/n1 +leader, disk stalled/);
    expect(await survey(cluster, 'n1')).toMatchObject({ hasQuorum: false });
    expect(await codeOf(cluster, 'n1', 'readyz')).toBe(200);
    await disks.resume('n1');
    await untilAlarms(cluster, 'n1', '');
  });

  test.concurrent('stops, and is restarted by "cluster restart"', async (context) => {
    const { cluster, disks } = await withBlockablePools(context, 3);
    await disks.hang('n3');
    await untilAlarms(cluster, 'n2', 'aside n3,diskstall n3');
    const restart = start(cluster, 'cluster', 'restart', '--only', 'n3', '--', 'true', '{name}');
    await until('the restart is due', () => restart.errors.includes('n3: restarting'), waitMs);
    const stopped = cluster.signal('n3', 'SIGTERM');
    await until('the process has exited', () => !cluster.isRunning('n3'), 30_000);
    expect([null, ExitCode.DISK]).toContain(await stopped);
    cluster.boot('n3');
    expect(await restart.ended()).toMatchObject({ code: 0, output: 'restarted n3\n' });
    await untilAlarms(cluster, 'n2', '');
  });

  test.concurrent('can be removed, and then exits', async (context) => {
    const { cluster, disks } = await withBlockablePools(context, 3);
    await disks.hang('n1');
    await untilAlarms(cluster, 'n2', 'aside n1,diskstall n1');
    await cluster.pinned('n2').cluster.removeMember('n1');
    await until('the process has exited', () => !cluster.isRunning('n1'), 30_000);
    await untilAlarms(cluster, 'n2', '');
  });
});
