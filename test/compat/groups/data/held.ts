/**
 * A cluster of the last release may still be below the minimum feature level. A member of this version then rejects
 * requests, until `cluster upgrade` has raised the level.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { present } from '../../../../src/base/assert.js';
import { MIN_LEVEL } from '../../../../src/base/levels.js';
import { packageVersion } from '../../../../src/base/package.js';
import { expectEqual } from '../../checks.js';
import { expectContains } from '../../difference.js';
import type { Play } from '../../group.js';
import { MixedCluster, membersOnFreePorts } from '../../mixed-cluster.js';
import { releases } from '../../releases.js';
import { request } from '../../request.js';
import { enableAuth, runAsRoot } from '../../scenario/resume.js';
import { Session } from '../../scenario/session.js';

const remedy = 'quorate cluster upgrade';
/** The last release's minimum feature level, which is the level of the release before it. */
const heldLevel = present(releases.at(-2), 'the release before the last').level;

/** The last release runs an earlier release's data at its own minimum level for a day. That level allows authentication. */
export async function heldOnOldData(play: Play): Promise<void> {
  const { versions, checks } = play;
  // With five members, the leader keeps its quorum while one is missing and another restarts.
  const [directory, members] = [path.join(versions.work, 'held'), await membersOnFreePorts(5)];
  const earlier = new MixedCluster(versions, directory, members);
  const cluster = new MixedCluster(await play.last(), directory, members);
  try {
    await earlier.up('old');
    await earlier.untilLevel(versions.release.level);
    await earlier.cliOrThrow('old', 'config put prod/limit 1');
    const session = new Session(versions.old.command, earlier, 'n1');
    await enableAuth(session);
    await runAsRoot(
      session,
      "token create operator --grant members --grant 'config read prod/*' --grant 'config write prod/*' --out token",
    );
    await earlier.down();

    cluster.token = readFileSync(path.join(directory, 'token'), 'utf8').trim();
    await checks.check('alone on this data, a member saves a backup for root only', async () => {
      cluster.start('n1', 'new');
      await cluster.status('n1');
      const alone = new Session(versions.new.command, cluster, 'n1');
      await alone.cli('backup save denied --stale', { code: 6 });
      await runAsRoot(alone, 'backup save saved --stale');
    });
    await cluster.down();

    const started = cluster.names.slice(0, -1);
    for (const name of started) cluster.start(name, 'old');
    for (const name of started) await cluster.ready(name);
    const held = await upgradeFollower(play, cluster, started);
    await checks.check('cluster upgrade names the missing member', async () => {
      const { code, errors } = await cluster.cli('new', 'cluster upgrade', cluster.address(held));
      expectEqual(code !== 0 && errors.includes('n5'), true, `${errors}: whether it fails for n5`);
    });
    cluster.start('n5', 'old');
    await cluster.ready('n5');
    await checks.check('cluster upgrade is rejected without credentials', async () => {
      const anonymous = new Session(versions.new.command, cluster, held);
      await anonymous.cli('cluster upgrade', { code: 6 });
    });
    await checks.check('root logs in at the held member with a password', () =>
      runAsRoot(new Session(versions.new.command, cluster, held), 'status'),
    );
    await raiseLevel(play, cluster, held);
  } finally {
    await Promise.all([earlier.down(), cluster.down()]);
  }
}

/** Restarts one of the running members with this version, checks that it is held, and returns its name. */
async function upgradeFollower({ checks }: Play, cluster: MixedCluster, running: string[]): Promise<string> {
  const leader = await cluster.leader(running);
  const held = leader === 'n1' ? 'n2' : 'n1';
  const address = cluster.address(held);
  await cluster.stop(held);
  cluster.start(held, 'new');
  await cluster.leader(running);

  await checks.check(`status shows feature level ${heldLevel}`, async () => {
    const { members } = JSON.parse(await cluster.cliOrThrow('new', 'status --json --timeout 5s', address));
    expectContains(
      members.find(({ name }: { name: string }) => name === held),
      { role: 'FOLLOWER', level: heldLevel, version: packageVersion() },
    );
  });
  const headers: Record<string, string> =
    cluster.token === undefined ? {} : { authorization: `Bearer ${cluster.token}` };
  const rejected = {
    'a read': () => request(address, { method: 'GET', path: '/api/v1/config/prod/limit', headers }),
    'a write': () =>
      request(address, {
        method: 'PUT',
        path: '/api/v1/documents/prod/limit',
        headers,
        body: { value: { text: '2' } },
      }),
  };
  await Promise.all([
    ...Object.entries(rejected).map(([what, send]) =>
      checks.check(`${what} is rejected with the remedy`, async () => {
        const { status, text } = await send();
        expectEqual(status !== 200 && text.includes(remedy), true, `${status} ${text}: whether it names the remedy`);
      }),
    ),
    checks.check('the CLI prints the remedy', async () => {
      const { code, errors } = await cluster.cli('new', 'config get prod/limit', address);
      expectEqual(code !== 0 && errors.includes(remedy), true, `${errors}: whether it names the remedy`);
    }),
  ]);
  return held;
}

async function raiseLevel(play: Play, cluster: MixedCluster, held: string): Promise<void> {
  const quorate = (line: string) => cluster.cliOrThrow('new', line, cluster.address('n3'));
  await play.checks.check('cluster upgrade succeeds through a member of the last release', async () => {
    await cluster.caughtUp();
    expectEqual(JSON.parse(await quorate('cluster upgrade --json')), { level: MIN_LEVEL });
  });
  await expectServing(play, cluster, held);
}

async function expectServing({ checks }: Play, cluster: MixedCluster, held: string): Promise<void> {
  const quorate = (line: string) => cluster.cliOrThrow('new', line, cluster.address(held));
  await checks.check('the member then serves, and has not applied the rejected write', async () => {
    await cluster.ready(held);
    expectEqual(await quorate('config get prod/limit'), '1');
    await quorate('config put prod/limit 3');
  });
  await checks.check('all members have the same state', () => cluster.expectSameState());
}
