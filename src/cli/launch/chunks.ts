/** Runs the bundle's CommonJS chunks through the code cache, which Node's own loader cannot use before version 22. */
import type { CodeCache } from './code-cache.js';

const asFunction = (source: string) => `(function (module, require, __filename, performance) {${source}\n})`;

/** Stands in for the global `performance`, for which Node loads nine modules. */
const clock = {
  now: () => process.uptime() * 1_000,
  get timeOrigin() {
    return performance.timeOrigin;
  },
};

/** @param requirePackage loads a built-in module or an installed package */
export function runChunks(entry: string, cache: CodeCache, requirePackage: (name: string) => object): void {
  const modules = new Map<string, { exports: object }>();
  function load(name: string): object {
    let found = modules.get(name);
    if (!found) {
      const isChunk = name.startsWith('./');
      found = { exports: isChunk ? {} : requirePackage(name) };
      modules.set(name, found);
      if (isChunk) {
        const file = `${__dirname}/${name.slice('./'.length)}`;
        cache.compile(name, file, asFunction).runInThisContext()(found, load, file, clock);
      }
    }
    return found.exports;
  }
  load(entry);
}
