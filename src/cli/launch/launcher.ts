#!/usr/bin/env node
/**
 * Source of dist/bin/quorate.cjs, which runs the bundle of start.ts. Most commands take less time to run than to
 * compile, so compiled code is cached between runs. Node 20 can cache only scripts, not modules, so the build emits
 * each chunk as a script (tools/bundle.mjs).
 */
import { CodeCache } from './code-cache.js';

/** The entry chunk, defined by the build. Its name contains a hash of the entire bundle. */
declare const firstPart: string;

/** Built-in modules that are loaded lazily. They can take milliseconds to load, and are often imported but unused. */
const seldomUsed = new Set(
  ['child_process', 'crypto', 'fs/promises', 'module', 'os', 'timers/promises', 'tls', 'zlib'].map(
    (name) => `node:${name}`,
  ),
);

function requireLazily(name: string): object {
  if (!seldomUsed.has(name)) return require(name);
  return new Proxy({}, { get: (_, key) => require(name)[key], ownKeys: () => Object.keys(require(name)) });
}

const uptimeMs = () => process.uptime() * 1_000;

function runParts(cache: CodeCache): void {
  const modules = new Map<string, { exports: object }>();
  function requirePart(name: string): object {
    let found = modules.get(name);
    if (!found) {
      const isPart = name.startsWith('./');
      found = { exports: isPart ? {} : requireLazily(name) };
      modules.set(name, found);
      if (isPart)
        cache.compile(name, `${__dirname}/${name.slice('./'.length, -'js'.length)}cjs`).runInThisContext()(
          found,
          requirePart,
          import.meta.url,
          uptimeMs,
        );
    }
    return found.exports;
  }
  process.once('exit', (code) => code === 0 && cache.save());
  // All output has been written by then, and exiting directly is faster than Node's own teardown.
  process.once('beforeExit', () => process.exit());
  requirePart(firstPart);
}

/**
 * Each top-level command has its own cache. Help has a separate one, because it loads commands without running them and
 * would leave their functions uncompiled.
 */
function cacheName(line: readonly string[]): string {
  if (line.some((word) => ['help', '--help', '-h'].includes(word))) return 'help';
  return line[0]?.match(/^[a-z][a-z-]*$/)?.[0] ?? 'other';
}

const line = process.argv.slice(2);
// A member is long-running, so it uses ES modules: calls between modules are faster than calls between scripts.
if (line[0] === 'member') void import(firstPart);
else runParts(new CodeCache(`${cacheName(line)}.code`, `${firstPart} ${process.version} ${process.arch}`));
