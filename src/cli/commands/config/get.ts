import { Argument, type Command, Option } from 'commander';
import { checkHasValue } from '../../../client/document.js';
import { callCommand } from '../../call.js';
import { consumerOption } from '../../consumer-option.js';
import { revealedJson } from '../../document-shape.js';
import { notFound } from '../../not-found.js';
import { type DocumentName, documentName, positive } from '../../parse.js';
import { writeContent } from '../../printable.js';
import { RenamedOption } from '../../renamed-option.js';
import { withClient } from '../../session.js';
import type { Terminal } from '../../terminal.js';
import { type SourceFlags, showSource } from './layering.js';

export function getCommand(terminal: Terminal): Command {
  return callCommand('get', 'print the value of a document, byte for byte')
    .addArgument(new Argument('<document>', 'namespace/key').argParser(documentName))
    .option('--version <n>', 'an older version', positive)
    .addOption(new RenamedOption('--overrides', '--own', 'print only the overrides of a layered document'))
    .addOption(new Option('--origins', 'of a layered document: where each value came from').conflicts('own'))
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
        const { client, format, answer } = session;
        const document = await client.config.get(name, options);
        if (!document) throw notFound(name, options.version);
        checkHasValue(document);
        if (options.own || options.origins) return showSource(document, options, session, terminal);
        if (format) return answer(revealedJson(document), String);
        writeContent(terminal, document.value);
        // A person's prompt should begin on its own line; programs get the bytes and nothing else.
        if (terminal.interactive && document.value.at(-1) !== 10) terminal.write('\n');
      }),
    );
}
