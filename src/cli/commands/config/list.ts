import { Argument, type Command } from 'commander';
import type { ConfigDocument } from '../../../client/document.js';
import { callCommand } from '../../call.js';
import { documentJson, documentWithValueJson, publication } from '../../document-format.js';
import { type DocumentName, documentPrefix } from '../../parse.js';
import { withClient } from '../../session.js';
import { table } from '../../table.js';
import { hint, type Terminal } from '../../terminal.js';

export function listCommand(terminal: Terminal): Command {
  return callCommand('list', 'list the documents in a namespace')
    .addArgument(new Argument('<prefix>', 'namespace, or namespace/key-prefix').argParser(documentPrefix))
    .option('--values', 'include the values (with --json)')
    .addHelpText(
      'after',
      `
Examples:
  quorate config list prod
  quorate config list prod/db/ --json --values`,
    )
    .action((prefix: DocumentName, options: { values?: boolean }, command: Command) =>
      withClient(command, terminal, async ({ client, format, printResult }) => {
        const withValues = format !== undefined && options.values === true;
        const documents: ConfigDocument[] = [];
        const all = client.config.list(prefix.namespace, { prefix: prefix.key, keysOnly: !withValues });
        for await (const document of all) documents.push(document);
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
        if (documents.length === 0)
          hint(terminal, '"quorate config namespaces" lists the namespaces that contain documents');
      }),
    );
}
