/** Creates, once per run, everything that the tests install. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { TestProject } from 'vitest/node';
import { runOrThrow } from '../compat/processes.js';
import { root } from '../docs/page.js';

export const npmVersions = [10, 11, 12] as const;

interface Fixtures {
  /** A temporary directory. It has each version of npm in `npm-VERSION`. */
  readonly work: string;
  readonly tarball: string;
  readonly clientTarball: string;
  /** The path of a Git repository; see createPrebuilt(). */
  readonly prebuilt: string;
}

declare module 'vitest' {
  interface ProvidedContext {
    fixtures: Fixtures;
  }
}

const npm = (cwd: string, ...args: string[]) => runOrThrow(['npm', ...args, '--no-audit', '--no-fund'], { cwd });

/**
 * Creates a repository that installs like Quorate's, in a fraction of the time. It has the real manifest, `prepare`
 * script and production dependencies, but its build only checks for its tools and unpacks `dist` from the tarball.
 */
async function createPrebuilt(work: string, tarball: string): Promise<string> {
  const cwd = path.join(work, 'prebuilt');
  mkdirSync(cwd);
  await runOrThrow(['tar', '-xzf', tarball, '--strip-components=1'], { cwd });
  for (const folder of ['dist', 'docs']) rmSync(path.join(cwd, folder), { recursive: true });
  for (const file of ['.gitignore', 'package-lock.json', 'tools/prepare.mjs', 'tools/project.mjs'])
    cpSync(path.join(root, file), path.join(cwd, file));
  writeFileSync(
    path.join(cwd, 'tools/build.mjs'),
    `import { execFileSync } from 'node:child_process';
    import { existsSync } from 'node:fs';
    import { transformSync } from 'esbuild';
    import { root } from './project.mjs';
    transformSync('');
    if (process.env.npm_lifecycle_event !== 'prepare') console.log('output of the build');
    const unpack = ['-xzf', ${JSON.stringify(tarball)}, '--strip-components=1', 'package/dist'];
    if (!existsSync(root + 'dist')) execFileSync('tar', unpack, { cwd: root });`,
  );
  const manifest = JSON.parse(readFileSync(path.join(cwd, 'package.json'), 'utf8'));
  const devDependencies = { esbuild: manifest.devDependencies.esbuild };
  writeFileSync(path.join(cwd, 'package.json'), JSON.stringify({ ...manifest, devDependencies }));
  await npm(cwd, 'install', '--package-lock-only', '--ignore-scripts', '--prefer-offline');
  const git = ['git', '-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];
  for (const args of [['init'], ['add', '.'], ['commit', '-m', 'prebuilt']])
    await runOrThrow([...git, ...args], { cwd });
  return cwd;
}

async function createFixtures(work: string): Promise<Fixtures> {
  const tarballIn = (output: string) => path.join(work, output.trim().split('\n').at(-1) ?? '');
  for (const version of npmVersions) await npm(work, 'install', '--prefix', `npm-${version}`, `npm@${version}`);
  const tarball = tarballIn(await npm(work, 'pack', root));
  const script = path.join(root, 'tools/client-package.mjs');
  const clientTarball = tarballIn(await runOrThrow([process.execPath, script], { cwd: work }));
  return { work, tarball, clientTarball, prebuilt: await createPrebuilt(work, tarball) };
}

export default async function setup(project: TestProject): Promise<() => void> {
  // `npm run` exports its settings, which would point the installations at the checkout.
  delete process.env.npm_config_local_prefix;
  const work = mkdtempSync(path.join(tmpdir(), 'quorate-install-'));
  const remove = () => rmSync(work, { recursive: true, force: true });
  try {
    project.provide('fixtures', await createFixtures(work));
  } catch (error) {
    remove();
    throw error;
  }
  return remove;
}
