/**
 * Bundles the CLI and its dependencies into a few files, because loading hundreds of modules would dominate a member's
 * startup. `dist/cli/start.js` is the unbundled equivalent, for profiling and for tests that replace a module.
 */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, transform } from 'esbuild';
import { licensesOf } from './licenses.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const parts = path.join(root, 'dist/bin');
/** How long obsolete chunks are kept, because running members may still load them. */
const keptMs = 86_400_000;
/** Provides `require` for bundled CommonJS packages. */
const requireBanner =
  "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url);";

async function bundle() {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: {
      'bin/start': 'src/cli/start.ts',
      'bin/reading-thread': 'src/storage/leveldb-files/reading-thread.ts',
    },
    outdir: 'dist',
    chunkNames: 'bin/[name]-[hash]',
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    sourcemap: true,
    sourcesContent: false,
    // `level` locates its native binding relative to its own path.
    external: ['level'],
    banner: { js: requireBanner },
    metafile: true,
    logLevel: 'warning',
    write: false,
  });
  // Put a content hash into the entry's name, like those of the other chunks.
  const entry = outputFiles.find((file) => file.path === path.join(parts, 'start.js'));
  entry.path = path.join(parts, `start-${Buffer.from(entry.hash, 'base64').toString('hex')}.js`);
  const scripts = await Promise.all(
    outputFiles.filter((file) => /(?<!reading-thread)\.js$/.test(file.path)).map(asScript),
  );
  mkdirSync(parts, { recursive: true });
  const thread = await contentThread();
  const inputs = Object.keys({ ...metafile.inputs, ...thread.metafile.inputs });
  const licenses = { path: path.join(parts, 'LICENSES.txt'), contents: licensesOf(inputs) };
  const made = new Map(
    [...outputFiles, ...thread.outputFiles, licenses, ...scripts, ...(await launchers(entry))].map((file) => [
      file.path,
      Buffer.from(file.contents),
    ]),
  );
  for (const [file, contents] of made) replace(file, contents);
  for (const name of readdirSync(parts)) {
    const file = path.join(parts, name);
    if (!made.has(file) && statSync(file).mtimeMs < Date.now() - keptMs) rmSync(file);
  }
}

/** Bundles the worker thread separately, because sharing code with the CLI would split the CLI into more chunks. */
function contentThread() {
  return build({
    absWorkingDir: root,
    entryPoints: ['src/server/config/worker/content-thread.ts'],
    outdir: parts,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    banner: { js: requireBanner },
    metafile: true,
    write: false,
  });
}

/** Converts an export list to CommonJS. esbuild would add its own helpers to each chunk and define each name twice. */
function exportsOf(names) {
  const getters = names.split(',').map((each) => {
    const [local, exported = local] = each.trim().split(' as ');
    return `get ${exported}() { return ${local}; }`;
  });
  return `module.exports = { __esModule: true, ${getters.join(', ')} };`;
}

/** Converts a chunk to the form that the launcher loads: a function that fills `module.exports`. */
async function asScript(part) {
  const { code } = await transform(
    part.text.replace(requireBanner, '').replace(/^export \{([^}]*)\};$/m, (_, names) => exportsOf(names)),
    {
      format: 'cjs',
      target: 'node20',
      supported: { 'dynamic-import': false },
      define: {
        'import.meta.url': 'scriptUrl',
        // The `long` package would initialize WebAssembly on load, and works as well without it.
        WebAssembly: 'undefined',
        // The same clock, without the nine modules that Node.js loads for `performance`.
        'performance.now': 'uptimeMs',
      },
      minify: true,
      lineLimit: 200,
      legalComments: 'none',
      logLevel: 'error',
    },
  );
  return {
    path: part.path.replace(/js$/, 'cjs'),
    contents: `(function (module, require, scriptUrl, uptimeMs) {'use strict';${code}})\n`,
  };
}

async function launchers(entry) {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: ['src/cli/launch/launcher.ts'],
    outfile: 'dist/bin/quorate.cjs',
    bundle: true,
    platform: 'node',
    target: 'node20',
    external: ['./start-*'],
    define: { firstPart: JSON.stringify(`./${path.basename(entry.path)}`), 'import.meta.url': 'scriptUrl' },
    banner: { js: "'use strict';\nconst scriptUrl = require('node:url').pathToFileURL(__filename).href;" },
    write: false,
  });
  // The entry point that service units and scripts refer to. Its location makes it an ES module, which starts slightly
  // slower.
  const main =
    "#!/usr/bin/env node\nimport { createRequire } from 'node:module';\ncreateRequire(import.meta.url)('../bin/quorate.cjs');\n";
  return [...outputFiles, { path: path.join(root, 'dist/cli/main.js'), contents: main }];
}

/** Replaces a file atomically, and only if it has changed, because members and the CLI may be running from it. */
function replace(file, contents) {
  try {
    if (readFileSync(file).equals(contents)) return;
  } catch {
    // The file does not exist yet.
  }
  const own = `${file}.${process.pid}`;
  writeFileSync(own, contents, { mode: 0o755 });
  renameSync(own, file);
}

await bundle();
