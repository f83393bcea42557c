/**
 * The third-party code in an artifact. A component has a `name`, `version`, `license` and `purl`, and the `directory`
 * of its sources, relative to the checkout.
 */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { root } from './project.mjs';

const level = { directory: 'node_modules/classic-level', version: '3.0.0' };
/** Snappy's generated headers say 1.1.4, but its sources are those of the tag 1.1.7. */
const linkedIntoLevel = [
  { name: 'leveldb', version: '1.20', tag: 'v1.20', sources: 'deps/leveldb/leveldb-1.20' },
  { name: 'snappy', version: '1.1.7', tag: '1.1.7', sources: 'deps/snappy/snappy' },
];

/** Returns the packages that a bundle's input files belong to. */
export function bundledPackages(files) {
  const directories = files.flatMap((file) => /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []);
  return [...new Set(directories)].sort().map(packageIn);
}

/** Returns the named dependencies and all that they depend on, as installed here. */
export function installedPackages(names) {
  const directories = new Set(names.map((name) => locate(name, '.')));
  const packages = [];
  for (const directory of directories) {
    const needed = Object.keys(manifestIn(directory).dependencies ?? {}).map((name) => locate(name, directory));
    for (const each of needed) directories.add(each);
    const parts = [...needed.map(packageIn), ...(directory === level.directory ? nativeLibraries() : [])];
    const isIndirect = packages.length >= names.length;
    packages.push({ ...packageIn(directory), isIndirect, dependsOn: parts.map(({ purl }) => purl) });
  }
  return packages;
}

/** Returns the libraries that are compiled into classic-level's binaries. */
export function nativeLibraries() {
  if (manifestIn(level.directory).version !== level.version)
    throw new Error(
      'classic-level has changed; check its versions of LevelDB and Snappy, and update tools/components.mjs',
    );
  return linkedIntoLevel.map(({ name, version, tag, sources }) => ({
    name,
    version,
    license: 'BSD-3-Clause',
    purl: `pkg:github/google/${name}@${tag}`,
    directory: `${level.directory}/${sources}`,
    isIndirect: true,
  }));
}

function manifestIn(directory) {
  return JSON.parse(readFileSync(path.resolve(root, directory, 'package.json'), 'utf8'));
}

function packageIn(directory) {
  const { name, version, license } = manifestIn(directory);
  if (typeof license !== 'string') throw new Error(`${name} ${version} declares no license, so it cannot be shipped`);
  return {
    name,
    version,
    license,
    purl: `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`,
    directory,
  };
}

/** Finds a package as Node.js does. require.resolve() cannot, because `exports` may hide package.json. */
function locate(name, from) {
  const directory = path.posix.join(from, 'node_modules', name);
  if (existsSync(path.join(root, directory))) return directory;
  if (from === '.') throw new Error(`${name} is not installed; run npm ci`);
  return locate(name, path.posix.dirname(from));
}
