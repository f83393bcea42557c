import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { type Command, Option } from 'commander';
import { loadSettings } from '../../../member/settings/settings.js';
import { askForReset, findListening } from '../../auth/local-member.js';
import { authName, checkLoginName, lines } from '../../auth/names.js';
import { type NewPasswordOptions, newPassword, newPasswordOption } from '../../auth/questions.js';
import { answer, formatOf, localCommand } from '../../call.js';
import { CommandError } from '../../exit-codes.js';
import { filePath } from '../../parse.js';
import type { Terminal } from '../../terminal.js';

interface Options extends NewPasswordOptions {
  readonly settings?: string;
  readonly data?: string;
}

export function resetCommand(terminal: Terminal): Command {
  return localCommand('reset', 'when locked out: give an administrator a new password, on the machine of a member')
    .argument('[name]', 'of the user, who is made if need be and gets the role root', authName, 'root')
    .addOption(
      new Option('--data <directory>', 'its data directory, or the one above (default without settings: data)')
        .argParser(filePath)
        .conflicts('settings'),
    )
    .addOption(newPasswordOption())
    .addHelpText(
      'after',
      `
Run it as the user of the system that runs the member, or as root. The member must run, and its cluster have a leader.
The sessions of the user end; its tokens and all other users stay. The member's log and the audit tell of it.

Examples:
  quorate auth reset
  sudo quorate auth reset ann --data /var/lib/quorate/n1`,
    )
    .action(async (user: string, options: Options, command: Command) => {
      checkLoginName(user);
      if (process.platform === 'win32')
        throw new CommandError('this needs a unix socket: run it at a member that is not on Windows');
      const directory = await runningMember(options);
      const member = await askForReset(directory, user, await newPassword(user, options, terminal));
      answer(
        terminal,
        formatOf(command),
        { user, member, directory },
        lines(`user ${user}: has the new password and the role root, by member ${member} (${directory})`),
      );
    });
}

function runningMember({ settings, data }: Options): Promise<string> {
  const file = settings ?? 'cluster.yml';
  if (data === undefined && (settings !== undefined || existsSync(file)))
    return findListening(
      loadSettings(file).members.map(({ dataDirectory }) => dataDirectory),
      file,
    );
  const directory = path.resolve(data ?? 'data');
  return findListening([directory, ...below(directory)], directory);
}

function below(directory: string): string[] {
  try {
    return readdirSync(directory).map((name) => path.join(directory, name));
  } catch {
    // The attempt to connect there says why.
    return [];
  }
}
