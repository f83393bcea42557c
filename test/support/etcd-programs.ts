/** The etcd that Quorate is compared with: the version that test/protocols/etcd/judge/go.mod pins. */
import { execFileSync, spawnSync } from 'node:child_process';
import { homedir } from 'node:os';
import path from 'node:path';

export function canBuildEtcd(): boolean {
  return Boolean(process.env.ETCD) || !spawnSync('go', ['version']).error;
}

/** The path of etcd: what ETCD names, or else built with Go, which takes minutes the first time. */
export function buildEtcd(): string {
  return process.env.ETCD || build('etcd');
}

/** The same for etcdctl, which has to lie beside what ETCD names. */
export function buildEtcdctl(): string {
  return process.env.ETCD ? path.join(path.dirname(process.env.ETCD), 'etcdctl') : build('etcdctl');
}

function build(name: string): string {
  if (!canBuildEtcd())
    throw new Error(`${name} is built with Go, which is not installed; or let ETCD name the program`);
  const program = path.join(process.env.XDG_CACHE_HOME ?? path.join(homedir(), '.cache'), 'quorate-etcd', name);
  execFileSync('go', ['build', '-buildvcs=false', '-o', program, `./${name}`], {
    cwd: new URL('../protocols/etcd/judge', import.meta.url),
    stdio: 'inherit',
  });
  return program;
}
