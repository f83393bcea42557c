/** Builds a released version from git history, with the dependencies in its own lock file, and caches the result. */
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { npm, unpackInto } from './npm.js';
import { run, runOrThrow } from './processes.js';
import { type Release, releaseOf } from './releases.js';

const root = path.join(import.meta.dirname, '../..');

/**
 * Returns the path of the release's `quorate` command, a script to run with `process.execPath`.
 * The first call on a host needs the npm registry and can take a few minutes, so give the calling test a long timeout.
 */
export async function releasedCommand(version: string): Promise<string> {
  return path.join(await releasedModules(releaseOf(version)), 'quorate/dist/cli/main.js');
}

/** Returns a `node_modules` directory that contains the release as `quorate`, and its dependencies. Do not modify it. */
export async function releasedModules(release: Release): Promise<string> {
  const cache = path.join(process.env.XDG_CACHE_HOME || path.join(homedir(), '.cache'), 'quorate-compat');
  const modules = path.join(cache, release.commit, 'node_modules');
  if (existsSync(modules)) return modules;

  await assertInHistory(release);
  mkdirSync(path.dirname(modules), { recursive: true });
  const checkout = mkdtempSync(path.join(cache, 'build-'));
  try {
    await build(release, checkout);
    // The rename is atomic, so concurrent builds never see a partial result. The first one to finish wins.
    renameSync(path.join(checkout, 'node_modules'), modules);
  } catch (error) {
    if (!existsSync(modules)) throw error;
  } finally {
    rmSync(checkout, { recursive: true, force: true });
  }
  return modules;
}

async function assertInHistory({ version, commit }: Release): Promise<void> {
  const { code } = await run(['git', 'cat-file', '-e', `${commit}^{commit}`], { cwd: root });
  if (code === 0) return;
  throw new Error(
    `cannot build release ${version}: commit ${commit} is not in this checkout's git history. ` +
      'Use a full clone, or run `git fetch --unshallow` in a shallow one.',
  );
}

async function build({ commit }: Release, checkout: string): Promise<void> {
  const sources = path.join(checkout, 'sources.tar');
  await runOrThrow(['git', 'archive', '--output', sources, commit], { cwd: root });
  await runOrThrow(['tar', 'xf', sources], { cwd: checkout });
  await npm(['ci', '--include=dev'], checkout);
  await npm(['run', 'build'], checkout);
  const packed = await npm(['pack'], checkout);
  await npm(['prune', '--omit=dev'], checkout);
  await unpackInto(checkout, packed);
}
