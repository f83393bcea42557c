/** Who the import is at the etcd. Nothing of the cluster's own login goes there. */
import type { Credentials } from '../../client/credentials.js';
import { readSecretFile } from '../../client/secret-file.js';
import { asUsage } from '../credentials.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import type { Terminal } from '../terminal.js';

export interface EtcdLoginOptions {
  readonly etcdUser?: string;
  readonly etcdPasswordFile?: string;
}

export async function etcdCredentials(
  { etcdUser: user, etcdPasswordFile: file }: EtcdLoginOptions,
  terminal: Terminal,
): Promise<Credentials> {
  const sources = 'type it at a terminal, or give --etcd-password-file or ETCDCTL_PASSWORD';
  if (!user) {
    if (file === undefined) return {};
    throw new CommandError('--etcd-password-file needs --etcd-user', CommandExit.USAGE);
  }
  if (user.includes(':'))
    throw new CommandError(`--etcd-user takes a name without the password: ${sources}`, CommandExit.USAGE);
  if (file !== undefined) return { user, password: asUsage(() => readSecretFile(file).secret) };
  const password =
    terminal.environment.ETCDCTL_PASSWORD || (await terminal.ask(`Password of ${user} at the etcd: `, 'hidden'));
  if (!password) throw new CommandError(`the user of the etcd needs a password: ${sources}`, CommandExit.USAGE);
  return { user, password };
}
