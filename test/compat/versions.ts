/** Two versions side by side: a release, and this checkout as a user would get it. */
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { releasedModules } from './built-release.js';
import { OldMethods } from './raw.js';
import type { Release } from './releases.js';

export type Version = 'old' | 'new';

/** One installed version. */
export interface Installed {
  /** Programs that are run here import this version's `quorate`. */
  readonly directory: string;
  readonly packageDirectory: string;
  /** The command line that runs `quorate`. */
  readonly command: readonly string[];
}

export interface Versions extends Readonly<Record<Version, Installed>> {
  /** The release installed as `old`. */
  readonly release: Release;
  /** The working directory for this release's checks. */
  readonly work: string;
  readonly methods: OldMethods;
}

const home = import.meta.dirname;
const root = path.join(home, '../..');
/** The programs' own dependencies. They are compiled with the new version's declarations. */
const programDependencies = ['typescript', '@types/node', 'zod'];

export async function installRelease(
  parent: string,
  release: Release,
  checkout: Installed,
  modulesOf = releasedModules,
): Promise<Versions> {
  const work = path.join(parent, release.version);
  const directory = path.join(work, 'old');
  mkdirSync(directory, { recursive: true });
  symlinkSync(await modulesOf(release), path.join(directory, 'node_modules'));
  // The programs import zod, which releases from 0.3.0 on bundle instead of installing.
  mkdirSync(path.join(work, 'node_modules'));
  symlinkSync(path.join(root, 'node_modules/zod'), path.join(work, 'node_modules/zod'));
  const old = installedIn(directory);
  return { release, work, old, new: checkout, methods: new OldMethods(path.join(old.packageDirectory, 'proto')) };
}

/**
 * Copies the published files of this checkout, with only its declared dependencies and the compiler available.
 * `npm pack`, which test/install covers, needs 20 s of CPU time to match dist against its .npmignore.
 */
export function installCheckout(parent: string): Installed {
  const directory = path.join(parent, 'new');
  const { dependencies, files }: { dependencies: Record<string, string>; files: string[] } = JSON.parse(
    readFileSync(path.join(root, 'package.json'), 'utf8'),
  );
  for (const name of [...Object.keys(dependencies), ...programDependencies]) {
    const link = path.join(directory, 'node_modules', name);
    mkdirSync(path.dirname(link), { recursive: true });
    symlinkSync(path.join(root, 'node_modules', name), link);
  }
  const shipped = readFileSync(path.join(root, 'dist/.npmignore'), 'utf8').match(/(?<=^!\/).+/gm) ?? [];
  const published = files.flatMap((file) => (file === 'dist' ? shipped.map((each) => `dist/${each}`) : file));
  for (const file of ['package.json', ...published])
    cpSync(path.join(root, file), path.join(directory, 'node_modules/quorate', file), { recursive: true });
  return installedIn(directory);
}

function installedIn(directory: string): Installed {
  cpSync(path.join(home, 'programs'), path.join(directory, 'programs'), { recursive: true });
  writeFileSync(path.join(directory, 'package.json'), JSON.stringify({ private: true, type: 'module' }));
  const packageDirectory = path.join(directory, 'node_modules/quorate');
  return { directory, packageDirectory, command: [process.execPath, path.join(packageDirectory, 'dist/cli/main.js')] };
}
