/** The release writes every kind of record. This version must serve them from its data directory, its backup and its export. */
import { cpSync } from 'node:fs';
import path from 'node:path';
import { type Dump, dump } from '../../dump.js';
import type { Play } from '../../group.js';
import { MixedCluster } from '../../mixed-cluster.js';
import { enableAuth, expectAuthEnforced, runAsRoot } from '../../scenario/resume.js';
import { Session } from '../../scenario/session.js';
import { readRecords, resumeSteps, scenarioMembers, writeRecords } from '../../scenario/stages.js';
import { afterRestore, expectRestoredValues, expectSameValues } from '../../scenario/transcripts.js';
import { createMasterKey } from '../../scenario/write.js';
import { patient } from '../../slow-host.js';
import type { Version } from '../../versions.js';
import { expectDump } from './expect-dump.js';
import { expectImportable } from './expect-importable.js';

export async function state(play: Play): Promise<void> {
  const { versions, checks } = play;
  const members = await scenarioMembers(versions.release, 1);
  const original = new MixedCluster(versions, path.join(versions.work, 'original'), members);
  const restored = new MixedCluster(versions, path.join(versions.work, 'restored'), members);
  const values = new Map<string, string>();
  const sessionAt = (cluster: MixedCluster, cli: Version = 'new') =>
    new Session(versions[cli].command, cluster, 'n1', values);
  const read = async (cluster: MixedCluster, cli?: Version) => {
    const session = sessionAt(cluster, cli);
    await readRecords(session);
    return session;
  };

  const writer = sessionAt(original, 'old');
  await createMasterKey(writer);
  await original.up('old');
  await writeRecords(writer);
  // Enabling authentication creates root, who must be among the records that are compared.
  await enableAuth(writer);
  await expectAuthEnforced(writer);
  const before = await read(original, 'old');
  const { members: _, ...contents } = await dump(original.raw('n1'));
  const exported = await original.cliOrThrow('old', `export ${patient}`);
  await enableAuth(writer);
  await runAsRoot(writer, 'snapshot save ../restored/old.snapshot');
  await original.down();

  const expectIntact = async (what: string, cluster: MixedCluster, expected: Partial<Dump>) => {
    await cluster.up('new');
    await checks.check(`${what}: authentication is enforced`, () => expectAuthEnforced(sessionAt(cluster)));
    const after = await checks.check(`${what}: every protocol reads the records`, () => read(cluster));
    if (after) await (cluster === restored ? expectRestoredValues : expectSameValues)(checks, what, before, after);
    await expectDump(checks, what, expected, cluster.raw('n1'));
  };
  const expectUsable = async (what: string, cluster: MixedCluster) => {
    for (const [name, step] of Object.entries(resumeSteps(versions.release)))
      await checks.check(`${what}: ${name}`, () => step(sessionAt(cluster)));
  };

  await expectIntact('data directory', original, contents);
  await expectUsable('data directory', original);
  await original.down();

  cpSync(path.join(original.directory, 'secrets.keys'), path.join(restored.directory, 'secrets.keys'));
  await sessionAt(restored).cli('backup restore old.snapshot');
  // A restore skips ahead and compacts, so only the current state is the same.
  const { keys, leases, documents, services } = contents;
  await expectIntact('backup', restored, { keys: afterRestore(keys, before), leases, documents, services });
  await expectUsable('backup', restored);
  await restored.down();

  await expectImportable(play, exported);
}
