import { type Command, InvalidArgumentError } from 'commander';
import { QuorateError } from '../../../base/errors.js';
import { errorMessage } from '../../../base/thrown.js';
import type { AuthClient } from '../../../client/index.js';
import { checkTypedGrant } from '../../../core/model/grant-text.js';
import { checkNamespace, checkServiceName } from '../../../core/model/validate.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { escapeControls } from '../../../terminal/output/table.js';
import { serviceName } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { repeated } from '../../auth/names.js';
import { checkTokenFile, deliverToken, outOption, type TokenOptions, ttlOption } from '../../auth/new-token.js';

interface AccountOptions extends TokenOptions {
  readonly calls?: readonly string[];
  readonly secrets?: boolean;
  readonly grant?: readonly string[];
}

const tokenName = 'instances';

export function accountCommand(terminal: Terminal): Command {
  return callCommand('account', "create a service's user, role and token, with least privilege")
    .argument('<service>', 'service name (namespace/service), which also names the user and the role', serviceName)
    .option('--calls <service>', 'also let it discover this service (repeatable)', callee)
    .option('--secrets', 'also let it read the secrets among its documents')
    .option('--grant <grant>', 'a further permission (repeatable; see "quorate grant --help")', extraGrant)
    .addOption(ttlOption())
    .addOption(outOption())
    .addHelpText(
      'after',
      `
The account of prod/web may register and discover that service, and read the document prod/web.json and those
below prod/web/. It has no password. To allow more later, use "quorate grant prod/web …".

Examples:
  quorate service account prod/web --calls prod/db --out web.token
  quorate service account prod/billing --secrets --grant 'config read prod/shared/*'`,
    )
    .action(
      ({ namespace, service }: { namespace: string; service: string }, options: AccountOptions, command: Command) =>
        withClient(command, terminal, async (session) => {
          const { auth } = session.client;
          // A wildcard would widen the grants.
          checkNamespace(namespace);
          checkServiceName(service);
          checkTokenFile(options);
          const name = `${namespace}/${service}`;
          const grants = grantsOf(name, options).map(checkTypedGrant);
          const secrets = grants.some((grant) => /^\s*config\s+secrets\s/.test(grant));
          const created: Created[] = [];
          try {
            await auth.addRole(name, grants);
            created.push('role');
            await auth.addUser(name, { roles: [name] });
            created.push('user');
            const token = await auth.createToken(tokenName, { user: name, ttlMs: options.ttl, secrets });
            await deliverToken(session, command, token, options, [
              `user and role ${name}: added; ${grants.join(', ')}`,
            ]);
          } catch (error) {
            await remove(auth, name, created).catch((cause: unknown) =>
              session.writeError(
                escapeControls(
                  `the unfinished account remains (${errorMessage(cause)}); delete the user and the role ${name}`,
                ),
              ),
            );
            throw explained(error, name);
          }
        }),
    );
}

function grantsOf(name: string, { calls = [], secrets, grant: more = [] }: AccountOptions): string[] {
  const config = secrets ? 'config secrets' : 'config read';
  const discovery = calls.map((each) => `service read ${each}`);
  return [`service register ${name}`, ...discovery, `${config} ${name}.json`, `${config} ${name}/*`, ...more];
}

/** An unset variable in `prod/$NAME` would otherwise grant the whole namespace. */
function callee(text: string, previous?: readonly string[]): string[] {
  serviceName(text);
  return repeated(text, previous);
}

/** The token inherits its user's grants, so that later ones reach it too. A token inherits only these kinds. */
function extraGrant(text: string, previous?: readonly string[]): string[] {
  if (/^\s*(?:config\s+(?:approve|override)|node|members|snapshot|audit|admin)\b/.test(text))
    throw new InvalidArgumentError(
      'A token has this permission only if it is created with "quorate token create --grant".',
    );
  return repeated(text, previous);
}

type Created = 'role' | 'user';

async function remove(auth: AuthClient, name: string, created: readonly Created[]): Promise<void> {
  if (created.includes('user')) await auth.deleteUser(name);
  if (created.includes('role')) await auth.deleteRole(name);
}

/** An existing user or role may have other permissions and holders, so it is never adopted. */
function explained(error: unknown, name: string): unknown {
  if (!(error instanceof QuorateError) || (error.reason !== 'ROLE_EXISTS' && error.reason !== 'USER_EXISTS'))
    return error;
  return new CommandError(
    `${error.message}; add a permission with "quorate grant ${name} …", or a token with "quorate token create NAME --for ${name}"`,
    CommandExit.PRECONDITION,
  );
}
