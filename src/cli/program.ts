/** The whole command: its parts. */

import { Command } from 'commander';
import { auditCommands } from './commands/audit/index.js';
import { authCommands } from './commands/auth/index.js';
import { certificateCommands } from './commands/certs/index.js';
import { clusterCommands } from './commands/cluster/index.js';
import { completionCommand } from './commands/completion.js';
import { configCommands } from './commands/config/index.js';
import { dataCommands } from './commands/data/index.js';
import { exportCommand } from './commands/export.js';
import { importCommand } from './commands/import.js';
import { inviteCommand } from './commands/invite.js';
import { memberCommand } from './commands/member.js';
import { runCommand } from './commands/run.js';
import { serviceCommands } from './commands/service/index.js';
import { snapshotCommands } from './commands/snapshot/index.js';
import { statusCommand } from './commands/status.js';
import { upCommand } from './commands/up.js';
import { exitCodeHelp } from './exit-codes.js';
import { rootCommand, runWith } from './root.js';
import type { Terminal } from './terminal.js';

/** Runs one command line, given without node and the script. Returns the exit code. */
export function run(arguments_: readonly string[], terminal: Terminal): Promise<number> {
  return runWith(program(terminal), arguments_, terminal);
}

/** The tree of commands. */
export function program(terminal: Terminal): Command {
  return rootCommand(terminal, (root) => {
    root.addCommand(upCommand(terminal));
    root.addCommand(memberCommand());
    root.addCommand(statusCommand(terminal));
    root.addCommand(configCommands(terminal));
    root.addCommand(serviceCommands(terminal));
    root.addCommand(runCommand(terminal));
    root.addCommand(clusterCommands(terminal));
    for (const command of authCommands(terminal)) root.addCommand(command);
    root.addCommand(certificateCommands(terminal));
    root.addCommand(inviteCommand(terminal));
    root.addCommand(auditCommands(terminal));
    root.addCommand(snapshotCommands(terminal));
    root.addCommand(dataCommands(terminal));
    root.addCommand(importCommand(terminal));
    root.addCommand(exportCommand(terminal));
    root.addCommand(completionCommand(terminal, root));
    root.addCommand(
      new Command('exit-codes')
        .description('print what the exit codes mean')
        .addHelpText('after', () => `\n${exitCodeHelp()}`)
        .action(() => terminal.write(`${exitCodeHelp()}\n`)),
    );
  });
}
