/**
 * Loads installed CommonJS packages through the code cache. Packages that the client library depends on are not in the
 * bundle, and compiling them on every run would take longer than most commands.
 */
import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import type { CodeCache } from './code-cache.js';

/** `WebAssembly` is shadowed because the package `long` would compile a module while loading, and works without it. */
const asFunction = (source: string) => `(function (module, exports, require, WebAssembly) {${source}\n})`;

function resolve(directory: string, name: string): string {
  if (!name.startsWith('.')) return require.resolve(name, { paths: [directory] });
  // Most imports name a neighboring file, which is much cheaper to check than to run Node's resolver.
  const file = path.join(directory, name.endsWith('.js') ? name : `${name}.js`);
  return existsSync(file) ? file : require.resolve(path.join(directory, name));
}

export function cachedRequire(cache: CodeCache): (name: string) => object {
  const modules = new Map<string, { exports: object }>();
  function requireFrom(directory: string, name: string): object {
    const file = resolve(directory, name);
    // Leave built-in modules and JSON files to Node's own loader.
    if (!file.endsWith('.js')) return require(file);
    let found = modules.get(file);
    if (!found) {
      found = { exports: {} };
      modules.set(file, found);
      // npm can update a dependency without changing the bundle, so the key identifies the file's version too.
      const key = `${path.relative(__dirname, file)} ${statSync(file).ctimeMs}`;
      const requireHere = (next: string) => requireFrom(path.dirname(file), next);
      cache.compile(key, file, asFunction).runInThisContext().call(found.exports, found, found.exports, requireHere);
    }
    return found.exports;
  }
  return (name) => requireFrom(__dirname, name);
}
