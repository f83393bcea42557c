import type { Command } from 'commander';
import { confirmed } from '../../../terminal/auth/prompts.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { type Session, withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';

interface Options {
  readonly sessionKey?: boolean;
  readonly yes?: boolean;
}

export function rotateCommand(terminal: Terminal): Command {
  return callCommand('rotate', "rotate a namespace's data key, or the key that signs login sessions")
    .argument('[namespace]', 'a namespace that contains secrets')
    .option('--session-key', 'replace the session signing key instead, which ends all sessions')
    .option('--yes', 'skip the confirmation prompt of --session-key')
    .addHelpText(
      'after',
      `
Rotate a data key after "quorate secrets use" if a master key was leaked or lost. It encrypts new secrets, and
existing versions keep their data key.

Rotate the session key if a member's data directory may be in other hands, because its holder can impersonate
every user who has a password or single sign-on. Remove that member first, or it receives the new key too.

Examples:
  quorate secrets rotate prod
  quorate secrets rotate --session-key`,
    )
    .action((namespace: string | undefined, { sessionKey = false, yes }: Options, command: Command) => {
      if (sessionKey === (namespace !== undefined))
        throw new CommandError('specify either a namespace or --session-key', CommandExit.USAGE);
      return withClient(command, terminal, (session) =>
        namespace === undefined ? rotateSessionKey(session, yes) : rotateDataKey(session, namespace),
      );
    });
}

async function rotateDataKey({ client, printResult }: Session, namespace: string): Promise<void> {
  const number = await client.secrets.rotate(namespace);
  printResult({ namespace, number }, () => `${namespace}: new secrets are now encrypted with data key ${number}`);
}

async function rotateSessionKey(session: Session, yes = false): Promise<void> {
  session.writeError(
    'warning: all sessions end, including yours: everyone who uses the console, "quorate login" or a password must log in again. Tokens, JWTs and certificates keep working.',
  );
  if (!yes) await confirmed('Replace the session signing key?', session);
  await session.client.auth.rotateSessionKey();
  session.printResult(
    { sessionKey: 'rotated' },
    () => 'the session signing key is replaced, and all sessions have ended',
  );
}
