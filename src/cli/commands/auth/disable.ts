import type { Command } from 'commander';
import { usersOff } from '../../auth/names.js';
import { confirmed } from '../../auth/questions.js';
import { callCommand } from '../../call.js';
import { withClient } from '../../session.js';
import type { Terminal } from '../../terminal.js';

export function disableCommand(terminal: Terminal): Command {
  return callCommand('disable', 'turn users off, so that everybody may do everything')
    .option('--yes', 'do not ask at a terminal whether to go on')
    .addHelpText(
      'after',
      `
Users, roles and tokens are kept; sessions end.

Example:
  quorate auth disable --user root`,
    )
    .action(({ yes }: { yes?: boolean }, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        if (!yes) await confirmed('Let everybody who reaches the cluster do everything?', terminal);
        await client.auth.disable();
        answer({ enabled: false }, () => usersOff);
      }),
    );
}
