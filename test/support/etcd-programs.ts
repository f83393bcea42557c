/** Whether the reference etcd is available. Its version is pinned in test/protocols/etcd/judge/go.mod. */
import { execFileSync, spawnSync } from 'node:child_process';
import { homedir } from 'node:os';
import path from 'node:path';
import { downloadVariables } from '../../tools/download-variables.mjs';

export function canBuildEtcd(): boolean {
  return Boolean(process.env.ETCD) || !spawnSync('go', ['version']).error;
}

/** Returns the path in $ETCD, or builds etcd with Go. The first build takes minutes. */
export function buildEtcd(): string {
  return process.env.ETCD || build('etcd');
}

/** Returns the path of etcdctl. If $ETCD is set, etcdctl must be in the same directory. */
export function buildEtcdctl(): string {
  return process.env.ETCD ? path.join(path.dirname(process.env.ETCD), 'etcdctl') : build('etcdctl');
}

/** Builds the benchmark load that uses the official client of the same etcd release, and returns its path. */
export function buildGoLoad(): string {
  if (spawnSync('go', ['version']).error)
    throw new Error("building the load for etcd's Go client requires Go; install Go");
  return build('load');
}

function build(name: string): string {
  if (!canBuildEtcd()) throw new Error(`building ${name} requires Go; install Go or set ETCD to the path of etcd`);
  const program = path.join(process.env.XDG_CACHE_HOME ?? path.join(homedir(), '.cache'), 'quorate-etcd', name);
  execFileSync('go', ['build', '-buildvcs=false', '-o', program, `./${name}`], {
    cwd: new URL('../protocols/etcd/judge', import.meta.url),
    env: { ...process.env, ...downloadVariables() },
    stdio: 'inherit',
  });
  return program;
}
