/**
 * Builds the npm package `quorate-client` in dist/quorate-client, and packs it into the current directory. It has the
 * same entry points as `quorate`, without the server, the CLI and `/testing`.
 */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { builtinModules } from 'node:module';
import path from 'node:path';
import { bundledPackages, installedPackages } from './components.mjs';
import { bundleLibrary } from './library.mjs';
import { licensesOf } from './licenses.mjs';
import { manifest, npm, root } from './project.mjs';
import { sbomOf } from './sbom.mjs';
import { dist, withImports } from './shipped.mjs';

const name = 'quorate-client';
const target = path.join(dist, name);
/** grpc-js must be the application's own copy, because `quorate/grpc` registers a resolver with it. */
const dependencies = ['@grpc/grpc-js', 'protobufjs'];
// `quorate/testing` needs the server.
const { './testing': _, ...exports } = manifest.exports;
const { testing: __, ...subpathTypes } = manifest.typesVersions['*'];
const entryPoints = Object.values(exports);

const readme = `# ${name}

The Node.js client for Quorate, a strongly consistent store for service discovery and dynamic configuration. It has the
same API as the \`quorate\` package, without the server and the CLI, and contains no native code.

\`\`\`ts
import { connect } from '${name}';

const quorate = connect({ endpoints: '127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103' });
await quorate.config.put('prod/greeting', 'hello');
console.log((await quorate.config.get('prod/greeting'))?.text()); // hello
await quorate.close();
\`\`\`

\`${name}/grpc\` adds name resolution and load balancing to grpc-js. \`${name}/parsers\` parses YAML, TOML and
Java properties. The manual is in the \`docs\` directory of the \`quorate\` package; start with \`guides/typescript.md\`.
`;

/** Turns `require('process')` in a bundled CommonJS package into an import, because ES modules have no `require`. */
const importBuiltins = {
  name: 'import-builtins',
  setup(plugin) {
    plugin.onResolve({ filter: /^[a-z]/ }, ({ path: module, kind }) =>
      kind === 'require-call' && builtinModules.includes(module) ? { path: module, namespace: 'builtin' } : undefined,
    );
    plugin.onLoad({ filter: /./, namespace: 'builtin' }, ({ path: module }) => ({
      contents: `import builtin from 'node:${module}'; module.exports = builtin;`,
    }));
  },
};

function write(file, text) {
  mkdirSync(path.dirname(path.join(target, file)), { recursive: true });
  writeFileSync(path.join(target, file), text);
}

rmSync(target, { recursive: true, force: true });
const inputs = await bundleLibrary(path.join(target, 'dist'), entryPoints, {
  external: dependencies,
  plugins: [importBuiltins],
});
const bundled = bundledPackages(inputs);
write('dist/client/LICENSES.txt', licensesOf(bundled));

for (const file of withImports(entryPoints.map(({ types }) => path.posix.relative('dist', types)))) {
  // Generated types take only `Long` from proto-loader, which is not a dependency here.
  write(`dist/${file}`, readFileSync(path.join(dist, file), 'utf8').replace("'@grpc/proto-loader'", "'protobufjs'"));
}

const { version, license, type, engines, main, types } = manifest;
const clientManifest = {
  name,
  version,
  description: 'The Node.js client for Quorate: service discovery, load balancing and dynamic configuration',
  license,
  type,
  engines,
  exports,
  main,
  types,
  typesVersions: { '*': subpathTypes },
  dependencies: Object.fromEntries(dependencies.map((each) => [each, manifest.dependencies[each]])),
};
write('package.json', `${JSON.stringify(clientManifest, undefined, 2)}\n`);
write('dist/sbom.cdx.json', sbomOf(clientManifest, { client: bundled, dependency: installedPackages(dependencies) }));
write('README.md', readme);
cpSync(path.join(root, 'LICENSE'), path.join(target, 'LICENSE'));
process.stdout.write(npm(['pack', target, '--loglevel=error'], process.cwd()));
