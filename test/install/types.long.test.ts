/** The part of types.verify.ts that needs no registry. This checkout's compiler no longer has the node10 resolution. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { installCheckout } from '../compat/versions.js';
import { root } from '../docs/page.js';
import { typeErrors } from './typescript-projects.js';

interface Manifest {
  readonly exports: Readonly<Record<string, { readonly require: { readonly types: string } }>>;
  readonly types: string;
  readonly typesVersions: unknown;
}

const { exports, types, typesVersions }: Manifest = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));

test('a CommonJS project with an old lib can import every entry point of the published files', async () => {
  const work = mkdtempSync(path.join(tmpdir(), 'quorate-types-'));
  onTestFinished(() => rmSync(work, { recursive: true, force: true }));
  expect(await typeErrors(installCheckout(work).directory, 'quorate', Object.keys(exports), 'node16')).toBe('');
});

test('the node10 resolution, which ignores `exports`, finds the same declarations', () => {
  const { '.': main, ...subpaths } = exports;
  const mapped = Object.entries(subpaths).map(([entry, { require }]) => [path.basename(entry), [require.types]]);
  expect([types, typesVersions]).toEqual([main?.require.types, { '*': Object.fromEntries(mapped) }]);
});
