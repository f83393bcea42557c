import type { Command } from 'commander';
import { confirmed, type NewPasswordOptions, newPassword, newPasswordOption } from '../../../terminal/auth/prompts.js';
import { callCommand, callSettings } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { anonymousReport, reportText } from '../../auth/anonymous-report.js';
import { authName, checkLoginName, lines } from '../../auth/names.js';

interface Options extends NewPasswordOptions {
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

export function enableCommand(terminal: Terminal): Command {
  return callCommand(
    'enable',
    'enable authentication and create the first administrator, after listing the clients that would break',
  )
    .argument('[name]', 'name of the administrator', authName, 'root')
    .option('--dry-run', 'only list the clients that would break')
    .option('--yes', 'skip the confirmation prompt')
    .addOption(newPasswordOption())
    .addHelpText(
      'after',
      `
You can create users, roles and tokens, and clients can log in, before authentication is enabled. Clients that
already log in are not listed.

Examples:
  quorate auth enable --dry-run
  quorate auth enable
  quorate auth enable ann --yes --new-password-file ann.password`,
    )
    .action((user: string, options: Options, command: Command) =>
      withClient(command, terminal, async ({ client, connection, format, askAboutCluster, printResult }) => {
        checkLoginName(user);
        const { enabled } = await client.auth.whoAmI();
        if (enabled && !options.dryRun)
          throw new CommandError(
            'authentication is already enabled: use "quorate user passwd" to change a password, or "quorate auth reset" if it is lost',
            CommandExit.PRECONDITION,
          );
        const report = await anonymousReport({ client, connection }, callSettings(command, terminal));
        if (options.dryRun) return printResult({ enabled, ...report }, () => reportText(report));
        if (!format) terminal.write(`${reportText(report)}\n\n`);
        else if (!options.yes) terminal.writeError(reportText(report));
        if (!options.yes && !(await confirmed('Enable authentication?', { askAboutCluster })))
          throw new CommandError('cannot ask for confirmation without a terminal: use --yes', CommandExit.USAGE);
        await client.auth.enable(user, await newPassword(user, options, terminal));
        printResult(
          { enabled: true, user, ...report },
          lines(`authentication is enabled; log in as the administrator with --user ${user}`),
        );
      }),
    );
}
