/** Locates files in the installed npm package and reads its manifest. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** The package root is two levels up from `src/base`, `dist/base` and the bundle in `dist/bin` alike. */
const root = new URL('../../', import.meta.url);

export function packageFile(name: string): string {
  return fileURLToPath(new URL(name, root));
}

function manifest(): { readonly version: string; readonly engines: { readonly node: string } } {
  return JSON.parse(readFileSync(packageFile('package.json'), 'utf8'));
}

export function packageVersion(): string {
  return manifest().version;
}

export function minNodeVersion(): string {
  return manifest().engines.node.replace('>=', '');
}
