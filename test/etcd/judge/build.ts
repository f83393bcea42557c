import { execFileSync } from 'node:child_process';
import { homedir } from 'node:os';
import path from 'node:path';

/** Builds etcd and etcdctl at the version in go.mod, unless Go finds them up to date, and says where etcd is. */
export function buildEtcd(): string {
  const directory = path.join(process.env.XDG_CACHE_HOME ?? path.join(homedir(), '.cache'), 'quorate-etcd');
  execFileSync('go', ['build', '-buildvcs=false', '-o', directory + path.sep, './...'], {
    cwd: import.meta.dirname,
    stdio: 'inherit',
  });
  return path.join(directory, 'etcd');
}
