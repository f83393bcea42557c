/**
 * Prints the short test files that depend on the version of Node.js: `npm run test:short -- $(node .ci/runtime-tests.mjs)`.
 * A file does if it uses the runtime, or directly imports a module of `src` that does, or is an end-to-end test.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

/** Every other built-in module counts as the runtime, including those that a later version adds. */
const portable = /^node:(?:assert|buffer|events|path|timers|url|util)\b/;
/** The native addon, and the globals whose behavior differs between versions. */
const otherUses = /from '(?:classic-)?level'|\bprocess\.(?:versions?|execPath|memoryUsage)\b|\bfetch\(|\bIntl\./;

const read = (file) => (existsSync(file) ? readFileSync(file, 'utf8') : '');

function importsOf(file) {
  const imports = /^(?:import|export) (?!type )[^;']*'([^']+)'|\bimport\('([^']+)'/gm;
  return [...read(file).matchAll(imports)].map((match) => match[1] ?? match[2]);
}

function usesRuntime(file) {
  return importsOf(file).some((name) => name.startsWith('node:') && !portable.test(name)) || otherUses.test(read(file));
}

function testedModules(file) {
  return importsOf(file)
    .map((name) => path.join(path.dirname(file), name.replace(/\.js$/, '.ts')))
    .filter((module) => module.startsWith('src/'));
}

const files = readdirSync('test', { recursive: true })
  .map((file) => path.join('test', file))
  .filter((file) => /(?<!\.long)\.test\.ts$/.test(file) && !file.includes('node_modules'))
  .filter((file) => file.startsWith('test/e2e/') || [file, ...testedModules(file)].some(usesRuntime));
console.log(files.sort().join('\n'));
