import type { Command } from 'commander';
import { fullName } from '../../../core/model/config-keys.js';
import { callCommand } from '../../../terminal/call.js';
import { type DocumentName, documentName } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { addContentOptions, type ContentOptions, changeOf, givenContent } from './content-options.js';
import { mergedText, printMergeWarnings } from './layering.js';

export function checkCommand(terminal: Terminal): Command {
  const command = callCommand('check', 'validate a value against layers and schemas without publishing it');
  return addContentOptions(command.argument('<document>', 'document name (namespace/key)', documentName))
    .addHelpText(
      'after',
      `
The exit code is 4 if the value, or a document that uses it as a layer, would be invalid.

Example:
  quorate config check prod/web/limits.json --file limits.json`,
    )
    .action(async (name: DocumentName, value: string | undefined, options: ContentOptions, self: Command) => {
      const content = await givenContent(name, value, options, terminal);
      await withClient(self, terminal, async ({ client, printResult }) => {
        const { merged } = await client.config.check([await changeOf(client.config, name, content, terminal)]);
        printResult({ ...name, merged }, () => `${fullName(name)} is valid${mergedText(name, merged)}`);
        printMergeWarnings(merged, terminal);
      });
    });
}
