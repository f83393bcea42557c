import type { Command } from 'commander';
import { callCommand } from '../../call.js';
import { withSubcommands } from '../../subcommands.js';

/** `quorate snapshot …` */
export function snapshotCommands(): Command {
  return withSubcommands(callCommand('snapshot', 'save the whole state in a file, and begin a new cluster from one'), {
    save: async () => (await import('./save.js')).saveCommand,
    inspect: async () => (await import('./inspect.js')).inspectCommand,
    restore: async () => (await import('./restore.js')).restoreCommand,
  });
}
