/** Locates files in the installed npm package and reads its manifest. */
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** The package root is two levels up from `src/base`, `dist/base` and the bundle in `dist/bin` alike. */
const root = new URL('../../', import.meta.url);

export function packageFile(name: string): string {
  return fileURLToPath(new URL(name, root));
}

/** Returns the CLI's script in a source checkout, and undefined in an installed package, which has a command. */
export function checkoutCliPath(): string | undefined {
  return existsSync(packageFile('tools/prepare.mjs')) ? packageFile('bin/quorate.cjs') : undefined;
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
