/**
 * Printed advice and the manual's procedures, with a folder for each member as on separate hosts. No command sees
 * another member's files.
 */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import { twoClustersGuide } from '../../src/base/text/history-advice.js';
import { disasterRecoveryGuide } from '../../src/base/text/lost-quorum.js';
import { TestCluster, type TestClusterOptions } from '../support/cluster.js';
import { quorate, type RunningCommand, startWith } from '../support/command.js';
import { freePorts } from '../support/ports.js';
import { until } from '../support/until.js';

const patiently = { timeoutMs: 60_000 };
const names = ['n1', 'n2', 'n3'];

class Site {
  private readonly running = new Map<string, RunningCommand>();
  private moves = 0;

  private constructor(readonly cluster: TestCluster) {}

  static async prepare(options: TestClusterOptions = {}): Promise<Site> {
    const site = new Site(await TestCluster.prepare({ timers: 'quick', ...options }));
    for (const name of names) mkdirSync(site.file(name));
    onTestFinished(async () => {
      await site.stop(names, 'SIGKILL');
      await site.cluster.stop();
    });
    return site;
  }

  file(host: string, ...names: string[]): string {
    return path.join(this.cluster.directory, host, ...names);
  }

  /** Copies a file from the operator's folder, or from a host, to these hosts. */
  copy(file: string, hosts: readonly string[]): void {
    for (const host of hosts)
      copyFileSync(path.resolve(this.cluster.directory, file), this.file(host, path.basename(file)));
  }

  private spawn(host: string, command: string): RunningCommand {
    const { endpoints } = this.cluster;
    return startWith([], { directory: this.file(host), endpoints }, ...command.split(' ').slice(1));
  }

  attempt(host: string, command: string) {
    return this.spawn(host, command).ended();
  }

  async run(host: string, command: string): Promise<void> {
    const { code, errors } = await this.attempt(host, command);
    expect(code, `${command}: ${errors}`).toBe(0);
  }

  start(host: string, command = `quorate member --name ${host}`): RunningCommand {
    const member = this.spawn(host, command);
    this.running.set(host, member);
    return member;
  }

  async stop(hosts: readonly string[], signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const members = hosts.flatMap((host) => this.running.get(host) ?? []);
    for (const member of members) member.signal(signal);
    await Promise.all(members.map((member) => member.ended()));
  }

  async moveAside(hosts: readonly string[]): Promise<void> {
    await this.stop(hosts);
    for (const host of hosts) renameSync(this.file(host, 'data'), this.file(host, `old-${++this.moves}`));
  }

  /** Waits for a member's history alarm to match, and returns the groups. */
  async alarm(host: string, pattern: RegExp): Promise<string[]> {
    const { cluster } = this.cluster.pinned(host);
    const match = async () => {
      const status = await cluster.status().catch(() => undefined);
      return pattern.exec(status?.alarms.find(({ kind }) => kind === 'history')?.message ?? '')?.slice(1);
    };
    return until(`the alarm of ${host} matches ${pattern}`, match, 60_000);
  }

  async expectHealthy(hosts = names): Promise<void> {
    for (const host of hosts) {
      const { cluster, config } = this.cluster.pinned(host);
      const isHealthy = async () => {
        const [{ leaderName, recovering, alarms }, { members }] = await Promise.all([
          cluster.status(),
          cluster.members(),
        ]);
        const hasVoters = members.length === hosts.length && members.every(({ learner }) => !learner);
        return leaderName && hasVoters && !recovering && alarms.length === 0;
      };
      await until(`${host} votes, without alarms`, () => isHealthy().catch(() => false), 90_000);
      expect((await config.get('prod/old', patiently))?.text()).toBe('kept');
    }
  }

  /** The manual's "Restore from a backup", for several hosts with a settings file. */
  async restoreWithNames(file: string): Promise<void> {
    await this.moveAside(names);
    await Promise.all(names.map((host) => this.run(host, `quorate backup restore ${file} --name ${host}`)));
    for (const host of names) this.start(host);
    await this.expectHealthy();
  }
}

it('three restores without --name keep their data, and the manual makes them one cluster', async () => {
  const site = await Site.prepare();
  site.copy('cluster.yml', names);
  for (const host of names) site.start(host);
  await site.cluster.client().config.put('prod/old', 'kept', patiently);
  await site.run('.', 'quorate backup save backup');
  site.copy('backup', names);
  await site.moveAside(names);
  await Promise.all(names.map((host) => site.run(host, 'quorate backup restore backup')));
  for (const host of names) site.start(host);
  const sides = names.map((name) => `${name} has a restored backup [^(]+\\(restore [^)]+has no quorum[^)]+\\)`);
  for (const host of names) await site.alarm(host, new RegExp(`^[^:]+: ${sides.join('; ')}[^"]+${twoClustersGuide}$`));
  await site.restoreWithNames('backup');
});

it('listed members that once joined are led to a replacement, and without a quorum to the data', async () => {
  const site = await Site.prepare();
  const { cluster } = site;
  const all = readFileSync(cluster.settingsPath, 'utf8');
  writeFileSync(site.file('n1', 'cluster.yml'), all.replace(/^.*"n[23]".*\n/gm, ''));
  site.start('n1');
  await cluster.pinned('n1').config.put('prod/old', 'kept', patiently);
  site.copy('cluster.yml', names);
  for (const { name, client, peer } of cluster.members.slice(1))
    site.start(
      name,
      `quorate member --name ${name} --settings cluster.yml --join ${cluster.endpoints[0]} --client ${client} --peer ${peer}`,
    );
  await site.expectHealthy();

  const replaceAsAdvised = async (host: string) => {
    const [replace = '', join] = await site.alarm(host, /run "(.*)", stop n\d, and start it once with "(.*)"/);
    await site.run(host, replace);
    await site.stop([host]);
    site.start(host, join);
    await site.expectHealthy();
  };
  await site.moveAside(['n3']);
  site.start('n3');
  await replaceAsAdvised('n3');

  // A restart moves the data into a table, of which there is no copy.
  await site.stop(['n2']);
  site.start('n2');
  await site.expectHealthy();
  await site.stop(['n2']);
  const directory = site.file('n2', 'data', 'n2');
  for (const name of readdirSync(directory))
    if (name.endsWith('.ldb')) writeFileSync(path.join(directory, name), 'corrupt');
  const corrupt = site.start('n2');
  await replaceAsAdvised('n2');
  expect(corrupt.output + corrupt.errors).toContain('if it once joined the cluster, log how to replace it');

  await site.moveAside(['n2', 'n3']);
  for (const host of ['n2', 'n3']) site.start(host);
  const advice = new RegExp(`n1 has that cluster's data .* run "(.*)", and see ${disasterRecoveryGuide}$`);
  const [save = ''] = await site.alarm('n2', advice);
  const asking = ['status', 'doctor', 'cluster remove n3 --timeout 3s'].map(async (command) => {
    const { output, errors } = await site.attempt('n1', `quorate ${command}`);
    // The alarms have the same link.
    expect(output + errors, command).toContain(`lost for good, see ${disasterRecoveryGuide}`);
  });
  await Promise.all([site.run('n2', save), ...asking]);
  site.copy(site.file('n2', 'FILE'), ['n1', 'n3']);
  await site.restoreWithNames('FILE');
});

it('members with join files are led to a replacement, and without a quorum to disaster recovery', async () => {
  const site = await Site.prepare({ tls: true });
  const { cluster } = site;
  const ca = '--cacert certs/ca.crt';
  const join = (host: string) => site.start(host, `quorate member --join-file ${host}.join`);
  const failure = async (host: string) => {
    const { code, output, errors } = await join(host).ended();
    expect(code, output + errors).toBe(ExitCode.DATA);
    return output + errors;
  };
  for (const { name, client, peer } of cluster.members) {
    const [clientPort, peerPort] = [client, peer].map((address) => address.split(':')[1]);
    await site.run('.', `quorate invite ${name} 127.0.0.1 --client-port ${clientPort} --peer-port ${peerPort}`);
    site.copy(`${name}.join`, [name]);
    join(name);
  }
  await cluster.pinned('n1').config.put('prod/old', 'kept', patiently);
  await site.expectHealthy();

  await site.moveAside(['n3']);
  const [replace] = /quorate cluster replace [^;]+/.exec(await failure('n3')) ?? [];
  await site.run('.', `${replace} ${ca}`);
  join('n3');
  await site.expectHealthy();

  await site.moveAside(['n2', 'n3']);
  expect(await failure('n2')).toContain(disasterRecoveryGuide);
  await site.run('.', `quorate backup save backup --stale --endpoints ${cluster.endpoints[0]} ${ca}`);
  await site.moveAside(['n1']);
  site.copy('backup', ['n1']);
  await site.run('n1', 'quorate backup restore backup --join-file n1.join');
  for (const host of names) join(host);
  await site.expectHealthy();
});

it("a drill copy in the original's folder gets a directory of its own", async () => {
  const cluster = await TestCluster.start({ members: 1 });
  onTestFinished(() => cluster.stop());
  await cluster.client().config.put('prod/old', 'kept', patiently);
  const [port] = await freePorts(1);
  const run = (line: string) => quorate(cluster, ...line.split(' '));
  expect(await run('backup save backup.snapshot')).toMatchObject({ code: 0 });
  await run(`init --cluster drill --members 1 --port ${port} --settings drill.yml`);
  const restore = 'backup restore backup.snapshot --settings drill.yml --drill';
  expect(await run(restore)).toMatchObject({ code: 0, output: expect.stringContaining('data-drill') });

  const file = path.join(cluster.directory, 'drill.yml');
  writeFileSync(file, readFileSync(file, 'utf8').replace('data-drill', 'data'));
  const { errors } = await run(restore);
  expect(errors).toContain('give the drill copy its own');
  expect(errors).not.toContain('stop');
});
