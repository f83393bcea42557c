/** What is installed, and what the package brings along. */
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { packageFile } from '../src/base/package.js';
import { runOrThrow } from './compat/processes.js';
import { publicProtoFiles } from './compat/raw.js';
import { freePort } from './support/ports.js';
import { parseSource, resolveImport, sourceFiles } from './support/source-files.js';

interface Manifest {
  readonly files: readonly string[];
  readonly allowScripts?: Readonly<Record<string, boolean>>;
  readonly dependencies: Readonly<Record<string, string>>;
}
interface Lock {
  readonly packages: Readonly<Record<string, { readonly version: string; readonly hasInstallScript?: boolean }>>;
}
const read = <T>(file: string): T => JSON.parse(readFileSync(new URL(`../${file}`, import.meta.url), 'utf8')) as T;

// Members read the files of the database themselves: another version may write others.
// src/storage/leveldb-iterator.ts overrides methods of abstract-level's snapshots, which level accepts in any 3.x version.
test.each(['level', 'classic-level', 'abstract-level'])(
  '%s is installed once, in the version that the code was written for',
  (name) => {
    const { packages } = read<Lock>('package-lock.json');
    const installed = Object.keys(packages).filter((place) => place.endsWith(`node_modules/${name}`));
    expect(installed).toEqual([`node_modules/${name}`]);
    expect(read<Manifest>('package.json').dependencies[name]).toBe(packages[`node_modules/${name}`]?.version);
  },
);

// A minor release may change what we use: src/client/grpc is built on the `experimental` API of grpc-js, and src/wire/proto extends protobufjs's reader.
test.each(['@grpc/grpc-js', 'protobufjs'])('%s accepts patch releases only', (name) => {
  expect(read<Manifest>('package.json').dependencies[name]).toMatch(/^~\d+\.\d+\.\d+$/);
});

// npm 12 skips, with a warning, any install script that is not listed.
test('every install script is allowed or denied', () => {
  const withScripts = Object.entries(read<Lock>('package-lock.json').packages)
    .filter(([, { hasInstallScript }]) => hasInstallScript)
    .map(([place]) => place.split('node_modules/').at(-1));
  expect(Object.keys(read<Manifest>('package.json').allowScripts ?? {})).toEqual(expect.arrayContaining(withScripts));
});

test('the package has the pages that its README links to', () => {
  const { files } = read<Manifest>('package.json');
  const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8');
  const links = [...readme.matchAll(/\]\((?!https?:)([^)#]+)/g)].map(([, link = '']) => link);
  expect(links.length).toBeGreaterThan(10);
  // npm packs the license by itself.
  const isPacked = (link: string) =>
    link === 'LICENSE' || files.some((file) => link === file || link.startsWith(`${file}/`));
  const isSource = (link: string) => /^(src|test|examples)\//.test(link);
  expect(links.filter((link) => !isPacked(link) && !isSource(link))).toEqual([]);
});

const text = (file: string) => readFileSync(packageFile(file), 'utf8');
/** The files of dist that npm packs. */
const published = () => [...text('dist/.npmignore').matchAll(/^!\/(.+)$/gm)].map(([, file = '']) => file);
const dependencies = Object.keys(read<Manifest>('package.json').dependencies);

test('the server is published only in the bundle, in one format', () => {
  const files = published();
  expect(files).toEqual(expect.arrayContaining(['bin/quorate.cjs', 'cli/main.js', 'lib/index.js']));
  expect(files.filter((file) => !/^(?:base|bin|cjs|client|console|lib|net|testing|wire)\//.test(file))).toEqual([
    'LICENSES.txt',
    'cli/main.js',
    'sbom.cdx.json',
  ]);
  expect(files.filter((file) => file.endsWith('.map'))).toEqual([]);
  expect(files.filter((file) => /\bLevelStore ?= ?class\b/.test(text(`dist/${file}`)))).toHaveLength(1);
});

test('the client is published only in its bundles', () => {
  const unbundled = published().filter((file) => file.endsWith('.js') && !/^(?:bin|cjs|lib)\//.test(file));
  expect(unbundled).toEqual(['base/system/reaper.js', 'cli/main.js']);
});

// Vite prints an error for each missing map.
test('the library refers to no source map', () => {
  const library = published().filter((file) => /^(?:cjs|lib)\//.test(file));
  expect(library.filter((file) => text(`dist/${file}`).includes('sourceMappingURL'))).toEqual([]);
});

test('the licenses of the packages in the console are shipped', () => {
  const licenses = text('dist/console/LICENSES.txt').split(/^-{80}$/m);
  for (const name of ['preact', '@codemirror/view', '@lezer/yaml', 'style-mod', 'uplot'])
    expect(licenses.join()).toContain(`\n${name} `);
  for (const license of licenses) expect(license).toMatch(/copyright/i);
});

test('no dependency is also bundled', () => {
  const bundled = [...text('dist/bin/LICENSES.txt').matchAll(/^(\S+) \d+\.\d+\.\d+ \(/gm)].map(([, name = '']) => name);
  expect(bundled).toContain('zod');
  expect(bundled.filter((name) => dependencies.includes(name))).toEqual([]);
});

test('the published files import only dependencies', () => {
  const imports = /(?:^(?:import|export) .*from |\brequire\(|\bload\d*\()['"]((?:@[\w-]+\/)?[\w-]+)[\w./-]*['"]/gm;
  const names = published()
    .filter((file) => !file.startsWith('console/'))
    .flatMap((file) => [...text(`dist/${file}`).matchAll(imports)].map(([, name = '']) => name));
  expect(names).toContain('level');
  expect(new Set(names.filter((name) => !isBuiltin(name) && !dependencies.includes(name)))).toEqual(new Set());
});

test('the packaged sources import only each other, the package and its dependencies', () => {
  const sources = read<Manifest>('package.json').files.flatMap((entry) => {
    if (entry.endsWith('.ts')) return [parseSource(entry, text(entry))];
    return entry === 'dist' || path.extname(entry) ? [] : sourceFiles(entry);
  });
  const available = ['quorate', ...dependencies, ...sources.map((source) => source.path)];
  expect(available).toContain('demo/main.ts');
  const imported = sources.flatMap((source) =>
    source.imports.map(({ specifier }) => resolveImport(source.path, specifier) ?? specifier),
  );
  const isAvailable = (name: string) => isBuiltin(name) || available.some((each) => `${name}/`.startsWith(`${each}/`));
  expect(imported.filter((name) => !isAvailable(name))).toEqual([]);
});

test.each(['cjs', 'esm'] as const)('the client runs in an esbuild bundle in %s format', async (format) => {
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-bundle-'));
  onTestFinished(() => rm(directory, { recursive: true, force: true }));
  const outfile = path.join(directory, format === 'cjs' ? 'app.cjs' : 'app.mjs');
  const contents = `
    import { connect } from './dist/lib/index.js';
    import { useClient } from './dist/lib/grpc.js';
    import { parseYaml } from './dist/lib/parsers.js';
    const quorate = connect({ endpoints: '127.0.0.1:${await freePort()}' });
    useClient(quorate);
    console.log(parseYaml({ value: Buffer.from('a: 1') }).a);
    quorate.config.get('prod/a', { timeoutMs: 200 })
      .catch((error) => console.log(error.name))
      .finally(() => quorate.close());`;
  const stdin = { contents, resolveDir: packageFile('.') };
  const { warnings } = await build({ stdin, outfile, format, bundle: true, platform: 'node', logLevel: 'silent' });
  expect(warnings).toEqual([]);
  expect(await runOrThrow([process.execPath, outfile], { cwd: directory })).toBe('1\nQuorateError\n');
});

test('CommonJS code can require every entry point, and gets the ES module where Node.js can load it', async () => {
  const program = `
    const { connect, QuorateError } = require('quorate');
    require('quorate/grpc');
    const { startCluster } = require('quorate/testing');
    console.log(require('quorate/parsers').parseYaml({ value: Buffer.from('a: 1') }).a);
    startCluster().then(async (cluster) => {
      const quorate = connect({ endpoints: cluster.endpoints });
      console.log(await quorate.config.put('prod/a', '', { ifVersion: 9 }).catch((error) => error instanceof QuorateError));
      await quorate.close();
      await cluster.dispose();
    });`;
  const node = (...args: string[]) => runOrThrow([process.execPath, ...args], { cwd: packageFile('.') });
  expect(await node('--no-experimental-require-module', '-e', program)).toBe('1\ntrue\n');
  const isShared = "import('quorate').then(({ connect }) => console.log(connect === require('quorate').connect))";
  expect(await node('-e', isShared)).toBe('true\n');
});

test('the bundled entry points share their classes, keep their names, and define no global', async () => {
  const program = `
    const entries = await Promise.all(['', '/grpc', '/parsers', '/testing'].map((entry) => import('quorate' + entry)));
    const renamed = entries.flatMap(Object.entries).filter(([name, value]) => value instanceof Function && /^_|\\d$/.test(value.name) && value.name !== name);
    console.log(renamed.map(([name]) => name), typeof globalThis.require);`;
  const output = await runOrThrow([process.execPath, '--input-type=module', '-e', program], { cwd: packageFile('.') });
  expect(output).toBe('[] undefined\n');
  const chunks = published().filter((file) => file.startsWith('lib/'));
  expect(chunks.filter((file) => /\bQuorateError = class\b/.test(text(`dist/${file}`)))).toHaveLength(1);
});

test('every public .proto file has Go and Java options', () => {
  const files = publicProtoFiles(packageFile('proto'));
  expect(files).toContain('quorate/v1/config.proto');
  for (const option of ['go_package', 'java_package', 'java_multiple_files', 'java_outer_classname'])
    expect(files.filter((file) => !text(`proto/${file}`).includes(`\noption ${option} = `))).toEqual([]);
});
