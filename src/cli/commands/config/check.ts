import type { Command } from 'commander';
import { fullName } from '../../../core/model/config-keys.js';
import { callCommand } from '../../call.js';
import { type DocumentName, documentName } from '../../parse.js';
import { withClient } from '../../session.js';
import type { Terminal } from '../../terminal.js';
import { addContentOptions, type ContentOptions, changeOf, givenContent } from './content-options.js';
import { mergedText, warnOfSpringDifferences } from './layering.js';

export function checkCommand(terminal: Terminal): Command {
  const command = callCommand('check', 'try a value against layers and schemas, and publish nothing');
  return addContentOptions(command.argument('<document>', 'namespace/key', documentName))
    .addHelpText(
      'after',
      `
If the value, or a document that builds on it, would not fit, the exit code is 4.

Example:
  quorate config check prod/web/limits.json --file limits.json`,
    )
    .action(async (name: DocumentName, value: string | undefined, options: ContentOptions, self: Command) => {
      const content = await givenContent(name, value, options, terminal);
      await withClient(self, terminal, async ({ client, answer }) => {
        const { merged } = await client.config.check([await changeOf(client.config, name, content, terminal)]);
        answer({ ...name, merged }, () => `${fullName(name)} would be taken${mergedText(name, merged)}`);
        warnOfSpringDifferences(merged, terminal);
      });
    });
}
