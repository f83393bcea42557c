import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageFile } from '../src/base/package.js';
import { removeDirectory, temporaryDirectory } from '../src/testing/cleanup.js';
import { componentsIn, expectAuditable, readSbom, schemaErrors } from './install/sbom.js';

const root = packageFile('.');

test('the SBOM is valid, and every bundled component has a license text', () => {
  expectAuditable(root, 'quorate');
});

test('the serial number is a version 5 UUID that changes with the content, and only with it', async () => {
  const { sbomOf } = await import(packageFile('tools/sbom.mjs'));
  const product = { name: 'quorate', version: '1.0.0', license: 'MIT' };
  const library = (version: string) => ({ name: 'a', version, license: 'MIT', purl: `pkg:npm/a@${version}` });
  const serialNumbers = () =>
    [
      sbomOf(product, { server: [library('1.0.0')] }),
      sbomOf(product, { server: [library('1.0.1')] }),
      sbomOf(product, { server: [], console: [library('1.0.0')] }),
      sbomOf({ ...product, version: '1.0.1' }, { server: [library('1.0.0')] }),
      sbomOf({ ...product, name: 'quorate-client' }, { server: [library('1.0.0')] }),
    ].map((text) => JSON.parse(text).serialNumber);
  const first = serialNumbers();
  for (const each of first)
    expect(each).toMatch(/^urn:uuid:[\da-f]{8}-[\da-f]{4}-5[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
  expect(new Set(first).size).toBe(first.length);
  expect(serialNumbers()).toEqual(first);
});

// A scanner silently skips a component whose purl it does not recognize.
test('every component but the native libraries has an npm purl', () => {
  const others = readSbom(root).components.filter(
    ({ group, name, version, purl }) => purl !== `pkg:npm/${group ? `%40${group.slice(1)}/` : ''}${name}@${version}`,
  );
  expect(others.map(({ name }) => name)).toEqual(['leveldb', 'snappy']);
});

test('the schema rejects an unknown license', () => {
  const components = [{ type: 'library', name: 'a', licenses: [{ license: { id: 'MTI' } }] }];
  expect(schemaErrors({ ...readSbom(root), components }).join()).toContain('license/id');
});

test('the SBOM lists the bundles, the native libraries and every production dependency', () => {
  const sbom = readSbom(root);
  expect([...componentsIn(sbom, 'server')].join()).toContain('@cfworker/json-schema ');
  expect([...componentsIn(sbom, 'console')].join()).toContain('preact ');
  expect([...componentsIn(sbom, 'native')]).toEqual(['leveldb 1.20', 'snappy 1.1.7']);
  const { packages } = JSON.parse(readFileSync(packageFile('package-lock.json'), 'utf8'));
  const locked = Object.entries<{ version: string; dev?: boolean }>(packages)
    .filter(([place, { dev }]) => place !== '' && !dev)
    .map(([place, { version }]) => `${place.split('node_modules/').at(-1)} ${version}`);
  expect(componentsIn(sbom, 'dependency')).toEqual(new Set(locked));
});

test.each([
  ['README', 'text'],
  ['NOTICE', 'text'],
  ['LICENSE', '\n'],
])('a package whose only file is %s with %j cannot be bundled', async (file, text) => {
  const { licensesOf } = await import(packageFile('tools/licenses.mjs'));
  const { bundledPackages } = await import(packageFile('tools/components.mjs'));
  const project = temporaryDirectory();
  onTestFinished(() => removeDirectory(project));
  const directory = path.join(project, 'node_modules/bare');
  mkdirSync(directory, { recursive: true });
  writeFileSync(path.join(directory, 'package.json'), '{ "name": "bare", "version": "1.0.0", "license": "MIT" }');
  writeFileSync(path.join(directory, file), text);
  expect(() => licensesOf(bundledPackages([`${directory}/index.js`]))).toThrow('bare 1.0.0 has no license text');
});
