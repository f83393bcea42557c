/**
 * Puts the command and all the packages that it needs into a few files, as loading hundreds takes longer than all else that a member does at its start.
 * `dist/cli/start.js` is the same program file by file, for tests that change a part of it, and for profiles.
 */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, transform } from 'esbuild';
import { licensesOf } from './licenses.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const parts = path.join(root, 'dist/bin');
/** So long members may still load parts that a later build has no more. */
const keptMs = 86_400_000;
/** What CommonJS packages ask for at run time. */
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
    // It finds its compiled part by its own place.
    external: ['level'],
    banner: { js: requireBanner },
    metafile: true,
    logLevel: 'warning',
    write: false,
  });
  // Like the other parts it gets its hash into its name.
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

/** In one file: what it shared with the command would cut that into more parts. */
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

/** esbuild would give each part helpers of its own for this, and define each name twice. */
function exportsOf(names) {
  const getters = names.split(',').map((each) => {
    const [local, exported = local] = each.trim().split(' as ');
    return `get ${exported}() { return ${local}; }`;
  });
  return `module.exports = { __esModule: true, ${getters.join(', ')} };`;
}

/** A part as the launcher takes it: a function that fills `module.exports`. */
async function asScript(part) {
  const { code } = await transform(
    part.text.replace(requireBanner, '').replace(/^export \{([^}]*)\};$/m, (_, names) => exportsOf(names)),
    {
      format: 'cjs',
      target: 'node20',
      supported: { 'dynamic-import': false },
      define: {
        'import.meta.url': 'scriptUrl',
        // The package long would start it as it loads, and does as well without.
        WebAssembly: 'undefined',
        // The same clock, without the nine modules that Node loads for `performance`.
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
  // Units and scripts name this one, which is an ES module by its place, and so a little slower to start.
  const main =
    "#!/usr/bin/env node\nimport { createRequire } from 'node:module';\ncreateRequire(import.meta.url)('../bin/quorate.cjs');\n";
  return [...outputFiles, { path: path.join(root, 'dist/cli/main.js'), contents: main }];
}

/** In one step, and only when something changes: members and commands run from here. */
function replace(file, contents) {
  try {
    if (readFileSync(file).equals(contents)) return;
  } catch {
    // It is new.
  }
  const own = `${file}.${process.pid}`;
  writeFileSync(own, contents, { mode: 0o755 });
  renameSync(own, file);
}

await bundle();
