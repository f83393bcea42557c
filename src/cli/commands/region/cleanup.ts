import type { Command } from 'commander';
import { cleanUp } from '../../../programs/region/cleanup.js';
import { callCommand } from '../../../terminal/call.js';
import { counted } from '../../../terminal/output/table.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { type SyncFlags, withSyncFlags } from './options.js';

export function cleanupCommand(terminal: Terminal): Command {
  return withSyncFlags(callCommand('cleanup', "drain and remove a stopped sync's remote instances"))
    .addHelpText(
      'after',
      `
Nothing is removed while a replica of the sync reaches its source. Without this command, the instances expire after a
minute. If the service has nothing better, they then stay as SUSPECT for self-preservation's hold, by default 10 minutes.

Examples:
  quorate region cleanup --name eu --services 'prod/pay*'`,
    )
    .action(({ name, services: patterns, exclude: excluded }: SyncFlags, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const instances = await cleanUp({ name, patterns, excluded }, client.registry, terminal.interrupted());
        printResult({ instances }, () => `removed ${counted(instances, 'remote instance')}`);
      }),
    );
}
