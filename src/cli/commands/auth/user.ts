import { type Command, Option } from 'commander';
import { visibleName } from '../../../base/text/visible-name.js';
import { reportingLosses } from '../../../terminal/auth/access.js';
import { type NewPasswordOptions, newPassword, newPasswordOption } from '../../../terminal/auth/prompts.js';
import { callCommand, callSettings } from '../../../terminal/call.js';
import { connect } from '../../../terminal/connect/connect.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { table } from '../../../terminal/output/table.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { authName, checkLoginName, lines, repeated } from '../../auth/names.js';
import { type KeepOptions, keepOption, printWithRemains, takeAway } from '../../remains/take-away.js';

interface PasswordOptions extends NewPasswordOptions {
  /** False if --no-password was given. */
  readonly password: boolean;
}

/** `quorate user …` */
export function userCommands(terminal: Terminal): Command {
  return callCommand('user', 'manage users')
    .addCommand(addCommand(terminal))
    .addCommand(listCommand(terminal))
    .addCommand(passwdCommand(terminal))
    .addCommand(saslPasswordCommand(terminal))
    .addCommand(personCommand(terminal))
    .addCommand(deleteCommand(terminal))
    .addCommand(grantCommand(terminal))
    .addCommand(revokeCommand(terminal));
}

function addCommand(terminal: Terminal): Command {
  return callCommand('add', 'create a user')
    .argument('<name>', 'name of the user', authName)
    .option('--role <role>', 'a role to assign (repeatable)', repeated)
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
      withClient(command, terminal, async ({ client, printResult }) => {
        const { role: roles = [] } = options;
        await client.auth.addUser(user, { password: await passwordOf(user, options, terminal), roles });
        printResult(
          { user, roles, hasPassword: options.password },
          lines(`user ${user}: added; roles: ${roles.join(', ') || 'none'}`),
        );
      }),
    );
}

function listCommand(terminal: Terminal): Command {
  return callCommand('list', 'list users and their roles')

    .addHelpText(
      'after',
      `
Example:
  quorate user list`,
    )
    .action((_options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const users = await client.auth.users();
        printResult({ users }, () =>
          table(
            ['USER', 'PASSWORD', 'ROLES', ...(users.some(({ person }) => person) ? ['PERSON'] : [])],
            users.map(({ name, hasPassword, hasSaslPassword, roles, person, issuer }) => [
              visibleName(name),
              (hasPassword ? 'yes' : issuer ? 'no (SSO)' : 'no') + (hasSaslPassword ? ' (+SASL)' : ''),
              roles.map(visibleName).join(', '),
              person,
            ]),
          ),
        );
      }),
    );
}

function passwdCommand(terminal: Terminal): Command {
  return callCommand('passwd', "change a user's password and end the user's login sessions")
    .argument('[name]', 'name of the user (default: the current user)', authName)
    .addOption(newPasswordOption())
    .addOption(noPasswordOption())
    .addOption(keepOption())
    .addHelpText(
      'after',
      `
Tokens and other records that were made with the old password are kept, and listed.

Examples:
  quorate user passwd --user ann
  quorate user passwd ann --user root --new-password-file ann.password`,
    )
    .action((name: string | undefined, options: PasswordOptions & KeepOptions, command: Command) =>
      withClient(command, terminal, async (session) => {
        const { client } = session;
        const user = name ?? (await client.auth.whoAmI()).user;
        if (user === undefined) throw new CommandError('specify a user name, or log in with --user', CommandExit.USAGE);
        const password = await passwordOf(user, options, terminal);
        await client.auth.setPassword(password, { user });
        const { endpoints, tls, timeoutMs } = callSettings(command, terminal);
        await printWithRemains(session, terminal, {
          subjects: [{ password: user }],
          result: { user, hasPassword: options.password },
          text: lines(`user ${user}: has ${options.password ? 'a new' : 'no'} password`),
          yes: options.yes,
          reconnect: password ? () => connect({ endpoints, tls, timeoutMs, user, password }) : undefined,
        });
      }),
    );
}

function saslPasswordCommand(terminal: Terminal): Command {
  return callCommand('sasl-password', "set or remove a user's password for SASL logins of ZooKeeper clients")
    .argument('<name>', 'name of the user', authName)
    .addOption(newPasswordOption())
    .addOption(new Option('--remove', 'remove the SASL password').conflicts('newPasswordFile'))
    .addHelpText(
      'after',
      `
The password is for DIGEST-MD5 only, and must differ from the user's login password. It is stored encrypted, so
the cluster needs a master key (see "quorate secrets"). Connections that used the previous password are closed.

Examples:
  quorate user sasl-password ann --new-password-file sasl.password
  quorate user sasl-password ann --remove`,
    )
    .action((user: string, options: NewPasswordOptions & { remove?: true }, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        await client.auth.setSaslPassword(user, options.remove ? '' : await newPassword(user, options, terminal));
        printResult(
          { user, hasSaslPassword: !options.remove },
          lines(`user ${user}: has ${options.remove ? 'no' : 'a new'} SASL password`),
        );
      }),
    );
}

function personCommand(terminal: Terminal): Command {
  return callCommand('person', 'link a user account to a person; in reviews, all accounts of one person count as one')
    .argument('<name>', 'name of the user', authName)
    .argument('<person>', "any name for the person; an unlinked user counts as a person with the user's name", authName)
    .addHelpText(
      'after',
      `
Example:
  quorate user person ann "Ann Lee"`,
    )
    .action((user: string, person: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        await client.auth.setPerson(user, person);
        printResult({ user, person }, lines(`user ${user}: linked to ${person}`));
      }),
    );
}

function deleteCommand(terminal: Terminal): Command {
  return callCommand('delete', 'delete a user and its tokens, and list what it leaves behind')
    .argument('<name>', 'name of the user', authName)
    .addOption(keepOption())
    .addHelpText(
      'after',
      `
Example:
  quorate user delete ann`,
    )
    .action((user: string, { yes }: KeepOptions, command: Command) =>
      withClient(command, terminal, (session) =>
        takeAway(session, terminal, session.client.auth.deleteUser(user), {
          subjects: [{ user }],
          result: { user },
          text: lines(`user ${user}: deleted`),
          yes,
        }),
      ),
    );
}

function grantCommand(terminal: Terminal): Command {
  return callCommand('grant', 'assign a role to a user')
    .argument('<name>', 'name of the user', authName)
    .argument('<role>', 'name of the role', authName)
    .addHelpText(
      'after',
      `
Example:
  quorate user grant ann web`,
    )
    .action((user: string, role: string, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        await client.auth.grantRole(user, role);
        printResult({ user, role }, lines(`user ${user}: has the role ${role}`));
      }),
    );
}

function revokeCommand(terminal: Terminal): Command {
  return callCommand('revoke', 'remove a role from a user')
    .argument('<name>', 'name of the user', authName)
    .argument('<role>', 'name of the role', authName)
    .addOption(keepOption())
    .addHelpText(
      'after',
      `
Example:
  quorate user revoke ann web`,
    )
    .action((user: string, role: string, { yes }: KeepOptions, command: Command) =>
      withClient(command, terminal, async (session) => {
        const { subjects } = await reportingLosses(session, () => session.client.auth.revokeRole(user, role));
        const text = lines(`user ${user}: no longer has the role ${role}`);
        await printWithRemains(session, terminal, { subjects, result: { user, role }, text, yes });
      }),
    );
}

function noPasswordOption(): Option {
  return new Option(
    '--no-password',
    'set no password; the user authenticates with a token or client certificate',
  ).conflicts('newPasswordFile');
}

async function passwordOf(user: string, options: PasswordOptions, terminal: Terminal): Promise<string> {
  if (!options.password) return '';
  checkLoginName(user);
  return newPassword(user, options, terminal);
}
