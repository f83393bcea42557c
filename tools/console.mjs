/**
 * Builds the console into dist/console: one page and content-hashed assets. All are precompressed, so that members do
 * not have to compress them.
 */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { bundledPackages } from './components.mjs';
import { licensesOf } from './licenses.mjs';
import { root } from './project.mjs';

const source = 'src/console';
const target = path.join(root, 'dist/console');

/** Bundles `entries`, and returns the output files and the URL of each entry. */
async function bundle(entries, options) {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: entries.map((entry) => `${source}/${entry}`),
    outdir: target,
    entryNames: '[name]-[hash]',
    bundle: true,
    minify: true,
    charset: 'utf8',
    target: 'es2022',
    loader: { '.svg': 'copy' },
    metafile: true,
    logLevel: 'warning',
    write: false,
    ...options,
  });
  const urls = Object.entries(metafile.outputs).map(([file, { entryPoint, inputs }]) => [
    path.posix.relative(source, entryPoint ?? Object.keys(inputs)[0] ?? file),
    `/assets/${path.basename(file)}`,
  ]);
  return {
    files: outputFiles.map((file) => [path.basename(file.path), file.contents]),
    urls: Object.fromEntries(urls),
    inputs: Object.keys(metafile.inputs),
    outputs: Object.values(metafile.outputs),
  };
}

/** Writes each file atomically and the page last, because members may be serving from this directory. */
function write(files) {
  mkdirSync(target, { recursive: true });
  for (const [name, contents] of files) {
    const own = path.join(target, `${name}.${process.pid}`);
    writeFileSync(own, gzipSync(contents, { level: 9 }));
    renameSync(own, path.join(target, `${name}.gz`));
  }
  for (const name of readdirSync(target))
    if (name.endsWith('.gz') && !files.has(path.basename(name, '.gz')))
      rmSync(path.join(target, name), { force: true });
}

const plain = await bundle(['before-paint.ts', 'stream-worker.ts', 'styles/console.css', 'favicon.svg']);
const app = await bundle(['main.tsx'], {
  format: 'esm',
  splitting: true,
  define: { STREAM_WORKER_URL: JSON.stringify(plain.urls['stream-worker.ts']) },
});
const urls = { ...plain.urls, ...app.urls };
// Preload the shared chunks, so that the browser does not wait for the main script before requesting them.
const preloads = app.outputs
  .find(({ entryPoint }) => entryPoint === `${source}/main.tsx`)
  .imports.filter(({ kind }) => kind === 'import-statement')
  .map((chunk) => `<link rel="modulepreload" href="/assets/${path.basename(chunk.path)}">`);
const page = readFileSync(path.join(root, source, 'index.html'), 'utf8')
  .replace(/"\.\/([^"]+)"/g, (_, entry) => `"${urls[entry]}"`)
  .replace('</head>', `${preloads.join('')}</head>`);
write(new Map([...plain.files, ...app.files, ['index.html', page]]));
const packages = bundledPackages([...plain.inputs, ...app.inputs]);
writeFileSync(path.join(target, 'LICENSES.txt'), licensesOf(packages));
writeFileSync(path.join(target, 'packages.json'), JSON.stringify(packages));
