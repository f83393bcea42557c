/** The package that this program is of: what lies in it beside the program. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** `src/base`, `dist/base` and `dist/bin`, where the build puts the whole program, are at one distance from it. */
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

export function leastNodeVersion(): string {
  return manifest().engines.node.replace('>=', '');
}
