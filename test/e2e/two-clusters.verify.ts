/**
 * Mistakes that let two clusters of one name meet. Each test does what the printed advice says, word for word, or
 * what the manual says under "Two clusters have met". Members that boot with `isNew` bootstrap beside a silent peer.
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { twoClustersGuide } from '../../src/base/text/history-advice.js';
import { TestCluster } from '../support/cluster.js';
import { quorate, start } from '../support/command.js';
import { expectEqualStates } from '../support/equal-states.js';
import { freePorts } from '../support/ports.js';
import { until } from '../support/until.js';

const patiently = { timeoutMs: 60_000 };

/** Starts a cluster of the first `listed` members, with one document. Its file is then edited to list them all. */
async function clusterWithData(members: number, listed = members): Promise<TestCluster> {
  const cluster = await TestCluster.prepare({ members, timers: 'quick' });
  onTestFinished(() => cluster.stop());
  const all = readFileSync(cluster.settingsPath, 'utf8');
  writeFileSync(cluster.settingsPath, all.replace(new RegExp(`^.*"n[^1-${listed}]".*\n`, 'gm'), ''));
  for (const { name } of cluster.members.slice(0, listed)) cluster.boot(name);
  await cluster.pinned('n1').config.put('prod/old', 'kept', patiently);
  for (const { name } of cluster.members.slice(1, listed)) await cluster.pinned(name).config.get('prod/old', patiently);
  writeFileSync(cluster.settingsPath, all);
  return cluster;
}

const namesOf = (cluster: TestCluster) => cluster.members.map(({ name }) => name);

async function stop(cluster: TestCluster, names: readonly string[]): Promise<void> {
  await Promise.all(names.filter((name) => cluster.isRunning(name)).map((name) => cluster.signal(name, 'SIGTERM')));
}

let moves = 0;
function moveAside(cluster: TestCluster, names: readonly string[]): void {
  for (const directory of names.map((name) => cluster.dataDirectory(name))) {
    mkdirSync(directory, { recursive: true });
    renameSync(directory, `${directory}.old-${++moves}`);
  }
}

/** Waits for a member's history alarm to match, and returns the match. */
function alarmOf(cluster: TestCluster, name: string, pattern: RegExp): Promise<RegExpExecArray> {
  const { cluster: admin } = cluster.pinned(name);
  return until(
    `the alarm of ${name} matches ${pattern}`,
    async () => {
      const status = await admin.status().catch(() => undefined);
      return pattern.exec(status?.alarms.find(({ kind }) => kind === 'history')?.message ?? '') ?? undefined;
    },
    60_000,
  );
}

const wordsOf = (command: string) => command.trim().split(' ').slice(1);

/** Follows a list of steps, and fails for one that it does not understand. */
async function follow(cluster: TestCluster, steps: string): Promise<void> {
  let names = namesOf(cluster);
  for (const step of steps.split(/, (?:and )?(?=run|stop|move|start)/)) {
    const [, verb, rest = ''] = /^(\w+) (.*)/.exec(step) ?? [];
    if (verb === 'run') {
      const result = await quorate(cluster, ...wordsOf(rest.replaceAll('"', '')));
      expect(result, result.errors).toMatchObject({ code: 0 });
    } else if (verb === 'stop') {
      if (rest !== 'all members') names = rest.split(', ');
      await stop(cluster, names);
    } else if (verb === 'move') moveAside(cluster, names);
    else if (verb === 'start') for (const name of names) cluster.boot(name);
    else throw new Error(`unknown step: ${step}`);
  }
}

/** Follows the manual's steps for keeping `side`, which depend on whether the alarm of `name` shows it with a quorum. */
async function keep(cluster: TestCluster, name: string, side: string, quorum: 'a' | 'no'): Promise<void> {
  const facts = new RegExp(
    `[:;] ${side} ha(?:s|ve) [^(]+\\([^)]+, has ${quorum} quorum, at ([^)]+)\\).*${twoClustersGuide}$`,
  );
  const [, address] = await alarmOf(cluster, name, facts);
  const others = namesOf(cluster).filter((each) => !side.includes(each));
  await follow(
    cluster,
    quorum === 'a'
      ? `stop ${others.join(', ')}, move their data directories aside, and start them again`
      : `run "quorate backup save FILE --stale --endpoints ${address}", stop all members, move all data directories aside, run "quorate backup restore FILE", and start the members`,
  );
}

/** Runs a printed command that starts a member, and returns a function that stops it. */
function runMember(cluster: TestCluster, command: string): () => Promise<unknown> {
  const running = start(cluster, ...wordsOf(command));
  onTestFinished(() => running.signal('SIGKILL'));
  return () => {
    running.signal('SIGTERM');
    return running.ended();
  };
}

async function joinAsAdvised(cluster: TestCluster, names: readonly string[]): Promise<void> {
  for (const name of names) {
    const [, command = ''] = await alarmOf(
      cluster,
      name,
      new RegExp(`To add ${name}, stop it, and start it once with "(.*)"`),
    );
    expect(await cluster.pinned(name).cluster.status()).toMatchObject({ term: 0 });
    await stop(cluster, [name]);
    runMember(cluster, command);
  }
}

async function expectHealthy(cluster: TestCluster): Promise<void> {
  const clients = namesOf(cluster).map((name) => cluster.pinned(name));
  await until(
    'all members vote, without alarms',
    async () => {
      const statuses = await Promise.all(clients.map((client) => client.cluster.status().catch(() => undefined)));
      return statuses.every(
        (each) => each?.leaderName && each.role !== 'LEARNER' && !each.recovering && each.alarms.length === 0,
      );
    },
    90_000,
  );
  for (const { config } of clients) expect((await config.get('prod/old', patiently))?.text()).toBe('kept');
  await expectEqualStates(cluster);
}

it('members that were added to the file have bootstrapped alone: both clusters keep their data, and say so', async () => {
  const cluster = await clusterWithData(3, 1);
  await stop(cluster, ['n1']);
  for (const name of ['n2', 'n3']) cluster.boot(name, { isNew: true });
  await cluster.pinned('n2').config.put('prod/new', 'other', patiently);
  cluster.boot('n1');
  const both = /n1 has a cluster of n1 \(history \w+, revision \d+, .*; n2 and n3 have a cluster of n1, n2 and n3 \(/;
  for (const name of namesOf(cluster)) await alarmOf(cluster, name, both);
  expect((await cluster.pinned('n1').config.get('prod/old', patiently))?.text()).toBe('kept');
  expect(await cluster.pinned('n1').config.get('prod/new')).toBeUndefined();
  expect(cluster.output('n1')).toContain("lists n1, n2 and n3, but the cluster's members are n1, and editing the file");

  await keep(cluster, 'n3', 'n1', 'a');
  await joinAsAdvised(cluster, ['n2', 'n3']);
  await expectHealthy(cluster);
});

it('"quorate up" starts nothing after that edit, and runs all members once they have joined', async () => {
  const cluster = await clusterWithData(3, 1);
  await stop(cluster, ['n1']);
  const { code, output, errors } = await quorate(cluster, 'up');
  expect([code, output]).toEqual([ExitCode.SETTINGS, '']);
  const stops = (errors.match(/^ +quorate member .*/gm) ?? []).map((command) => runMember(cluster, command));
  await expectHealthy(cluster);
  await Promise.all(stops.map((each) => each()));
  const up = start(cluster, 'up');
  onTestFinished(async () => {
    up.signal('SIGTERM');
    await up.ended();
  });
  await expectHealthy(cluster);

  up.signal('SIGTERM');
  await up.ended();
  for (const name of ['n2', 'n3']) await cluster.removeData(name);
  const again = await quorate(cluster, 'up');
  expect([again.code, again.output]).toEqual([ExitCode.DATA, '']);
  await follow(cluster, /To continue with the data of n1, (.*)/.exec(again.errors)?.[1] ?? '');
  await expectHealthy(cluster);
});

it('renamed members start no empty cluster, unless their data is moved aside', async () => {
  const cluster = await clusterWithData(2);
  await stop(cluster, namesOf(cluster));
  const settings = readFileSync(cluster.settingsPath, 'utf8');
  writeFileSync(cluster.settingsPath, settings.replace('"n2"', '"b"'));
  expect((await quorate(cluster, 'up')).errors).toContain('If you renamed n2, undo that');
  const renamed = settings.replace('"n2"', '"b"').replace('"n1"', '"a"');
  writeFileSync(cluster.settingsPath, renamed);
  /** Returns the errors of a command that starts members, and its exit code, or "ready". */
  const attempt = async (...words: string[]) => {
    const running = start(cluster, ...words);
    let code: unknown;
    const ended = running.ended().then((result) => (code = result.code));
    await until(
      'it is ready or has ended',
      () => code !== undefined || /ready:|member is up/.test(running.output),
      60_000,
    );
    const outcome = code ?? 'ready';
    running.signal('SIGTERM');
    await ended;
    return [outcome, running.output + running.errors];
  };
  const advice = expect.stringMatching(/If you renamed n1( or n2)?, undo that.*old-/);
  expect(await attempt('up')).toEqual([ExitCode.SETTINGS, advice]);
  expect(await attempt('member', '--name', 'a')).toEqual([ExitCode.SETTINGS, advice]);

  const expectReady = async (text: string) => {
    writeFileSync(cluster.settingsPath, text);
    expect(await attempt('up')).toEqual(['ready', expect.anything()]);
    for (const name of ['a', 'b']) await cluster.removeData(name);
  };
  // Another cluster may share the directory, if it has its own name or its own addresses.
  await expectReady(renamed.replace(/^cluster: .*/m, 'cluster: other'));
  const ports = await freePorts(4);
  await expectReady(renamed.replace(/127\.0\.0\.1:\d+/g, () => `127.0.0.1:${ports.pop()}`));
  renameSync(cluster.dataDirectory('n1'), cluster.dataDirectory('old-1767225600'));
  renameSync(cluster.dataDirectory('n2'), cluster.dataDirectory('old-n2'));
  await expectReady(renamed);
});

it('two lost directories have bootstrapped alone: the survivor keeps its data, and becomes the cluster again', async () => {
  const cluster = await clusterWithData(3);
  await stop(cluster, namesOf(cluster));
  for (const name of ['n1', 'n2']) await cluster.removeData(name);
  expect(await quorate(cluster, 'up')).toMatchObject({
    code: ExitCode.DATA,
    errors: expect.stringContaining('n1 and n2 are empty'),
  });
  for (const name of ['n1', 'n2']) cluster.boot(name, { isNew: true });
  await cluster.pinned('n1').config.put('prod/new', 'other', patiently);
  cluster.boot('n3');
  await keep(cluster, 'n1', 'n3', 'no');
  await expectHealthy(cluster);
});

it('"quorate up" names both sides, and leads to the survivor', async () => {
  const cluster = await clusterWithData(3);
  await stop(cluster, namesOf(cluster));
  for (const name of ['n1', 'n2']) await cluster.removeData(name);
  for (const name of ['n1', 'n2']) cluster.boot(name, { isNew: true });
  await cluster.pinned('n1').config.put('prod/new', 'other', patiently);
  await stop(cluster, ['n1', 'n2']);
  const { code, errors } = await quorate(cluster, 'up');
  expect([code, errors]).toEqual([
    ExitCode.DATA,
    expect.stringMatching(/n3 \(a cluster.* versus|versus n3 \(a cluster/),
  ]);
  moveAside(cluster, ['n1', 'n2']);
  const [, steps = ''] = /To continue with the data of n3, (.*)/.exec((await quorate(cluster, 'up')).errors) ?? [];
  await follow(cluster, steps);
  await expectHealthy(cluster);
});

it('two directories are lost while the survivor runs: accepting the loss keeps its data', async () => {
  const cluster = await clusterWithData(3);
  await stop(cluster, ['n1', 'n2']);
  for (const name of ['n1', 'n2']) await cluster.removeData(name);
  for (const name of ['n1', 'n2']) cluster.boot(name);
  for (const name of ['n1', 'n2']) expect(await cluster.exitCode(name)).toBe(ExitCode.DATA);
  for (const name of ['n1', 'n2']) {
    const [command = ''] = /quorate data accept-loss [^"]+/.exec(cluster.output(name)) ?? [];
    expect((await quorate(cluster, ...wordsOf(command))).output).toContain('will continue without the lost data');
  }
  for (const name of ['n1', 'n2']) cluster.boot(name);
  await expectHealthy(cluster);
});

it('a file that grows from three members to seven disturbs nobody, and the four name the command', async () => {
  const cluster = await clusterWithData(7, 3);
  const added = namesOf(cluster).slice(3);
  for (const name of added) cluster.boot(name);
  await joinAsAdvised(cluster, added);
  await expectHealthy(cluster);
  expect(['n1', 'n2', 'n3'].filter((name) => cluster.isRunning(name))).toHaveLength(3);
});

it("staging's directory in production stays out, until it is moved aside", async () => {
  const [production, staging] = [await clusterWithData(3), await clusterWithData(3)];
  for (let writes = 0; writes < 20; writes++) await staging.client().config.put('staging/x', `${writes}`, patiently);
  await stop(staging, namesOf(staging));
  await stop(production, ['n3']);
  moveAside(production, ['n3']);
  renameSync(staging.dataDirectory('n3'), production.dataDirectory('n3'));
  production.boot('n3');
  await alarmOf(production, 'n1', /n1 and n2 have .*; n3 has /);
  // n3's address is then a learned one, and is left out.
  const status = await quorate(production, 'status', '--endpoints', production.member('n1').client);
  expect(status).toMatchObject({ code: 5, errors: expect.stringContaining('see the history alarm of') });
  await production.client('n1', 'n2').config.put('prod/more', 'works', patiently);
  await keep(production, 'n3', 'n1 and n2', 'a');
  await expectHealthy(production);
  expect(await production.client().config.get('staging/x')).toBeUndefined();
});

it('a restore on one member is reported as such, and the healthy members can be kept', async () => {
  const cluster = await clusterWithData(3);
  const backup = path.join(cluster.directory, 'backup');
  expect(await quorate(cluster, 'backup', 'save', backup)).toMatchObject({ code: 0 });
  await cluster.client().config.put('prod/later', 'kept too', patiently);
  await stop(cluster, ['n3']);
  await cluster.removeData('n3');
  expect(await quorate(cluster, 'backup', 'restore', backup, '--name', 'n3')).toMatchObject({ code: 0 });
  cluster.boot('n3');
  for (const name of namesOf(cluster))
    await alarmOf(cluster, name, /n1 and n2 have a cluster .*; n3 has a restored backup/);
  const [status, doctor] = [await quorate(cluster, 'status'), await quorate(cluster, 'doctor', '--timeout', '1m')];
  expect([status.code, doctor.code === 0]).toEqual([5, false]);
  expect(doctor.output).toContain('alarm history');
  expect(doctor.output).not.toContain('peer ports');

  await keep(cluster, 'n1', 'n1 and n2', 'a');
  await expectHealthy(cluster);
  expect((await cluster.pinned('n3').config.get('prod/later'))?.text()).toBe('kept too');
});
