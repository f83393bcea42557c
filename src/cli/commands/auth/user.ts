import { type Command, Option } from 'commander';
import { authName, checkLoginName, lines, repeated } from '../../auth/names.js';
import { type NewPasswordOptions, newPassword, newPasswordOption } from '../../auth/questions.js';
import { callCommand } from '../../call.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { withClient } from '../../session.js';
import { table } from '../../table.js';
import type { Terminal } from '../../terminal.js';

interface PasswordOptions extends NewPasswordOptions {
  /** False: --no-password. */
  readonly password: boolean;
}

/** `quorate user …` */
export function userCommands(terminal: Terminal): Command {
  return callCommand('user', 'look after users')
    .addCommand(addCommand(terminal))
    .addCommand(listCommand(terminal))
    .addCommand(passwdCommand(terminal))
    .addCommand(personCommand(terminal))
    .addCommand(deleteCommand(terminal))
    .addCommand(grantCommand(terminal))
    .addCommand(revokeCommand(terminal));
}

function addCommand(terminal: Terminal): Command {
  return callCommand('add', 'make a user')
    .argument('<name>', 'of the user', authName)
    .option('--role <role>', 'a role that it has; may be repeated', repeated)
    .addOption(newPasswordOption())
    .addOption(noPasswordOption())
    .addHelpText(
      'after',
      `
Examples:
  quorate user add ann --role web
  quorate user add ci --role deploy --no-password`,
    )
    .action((user: string, options: PasswordOptions & { role?: string[] }, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const { role: roles = [] } = options;
        await client.auth.addUser(user, { password: await passwordOf(user, options, terminal), roles });
        answer(
          { user, roles, hasPassword: options.password },
          lines(`user ${user}: added; roles: ${roles.join(', ') || 'none'}`),
        );
      }),
    );
}

function listCommand(terminal: Terminal): Command {
  return callCommand('list', 'list the users and their roles')

    .addHelpText(
      'after',
      `
Example:
  quorate user list`,
    )
    .action((_options: object, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const users = await client.auth.users();
        answer({ users }, () =>
          table(
            ['USER', 'PASSWORD', 'ROLES', ...(users.some(({ person }) => person) ? ['PERSON'] : [])],
            users.map(({ name, hasPassword, roles, person }) => [
              name,
              hasPassword ? 'yes' : 'no',
              roles.join(', '),
              person,
            ]),
          ),
        );
      }),
    );
}

function passwdCommand(terminal: Terminal): Command {
  return callCommand('passwd', 'set a password, which ends the sessions of its user')
    .argument('[name]', 'of the user (default: who is logged in)', authName)
    .addOption(newPasswordOption())
    .addOption(noPasswordOption())
    .addHelpText(
      'after',
      `
Examples:
  quorate user passwd --user ann
  quorate user passwd ann --user root --new-password-file ann.password`,
    )
    .action((name: string | undefined, options: PasswordOptions, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const user = name ?? (await client.auth.whoAmI()).user;
        if (user === undefined) throw new CommandError('name the user, or log in with --user', CommandExit.USAGE);
        await client.auth.setPassword(await passwordOf(user, options, terminal), { user });
        answer(
          { user, hasPassword: options.password },
          lines(`user ${user}: has ${options.password ? 'a new' : 'no'} password`),
        );
      }),
    );
}

function personCommand(terminal: Terminal): Command {
  return callCommand('person', 'say whose account a user is: in reviews, those of one person count as one')
    .argument('<name>', 'of the user', authName)
    .argument('<person>', 'any name; a user without one is the person of its own name', authName)
    .addHelpText(
      'after',
      `
Example:
  quorate user person ann "Ann Lee"`,
    )
    .action((user: string, person: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        await client.auth.setPerson(user, person);
        answer({ user, person }, lines(`user ${user}: is an account of ${person}`));
      }),
    );
}

function deleteCommand(terminal: Terminal): Command {
  return callCommand('delete', 'delete a user and its tokens')
    .argument('<name>', 'of the user', authName)
    .addHelpText(
      'after',
      `
Example:
  quorate user delete ann`,
    )
    .action((user: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        await client.auth.deleteUser(user);
        answer({ user }, lines(`user ${user}: deleted`));
      }),
    );
}

function grantCommand(terminal: Terminal): Command {
  return callCommand('grant', 'give a user a role')
    .argument('<name>', 'of the user', authName)
    .argument('<role>', 'name of the role', authName)
    .addHelpText(
      'after',
      `
Example:
  quorate user grant ann web`,
    )
    .action((user: string, role: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        await client.auth.grantRole(user, role);
        answer({ user, role }, lines(`user ${user}: has the role ${role}`));
      }),
    );
}

function revokeCommand(terminal: Terminal): Command {
  return callCommand('revoke', 'take a role from a user')
    .argument('<name>', 'of the user', authName)
    .argument('<role>', 'name of the role', authName)
    .addHelpText(
      'after',
      `
Example:
  quorate user revoke ann web`,
    )
    .action((user: string, role: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        await client.auth.revokeRole(user, role);
        answer({ user, role }, lines(`user ${user}: no longer has the role ${role}`));
      }),
    );
}

function noPasswordOption(): Option {
  return new Option('--no-password', 'it has none, and logs in by token or certificate').conflicts('newPasswordFile');
}

async function passwordOf(user: string, options: PasswordOptions, terminal: Terminal): Promise<string> {
  if (!options.password) return '';
  checkLoginName(user);
  return newPassword(user, options, terminal);
}
