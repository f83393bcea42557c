import { Argument, type Command } from 'commander';
import { callCommand } from '../../../terminal/call.js';
import { type DocumentName, documentName } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { type ConfirmOptions, Risks, yesOption } from '../../risks.js';
import { reportAdoption, waitOption } from './adoption-text.js';
import { addChangeOptions, type ChangeOptions, changeOptions } from './change-options.js';
import { checkTemporary } from './proposals/keep-temporary.js';
import { addProposingOptions, isProposal, type ProposalOptions, propose } from './proposals/proposal-options.js';

export function deleteCommand(terminal: Terminal): Command {
  const command = callCommand('delete', 'delete a document; its history is kept').addArgument(
    new Argument('<document>', 'document name (namespace/key)').argParser(documentName),
  );
  return addProposingOptions(addChangeOptions(command))
    .addOption(waitOption())
    .addOption(yesOption())
    .addHelpText(
      'after',
      `
If the document has consumers, you must confirm. A script needs --yes, or exits with 4.

Examples:
  quorate config delete prod/db/url
  quorate config delete prod/db/url --if-version 4 --comment "moved to vault"`,
    )
    .action((name: DocumentName, options: ChangeOptions & ProposalOptions & ConfirmOptions, self: Command) =>
      withClient(self, terminal, async (session) => {
        await checkTemporary(session, [name], options);
        const risks = new Risks(session, terminal);
        await risks.checkDeletions([name]);
        await risks.confirm('Delete it anyway?', options);
        if (isProposal(options)) return propose(session, [{ name, delete: true }], options);
        const { client, format, currentUser, printResult } = session;
        const deleted = await client.config.delete(name, await changeOptions(options, currentUser));
        printResult(
          { ...name, ...deleted },
          () => `${name.namespace}/${name.key}: deleted as version ${deleted.version}`,
        );
        reportAdoption(deleted.uptake, format, terminal);
      }),
    );
}
