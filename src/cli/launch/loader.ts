/**
 * Loads CommonJS modules through the code cache, which Node's own loader cannot use before version 22. That covers the
 * bundle's chunks, and the installed packages that would take longer to compile than most commands take to run.
 */
import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import type { CodeCache } from './code-cache.js';

/** The module loader and globals that the loaded modules use. */
export interface Runtime {
  /** Loads the built-in modules and other packages that a chunk imports. */
  readonly require: (name: string) => object;
  /** Values that shadow the globals of the same name. */
  readonly globals: Readonly<Record<string, unknown>>;
}

/** Dependencies that many commands load. */
const cachedPackages = /^(?:protobufjs|yaml)(?:\/|$)/;

export function runBundle(entry: string, cache: CodeCache, runtime: Runtime): void {
  const parameters = ['module', 'exports', 'require', '__filename', ...Object.keys(runtime.globals)].join(', ');
  const asFunction = (source: string) => `(function (${parameters}) {${source}\n})`;
  const modules = new Map<string, { exports: object }>();

  function load(file: string, keyOf: () => string, requireHere: (name: string) => object): object {
    // A preload script may have loaded the module already.
    let found = modules.get(file) ?? require.cache[file];
    if (!found) {
      found = { exports: {} };
      modules.set(file, found);
      const run = cache.compile(keyOf(), file, asFunction).runInThisContext();
      run.call(found.exports, found, found.exports, requireHere, file, ...Object.values(runtime.globals));
    }
    return found.exports;
  }

  function requireInChunk(name: string): object {
    if (name.startsWith('./')) return load(path.join(__dirname, name), () => name, requireInChunk);
    return cachedPackages.test(name) ? requireInPackage(__dirname, name) : runtime.require(name);
  }

  function requireInPackage(directory: string, name: string): object {
    const file = resolve(directory, name);
    // Leave built-in modules and JSON files to Node's own loader.
    if (!file.endsWith('.js')) return require(file);
    // npm can update a dependency without changing the bundle, so the key identifies the file's version too.
    const keyOf = () => `${path.relative(__dirname, file)} ${statSync(file).ctimeMs}`;
    return load(file, keyOf, (next) => requireInPackage(path.dirname(file), next));
  }

  requireInChunk(entry);
}

function resolve(directory: string, name: string): string {
  if (!name.startsWith('.')) return require.resolve(name, { paths: [directory] });
  // Most imports name a neighboring file, which is much cheaper to check than to run Node's resolver.
  const file = path.join(directory, name.endsWith('.js') ? name : `${name}.js`);
  return existsSync(file) ? file : require.resolve(path.join(directory, name));
}
