import { Argument, type Command, Option } from 'commander';
import { checkHasValue } from '../../../client/config/document.js';
import { callCommand } from '../../../terminal/call.js';
import { consumerOption } from '../../../terminal/consumer-option.js';
import { revealedJson } from '../../../terminal/output/document-format.js';
import { writeContent } from '../../../terminal/output/printable.js';
import { type DocumentName, documentName, positive } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { notFound } from '../../not-found.js';
import { type SourceFlags, showSource } from './layering.js';

export function getCommand(terminal: Terminal): Command {
  return callCommand('get', 'print the value of a document, byte for byte')
    .addArgument(new Argument('<document>', 'document name (namespace/key)').argParser(documentName))
    .option('--version <n>', 'print this version instead of the current one', positive)
    .option('--overrides', "print only a layered document's own values")
    .addOption(
      new Option('--origins', 'show which layer each value of a layered document comes from').conflicts('overrides'),
    )
    .addOption(consumerOption())
    .addHelpText(
      'after',
      `
Examples:
  quorate config get prod/db/url
  quorate config get prod/logo.png > logo.png
  quorate config get prod/db/url --version 3 --json`,
    )
    .action((name: DocumentName, options: SourceFlags & { version?: number }, command: Command) =>
      withClient(command, terminal, async (session) => {
        const { client, format, printResult } = session;
        const document = await client.config.get(name, options);
        if (!document) throw notFound(name, options.version);
        checkHasValue(document);
        if (options.overrides || options.origins) return showSource(document, options, session, terminal);
        if (format) return printResult(revealedJson(document), String);
        writeContent(terminal, document.value);
        // In a terminal, end with a newline so that the shell prompt starts on its own line. Pipes get the exact bytes.
        if (terminal.interactive && document.value.at(-1) !== 10) terminal.write('\n');
      }),
    );
}
