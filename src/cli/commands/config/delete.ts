import { Argument, type Command } from 'commander';
import { callCommand } from '../../call.js';
import { type DocumentName, documentName } from '../../parse.js';
import { withClient } from '../../session.js';
import type { Terminal } from '../../terminal.js';
import { addChangeOptions, type ChangeOptions, changeOptions } from './change-options.js';
import { addProposingOptions, hasTerms, propose, type TermOptions } from './proposals/terms.js';
import { concludeWait, waitOption } from './uptake-text.js';

export function deleteCommand(terminal: Terminal): Command {
  const command = callCommand('delete', 'delete a document; its history is kept').addArgument(
    new Argument('<document>', 'document name (namespace/key)').argParser(documentName),
  );
  return addProposingOptions(addChangeOptions(command))
    .addOption(waitOption())
    .addHelpText(
      'after',
      `
Examples:
  quorate config delete prod/db/url
  quorate config delete prod/db/url --if-version 4 --comment "moved to vault"`,
    )
    .action((name: DocumentName, options: ChangeOptions & TermOptions, self: Command) =>
      withClient(self, terminal, async (session) => {
        if (hasTerms(options)) return propose(session, [{ name, delete: true }], options);
        const { client, format, ownName, answer } = session;
        const deleted = await client.config.delete(name, await changeOptions(options, ownName));
        answer({ ...name, ...deleted }, () => `${name.namespace}/${name.key}: deleted as version ${deleted.version}`);
        concludeWait(deleted.uptake, format, terminal);
      }),
    );
}
