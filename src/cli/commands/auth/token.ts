import { type Command, InvalidArgumentError, Option } from 'commander';
import { NEVER_MS } from '../../../base/auth/never.js';
import { visibleName } from '../../../base/text/visible-name.js';
import type { QuorateClient, TokenInfo } from '../../../client/index.js';
import { checkTypedGrant } from '../../../core/model/grant-text.js';
import { reportingLosses, strangerWarning } from '../../../terminal/auth/access.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { escapeControls, table, time } from '../../../terminal/output/table.js';
import { pair } from '../../../terminal/parse.js';
import { type Session, withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { authName, checkTokenName, lines, permissionsText, repeated, ruleText } from '../../auth/names.js';
import { checkTokenFile, deliverToken, outOption, type TokenOptions, ttlOption } from '../../auth/new-token.js';
import { revokeTokenLine } from '../../remains/endings.js';
import { type KeepOptions, keepOption, takeAway } from '../../remains/take-away.js';

interface CreateOptions extends TokenOptions {
  readonly for?: string;
  readonly grant?: readonly string[];
  readonly secrets?: boolean;
  readonly issuer?: string;
  readonly claim?: Readonly<Record<string, string>>;
}

/** A note is not worth delaying a revocation for longer. */
const namesakeTimeoutMs = 2_000;

/** `quorate token …` */
export function tokenCommands(terminal: Terminal): Command {
  return callCommand('token', 'manage access tokens, which applications use to authenticate')
    .addCommand(createCommand(terminal))
    .addCommand(listCommand(terminal))
    .addCommand(revokeCommand(terminal));
}

function createCommand(terminal: Terminal): Command {
  return callCommand('create', 'create a token; its secret is shown only once')
    .argument('<name>', 'name of the token', authName)
    .option('--for <user>', 'user who owns the token (default: the current user)', authName)
    .option('--grant <grant>', 'limit the token to this permission (repeatable; see "quorate grant --help")', repeated)
    .option('--secrets', 'also let the token read the secrets that its user may read')
    .addOption(ttlOption())
    .addOption(outOption())
    .addOption(
      new Option('--issuer <name>', 'create a rule for the JWTs of this issuer, not a secret').conflicts('out'),
    )
    .option('--claim <name=value>', 'condition of the rule; the value may end with * (repeatable)', condition)
    .addHelpText(
      'after',
      `
A token has only the permissions that both its own grants and its user allow. Without --grant, it inherits its
user's permissions for documents, services, keys, sessions and metrics, but reads secrets only with --secrets.

With --issuer, an administrator creates a rule: JWTs that meet all of its conditions act as this token. A claim is
a name, or a JSON Pointer such as /kubernetes.io/namespace. A rule has no expiry unless you specify --ttl.

Examples:
  quorate token create deploy --for ci --ttl 30d --out ci.token --user root
  quorate token create look --grant 'config read prod/*' --user ann
  quorate token create pods --for api --issuer k8s --claim sub=system:serviceaccount:prod:api`,
    )
    .action((name: string, options: CreateOptions, command: Command) =>
      withClient(command, terminal, async (session) => {
        const { client, printResult } = session;
        const { ttl: ttlMs, secrets } = options;
        const grants = options.grant?.map(checkTypedGrant);
        const { issuer, claim: claims } = options;
        if ((issuer === undefined) !== (claims === undefined))
          throw new CommandError('a rule needs both --issuer and at least one --claim', CommandExit.USAGE);
        checkTokenFile(options);
        const user = await ownerOf(client, options.for);
        if (issuer !== undefined && claims) {
          const { result: rule } = await reportingLosses(session, () =>
            client.auth.createRule(name, { issuer, claims }, { user, grants, ttlMs, secrets }),
          );
          await warnAboutStrangers(session, [rule]);
          return printResult(rule, lines(`rule ${name} of ${user}: accepts ${ruleText({ issuer, claims })}`));
        }
        const token = await client.auth.createToken(name, { user, grants, ttlMs, secrets });
        if (secrets && !token.permissions.some((each) => each === 'admin' || each.startsWith('config secrets ')))
          terminal.writeError(
            `warning: the token can read no secrets yet: that needs a "config secrets" grant in a role of ${escapeControls(user)}, for documents that the token may read`,
          );
        await deliverToken(session, command, token, options);
      }),
    );
}

function listCommand(terminal: Terminal): Command {
  return callCommand('list', 'list your tokens; administrators see all tokens')
    .option('--for <user>', "list only this user's tokens", authName)
    .addHelpText(
      'after',
      `
Example:
  quorate token list --for ci`,
    )
    .action((options: { for?: string }, command: Command) =>
      withClient(command, terminal, async (session) => {
        const { client, printResult } = session;
        const tokens = await client.auth.tokens({ user: options.for });
        const hasRules = tokens.some(({ rule }) => rule);
        if (hasRules) await warnAboutStrangers(session, tokens);
        printResult({ tokens }, () =>
          table(
            ['USER', 'TOKEN', 'EXPIRES (UTC)', 'CREATED (UTC)', 'BY', ...(hasRules ? ['ACCEPTS'] : []), 'PERMISSIONS'],
            tokens.map((token) => [
              visibleName(token.user),
              visibleName(token.name),
              expiryText(token),
              token.createdAt && time(token.createdAt.getTime()),
              creatorText(token),
              ...(hasRules ? [token.rule ? ruleText(token.rule) : 'its secret'] : []),
              permissionsText(token),
            ]),
          ),
        );
      }),
    );
}

async function warnAboutStrangers({ client, writeError }: Session, tokens: readonly TokenInfo[]): Promise<void> {
  // Users can list their own rules, but only administrators can read issuers.
  const issuers = await client.issuers.list().catch(() => []);
  for (const { user, name, rule } of tokens) {
    const issuer = issuers.find((each) => each.name === rule?.issuer);
    const warning = issuer && rule && strangerWarning(issuer, rule);
    if (warning) writeError(escapeControls(`warning: rule ${name} of ${user} ${warning}`));
  }
}

function creatorText({ createdBy }: TokenInfo): string | undefined {
  if (!createdBy?.user) return createdBy && '(anonymous)';
  return visibleName(createdBy.user) + (createdBy.token ? ` (token ${visibleName(createdBy.token)})` : '');
}

function expiryText({ expiresAt, expiring }: TokenInfo): string {
  if (expiresAt.getTime() === NEVER_MS) return 'never';
  const at = time(expiresAt.getTime());
  if (expiresAt.getTime() <= Date.now()) return `${at} (expired)`;
  return expiring ? `${at} (soon, and in use)` : at;
}

function revokeCommand(terminal: Terminal): Command {
  return callCommand('revoke', 'revoke a token, and list what it leaves behind')
    .argument('<name>', 'name of the token', authName)
    .option('--for <user>', 'user who owns the token (default: the current user)', authName)
    .addOption(keepOption())
    .addHelpText(
      'after',
      `
Example:
  quorate token revoke deploy --for ci`,
    )
    .action((name: string, options: KeepOptions & { for?: string }, command: Command) =>
      withClient(command, terminal, async (session) => {
        const { client } = session;
        checkTokenName(name);
        const user = await ownerOf(client, options.for);
        // Listed now, because the caller may be about to revoke the token that it is using.
        const namesakes = options.for === undefined ? await namesakeNotes(client, user, name) : [];
        const revoked = client.auth.revokeToken(name, { user }).finally(() => {
          for (const note of namesakes) terminal.writeError(note);
        });
        await takeAway(session, terminal, revoked, {
          subjects: [{ token: { user, name } }],
          result: { user, name },
          text: lines(`token ${visibleName(name)} of ${visibleName(user)}: revoked`),
          yes: options.yes,
        });
      }),
    );
}

/** Mentions the tokens that the caller may have meant instead of its own. Only administrators see other users' tokens. */
async function namesakeNotes(client: QuorateClient, user: string, name: string): Promise<string[]> {
  const tokens = await client.auth.tokens({ timeoutMs: namesakeTimeoutMs }).catch(() => []);
  return tokens
    .filter((token) => token.name === name && token.user !== user)
    .map((token) => {
      const command = revokeTokenLine(name, token.user);
      return escapeControls(
        `note: ${visibleName(token.user)} has a token named ${visibleName(name)}, which was not revoked; to revoke it: ${command}`,
      );
    });
}

function condition(text: string, previous: Readonly<Record<string, string>> = {}): Record<string, string> {
  const all = pair(text, previous);
  if (Object.keys(all).length > Object.keys(previous).length) return all;
  throw new InvalidArgumentError('A rule has one condition per claim; create another rule for an alternative.');
}

async function ownerOf(client: QuorateClient, named: string | undefined): Promise<string> {
  const user = named ?? (await client.auth.whoAmI()).user;
  if (user !== undefined) return user;
  throw new CommandError('a token needs an owner: log in with --user, or specify a user with --for', CommandExit.USAGE);
}
