/** Checks files written by 0.1.0: backups, including one saved with etcdctl, and an export. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expectEqual } from '../../checks.js';
import type { Dump } from '../../dump.js';
import type { Play } from '../../group.js';
import { MixedCluster, membersOnFreePorts } from '../../mixed-cluster.js';
import { run } from '../../processes.js';
import { recordedBytes } from '../../recorded.js';
import { expectDump } from './expect-dump.js';
import { expectImportable } from './expect-importable.js';

async function single({ versions }: Play, name: string): Promise<MixedCluster> {
  return new MixedCluster(versions, path.join(versions.work, name), await membersOnFreePorts(1));
}

/** Inspects a backup, restores it as a new cluster, and compares the data. */
export async function snapshotFile(play: Play, file: string, expected: Dump): Promise<void> {
  const { checks, versions } = play;
  const cluster = await single(play, `restored-${file}`);
  writeFileSync(path.join(cluster.directory, 'file'), recordedBytes(`${file}.bin.gz`));
  const backup = async (verb: string) => {
    const ran = await run([...versions.new.command, 'backup', verb, 'file', '--json'], { cwd: cluster.directory });
    expectEqual(ran.code, 0, `${ran.errors} exit code`);
    return ran.output;
  };
  await checks.check(`${file} file: inspect`, async () => {
    const { revision, compactedRevision, members, verified } = JSON.parse(await backup('inspect'));
    const summary = [expected.revision, expected.compacted, ['n1', 'n3', 'n4', 'n5'], true];
    expectEqual([revision, compactedRevision, members, verified], summary, 'summary');
  });
  const restored = await checks.check(`${file} file: restore, and start`, async () => {
    await backup('restore');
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

export function exported(play: Play): Promise<void> {
  return expectImportable(play, recordedBytes('export.jsonl.gz').toString());
}
