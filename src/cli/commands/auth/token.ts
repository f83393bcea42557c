import { lstatSync } from 'node:fs';
import type { Command } from 'commander';
import { replaceFile } from '../../../base/replace-file.js';
import { isTokenSecret } from '../../../base/token-secret.js';
import { messageOf } from '../../../client/errors.js';
import type { QuorateClient } from '../../../client/index.js';
import { authName, lines, repeated } from '../../auth/names.js';
import { callCommand, formatOf } from '../../call.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { duration, filePath } from '../../parse.js';
import { withClient } from '../../session.js';
import { escapeControls, table, time } from '../../table.js';
import type { Terminal } from '../../terminal.js';

interface CreateOptions {
  readonly for?: string;
  readonly grant?: readonly string[];
  readonly ttl?: number;
  readonly out?: string;
}

/** `quorate token …` */
export function tokenCommands(terminal: Terminal): Command {
  return callCommand('token', 'look after tokens, by which programs log in')
    .addCommand(createCommand(terminal))
    .addCommand(listCommand(terminal))
    .addCommand(revokeCommand(terminal));
}

function createCommand(terminal: Terminal): Command {
  return callCommand('create', 'make a token, and print it this once')
    .argument('<name>', 'of the token', authName)
    .option('--for <user>', 'whose token it is (default: who is logged in)', authName)
    .option('--grant <grant>', 'what it may do at most (see "quorate grant --help"); may be repeated', repeated)
    .option('--ttl <duration>', 'how long it lasts (default: 90d)', duration)
    .option('--out <file>', 'write it to this file, which only you can read', filePath)
    .addHelpText(
      'after',
      `
A token may do what its grants allow and its user may, too. Without --grant it has the documents, services, keys,
sessions and metrics of its user.

Examples:
  quorate token create deploy --for ci --ttl 30d --out ci.token --user root
  quorate token create look --grant 'config read prod/*' --user ann`,
    )
    .action((name: string, options: CreateOptions, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const { out, grant: grants, ttl: ttlMs } = options;
        // It is replaced, which a device or a link must not be.
        if (out !== undefined && lstatSync(out, { throwIfNoEntry: false })?.isFile() === false)
          throw new CommandError(`${out} is no plain file; without --out the token is printed`, CommandExit.USAGE);
        const user = await ownerOf(client, options.for);
        const { secret, ...token } = await client.auth.createToken(name, { user, grants, ttlMs });
        const made = `token ${name} of ${user}: ends ${time(token.expiresAt.getTime())} UTC`;
        if (out === undefined || out === '-') {
          if (!formatOf(command)) terminal.complain(`${escapeControls(made)}; it is shown only now`);
          return answer({ ...token, secret }, () => secret);
        }
        await replaceFile(out, `${secret}\n`).catch(async (error: unknown) => {
          const fate = await client.auth.revokeToken(name, { user }).then(
            () => 'the token was taken back',
            () => 'take the token back with "quorate token revoke"',
          );
          throw new CommandError(`${out} cannot be written (${messageOf(error)}); ${fate}`);
        });
        answer({ ...token, file: out }, lines(`${made}; it is in ${out}`));
      }),
    );
}

function listCommand(terminal: Terminal): Command {
  return callCommand('list', 'list your tokens; for an administrator, all')
    .option('--for <user>', 'only those of this user', authName)
    .addHelpText(
      'after',
      `
Example:
  quorate token list --for ci`,
    )
    .action((options: { for?: string }, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const tokens = await client.auth.tokens({ user: options.for });
        const end = (ms: number) => time(ms) + (ms <= Date.now() ? ' (ended)' : '');
        answer({ tokens }, () =>
          table(
            ['USER', 'TOKEN', 'ENDS (UTC)', "OF ITS USER'S GRANTS AT MOST"],
            tokens.map(({ user, name, expiresAt, grants }) => [
              user,
              name,
              end(expiresAt.getTime()),
              grants.join(', '),
            ]),
          ),
        );
      }),
    );
}

function revokeCommand(terminal: Terminal): Command {
  return callCommand('revoke', 'take a token back')
    .argument('<name>', 'of the token', authName)
    .option('--for <user>', 'whose token it is (default: who is logged in)', authName)
    .addHelpText(
      'after',
      `
Example:
  quorate token revoke deploy --for ci`,
    )
    .action((name: string, options: { for?: string }, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        // The cluster would quote it in its refusal and its audit.
        if (isTokenSecret(name))
          throw new CommandError(
            'give the name of the token, not the token: "quorate whoami --token-file FILE" tells it',
            CommandExit.USAGE,
          );
        const user = await ownerOf(client, options.for);
        await client.auth.revokeToken(name, { user });
        answer({ user, name }, lines(`token ${name} of ${user}: taken back`));
      }),
    );
}

async function ownerOf(client: QuorateClient, named: string | undefined): Promise<string> {
  const user = named ?? (await client.auth.whoAmI()).user;
  if (user !== undefined) return user;
  throw new CommandError('a token belongs to a user: log in with --user, or name one with --for', CommandExit.USAGE);
}
