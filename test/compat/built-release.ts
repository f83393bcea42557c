/** Builds a released version from git history, with the dependencies in its own lock file, and caches the result. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { npm, unpackInto } from './npm.js';
import { run, runOrThrow } from './processes.js';
import { lastRelease, type Release, releaseOf } from './releases.js';

const root = path.join(import.meta.dirname, '../..');
export const cache = path.join(process.env.XDG_CACHE_HOME || path.join(homedir(), '.cache'), 'quorate-compat');

/**
 * Returns the path of a release's `quorate` command, by default the last one's: a script to run with `process.execPath`.
 * The first call on a host needs the npm registry and can take a few minutes, so give the calling test a long timeout.
 */
export async function releasedCommand(version = lastRelease.version): Promise<string> {
  return path.join(await releasedModules(releaseOf(version)), 'quorate/dist/cli/main.js');
}

/** Returns the ES module that the release exports as its client library. */
export async function releasedClient(release: Release): Promise<string> {
  const directory = path.join(await releasedModules(release), 'quorate');
  const { exports } = JSON.parse(readFileSync(path.join(directory, 'package.json'), 'utf8'));
  return path.join(directory, exports['.'].default);
}

/** Returns a `node_modules` directory that contains the release as `quorate`, and its dependencies. Do not modify it. */
export async function releasedModules(release: Release): Promise<string> {
  return cached(release, 'node_modules', (checkout) => build(release, checkout));
}

/** Like releasedModules(), but without a build. The package has only its .proto files and cluster.yml. */
export async function releasedDefinitions(release: Release): Promise<string> {
  return cached(release, 'definitions', (checkout) => {
    const target = path.join(checkout, 'definitions/quorate');
    mkdirSync(target, { recursive: true });
    return extract(release, target, 'proto', 'cluster.yml');
  });
}

/** Returns the release's `clients` directory, with the sources of its other libraries. Do not modify it. */
export async function releasedLibraries(release: Release): Promise<string> {
  return cached(release, 'clients', (checkout) => extract(release, checkout, 'clients'));
}

/** Returns the release's `docs` directory. Do not modify it. */
export async function releasedManual(release: Release): Promise<string> {
  return cached(release, 'docs', (checkout) => extract(release, checkout, 'docs'));
}

/** @param create creates the directory `name` in an empty directory */
async function cached(release: Release, name: string, create: (checkout: string) => Promise<void>): Promise<string> {
  const target = path.join(cache, release.commit, name);
  if (existsSync(target)) return target;

  await assertInHistory(release);
  mkdirSync(path.dirname(target), { recursive: true });
  const checkout = mkdtempSync(path.join(cache, 'build-'));
  try {
    await create(checkout);
    // The rename is atomic, so concurrent builds never see a partial result. The first one to finish wins.
    renameSync(path.join(checkout, name), target);
  } catch (error) {
    if (!existsSync(target)) throw error;
  } finally {
    rmSync(checkout, { recursive: true, force: true });
  }
  return target;
}

async function assertInHistory({ version, commit }: Release): Promise<void> {
  const { code } = await run(['git', 'cat-file', '-e', `${commit}^{commit}`], { cwd: root });
  if (code === 0) return;
  throw new Error(
    `cannot build release ${version}: commit ${commit} is not in this checkout's git history. ` +
      'Use a full clone, or run `git fetch --unshallow` in a shallow one.',
  );
}

async function extract({ commit }: Release, checkout: string, ...paths: string[]): Promise<void> {
  const sources = path.join(checkout, 'sources.tar');
  await runOrThrow(['git', 'archive', '--output', sources, commit, ...paths], { cwd: root });
  await runOrThrow(['tar', 'xf', sources], { cwd: checkout });
}

async function build(release: Release, checkout: string): Promise<void> {
  await extract(release, checkout);
  await npm(['ci', '--include=dev'], checkout);
  await npm(['run', 'build'], checkout);
  const packed = await npm(['pack'], checkout);
  await npm(['prune', '--omit=dev'], checkout);
  await unpackInto(checkout, packed);
}
