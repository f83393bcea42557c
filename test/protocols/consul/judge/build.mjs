/**
 * Builds a real Consul, to compare with and to try its clients on, and prints where it is. Needs Go and a good while, and none of them when it is there.
 *
 *   node test/protocols/consul/judge/build.mjs [DIRECTORY]     by default ~/.cache/quorate-consul, where the comparisons look
 *
 * go.mod names the release. Those from 1.15 on also need consul/envoyextensions and consul/troubleshoot, which this project does not use.
 */
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';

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
  // Some of its packages reach into Go's own, which newer linkers refuse unless they are told.
  const flags = ['-trimpath', '-ldflags=-s -w -checklinkname=0'];
  const partial = `${program}.${process.pid}`;
  const { status, error } = spawnSync('go', ['build', ...flags, '-o', partial, '.'], {
    cwd: source,
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  if (error) throw new Error('Go is needed to build Consul, and cannot be started', { cause: error });
  if (status !== 0) process.exit(status ?? 1);
  // Complete or not there, also when two build it at once.
  renameSync(partial, program);
}
