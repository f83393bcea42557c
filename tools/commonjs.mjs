/**
 * Gives the client a CommonJS copy in `dist/cjs`, for loaders that cannot `require` an ES module: Jest, and Node.js
 * before 20.19. Later versions of Node.js choose the ES module through `module-sync`, and so load only one copy.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';

/** Converts files one by one, so that the entry points share their classes. `files` are relative to `dist`. */
export async function writeCommonJs(dist, files) {
  const outdir = path.join(dist, 'cjs');
  rmSync(outdir, { recursive: true, force: true });
  await build({
    entryPoints: files.map((file) => path.join(dist, file)),
    outbase: dist,
    outdir,
    format: 'cjs',
    platform: 'node',
    target: 'node20',
    banner: { js: '"use strict";' },
    plugins: [originalUrls(dist)],
    logLevel: 'warning',
  });
  writeFileSync(path.join(outdir, 'package.json'), '{ "type": "commonjs" }\n');
}

/**
 * Declares the CommonJS entry points by re-exporting the ES modules' declarations. With a second copy, classes that have
 * private members would be different types in a project's CommonJS and ES module files.
 * @param entries values of `exports` in package.json
 */
export function writeCommonJsTypes(dist, entries) {
  for (const { require, types } of entries) {
    const original = path.posix.relative(path.posix.dirname(require.types), types).replace(/\.d\.ts$/, '.js');
    const text = `// @ts-ignore TS1479: this takes only declarations from an ES module.\nexport * from '${original}';\n`;
    writeFileSync(path.join(dist, '..', require.types), text);
  }
}

/** Keeps `import.meta.url` pointing at the ES module, because the package's files are located relative to it. */
function originalUrls(dist) {
  return {
    name: 'original-urls',
    setup(plugin) {
      plugin.onLoad({ filter: /\.js$/ }, ({ path: file }) => {
        const copy = path.join(dist, 'cjs', path.relative(dist, file));
        const original = JSON.stringify(path.relative(path.dirname(copy), file).replaceAll(path.sep, '/'));
        const url = `new URL(${original}, require('node:url').pathToFileURL(__filename)).href`;
        return { contents: readFileSync(file, 'utf8').replaceAll('import.meta.url', url) };
      });
    },
  };
}
