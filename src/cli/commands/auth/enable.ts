import type { Command } from 'commander';
import { anonymousReport, reportText } from '../../auth/anonymous-report.js';
import { authName, checkLoginName, lines } from '../../auth/names.js';
import { confirmed, type NewPasswordOptions, newPassword, newPasswordOption } from '../../auth/questions.js';
import { callCommand, callSettings } from '../../call.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { withClient } from '../../session.js';
import type { Terminal } from '../../terminal.js';

interface Options extends NewPasswordOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

export function enableCommand(terminal: Terminal): Command {
  return callCommand('enable', 'show what will stop working, make the first administrator, and turn users on')
    .argument('[name]', 'of the administrator', authName, 'root')
    .option('--dry-run', 'only show what will stop working')
    .option('--yes', 'do not ask whether to go on')
    .addOption(newPasswordOption())
    .addHelpText(
      'after',
      `
Users, roles and tokens can be made before, and programs can log in before: those that do are not counted.

Examples:
  quorate auth enable --dry-run
  quorate auth enable
  quorate auth enable ann --yes --new-password-file ann.password`,
    )
    .action((user: string, options: Options, command: Command) =>
      withClient(command, terminal, async ({ client, format, answer }) => {
        checkLoginName(user);
        const { enabled } = await client.auth.whoAmI();
        if (enabled && !options.dryRun)
          throw new CommandError(
            'users are on already: "quorate user passwd" sets a password, and "quorate auth reset" one that is lost',
            CommandExit.PRECONDITION,
          );
        const report = await anonymousReport(client, callSettings(command, terminal));
        if (options.dryRun) return answer({ enabled, ...report }, () => reportText(report));
        if (!format) terminal.write(`${reportText(report)}\n\n`);
        else if (!options.yes) terminal.complain(reportText(report));
        if (!options.yes && !(await confirmed('Turn users on?', terminal)))
          throw new CommandError('there is no terminal to ask whether to go on: give --yes', CommandExit.USAGE);
        await client.auth.enable(user, await newPassword(user, options, terminal));
        answer(
          { enabled: true, user, ...report },
          lines(`users are on; the administrator logs in with --user ${user}`),
        );
      }),
    );
}
