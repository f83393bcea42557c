/**
 * Truncated data files. Members recover from the others. If no majority has all the data, they refuse to start until an
 * operator accepts the loss.
 */
import { cp, readdir, rename, rm, truncate } from 'node:fs/promises';
import path from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { TestCluster } from '../support/cluster.js';
import { quorate } from '../support/command.js';
import { expectEqualStates } from '../support/equal-states.js';
import { until } from '../support/until.js';

let cluster: TestCluster | undefined;
afterEach(() => cluster?.stop());

async function startWithData(members: number): Promise<TestCluster> {
  cluster = await TestCluster.start({ members, timers: 'quick' });
  await cluster.client().config.put('test/x', '1');
  return cluster;
}

/** Stops the member and empties its write-ahead logs, as some log cleanup tools do. */
async function loseLogs(from: TestCluster, name: string): Promise<void> {
  await from.signal(name, 'SIGTERM');
  const directory = from.dataDirectory(name);
  const logs = (await readdir(directory)).filter((file) => file.endsWith('.log'));
  expect(logs).not.toEqual([]);
  for (const log of logs) await truncate(path.join(directory, log));
}

async function expectRejections(from: TestCluster): Promise<void> {
  for (const { name } of from.members) from.boot(name);
  for (const { name } of from.members) {
    expect(await from.exitCode(name)).toBe(ExitCode.DATA);
    expect(from.output(name)).toContain(`quorate data accept-loss ${from.dataDirectory(name)}`);
  }
}

async function acceptLosses(from: TestCluster): Promise<void> {
  for (const { name } of from.members)
    expect(await quorate(from, 'data', 'accept-loss', from.dataDirectory(name))).toMatchObject({ code: ExitCode.OK });
  for (const { name } of from.members) from.boot(name);
  await from.leader();
  // The lost writes may have used the next revisions. A new document still starts at version 1.
  const { revision, version } = await from.client().config.put('test/y', '2');
  expect([revision > 1_000_000, version]).toEqual([true, 1]);
}

it('a single member refuses every start until the loss is accepted', async () => {
  const one = await startWithData(1);
  await loseLogs(one, 'n1');
  await expectRejections(one);
  await expectRejections(one);
  await acceptLosses(one);
}, 240_000);

it('files deleted under a running member are restored before it needs them', async () => {
  const one = await startWithData(1);
  const directory = one.dataDirectory('n1');
  const names = async () => (await readdir(directory)).filter((name) => name === 'CURRENT' || name.endsWith('.log'));
  const before = await names();
  expect(before.length).toBeGreaterThan(1);
  for (const name of before) await rm(path.join(directory, name));
  await until('they are back', async () => (await names()).length >= before.length);
  await one.client().config.put('test/y', '2');
  await one.kill('n1');
  one.boot('n1');
  await one.leader();
  for (const key of ['x', 'y']) expect(await one.client().config.get(`test/${key}`)).toBeDefined();
});

it('one of three members recovers from the others; if all lose data, they refuse to start', async () => {
  const three = await startWithData(3);
  await loseLogs(three, 'n2');
  three.boot('n2');
  await until('the member has recovered', () => three.output('n2').includes('this member has recovered'));
  await expectEqualStates(three);
  await Promise.all(three.members.map(({ name }) => loseLogs(three, name)));
  await expectRejections(three);
  await acceptLosses(three);
}, 240_000);

it('a bootstrap member that forgets later joins recovers, and accept-loss does not fork history', async () => {
  cluster = await TestCluster.start({ members: 1, timers: 'default' });
  // The restart moves the existing data out of the write-ahead logs.
  await cluster.signal('n1', 'SIGTERM');
  cluster.boot('n1');
  await cluster.leader();
  for (const name of ['n2', 'n3']) await cluster.join(name);
  const client = cluster.client();
  await until('all vote', async () => {
    const { members } = await client.cluster.members();
    return members.filter(({ learner }) => !learner).length === 3;
  });
  await client.config.put('test/x', '1');
  await loseLogs(cluster, 'n1');
  cluster.boot('n1');
  await until('the member has recovered', () => cluster?.output('n1').includes('this member has recovered'));
  await loseLogs(cluster, 'n1');
  // Accepting the loss was unnecessary here.
  const directory = cluster.dataDirectory('n1');
  cluster.boot('n1');
  await until('it has noticed', () => (cluster?.output('n1').split('data directory').length ?? 0) > 2);
  await cluster.kill('n1');
  expect(await quorate(cluster, 'data', 'accept-loss', directory)).toMatchObject({ code: ExitCode.OK });
  cluster.boot('n1');
  await cluster.leader();
  expect((await cluster.pinned('n1').config.get('test/x'))?.text()).toBe('1');
  await expectEqualStates(cluster);
}, 240_000);

it('the only member with a write that a rolled-back voter forgot tells the operator to save its data', async () => {
  const three = await startWithData(3);
  const directory = three.dataDirectory('n2');
  await three.signal('n2', 'SIGTERM');
  await cp(directory, `${directory}.copy`, { recursive: true });
  three.boot('n2');
  await expectEqualStates(three);
  await three.signal('n3', 'SIGTERM');
  await three.pinned('n1').config.put('test/lost', '1', { timeoutMs: 60_000 });
  await three.kill('n2');
  await three.signal('n1', 'SIGTERM');
  await three.removeData('n2');
  await rename(`${directory}.copy`, directory);
  for (const name of ['n2', 'n3']) three.boot(name);
  await three.client('n2', 'n3').config.put('test/y', '1', { timeoutMs: 60_000 });
  expect(await three.client('n2', 'n3').config.get('test/lost')).toBeUndefined();

  three.boot('n1');
  // It exits if it still has the log entry that conflicts. Otherwise the consistency check raises an alarm.
  const advice = await until(
    'it is noticed',
    async () => /.*(cluster discarded|"alarm":"corrupt").*/.exec(three.output('n1'))?.[0],
    60_000,
  );
  expect(advice).toContain('the only copy of acknowledged writes');
}, 240_000);
