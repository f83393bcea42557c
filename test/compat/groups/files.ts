/** Checks files written by 0.1.0: backups, including one saved with etcdctl, and an export. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expectEqual } from '../checks.js';
import { differenceOf } from '../difference.js';
import type { Dump } from '../dump.js';
import type { Play } from '../group.js';
import { MixedCluster, membersOnFreePorts } from '../mixed-cluster.js';
import { run } from '../processes.js';
import { recordedBytes } from '../recorded.js';
import { expectDump } from './expect-dump.js';

async function single({ versions }: Play, name: string): Promise<MixedCluster> {
  return new MixedCluster(versions, path.join(versions.work, name), await membersOnFreePorts(1));
}

/** Inspects a backup, restores it as a new cluster, and compares the data. */
export async function snapshotFile(play: Play, file: string, expected: Dump): Promise<void> {
  const { checks, versions } = play;
  const cluster = await single(play, `restored-${file}`);
  writeFileSync(path.join(cluster.directory, 'file'), recordedBytes(`${file}.bin.gz`));
  const snapshot = async (verb: string) => {
    const ran = await run([...versions.new.command, 'snapshot', verb, 'file', '--json'], { cwd: cluster.directory });
    expectEqual(ran.code, 0, `${ran.errors} exit code`);
    return ran.output;
  };
  await checks.check(`${file} file: inspect`, async () => {
    const { revision, compactedRevision, members, verified } = JSON.parse(await snapshot('inspect'));
    const summary = [expected.revision, expected.compacted, ['n1', 'n3', 'n4', 'n5'], true];
    expectEqual([revision, compactedRevision, members, verified], summary, 'summary');
  });
  const restored = await checks.check(`${file} file: restore, and start`, async () => {
    await snapshot('restore');
    await cluster.up('new');
    return true;
  });
  if (restored) {
    const { members, revision, compacted, old, history, ...current } = expected;
    const now = await expectDump(checks, `${file} file`, current, cluster.raw('n1'));
    if (now)
      await checks.check(`${file} file: the restore skips ahead and compacts the backup's revisions`, () =>
        expectEqual(now.compacted > revision, true, `whether revision ${revision} is below ${now.compacted}`),
      );
  }
  await cluster.down();
}

export async function exported(play: Play): Promise<void> {
  const cluster = await single(play, 'imported');
  const quorate = async (verb: readonly string[], input = '') => {
    const command = [...play.versions.new.command, ...verb, '--endpoints', cluster.endpoints];
    const ran = await run(command, { input });
    expectEqual(ran.code, 0, `${ran.errors} exit code`);
    return ran.output;
  };
  await play.checks.check('an export round-trips through import and export', async () => {
    const before = recordedBytes('export.jsonl.gz').toString();
    await cluster.up('new');
    await quorate(['import', '-'], before);
    const difference = differenceOf(linesOf(await quorate(['export'])), linesOf(before), 'line');
    if (difference !== undefined) throw new Error(difference);
  });
  await cluster.down();
}

function linesOf(text: string): unknown[] {
  return text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}
