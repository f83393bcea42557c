import type { Command } from 'commander';
import type { Caller } from '../../../client/index.js';
import { roleTable, usersOff } from '../../auth/names.js';
import { callCommand, callSettings } from '../../call.js';
import { withClient } from '../../session.js';
import { escapeControls, time } from '../../table.js';
import type { Terminal } from '../../terminal.js';

export function whoamiCommand(terminal: Terminal): Command {
  return callCommand('whoami', 'show the authenticated user and its permissions')

    .addHelpText(
      'after',
      `
Example:
  quorate whoami --token-file ci.token`,
    )
    .action((_options: object, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const caller = await client.auth.whoAmI();
        const { user = null, by = null, token = null } = caller;
        answer({ ...caller, user, by, token }, () => callerText(caller));
        if (user === null && callSettings(command, terminal).tls?.cert)
          terminal.complain(
            'the client certificate was not used to authenticate: no user matches its name, or the members do not request client certificates (see tls.clients in their settings)',
          );
      }),
    );
}

function callerText({ enabled, user, by, roles, token }: Caller): string {
  const said = [user === undefined ? 'not logged in' : `${user}, authenticated by ${by}`];
  if (token)
    said.push(
      `token ${token.name} expires ${time(token.expiresAt.getTime())} UTC and limits the permissions below to: ${token.grants.join(', ')}`,
    );
  if (!enabled) said.push(usersOff);
  else if (roles.length === 0) said.push('no permissions');
  return [...said.map(escapeControls), ...(roles.length > 0 ? [roleTable(roles)] : [])].join('\n');
}
