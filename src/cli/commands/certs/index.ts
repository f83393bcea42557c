import type { Command } from 'commander';
import { localCommand } from '../../../terminal/call.js';
import { withSubcommands } from '../../subcommands.js';

/** `quorate certs …` */
export function certificateCommands(): Command {
  return withSubcommands(localCommand('certs', 'create and manage TLS certificates (works offline)'), {
    ca: async () => (await import('./authority.js')).authorityCommand,
    member: async () => (await import('./certify.js')).memberCertificateCommand,
    client: async () => (await import('./certify.js')).clientCommand,
    password: async () => (await import('./password.js')).passwordCommand,
    show: async () => (await import('./show.js')).showCommand,
    'rotate-ca': async () => (await import('./rotate.js')).rotateCommand,
  });
}
