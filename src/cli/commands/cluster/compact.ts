import { Argument, type Command } from 'commander';
import { callCommand } from '../../../terminal/call.js';
import { positive } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';

export function compactCommand(terminal: Terminal): Command {
  return callCommand('compact', 'compact the revision history; the latest version of every key is kept')
    .addArgument(
      new Argument('[revision]', 'discard revisions older than this one (default: the current revision)').argParser(
        positive,
      ),
    )
    .addHelpText(
      'after',
      `
After compaction, you cannot read at an older revision or resume a watch from one. Document history is kept.
The command waits until the old revisions are deleted, so that no later backup contains them.

Examples:
  quorate cluster compact
  quorate cluster compact 120000`,
    )
    .action((revision: number | undefined, _options: object, command: Command) =>
      withClient(command, terminal, async ({ client, printResult }) => {
        const { compactedRevision } = await client.cluster.compact(revision ?? 0, { physical: true });
        printResult({ compactedRevision }, () => `compacted up to revision ${compactedRevision}`);
      }),
    );
}
