/**
 * A release's libraries and `config sync` write their files while its member runs. Once the member has stopped, those
 * of this version start from the files. For the last release, the files also go the other way, as in a rollback.
 *
 * The programs in programs/caches read the document cached/limit and the service cached/web, and exit with 0 once both
 * have the expected contents and are in files of the working directory.
 */
import { mkdtempSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { present } from '../../../../src/base/assert.js';
import { expectEqual } from '../../checks.js';
import type { Play } from '../../group.js';
import type { Program } from '../../languages.js';
import { libraryPrograms } from '../../library-programs.js';
import { MixedCluster, membersOnFreePorts } from '../../mixed-cluster.js';
import { runOrThrow } from '../../processes.js';
import { isAtLeast, lastRelease } from '../../releases.js';
import type { Version, Versions } from '../../versions.js';

const sync = 'config sync';

export async function caches(play: Play): Promise<void> {
  await exchange(play, 'old', 'new');
  if (play.versions.release === lastRelease) await exchange(play, 'new', 'old');
}

async function exchange({ versions, checks }: Play, writer: Version, reader: Version): Promise<void> {
  const [writers, readers] = [await programsOf(versions, writer), await programsOf(versions, reader)];
  const cluster = new MixedCluster(versions, path.join(versions.work, `caches-${writer}`), await membersOnFreePorts(1));
  await cluster.up(writer);
  const raw = cluster.raw('n1');
  await raw.callWithRetry('quorate.v1.ConfigService/Put', {
    namespace: 'cached',
    key: 'limit',
    value: Buffer.from('42'),
  });
  await raw.callWithRetry('quorate.v1.RegistryService/Register', {
    instance: { namespace: 'cached', service: 'web', id: 'w1', address: '127.0.0.8', port: 80, zone: 'eu-2' },
    ttl_ms: 3_600_000,
  });

  const directories = new Map(
    [...writers.keys()].map((name) => [name, mkdtempSync(path.join(cluster.directory, 'files-'))]),
  );
  // Without a member, they mostly wait.
  const runAll = (programs: ReadonlyMap<string, Program>, what: string) =>
    Promise.all(
      [...programs].map(([name, { command, env }]) =>
        checks.check(`${name}: ${what}`, async () => {
          const cwd = present(directories.get(name), `the directory of ${name}`);
          await runOrThrow(command, { cwd, env: { ...env, QUORATE_ENDPOINTS: cluster.endpoints } });
          if (name === sync) expectEqual(readFileSync(path.join(cwd, 'files/limit'), 'utf8'), '42');
        }),
      ),
    );
  await runAll(writers, `the ${writer} version writes its files`);
  await cluster.down();
  await runAll(readers, `the ${reader} version starts from them without a member`);
}

/** Returns one version of each program that keeps files in the release. */
async function programsOf(versions: Versions, version: Version): Promise<Map<string, Program>> {
  const { directory, command } = versions[version];
  const cachesServices = isAtLeast(versions.release, '0.5.0');
  const script = path.join(directory, 'programs/caches/caches.mjs');
  const programs = new Map<string, Program>([
    ['typescript', { command: [process.execPath, script, ...(cachesServices ? [] : ['documents'])] }],
  ]);
  if (isAtLeast(versions.release, '0.3.0'))
    programs.set(sync, { command: [...command, 'config', 'sync', 'cached', 'files', '--once'] });
  if (cachesServices)
    for (const { language, caches } of await libraryPrograms(versions, version)) programs.set(language, caches);
  return programs;
}
