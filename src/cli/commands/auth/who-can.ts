import type { Command } from 'commander';
import { visibleName } from '../../../base/text/visible-name.js';
import type { Allowed } from '../../../client/index.js';
import { checkTypedGrant } from '../../../core/model/grant-text.js';
import { callCommand } from '../../../terminal/call.js';
import { counted, escapeControls, table } from '../../../terminal/output/table.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { authDisabledText, grantOf } from '../../auth/names.js';

const kindOfVerb = new Map([
  ['read', 'config'],
  ['write', 'config'],
  ['register', 'service'],
  ['manage', 'service'],
  ['readwrite', 'key'],
]);

export function whoCanCommand(terminal: Terminal): Command {
  return callCommand('who-can', 'list the users who have a permission, and the roles and tokens that provide it')
    .argument('<what...>', 'the permission: [KIND] VERB NAME, or a KIND that has no verbs')
    .addHelpText(
      'after',
      `
If KIND is omitted, read and write refer to documents, and register and manage refer to services. Requires the
"audit" permission.

Examples:
  quorate who-can read prod/web/limits.json
  quorate who-can service read prod/web
  quorate who-can snapshot`,
    )
    .action((words: string[], _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const kind = kindOfVerb.get(words[0]?.split(' ')[0] ?? '');
        const grant = checkTypedGrant(grantOf(kind ? [kind, ...words] : words));
        const allowed = await client.auth.whoCan(grant);
        printResult({ grant, ...allowed }, () => allowedText(allowed));
      }),
    );
}

function allowedText({ enabled, anonymous, dns, users, indirectReaders = [] }: Allowed): string {
  const rows = users.map(({ name, roles, tokens }) =>
    [[name], roles, tokens].map((names) => names.map(visibleName).join(', ')),
  );
  return [
    ...(enabled ? [] : [`${authDisabledText}; with authentication enabled:`]),
    ...(anonymous ? ['anyone, even without authentication (role anonymous)'] : []),
    ...(dns ? ['anyone who queries DNS (role dns)'] : []),
    rows.length > 0 ? table(['USER', 'ROLES', 'TOKENS'], rows) : 'no users',
    ...indirectText(indirectReaders),
  ].join('\n');
}

function indirectText(readers: NonNullable<Allowed['indirectReaders']>): string[] {
  return readers.map(({ user, documents, more }) => {
    const others = more > 0 ? [counted(more, documents.length > 0 ? 'more document' : 'document')] : [];
    return escapeControls(
      `${visibleName(user) || 'anyone'} gets the values as a layer of: ${[...documents, ...others].join(', ')}`,
    );
  });
}
