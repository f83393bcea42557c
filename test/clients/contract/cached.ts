/** Steps that the scenarios with cache files share. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { expectSoon } from './expectations.js';
import type { Program } from './program.js';
import type { Stage, StartOptions } from './stage.js';

export const cacheFile = 'app.cache';
export const cacheDir = 'services';

export function startWithCache(s: Stage, options: StartOptions = {}): Promise<Program> {
  return s.start({ ...options, env: { ...options.env, QUORATE_CACHE_DIR: cacheDir } });
}

export function watchWithCache(s: Stage, program: Program): Promise<string> {
  return program.run('watch', { name: s.document, file: cacheFile });
}

/** Returns the document's value, followed by the instances. */
export async function load(s: Stage, program: Program): Promise<string[]> {
  return [await watchWithCache(s, program), ...(await program.picks(s.db))];
}

/** Runs a job that leaves the value "one" and the instance "a" in its cache files. */
export async function fillCache(s: Stage, options: StartOptions = {}, admin = s.admin): Promise<void> {
  await s.add('a', {}, admin);
  const job = await startWithCache(s, options);
  assert.deepEqual(await load(s, job), ['one', 'a']);
  // A release's client may write its files after it is closed.
  await expectSoon(() =>
    assert.ok(existsSync(s.path(cacheFile)) && serviceFiles(s).length > 0, 'the files are not written'),
  );
  await job.end('orderly');
}

export function serviceFiles(s: Stage): string[] {
  const files = readdirSync(s.path(cacheDir), { recursive: true, encoding: 'utf8' });
  return files.filter((file) => file.endsWith('.json')).map((file) => `${cacheDir}/${file}`);
}

/** The error of a watch or a pick that no member has served. */
export function unreachable({ library }: Stage): { readonly reason: string } {
  return { reason: library === 'TypeScript' ? 'DEADLINE_EXCEEDED' : 'UNREACHABLE' };
}
