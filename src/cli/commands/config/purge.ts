import type { Command } from 'commander';
import type { Purged } from '../../../client/index.js';
import { confirmed } from '../../../terminal/auth/prompts.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { counted } from '../../../terminal/output/table.js';
import { type DocumentName, documentPrefix, duration } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { rejectTrailingSlash } from '../../unset-variable.js';

interface Options {
  readonly olderThan?: number;
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

export function purgeCommand(terminal: Terminal): Command {
  return callCommand('purge', 'remove the history of deleted documents and free their quota')
    .argument('<documents>', 'a namespace, a prefix such as prod/jobs/, or one document', documentPrefix)
    .option('--older-than <duration>', 'purge only documents that were deleted at least this long ago', duration)
    .option('--dry-run', 'count what would be purged, without removing it')
    .option('-y, --yes', 'skip the confirmation prompt; required without a terminal')
    .addHelpText(
      'after',
      `
This cannot be undone, and requires an administrator. Documents that still exist, or that are part of an open
release or proposal, are skipped. Version numbers are never reused: new documents in the namespace start above
every purged version.

Examples:
  quorate config purge prod --older-than 30d --dry-run
  quorate config purge prod/jobs/ --yes`,
    )
    .action(({ namespace, key }: DocumentName, { olderThan, dryRun = false, yes }: Options, command: Command) =>
      withClient(command, terminal, async ({ client, askAboutCluster, printResult }) => {
        // Below a namespace, the slash is what tells a prefix from a document.
        if (key === '') rejectTrailingSlash(command.args, 'the purge');
        const isFolder = key === '' || key.endsWith('/');
        const selection = { ...(isFolder ? { prefix: key } : { key }), olderThanMs: olderThan };
        const purge = (dryRun: boolean) => client.config.purge(namespace, { ...selection, dryRun });
        if (!dryRun && !yes) {
          const found = await purge(true);
          if (found.documents > 0 && !(await confirmed(`Permanently remove ${describe(found)}?`, { askAboutCluster })))
            throw new CommandError(
              `this would permanently remove ${describe(found)}: confirm with --yes`,
              CommandExit.USAGE,
            );
        }
        const purged = await purge(dryRun);
        printResult({ ...purged, dryRun }, () => `${dryRun ? 'would purge' : 'purged'} ${describe(purged)}`);
      }),
    );
}

function describe({ documents, versions }: Purged): string {
  return `${counted(versions, 'version')} of ${counted(documents, 'deleted document')}`;
}
