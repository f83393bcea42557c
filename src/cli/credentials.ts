/** Who a command calls as. No secret is ever an argument: other users of the machine can see those. */
import { type Credentials, chooseCredentials, Secret } from '../client/credentials.js';
import { messageOf } from '../client/errors.js';
import { CommandError, CommandExit } from './exit-codes.js';
import type { Terminal } from './terminal.js';

/** Checked, and good for any number of connections: a pipe is read here, once. A user may still lack its password. */
export function credentialsOf(given: Credentials, terminal: Terminal): Credentials {
  if (given.tokenFile && (given.user || given.passwordFile))
    throw new CommandError('give --token-file, or --user and its password, not both', CommandExit.USAGE);
  if (given.user?.includes(':'))
    throw new CommandError(
      '--user takes a name alone: the password is asked for, or comes from --password-file or QUORATE_PASSWORD',
      CommandExit.USAGE,
    );
  return asUsage(() => {
    const chosen = chooseCredentials(given, terminal.environment);
    const { user } = chosen;
    const secret = Secret.of(chosen);
    if (secret?.file) return user ? { user, passwordFile: secret.file } : { tokenFile: secret.file };
    return user ? { user, password: secret?.reveal() } : { token: secret?.reveal() };
  });
}

export async function askPassword(user: string, terminal: Terminal): Promise<string> {
  const password = await terminal.ask(`Password of ${user}: `, 'hidden');
  if (password) return password;
  throw new CommandError(
    'the user needs a password: type it at a terminal, or give --password-file or QUORATE_PASSWORD',
    CommandExit.USAGE,
  );
}

/** What goes wrong in it is a mistake of the command line. */
export function asUsage<T>(step: () => T): T {
  try {
    return step();
  } catch (error) {
    throw new CommandError(messageOf(error), CommandExit.USAGE);
  }
}
