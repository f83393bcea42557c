import { Argument, type Command } from 'commander';
import { byline } from '../../../base/documents/provenance.js';
import type { ConfigDocument } from '../../../client/config/document.js';
import type { ConfigEvent } from '../../../client/watch/events.js';
import { callCommand, eventText } from '../../../terminal/call.js';
import { consumerOption } from '../../../terminal/consumer-option.js';
import { documentWithValueJson, valuePreview } from '../../../terminal/output/document-format.js';
import { escapeControls, time } from '../../../terminal/output/table.js';
import { count, type DocumentName, documentPrefix } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { follow } from '../../follow.js';

interface WatchOptions {
  readonly prefix?: boolean;
  readonly after?: number;
}

export function watchCommand(terminal: Terminal): Command {
  return callCommand('watch', 'watch a document, a prefix or a namespace for changes until Ctrl-C')
    .addArgument(
      new Argument('<document>', 'namespace/key, or a namespace to watch all of its documents').argParser(
        documentPrefix,
      ),
    )
    .option('--prefix', 'watch all keys that start with the given key')
    .option('--after <revision>', 'start with the changes after this revision instead of the current state', count)
    .addOption(consumerOption())
    .addHelpText(
      'after',
      `
Prints one line per document: revision, time (UTC), name, version, author and value. With --json, prints one event
per line.

To watch from your own code, use this package (see docs/guides/typescript.md). Save this as follow.mjs:
  import { connect } from 'quorate';
  const quorate = connect({ endpoints: '127.0.0.1:7101' });
  for await (const event of quorate.config.watch('prod'))
    for (const document of event.items ?? []) console.log(document.name, document.text());
Any other program can receive documents at startup through "quorate config env".

Examples:
  quorate config watch prod/db/url
  quorate config watch prod/db/ --prefix
  quorate config watch prod --json`,
    )
    .action((name: DocumentName, options: WatchOptions, command: Command) =>
      withClient(command, terminal, async ({ client, format }) => {
        const signal = terminal.interrupted();
        const selection = options.prefix ? { prefix: name.key } : name.key === '' ? {} : { key: name.key };
        const events = client.config.watch({
          namespace: name.namespace,
          ...selection,
          signal,
          progress: true,
          ...(options.after === undefined ? {} : { afterRevision: options.after }),
        });
        for await (const event of follow(events, terminal)) {
          if (format) terminal.write(`${eventText(format, eventJson(event))}\n`);
          else
            for (const line of eventLines(event, terminal.interactive ? time : timeForScripts))
              terminal.write(`${line}\n`);
        }
      }),
    );
}

/** Converts an event for JSON or YAML output. */
export function eventJson(event: ConfigEvent): object {
  if (event.kind === 'progress') return event;
  return { ...event, items: event.items.map(documentWithValueJson) };
}

/** Formats an event as human-readable lines. */
export function eventLines(event: ConfigEvent, timeText: typeof time): string[] {
  switch (event.kind) {
    case 'progress':
      return [];
    case 'snapshot': {
      const all = event.items.map((document) => documentLine(event.revision, document, '', timeText));
      return event.resync
        ? [`${event.revision}  resync: intermediate changes were compacted; current state:`, ...all]
        : all;
    }
    case 'changes':
      return event.items.map((document) =>
        documentLine(event.revision, document, event.conflated ? '  (conflated)' : '', timeText),
      );
  }
}

function documentLine(revision: number, document: ConfigDocument, note: string, timeText: typeof time): string {
  const author = escapeControls(byline(document)) || '-';
  const published = timeText(document.publishedAtMs);
  return `${revision}  ${published}  ${document.name}  v${document.version}  ${author}  ${valuePreview(document)}${note}`;
}

/** Scripts split these lines into fields, so in a pipe the time stays two words: "2026-03-01 09:30:00". */
function timeForScripts(ms: number): string {
  return time(ms).slice(0, 19).replace('T', ' ');
}
