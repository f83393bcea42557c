/** Decides which files of `dist` are published. The others are unbundled modules, which only tests use. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { manifest, root } from './project.mjs';

export const dist = path.join(root, 'dist');

const moduleImports = /\b(?:from |import |import\()['"](\.[^'"]+\.js)['"]/g;
const chunkImports = /"(\.\/[\w.-]+-[A-Z0-9]{8}\.cjs)"/g;

/** Returns `entries` and all that they import, as paths relative to `dist`. Declarations import declarations. */
export function withImports(entries) {
  const files = new Set(entries);
  for (const file of files) {
    const text = readFileSync(path.join(dist, file), 'utf8');
    for (const [, specifier] of text.matchAll(file.startsWith('bin/') ? chunkImports : moduleImports)) {
      const imported = path.posix.join(path.posix.dirname(file), specifier);
      files.add(file.endsWith('.d.ts') ? imported.replace(/\.js$/, '.d.ts') : imported);
    }
  }
  return [...files];
}

function filesIn(directory) {
  return readdirSync(path.join(dist, directory), { recursive: true }).map(
    (file) => `${directory}/${file.replaceAll(path.sep, '/')}`,
  );
}

/** Returns the modules that the package's entry points load, relative to `dist`. */
function libraryModules() {
  return withImports(Object.values(manifest.exports).map((entry) => path.posix.relative('dist', entry.default)));
}

/** Returns the published files, relative to `dist`. */
export function shippedFiles() {
  const declarations = Object.values(manifest.exports)
    .flatMap((entry) => [entry.types, entry.require.types])
    .map((file) => path.posix.relative('dist', file));
  const programs = ['bin/quorate.cjs', 'bin/reading-thread.js', 'bin/content-thread.js', 'base/system/reaper.js'];
  return [
    ...withImports([...declarations, ...programs]),
    ...libraryModules(),
    ...[...libraryModules(), 'package.json'].map((file) => `cjs/${file}`),
    'LICENSES.txt',
    'sbom.cdx.json',
    'bin/LICENSES.txt',
    'cli/main.js',
    ...filesIn('console').filter((file) => /\.(?:gz|txt)$/.test(file)),
  ].sort();
}
