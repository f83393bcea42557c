#!/usr/bin/env node
/**
 * dist/bin/quorate.cjs, which runs the bundle of start.ts. Most commands are over in less time than it takes to compile them, so compiled code is kept between
 * runs. Node 20 can do that only for scripts, so the build makes one of each part (tools/bundle.mjs).
 */
import { CodeCache } from './code-cache.js';

/** Set by the build. Its name has a hash of the whole bundle. */
declare const firstPart: string;

/** Each takes up to milliseconds to load, and many import them who seldom use them. */
const seldomUsed = new Set(
  ['child_process', 'crypto', 'fs/promises', 'module', 'os', 'timers/promises', 'tls', 'zlib'].map(
    (name) => `node:${name}`,
  ),
);

function requireLater(name: string): object {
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
      found = { exports: isPart ? {} : requireLater(name) };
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
  // All is written by then, and the system frees the memory faster than Node does.
  process.once('beforeExit', () => process.exit());
  requirePart(firstPart);
}

/** A file for each command of the top level. Help loads commands without running them, which would leave them a poor one. */
function cacheName(line: readonly string[]): string {
  if (line.some((word) => ['help', '--help', '-h'].includes(word))) return 'help';
  return line[0]?.match(/^[a-z][a-z-]*$/)?.[0] ?? 'other';
}

const line = process.argv.slice(2);
// A member runs for long, and calls between modules cost it less than calls between scripts.
if (line[0] === 'member') void import(firstPart);
else runParts(new CodeCache(`${cacheName(line)}.code`, `${firstPart} ${process.version} ${process.arch}`));
