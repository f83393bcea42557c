import type { Command } from 'commander';
import { callCommand } from '../../../terminal/call.js';
import { withSubcommands } from '../../subcommands.js';

/** `quorate service …` */
export function serviceCommands(): Command {
  return withSubcommands(
    callCommand('service', 'service discovery: register, find, health-check and drain service instances'),
    {
      account: async () => (await import('./account.js')).accountCommand,
      register: async () => (await import('./register.js')).registerCommand,
      deregister: async () => (await import('./deregister.js')).deregisterCommand,
      list: async () => (await import('./list.js')).listCommand,
      instances: async () => (await import('./instances.js')).instancesCommand,
      watch: async () => (await import('./watch.js')).watchCommand,
      consumers: async () => (await import('./consumers.js')).consumersCommand,
      status: async () => (await import('./status.js')).statusCommand,
      weight: async () => (await import('./weight.js')).weightCommand,
      health: async () => (await import('./health.js')).healthCommand,
      set: async () => (await import('./set.js')).setCommand,
      wait: async () => (await import('./wait.js')).waitCommand,
      drain: async () => (await import('./drain.js')).drainCommand,
    },
  );
}
