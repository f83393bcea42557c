import type { Command } from 'commander';
import { authName, lines, repeated, roleTable } from '../../auth/names.js';
import { allRoles, roleNamed } from '../../auth/roles.js';
import { callCommand } from '../../call.js';
import { withClient } from '../../session.js';
import { escapeControls } from '../../table.js';
import type { Terminal } from '../../terminal.js';

/** `quorate role …` */
export function roleCommands(terminal: Terminal): Command {
  return callCommand('role', 'look after roles, which hold the grants of users')
    .addCommand(addCommand(terminal))
    .addCommand(listCommand(terminal))
    .addCommand(showCommand(terminal))
    .addCommand(deleteCommand(terminal));
}

function addCommand(terminal: Terminal): Command {
  return callCommand('add', 'make a role')
    .argument('<role>', 'name of the role', authName)
    .option('--grant <grant>', 'what it allows (see "quorate grant --help"); may be repeated', repeated)
    .addHelpText(
      'after',
      `
Examples:
  quorate role add web
  quorate role add prometheus --grant metrics --grant 'service read *'`,
    )
    .action((role: string, { grant: grants = [] }: { grant?: string[] }, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        await client.auth.addRole(role, grants);
        answer({ role, grants }, lines(`role ${role}: added`));
      }),
    );
}

function listCommand(terminal: Terminal): Command {
  return callCommand('list', 'list the roles and their grants')

    .addHelpText(
      'after',
      `
Example:
  quorate role list`,
    )
    .action((_options: object, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const roles = await allRoles(client);
        answer({ roles }, () => roleTable(roles));
      }),
    );
}

function showCommand(terminal: Terminal): Command {
  return callCommand('show', 'show the grants and the users of a role')
    .argument('<role>', 'name of the role', authName)
    .addHelpText(
      'after',
      `
Example:
  quorate role show web`,
    )
    .action((role: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const [found, all] = await Promise.all([roleNamed(client, role), client.auth.users()]);
        const users = all.filter(({ roles }) => roles.includes(role)).map(({ name }) => name);
        const holders = role === 'anonymous' ? 'everybody' : users.join(', ') || 'none';
        answer({ ...found, users }, () => `${roleTable([found])}\nusers: ${escapeControls(holders)}`);
      }),
    );
}

function deleteCommand(terminal: Terminal): Command {
  return callCommand('delete', 'delete a role; its users lose it')
    .argument('<role>', 'name of the role', authName)
    .addHelpText(
      'after',
      `
Example:
  quorate role delete web`,
    )
    .action((role: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        await client.auth.deleteRole(role);
        answer({ role }, lines(`role ${role}: deleted`));
      }),
    );
}
