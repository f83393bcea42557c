import type { Command } from 'commander';
import { callCommand } from '../../../terminal/call.js';
import { table } from '../../../terminal/output/table.js';
import { withClient } from '../../../terminal/session.js';
import { hint, type Terminal } from '../../../terminal/terminal.js';

export function namespacesCommand(terminal: Terminal): Command {
  return callCommand('namespaces', 'list the namespaces that have documents or services')
    .addHelpText(
      'after',
      `
A namespace is created by its first document or instance. The counts include only what you have permission to
read. To remove one with all its history and settings, use "quorate config namespace NAME --remove".

Example:
  quorate config namespaces`,
    )
    .action((_options: object, self: Command) =>
      withClient(self, terminal, async ({ client, printResult }) => {
        const namespaces = await client.config.namespaces();
        printResult({ namespaces }, () =>
          table(
            ['NAMESPACE', 'DOCUMENTS', 'SERVICES'],
            namespaces.map(({ name, documents, services }) => [name, documents, services]),
          ),
        );
        if (namespaces.length === 0)
          hint(terminal, 'publish a document to create a namespace: quorate config put prod/db/url postgres://db');
      }),
    );
}
