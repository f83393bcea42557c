import type { Command } from 'commander';
import { callCommand } from '../../../terminal/call.js';
import { withSubcommands } from '../../subcommands.js';

/** `quorate region …` */
export function regionCommands(): Command {
  return withSubcommands(callCommand('region', "fail services over to another region's instances"), {
    sync: async () => (await import('./sync.js')).syncCommand,
    status: async () => (await import('./status.js')).statusCommand,
    evacuate: async () => (await import('./evacuate.js')).evacuateCommand,
    return: async () => (await import('./return.js')).returnCommand,
    cleanup: async () => (await import('./cleanup.js')).cleanupCommand,
  });
}
