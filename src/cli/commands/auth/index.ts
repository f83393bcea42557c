import type { Command } from 'commander';
import { callCommand } from '../../call.js';
import type { Terminal } from '../../terminal.js';
import { disableCommand } from './disable.js';
import { enableCommand } from './enable.js';
import { grantCommand, revokeCommand } from './grant.js';
import { resetCommand } from './reset.js';
import { roleCommands } from './role.js';
import { statusCommand } from './status.js';
import { tokenCommands } from './token.js';
import { userCommands } from './user.js';
import { whoCanCommand } from './who-can.js';
import { whoamiCommand } from './whoami.js';

/** `quorate auth …`, and the commands beside it for users and their rights. */
export function authCommands(terminal: Terminal): Command[] {
  const auth = callCommand('auth', 'turn users on and off')
    .addCommand(enableCommand(terminal))
    .addCommand(disableCommand(terminal))
    .addCommand(statusCommand(terminal))
    .addCommand(resetCommand(terminal));
  const others = [userCommands, roleCommands, grantCommand, revokeCommand, tokenCommands, whoCanCommand, whoamiCommand];
  return [auth, ...others.map((make) => make(terminal))];
}
