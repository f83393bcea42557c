import type { Command } from 'commander';
import { callCommand, eventText } from '../../../terminal/call.js';
import { bytesPreview } from '../../../terminal/output/document-format.js';
import { count, rawKey } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import type { RawKey } from '../../../wire/proto/gen/quorate.js';
import { follow } from '../../follow.js';
import { KeyClient, type KeyEvent } from './key-client.js';
import { keyJson, keyText } from './key-format.js';
import { hexOption, type KeyOptions, selectionOf } from './key-options.js';

export function watchCommand(terminal: Terminal): Command {
  return callCommand('watch', 'watch a raw key or a prefix for changes until Ctrl-C')
    .argument('<key>', 'the key, or a prefix with --prefix', rawKey)
    .option('--prefix', 'watch all keys that start with the given key')
    .option('--after <revision>', 'start with the changes after this revision instead of the current state', count)
    .addOption(hexOption())
    .addHelpText(
      'after',
      `
Prints one line per key: revision, key, version and value. With --json, prints one event per line.
If a member fails, the watch resumes on another without gaps or duplicates. If the changes that it missed were
compacted, it prints "resync" and the current state. Keys that are missing from that state were deleted.

Examples:
  quorate kv watch apps/web/color
  quorate kv watch apps/ --prefix --json`,
    )
    .action((text: string, options: KeyOptions & { after?: number }, command: Command) => {
      const selection = selectionOf(text, options);
      return withClient(command, terminal, async ({ connection, format }) => {
        const watching = { signal: terminal.interrupted(), progress: true, afterRevision: options.after };
        for await (const event of follow(new KeyClient(connection).watch(selection, watching), terminal)) {
          const json = () => ({ ...event, items: event.items.map((item) => keyJson(item)) });
          for (const line of format ? [eventText(format, json())] : eventLines(event)) terminal.write(`${line}\n`);
        }
      });
    });
}

function eventLines(event: Exclude<KeyEvent, { kind: 'progress' }>): string[] {
  const note = event.kind === 'changes' && event.conflated ? '  (conflated)' : '';
  const lines = event.items.map((item) => `${item.revision}  ${keyText(item.key)}  ${stateText(item)}${note}`);
  const isResync = event.kind === 'snapshot' && event.resync;
  return isResync ? [`${event.revision}  resync: intermediate changes were skipped; current state:`, ...lines] : lines;
}

function stateText({ deleted, version, value }: RawKey): string {
  return deleted ? '(deleted)' : `v${version}  ${bytesPreview(value)}`;
}
