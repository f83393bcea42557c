import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expectContains, isRecord } from '../../difference.js';
import type { Play } from '../../group.js';
import { MixedCluster, membersOnFreePorts } from '../../mixed-cluster.js';
import { patient } from '../../slow-host.js';

/** Imports a release's export into an empty cluster, which must then export the same lines. */
export async function expectImportable({ versions, checks }: Play, exported: string): Promise<void> {
  const cluster = new MixedCluster(versions, path.join(versions.work, 'imported'), await membersOnFreePorts(1));
  writeFileSync(path.join(cluster.directory, 'export.jsonl'), exported);
  await checks.check('an export round-trips through import and export', async () => {
    await cluster.up('new');
    await cluster.cliOrThrow('new', `import export.jsonl ${patient}`);
    // An export lists secrets without their values, and an import skips them.
    const importable = linesOf(exported).filter((line) => !(isRecord(line) && line.secret));
    expectContains(linesOf(await cluster.cliOrThrow('new', `export ${patient}`)), importable);
  });
  await cluster.down();
}

function linesOf(text: string): unknown[] {
  return text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}
