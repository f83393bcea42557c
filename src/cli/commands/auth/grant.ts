import type { Command } from 'commander';
import { checkTypedGrant } from '../../../core/model/grant-text.js';
import { reportingLosses } from '../../../terminal/auth/access.js';
import { callCommand } from '../../../terminal/call.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { authName, grantOf, lines } from '../../auth/names.js';
import { type KeepOptions, keepOption, printWithRemains } from '../../remains/take-away.js';

export function grantCommand(terminal: Terminal): Command {
  return callCommand('grant', 'grant a permission to a role')
    .argument('<role>', 'name of the role', authName)
    .argument('<grant...>', 'the permission: KIND, or KIND VERB NAME')
    .addHelpText(
      'after',
      `
Permissions:
  config read|write NAMESPACE[/KEY]                  documents
  config approve|override NAMESPACE[/KEY]            approve other users' proposals; publish without review
  service read|register|manage NAMESPACE[/SERVICE]   services; each verb includes the ones before it
  key read|write|readwrite KEY [END]                 raw keys, as used by etcd and Consul clients
  node write NAME                                    act as the agent of a host
  session, members, metrics, snapshot, audit, admin

A name that ends with * matches a prefix; quote it in the shell. The role anonymous defines what unauthenticated
clients may do. The role dns defines which services DNS exposes.

Examples:
  quorate grant web config write 'prod/web/*'
  quorate grant web service register prod/web
  quorate grant anonymous metrics`,
    )
    .action((role: string, words: string[], _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const grant = checkTypedGrant(grantOf(words));
        await client.auth.grant(role, grant);
        printResult({ role, grant }, lines(`role ${role}: granted ${grant}`));
      }),
    );
}

export function revokeCommand(terminal: Terminal): Command {
  return callCommand('revoke', 'revoke a permission from a role')
    .argument('<role>', 'name of the role', authName)
    .argument('<grant...>', 'the permission: KIND, or KIND VERB NAME')
    .addOption(keepOption())
    .addHelpText(
      'after',
      `
Specify the grant exactly as "quorate role show" prints it. You cannot revoke part of a grant.

Example:
  quorate revoke web config write 'prod/web/*'`,
    )
    .action((role: string, words: string[], { yes }: KeepOptions, command: Command) =>
      withClient(command, terminal, async (session) => {
        const grant = grantOf(words);
        const { subjects } = await reportingLosses(session, () => session.client.auth.revoke(role, grant));
        const text = lines(`role ${role}: revoked ${grant}`);
        await printWithRemains(session, terminal, { subjects, result: { role, grant }, text, yes });
      }),
    );
}
