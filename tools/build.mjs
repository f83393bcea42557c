/**
 * Builds `dist`, or only the named steps and those that they need. A step runs if one of its inputs has changed or one of
 * its outputs is missing, or with --force. Independent steps run concurrently.
 *
 * The output runs on every supported version of Node.js, whichever one built it.
 */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { installedPackages, nativeLibraries } from './components.mjs';
import { licensesOf } from './licenses.mjs';
import { manifest, root } from './project.mjs';
import { sbomOf } from './sbom.mjs';
import { dist, shippedFiles } from './shipped.mjs';

/**
 * `reads` are files or directories, and `needs` must include every step that writes to them. `makes` returns the output
 * files. `state` is the tool's incremental build file.
 */
const steps = {
  types: { needs: [], reads: ['proto'], makes: () => filesIn('src/wire/proto/gen'), run: generateTypes },
  declarations: {
    needs: ['types'],
    reads: ['src'],
    makes: () => filesIn('dist/client', 'dist/testing').filter((file) => file.endsWith('.d.ts')),
    state: 'dist/.tsbuildinfo',
    run: () => node('node_modules/typescript/bin/tsc', '-p', 'tsconfig.build.json'),
  },
  modules: {
    needs: ['types'],
    reads: ['src'],
    makes: () => sourceModules().map((file) => file.replace(/^src(.+)\.ts$/, 'dist$1.js')),
    run: compileModules,
  },
  library: { needs: ['modules'], reads: ['src'], makes: () => filesIn('dist/lib', 'dist/cjs'), run: buildLibrary },
  console: {
    needs: ['types'],
    reads: ['src'],
    makes: () => filesIn('dist/console'),
    run: () => node('tools/console.mjs'),
  },
  command: {
    needs: ['types'],
    reads: ['src'],
    makes: () => filesIn('dist/cli/main.js', 'dist/bin'),
    run: () => node('tools/bundle.mjs'),
  },
  sbom: {
    needs: ['command', 'console'],
    reads: ['dist/bin/packages.json', 'dist/console/packages.json'],
    makes: () => ['dist/sbom.cdx.json', 'dist/LICENSES.txt'],
    run: listComponents,
  },
  published: {
    needs: ['declarations', 'library', 'command', 'console'],
    reads: ['src'],
    makes: () => ['dist/.npmignore'],
    run: listPublishedFiles,
  },
};

const readByAll = ['package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.build.json', 'tools'];
const records = 'dist/.built';

async function generateTypes() {
  const generator = 'node_modules/@grpc/proto-loader/build/bin/proto-loader-gen-types.js';
  const common = '--defaults --oneofs --includeComments --importFileExtension=.js -I proto -O src/wire/proto/gen'.split(
    ' ',
  );
  const protos = (...folders) =>
    filesIn(...folders)
      .filter((file) => file.endsWith('.proto'))
      .map((file) => path.relative('proto', file));
  // These run in order, because several write Google's well-known types, with different options.
  const writeInterfaces = async () => {
    await node(generator, '--longs=Number', ...common, ...protos('proto/quorate', 'proto/google'));
    await node(generator, '--keepCase', '--longs=String', ...common, ...protos('proto/etcd'));
    await node(generator, ...common, ...protos('proto/nacos'));
    await node(generator, '--longs=Number', ...common, ...protos('proto/xds'));
  };
  mkdirSync('src/wire/proto/gen', { recursive: true });
  await Promise.all([
    writeInterfaces(),
    node('tools/definitions.mjs', 'native', 'camel', ...protos('proto/quorate', 'proto/google')),
    node('tools/definitions.mjs', 'etcd', 'keep', ...protos('proto/etcd')),
    node('tools/definitions.mjs', 'nacos', 'camel', ...protos('proto/nacos')),
    node('tools/definitions.mjs', 'xds', 'camel', ...protos('proto/xds')),
    node('tools/definitions.mjs', 'reflection', 'camel', ...protos('proto/grpc/reflection/v1')),
  ]);
}

function sourceModules() {
  return filesIn('src').filter((file) => /(?<!\.d)\.ts$/.test(file) && file.split(path.sep)[1] !== 'console');
}

/** Compiles each module by itself. tsc would take ten times as long. */
async function compileModules() {
  const esbuild = await import('esbuild');
  await esbuild.build({
    absWorkingDir: root,
    entryPoints: sourceModules(),
    outbase: 'src',
    outdir: 'dist',
    target: 'node20',
    sourcemap: true,
    sourcesContent: false,
    logLevel: 'warning',
  });
}

async function buildLibrary() {
  const { bundleLibrary } = await import('./library.mjs');
  await bundleLibrary(dist, Object.values(manifest.exports), { external: Object.keys(manifest.dependencies) });
}

function listComponents() {
  const bundledIn = (folder) => JSON.parse(readFileSync(`dist/${folder}/packages.json`, 'utf8'));
  const native = nativeLibraries();
  const dependency = installedPackages(Object.keys(manifest.dependencies));
  const heading = `The binaries of the classic-level package contain these libraries. See bin/LICENSES.txt and
console/LICENSES.txt for the bundled packages. Each package in node_modules has its own license file.`;
  writeFileSync('dist/LICENSES.txt', licensesOf(native, heading));
  // Only a check: the archive ships these packages with their own license files.
  licensesOf(dependency);
  const parts = { server: bundledIn('bin'), console: bundledIn('console'), native, dependency };
  writeFileSync('dist/sbom.cdx.json', sbomOf(manifest, parts));
}

/** Makes `npm pack` skip everything else in `dist`. */
function listPublishedFiles() {
  writeFileSync('dist/.npmignore', ['*', '!*/', ...shippedFiles().map((file) => `!/${file}`), ''].join('\n'));
}

async function node(...line) {
  // Without a package, a step fails with a stack trace that only hides the cause.
  const stdio = missingPackages().length > 0 ? 'ignore' : 'inherit';
  const [code] = await once(spawn(process.execPath, line, { stdio }), 'exit');
  if (code !== 0) throw new Error(`${line[0]} failed`);
}

/** Returns the packages of the lock file that every installation has, with their paths. */
function lockedPackages() {
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'));
  return Object.entries(packages)
    .filter(([place, { optional, devOptional, peer }]) => place !== '' && !optional && !devOptional && !peer)
    .map(([place, { version, dev }]) => ({
      name: place.split('node_modules/').at(-1),
      file: `${place}/package.json`,
      version,
      dev,
    }));
}

function missingPackages() {
  return lockedPackages().filter(({ file }) => !existsSync(file));
}

/** Describes how node_modules differs from the lock file, as it may after `git pull`. */
function installationProblem() {
  const [missing] = missingPackages();
  if (missing) return `the package ${missing.name} is not installed`;
  const other = lockedPackages().find(({ file, version }) => JSON.parse(readFileSync(file)).version !== version);
  return other && `the package ${other.name} is not at version ${other.version}`;
}

function fail(message) {
  const problem = installationProblem();
  const advice = problem && `${problem}. Run \`npm ci\`, then try again.`;
  console.error(`error: ${missingPackages().length > 0 ? advice : [message, advice].filter(Boolean).join('; ')}`);
  process.exit(1);
}

function filesIn(...places) {
  const filesAt = (place, entry) =>
    entry.isDirectory()
      ? readdirSync(place, { withFileTypes: true }).flatMap((child) => filesAt(path.join(place, child.name), child))
      : [place];
  return places.filter(existsSync).flatMap((place) => filesAt(place, statSync(place)).sort());
}

function memoize(compute) {
  const results = new Map();
  return (key) => {
    if (!results.has(key)) results.set(key, compute(key));
    return results.get(key);
  };
}

/** Hashes file contents, because Git changes the modification times of unchanged files. */
const digestOf = memoize((place) => {
  const hash = createHash('sha256');
  for (const file of filesIn(place)) hash.update(`\0${file}\0`).update(readFileSync(file));
  return hash.digest('hex');
});

const build = memoize(async (name) => {
  if (!steps[name]) throw new Error(`unknown step ${name}; the steps are ${Object.keys(steps).join(', ')}`);
  const { needs, reads, makes, state, run } = steps[name];
  await Promise.all(needs.map(build));
  const record = path.join(records, name);
  const [before, ...made] = existsSync(record) ? readFileSync(record, 'utf8').split('\n') : [];
  const digest = [...readByAll, ...reads].map(digestOf).join(' ');
  const isWhole = made.every(existsSync);
  if (isWhole && digest === before && !values.force) return;
  if (!isWhole && state) rmSync(state, { force: true });
  // A step that fails midway must run again, even if its sources are reverted.
  rmSync(record, { force: true });
  await run();
  mkdirSync(records, { recursive: true });
  writeFileSync(record, [digest, ...makes()].join('\n'));
});

process.chdir(root);
const { values, positionals: named } = parseArgs({ options: { force: { type: 'boolean' } }, allowPositionals: true });
// The program loads these at run time, so no step need fail without them.
if (missingPackages().some(({ dev }) => !dev)) fail();
// After a failure, let the other steps finish, so that they do not write into the next build.
const results = await Promise.allSettled((named.length > 0 ? named : Object.keys(steps)).map(build));
const failure = results.find(({ status }) => status === 'rejected');
if (failure) fail(failure.reason.message);
