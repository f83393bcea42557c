import { Argument, type Command } from 'commander';
import type { ConfigClient, ConfigDocument } from '../../../client/index.js';
import { callCommand } from '../../call.js';
import { documentJson, documentWithValueJson, publication } from '../../document-format.js';
import { type DocumentName, documentPrefix } from '../../parse.js';
import { withClient } from '../../session.js';
import { table } from '../../table.js';
import { hint, type Terminal } from '../../terminal.js';

export function listCommand(terminal: Terminal): Command {
  return callCommand('list', 'list the documents in a namespace, or in all namespaces')
    .addArgument(
      new Argument(
        '[prefix]',
        'namespace, or namespace/key-prefix (default: every document that you may read)',
      ).argParser(documentPrefix),
    )
    .option('--values', 'include the values (with --json)')
    .addHelpText(
      'after',
      `
Examples:
  quorate config list
  quorate config list prod
  quorate config list prod/db/ --json --values`,
    )
    .action((prefix: DocumentName | undefined, options: { values?: boolean }, command: Command) =>
      withClient(command, terminal, async ({ client, format, printResult, suggestName }) => {
        const withValues = format !== undefined && options.values === true;
        const documents: ConfigDocument[] = [];
        const listing = { prefix: prefix?.key, keysOnly: !withValues, readableOnly: !prefix };
        for (const namespace of prefix ? [prefix.namespace] : await namespacesWithDocuments(client.config))
          for await (const document of client.config.list(namespace, listing)) documents.push(document);
        printResult({ documents: documents.map(withValues ? documentWithValueJson : documentJson) }, () =>
          table(
            ['DOCUMENT', 'VERSION', 'TYPE', 'PUBLISHED', 'AUTHOR', 'COMMENT'],
            documents.map((document) => [
              document.name,
              document.version,
              document.secret ? `${document.contentType} (secret)`.trim() : document.contentType,
              ...publication(document),
            ]),
          ),
        );
        if (documents.length > 0) return;
        if (!prefix)
          return hint(terminal, 'there are no documents that you may read; "quorate config put" publishes one');
        await suggestName();
        hint(terminal, '"quorate config namespaces" lists the namespaces that contain documents');
      }),
    );
}

async function namespacesWithDocuments(config: ConfigClient): Promise<string[]> {
  return (await config.namespaces()).filter(({ documents }) => documents > 0).map(({ name }) => name);
}
