import type { Command } from 'commander';
import { authName, grantOf, lines } from '../../auth/names.js';
import { callCommand } from '../../call.js';
import { withClient } from '../../session.js';
import type { Terminal } from '../../terminal.js';

export function grantCommand(terminal: Terminal): Command {
  return callCommand('grant', 'allow a role something')
    .argument('<role>', 'name of the role', authName)
    .argument('<grant...>', 'KIND, or KIND VERB NAME')
    .addHelpText(
      'after',
      `
Grants:
  config read|write NAMESPACE[/KEY]                  documents
  config approve|override NAMESPACE[/KEY]            approve the proposals of others; publish without a review
  service read|register|manage NAMESPACE[/SERVICE]   services; each verb includes those before it
  key read|write|readwrite KEY [END]                 raw keys, of etcd's and Consul's clients
  session, members, metrics, snapshot, audit, admin

A name that ends with * is a prefix; quote it for the shell. The role anonymous says what everybody may do without a
name, the role dns what DNS tells.

Examples:
  quorate grant web config write 'prod/web/*'
  quorate grant web service register prod/web
  quorate grant anonymous metrics`,
    )
    .action((role: string, words: string[], _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const grant = grantOf(words);
        await client.auth.grant(role, grant);
        answer({ role, grant }, lines(`role ${role}: granted ${grant}`));
      }),
    );
}

export function revokeCommand(terminal: Terminal): Command {
  return callCommand('revoke', 'take a grant from a role')
    .argument('<role>', 'name of the role', authName)
    .argument('<grant...>', 'KIND, or KIND VERB NAME')
    .addHelpText(
      'after',
      `
Name the grant as "quorate role show" does: a part of one cannot be taken.

Example:
  quorate revoke web config write 'prod/web/*'`,
    )
    .action((role: string, words: string[], _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, answer }) => {
        const grant = grantOf(words);
        await client.auth.revoke(role, grant);
        answer({ role, grant }, lines(`role ${role}: revoked ${grant}`));
      }),
    );
}
