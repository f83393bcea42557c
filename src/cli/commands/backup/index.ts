import type { Command } from 'commander';
import { callCommand } from '../../../terminal/call.js';
import { withSubcommands } from '../../subcommands.js';

/** `quorate backup …` */
export function backupCommands(): Command {
  return withSubcommands(
    callCommand('backup', 'back up the cluster to a file, and restore a new cluster from a backup'),
    {
      save: async () => (await import('./save.js')).saveCommand,
      inspect: async () => (await import('./inspect.js')).inspectCommand,
      restore: async () => (await import('./restore.js')).restoreCommand,
    },
  );
}
