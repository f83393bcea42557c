/** What is installed, and what the package brings along. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

interface Manifest {
  readonly files: readonly string[];
  readonly dependencies: Readonly<Record<string, string>>;
}
interface Lock {
  readonly packages: Readonly<Record<string, { readonly version: string }>>;
}
const read = <T>(file: string): T => JSON.parse(readFileSync(new URL(`../${file}`, import.meta.url), 'utf8')) as T;

// Members read the files of the database themselves: another version may write others.
test.each(['level', 'classic-level'])('%s is installed once, in the version that the code was written for', (name) => {
  const { packages } = read<Lock>('package-lock.json');
  const installed = Object.keys(packages).filter((path) => path.endsWith(`node_modules/${name}`));
  expect(installed).toEqual([`node_modules/${name}`]);
  expect(read<Manifest>('package.json').dependencies[name]).toBe(packages[`node_modules/${name}`]?.version);
});

// A minor release may change what we use: src/client/grpc is built on the `experimental` API of grpc-js, and src/wire/proto extends protobufjs's reader.
test.each(['@grpc/grpc-js', 'protobufjs'])('%s accepts patch releases only', (name) => {
  expect(read<Manifest>('package.json').dependencies[name]).toMatch(/^~\d+\.\d+\.\d+$/);
});

test('the package has what its README links to, and nothing that only a build needs', () => {
  const { files } = read<Manifest>('package.json');
  expect(files).toEqual(expect.arrayContaining(['!dist/**/*.map', '!dist/.tsbuildinfo']));
  const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8');
  const links = [...readme.matchAll(/\]\((?!https?:)([^)#]+)/g)].map(([, link = '']) => link);
  expect(links.length).toBeGreaterThan(10);
  // npm packs the license by itself.
  const isPacked = (link: string) =>
    link === 'LICENSE' || files.some((file) => link === file || link.startsWith(`${file}/`));
  expect(links.filter((link) => !isPacked(link))).toEqual([]);
});
