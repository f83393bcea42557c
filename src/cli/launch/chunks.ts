/** Runs the chunks of the bundle in dist/bin. Each is a script that evaluates to a function (tools/bundle.mjs). */
import { readFileSync } from 'node:fs';
import { Script } from 'node:vm';

export interface Runtime {
  compile(name: string, filename: string): Script;
  /** Loads a built-in module or an installed package. */
  require(name: string): object;
  /** Replaces `performance.now()` in the chunks. */
  now(): number;
}

/** Loads chunks without the code cache. Members and their threads run too long to benefit from a faster start. */
export const plainRuntime: Runtime = {
  compile: (_, filename) => new Script(readFileSync(filename, 'utf8'), { filename }),
  require: (name) => require(name),
  now: () => performance.now(),
};

export function runChunks(entry: string, runtime: Runtime): void {
  const modules = new Map<string, { exports: object }>();
  function load(name: string): object {
    let found = modules.get(name);
    if (!found) {
      const isChunk = name.startsWith('./');
      found = { exports: isChunk ? {} : runtime.require(name) };
      modules.set(name, found);
      if (isChunk) {
        const script = runtime.compile(name, `${__dirname}/${name.slice('./'.length)}`);
        script.runInThisContext()(found, load, import.meta.url, runtime.now);
      }
    }
    return found.exports;
  }
  load(entry);
}
