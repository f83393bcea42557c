import type { Command } from 'commander';
import { checkTypedGrant } from '../../../core/model/grant-text.js';
import { reportingLosses } from '../../../terminal/auth/access.js';
import { allRoles, roleNamed } from '../../../terminal/auth/roles.js';
import { callCommand } from '../../../terminal/call.js';
import { escapeControls } from '../../../terminal/output/table.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { authName, lines, repeated, roleTable } from '../../auth/names.js';
import { type KeepOptions, keepOption, printWithRemains } from '../../remains/take-away.js';

/** `quorate role …` */
export function roleCommands(terminal: Terminal): Command {
  return callCommand('role', 'manage roles for role-based access control (RBAC)')
    .addCommand(addCommand(terminal))
    .addCommand(listCommand(terminal))
    .addCommand(showCommand(terminal))
    .addCommand(deleteCommand(terminal));
}

function addCommand(terminal: Terminal): Command {
  return callCommand('add', 'create a role')
    .argument('<role>', 'name of the role', authName)
    .option('--grant <grant>', 'a permission to grant (repeatable; see "quorate grant --help")', repeated)
    .addHelpText(
      'after',
      `
Examples:
  quorate role add web
  quorate role add prometheus --grant metrics --grant 'service read *'`,
    )
    .action((role: string, { grant: grants = [] }: { grant?: string[] }, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        await client.auth.addRole(role, grants.map(checkTypedGrant));
        printResult({ role, grants }, lines(`role ${role}: added`));
      }),
    );
}

function listCommand(terminal: Terminal): Command {
  return callCommand('list', 'list roles and their permissions')

    .addHelpText(
      'after',
      `
Example:
  quorate role list`,
    )
    .action((_options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const roles = await allRoles(client);
        printResult({ roles }, () => roleTable(roles));
      }),
    );
}

function showCommand(terminal: Terminal): Command {
  return callCommand('show', "show a role's permissions and users")
    .argument('<role>', 'name of the role', authName)
    .addHelpText(
      'after',
      `
Example:
  quorate role show web`,
    )
    .action((role: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const [found, all] = await Promise.all([roleNamed(client, role), client.auth.users()]);
        const users = all.filter(({ roles }) => roles.includes(role)).map(({ name }) => name);
        const holders = role === 'anonymous' ? 'everyone' : users.join(', ') || 'none';
        printResult({ ...found, users }, () => `${roleTable([found])}\nusers: ${escapeControls(holders)}`);
      }),
    );
}

function deleteCommand(terminal: Terminal): Command {
  return callCommand('delete', 'delete a role and remove it from all users')
    .argument('<role>', 'name of the role', authName)
    .addOption(keepOption())
    .addHelpText(
      'after',
      `
Example:
  quorate role delete web`,
    )
    .action((role: string, { yes }: KeepOptions, command: Command) =>
      withClient(command, terminal, async (session) => {
        const { subjects } = await reportingLosses(session, () => session.client.auth.deleteRole(role));
        const text = lines(`role ${role}: deleted`);
        await printWithRemains(session, terminal, { subjects, result: { role }, text, yes });
      }),
    );
}
