/** Replays the command lines recorded with 0.1.0, and compares exit codes and machine-readable output. */

import { readFileSync } from 'node:fs';
import path from 'node:path';
import { untilSucceeds } from '../../support/until.js';
import { Lane, type Played } from '../cli/lane.js';
import { lanes } from '../cli/lanes.js';
import type { Play } from '../group.js';
import { MixedCluster, memberAt, membersAt } from '../mixed-cluster.js';
import { run } from '../processes.js';
import { expectCorrected, expectRecorded, recorded } from '../recorded.js';
import type { Version, Versions } from '../versions.js';

/** Fixed ports, because they appear in the recorded output. */
const clusterPort = 23_200;
const sourcePort = 23_210;
const firstLanePort = 23_220;

interface Recorded {
  readonly line: string;
  readonly code: number | null;
  readonly out?: unknown;
}

export async function cli({ versions, checks }: Play): Promise<void> {
  const expected: Record<string, readonly Recorded[]> = JSON.parse(readFileSync(recorded('cli.json'), 'utf8'));
  const actual = await playCommandLines(versions, 'new');
  for (const [lane, steps] of Object.entries(expected)) {
    // Match results to recordings by command line. Identical lines are matched in order.
    const left = [...(actual[lane] ?? [])];
    for (const { line, code, out } of steps)
      await checks.check(line, () => {
        const at = left.findIndex((step) => step.line === line);
        const [got] = at < 0 ? [] : left.splice(at, 1);
        if (!got) throw new Error('the command line was not run');
        if (got.code !== code) expectCorrected(`cli: ${line}`, `exit code ${got.code}, not ${code}: ${got.said}`);
        else expectRecorded(`cli: ${line}`, got.output, out);
      });
  }
}

/** Runs all lanes with one version of the CLI, against clusters of that version. */
export async function playCommandLines(
  versions: Versions,
  version: Version,
): Promise<Readonly<Record<string, readonly Played[]>>> {
  const directory = path.join(versions.work, 'cli');
  const cluster = new MixedCluster(versions, path.join(directory, 'cluster'), membersAt(clusterPort), {
    cluster: 'cli',
  });
  const source = new MixedCluster(versions, path.join(directory, 'source'), [memberAt('s1', sourcePort)]);
  const { command } = versions[version];
  await Promise.all([cluster.up(version), source.up(version)]);
  await untilSucceeds('all members know the leader', async () => {
    const { code } = await run([...command, 'status', '--json', '--endpoints', cluster.endpoints]);
    return code === 0;
  });
  const keys = '{"key":"cli/from-etcd","value":"1"}\n{"key":"cli/from-etcd2","value":"2"}\n';
  await run([...command, 'import', '-', '--endpoints', source.endpoints], { input: keys });

  const played: Record<string, readonly Played[]> = {};
  await Promise.all(
    Object.entries(lanes).map(async ([name, lines], i) => {
      // The service lane drains instances, so it uses the cluster whose membership does not change.
      const endpoints = (name === 'service' ? source : cluster).endpoints;
      const addresses = { E: endpoints, F2: source.endpoints };
      const lane = Lane.prepare(command, path.join(directory, name), firstLanePort + 4 * i, addresses);
      await lane.play(lines, name === 'general' ? 4 : 1);
      played[name] = lane.played;
    }),
  );
  await Promise.all([cluster.down(), source.down()]);
  return played;
}
