/** Operator mistakes. Each must produce an actionable message without affecting clients. */
import { cp, readFile, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { SteadyLoad } from '../../bench/rolling/load.js';
import { ExitCode } from '../../src/base/errors.js';
import { CertificateFolder } from '../../src/cli/pki/folder.js';
import { TestCluster } from '../support/cluster.js';
import { quorate, start } from '../support/command.js';
import { expectEqualStates } from '../support/equal-states.js';
import { fatalMessage } from '../support/member-run.js';
import { freePorts } from '../support/ports.js';
import { until } from '../support/until.js';

const hour = 3_600_000;
let cluster: TestCluster;
let load: SteadyLoad;
let leader: string;
let follower: string;
let term: number;

beforeAll(async () => {
  cluster = await TestCluster.start({ tls: true });
  leader = await cluster.leader();
  [follower = ''] = cluster.others(leader);
  ({ term } = await cluster.pinned(leader).cluster.status());
});
afterAll(() => cluster.stop());

beforeEach(async () => {
  load = await SteadyLoad.start({ endpoints: cluster.endpoints, tls: cluster.tls }, 50);
});

/**
 * Asserts that no request failed, no change was missed, leadership and membership are unchanged, and all members agree.
 */
afterEach(async () => {
  expect(await load.end()).toMatchObject({ failures: [], missed: [] });
  if (!cluster.isRunning(follower)) cluster.boot(follower);
  const waited = await quorate(cluster, 'cluster', 'wait', '--timeout', '1m', '--cacert', 'certs/ca.crt');
  expect(waited, waited.errors + cluster.output(follower)).toMatchObject({
    output: `healthy: n1, n2, n3; ${leader} leads\n`,
  });
  await cluster.pinned(follower).config.put('through/it', 'works');
  expect(await cluster.pinned(leader).cluster.status()).toMatchObject({ term });
  await expectEqualStates(cluster);
});

function member(...line: string[]) {
  const running = start(cluster, 'member', ...line);
  onTestFinished(() => running.signal('SIGKILL'));
  return running;
}

async function startupError(expected: ExitCode, ...line: string[]): Promise<string> {
  const { code, output, errors } = await member(...line).ended();
  return fatalMessage({ exitCode: code, output: output + errors }, expected);
}

async function otherSettings(change: (text: string) => string): Promise<string> {
  const file = path.join(cluster.directory, 'other.yml');
  await writeFile(file, change(await readFile(cluster.settingsPath, 'utf8')));
  return file;
}

async function invite(name: string, ...more: string[]): Promise<string> {
  const [client = '', peer = ''] = [cluster.member(name).client, cluster.member(name).peer].map(
    (at) => at.split(':')[1],
  );
  const ports = ['--client-port', client, '--peer-port', peer];
  expect(await quorate(cluster, 'invite', name, '127.0.0.1', ...ports, ...more)).toMatchObject({ code: 0 });
  return `${name}.join`;
}

describe('an operator mistake', { timeout: 120_000 }, () => {
  it('a duplicate member name stops the second process, even if the first is the leader', async () => {
    const { client, peer } = cluster.member(leader);
    const [ownClient = '', ownPeer = ''] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
    const settings = await otherSettings((text) =>
      text.replace(client, ownClient).replace(peer, ownPeer).replace('data: data', 'data: second'),
    );
    expect(await startupError(ExitCode.SETTINGS, '--name', leader, '--settings', settings)).toContain(
      `${leader} is already running at ${peer}, and a second ${leader} was started at ${ownPeer}: give the second one its own name`,
    );
  });

  it('a join file used twice creates neither a second member nor a second cluster', async () => {
    const joins = await invite(follower, '--members', cluster.member(leader).client);
    expect(await startupError(ExitCode.SETTINGS, '--join-file', joins, '--data', 'again')).toMatch(
      /is already running at \S+, and each member needs its own name and join file/,
    );
    const founds = await invite(follower, '--bootstrap');
    await cluster.kill(follower);
    expect(await startupError(ExitCode.DATA, '--join-file', founds, '--data', 'again')).toMatch(
      /has already bootstrapped its cluster: .* Restore the directory\. If it is lost, run "quorate cluster replace/,
    );
  });

  it('certificates of another cluster keep the member out', async () => {
    const other = new CertificateFolder(path.join(cluster.directory, 'other'));
    await other.createAuthority('test');
    await other.addMember(follower);
    const tls = { cert: `other/${follower}.crt`, key: `other/${follower}.key`, ca: 'other/ca.crt' };
    const settings = await otherSettings((text) => text.replace('tls: {}', `tls: ${JSON.stringify(tls)}`));
    await cluster.kill(follower);
    const stranger = member('--name', follower, '--settings', settings);
    await until('both sides say what to do', () =>
      [stranger.output + stranger.errors, cluster.output(leader)].every((said) =>
        /not signed by a CA that this member trusts .* issue their certificates from the same CA/.test(said),
      ),
    );
    stranger.signal('SIGTERM');
    const { output, errors } = await stranger.ended();
    expect(output + errors).not.toContain('leader elected');
  });

  it('an outdated copy of the data directory is rejected on every start until it is fixed', async () => {
    const directory = cluster.dataDirectory(follower);
    await cluster.kill(follower);
    await cp(directory, `${directory}.backup`, { recursive: true });
    cluster.boot(follower);
    await cluster.pinned(follower).config.put('after/backup', 'kept', { timeoutMs: 60_000 });
    await cluster.kill(follower);
    await rename(directory, `${directory}.current`);
    await rename(`${directory}.backup`, directory);
    for (let attempt = 0; attempt < 2; attempt++)
      expect(await startupError(ExitCode.DATA, '--name', follower)).toMatch(
        /is an outdated copy: .* Restore the current directory, or move this one aside/,
      );
    await cluster.removeData(follower);
    await rename(`${directory}.current`, directory);
  });

  it('a clock skew of one hour raises an alarm, and that member steps aside', async () => {
    await cluster.kill(follower);
    cluster.boot(follower, { clockAheadMs: hour });
    const { cluster: admin } = cluster.pinned(leader);
    const alarm = await until('there is an alarm', async () =>
      (await admin.status()).alarms.find(({ kind }) => kind === 'clock'),
    );
    expect(alarm).toMatchObject({ kind: 'clock', member: follower });
    expect(alarm.message).toMatch(/^the clock of n\d is 60 min ahead of that of n\d: synchronize it/);
    const aside = await until('the member steps aside', async () =>
      (await admin.status()).alarms.find(({ kind }) => kind === 'aside'),
    );
    expect(aside.message).toContain(`${follower} has stepped aside because its clock is wrong`);
    await cluster.kill(follower);
    cluster.boot(follower);
    await until('alarm cleared', async () => (await admin.status()).alarms.length === 0);
    await cluster.pinned(follower).config.put('an/hour', 'later');

    // Without its directory the member has only its clock, which is now behind its previous run, so its writes would be
    // rejected.
    await cluster.kill(follower);
    await cluster.removeData(follower);
    expect(await startupError(ExitCode.SETTINGS, '--name', follower)).toContain(
      "rejects writes from this process: correct this host's clock",
    );
    cluster.boot(follower, { clockAheadMs: hour });
    await until('the member steps aside again', async () => (await admin.status()).alarms.length === 2);
    await cluster.setClockAhead(follower, 0);
    await until('alarms cleared', async () => (await admin.status()).alarms.length === 0);
  });
});
