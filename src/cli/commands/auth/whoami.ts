import type { Command } from 'commander';
import { visibleName } from '../../../base/text/visible-name.js';
import type { Caller } from '../../../client/index.js';
import { callCommand, callSettings } from '../../../terminal/call.js';
import { escapeControls, time } from '../../../terminal/output/table.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { authDisabledText, permissionsText, roleTable, ruleText } from '../../auth/names.js';

export function whoamiCommand(terminal: Terminal): Command {
  return callCommand('whoami', 'show the authenticated user and its permissions')

    .addHelpText(
      'after',
      `
Example:
  quorate whoami --token-file ci.token`,
    )
    .action((_options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const caller = await client.auth.whoAmI();
        const { user = null, by = null, token = null } = caller;
        printResult({ ...caller, user, by, token }, () => callerText(caller));
        if (user === null && callSettings(command, terminal).tls?.cert)
          terminal.writeError(
            'the client certificate was not used to authenticate: no user matches its name, or the members do not request client certificates (see tls.clients in their settings)',
          );
      }),
    );
}

function callerText({ enabled, user, by, roles, token }: Caller): string {
  const summary = [
    user === undefined ? 'not logged in' : `${user}, authenticated by ${by === 'sso' ? 'single sign-on' : by}`,
  ];
  if (token?.rule)
    summary.push(
      `rule ${visibleName(token.name)} accepts ${ruleText(token.rule)} and limits the permissions below to: ${permissionsText(token)}`,
    );
  else if (token)
    summary.push(
      `token ${visibleName(token.name)} expires ${time(token.expiresAt.getTime())} and limits the permissions below to: ${permissionsText(token)}`,
    );
  if (!enabled) summary.push(authDisabledText);
  else if (roles.length === 0) summary.push('no permissions');
  return [...summary.map(escapeControls), ...(roles.length > 0 ? [roleTable(roles)] : [])].join('\n');
}
