/**
 * Builds real Consul for comparisons and client tests, and prints its path. The first build needs Go and is slow.
 *
 * Usage: node test/protocols/consul/judge/build.mjs [DIRECTORY]
 * The default directory, ~/.cache/quorate-consul, is where the comparisons look for it.
 *
 * go.mod pins the release. Releases from 1.15 on also need consul/envoyextensions and consul/troubleshoot, which this
 * project does not use.
 */
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { downloadVariables } from '../../../../tools/download-variables.mjs';

const home = import.meta.dirname;
const caches = process.env.XDG_CACHE_HOME ?? path.join(homedir(), '.cache');
const directory = path.resolve(process.argv[2] ?? path.join(caches, 'quorate-consul'));
const [, version] = /hashicorp\/consul v(\S+)/.exec(readFileSync(path.join(home, 'go.mod'), 'utf8')) ?? [];
const program = path.join(directory, 'consul');

if (!isBuilt()) build();
console.log(program);

function isBuilt() {
  return existsSync(program) && spawnSync(program, ['version'], { encoding: 'utf8' }).stdout.includes(`v${version}`);
}

function build() {
  const source = path.join(directory, 'source');
  mkdirSync(source, { recursive: true });
  for (const file of ['main.go', 'go.mod', 'go.sum']) copyFileSync(path.join(home, file), path.join(source, file));
  // Some Consul dependencies link to Go internals, which newer linkers reject without this flag.
  const flags = ['-trimpath', '-ldflags=-s -w -checklinkname=0'];
  const partial = `${program}.${process.pid}`;
  const { status, error } = spawnSync('go', ['build', ...flags, '-o', partial, '.'], {
    cwd: source,
    env: { ...process.env, ...downloadVariables() },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  if (error) throw new Error('building Consul requires Go, which could not be started', { cause: error });
  if (status !== 0) process.exit(status ?? 1);
  // The rename is atomic, so concurrent builds are safe.
  renameSync(partial, program);
}
