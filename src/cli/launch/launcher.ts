#!/usr/bin/env node
/**
 * Source of dist/bin/quorate.cjs, which runs the bundle of start.ts. Most commands take less time to run than to
 * compile, so compiled code is cached between runs. That also shortens a member's start.
 */
import { memberLoadedChannel } from '../../base/system/startup-channel.js';
import { CodeCache } from './code-cache.js';
import { runBundle } from './loader.js';

/** The entry chunk, defined by the build. Its name contains a hash of the entire bundle. */
declare const entryChunk: string;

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

/** Stands in for the global `performance`, for which Node loads nine modules. */
const clock = {
  now: () => process.uptime() * 1_000,
  get timeOrigin() {
    return performance.timeOrigin;
  },
};

const stamp = `${entryChunk} ${process.version} ${process.arch}`;

function runCommand(line: readonly string[]): void {
  const cache = new CodeCache(`${cacheName(line)}.code`, stamp);
  process.once('exit', (code) => code === 0 && cache.save());
  // Exit as soon as the event loop is empty. All output is written by then, and this is faster than Node's own
  // teardown.
  process.once('beforeExit', () => process.exit());
  // The package `long` would compile a WebAssembly module while loading, and works without it.
  runBundle(entryChunk, cache, { require: requireLazily, globals: { performance: clock, WebAssembly: undefined } });
}

function configureAllocator(): void {
  const allocator: typeof import('../../base/system/allocator.js') = require('../../base/system/allocator.js');
  allocator.restartWithAllocatorVariables();
}

/**
 * Catches termination signals while `load` installs the real handlers, which then receive them. The kernel would drop
 * them for PID 1.
 */
function withSignalsDeferred(load: () => void): void {
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'];
  const defer = () => {};
  for (const signal of signals) process.on(signal, defer);
  load();
  for (const signal of signals) process.off(signal, defer);
}

function runMember(): void {
  const { subscribe }: typeof import('node:diagnostics_channel') = require('node:diagnostics_channel');
  const { cachedDataVersionTag }: typeof import('node:v8') = require('node:v8');
  const { crc32 }: typeof import('node:zlib') = require('node:zlib');
  // V8 rejects code that was compiled with other flags, such as another heap size. The tag covers them.
  const cache = new CodeCache(`member-${cachedDataVersionTag()}.code`, stamp, crc32);
  // Saving blocks the process, so it happens before the member serves anything.
  subscribe(memberLoadedChannel, () => cache.save());
  runBundle(entryChunk, cache, { require, globals: {} });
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
// Options may precede the command. If the word turns out to be an argument, the restart only costs time.
if (line[0] === 'member' || (line[0]?.startsWith('-') && line.includes('member'))) configureAllocator();
if (line[0] === 'member') withSignalsDeferred(runMember);
else runCommand(line);
