import { Argument, type Command } from 'commander';
import { callCommand } from '../../call.js';
import { type DocumentName, documentName, positive } from '../../parse.js';
import { withClient } from '../../session.js';
import type { Terminal } from '../../terminal.js';
import { reportAdoption, waitOption } from './adoption-text.js';
import { addChangeOptions, type ChangeOptions, changeOptions } from './change-options.js';
import { mergedText, warnOfSpringDifferences } from './layering.js';

export function rollbackCommand(terminal: Terminal): Command {
  const command = callCommand('rollback', 'roll back a document by republishing an older version')
    .addArgument(new Argument('<document>', 'document name (namespace/key)').argParser(documentName))
    .requiredOption('--to <version>', 'version to restore', positive);
  return addChangeOptions(command)
    .addOption(waitOption())
    .addHelpText(
      'after',
      `
Example:
  quorate config rollback prod/db/url --to 3 --comment "4 was wrong"`,
    )
    .action((name: DocumentName, options: ChangeOptions & { to: number }, self: Command) =>
      withClient(self, terminal, async ({ client, format, currentUser, printResult }) => {
        const published = await client.config.rollback(name, options.to, await changeOptions(options, currentUser));
        printResult(
          { ...name, ...published, toVersion: options.to },
          () =>
            `${name.namespace}/${name.key}: version ${published.version} with the content of version ${options.to}${mergedText(name, published.merged)}`,
        );
        warnOfSpringDifferences(published.merged, terminal);
        reportAdoption(published.uptake, format, terminal);
      }),
    );
}
