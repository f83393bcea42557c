import type { Command } from 'commander';
import { answer, formatOf, localCommand } from '../../call.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import type { Terminal } from '../../terminal.js';
import { type FolderOptions, openAuthority, withFolder } from './folder.js';

export function rotateCommand(terminal: Terminal): Command {
  return withFolder(localCommand('rotate-ca', 'replace the CA while the cluster runs'))
    .option('--finish', 'trust the old CA no more')
    .addHelpText(
      'after',
      `
First without --finish: a new CA signs from then on, and both are trusted. Then give every member a new certificate and the new ca.crt
("quorate invite" or "quorate certs member"), and every program the new ca.crt, and a new certificate if it has one, in any order. When all
have them, --finish, and the same once more.

Example:
  quorate certs rotate-ca`,
    )
    .action(async (options: FolderOptions & { finish?: boolean }, command: Command) => {
      const { folder } = await openAuthority(options);
      const { isChanging } = folder;
      if (options.finish === true && !isChanging)
        throw new CommandError('there is only one CA: begin without --finish', CommandExit.PRECONDITION);
      if (options.finish !== true && isChanging)
        throw new CommandError(
          'there are two CAs already: end that with --finish when all members have new certificates',
          CommandExit.PRECONDITION,
        );
      await (options.finish ? folder.endChange() : folder.beginChange());
      const trusted = folder.file('ca.crt');
      answer(terminal, formatOf(command), { ca: trusted, authorities: options.finish ? 1 : 2 }, () =>
        options.finish
          ? `${trusted} has only the new CA: give it to all members and programs`
          : `${trusted} has both CAs, and the new one signs: now make new certificates for all members and for programs that have one, give it to all programs, and end with "quorate certs rotate-ca --finish"`,
      );
    });
}
