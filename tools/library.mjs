/** Bundles the client library, because loading its modules one by one would take a third of an import's CPU time. */
import { rmSync } from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';
import { writeCommonJs, writeCommonJsTypes } from './commonjs.mjs';
import { root } from './project.mjs';

/** This module must run before any dependency, and inspects `require`, which bundling would replace. */
const prelude = 'bundler-support.js';

const withoutPrelude = {
  name: 'without-prelude',
  setup: (plugin) => plugin.onLoad({ filter: /[\\/]bundler-support\.js$/ }, () => ({ contents: '' })),
};

/**
 * Writes `lib` and its CommonJS copy into `dist`, from the checkout's compiled modules.
 * @param entries values of `exports` in package.json
 * @returns the bundled files
 */
export async function bundleLibrary(dist, entries, { external, plugins = [] }) {
  const outdir = path.join(dist, 'lib');
  rmSync(outdir, { recursive: true, force: true });
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: entries.map((entry) => ({
      in: entry.types.replace(/\.d\.ts$/, '.js'),
      out: path.basename(entry.default, '.js'),
    })),
    outdir,
    bundle: true,
    // The entry points must share classes such as QuorateError.
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    banner: { js: `import "./${prelude}";` },
    external,
    plugins: [withoutPrelude, ...plugins],
    metafile: true,
    logLevel: 'warning',
  });
  // A plain copy would still refer to its source map, which is not published.
  await build({ entryPoints: [path.join(root, 'dist/client', prelude)], outdir, logLevel: 'warning' });
  const files = [prelude, ...Object.keys(metafile.outputs)].map((file) => `lib/${path.basename(file)}`);
  await writeCommonJs(dist, files);
  writeCommonJsTypes(dist, entries);
  return Object.keys(metafile.inputs);
}
