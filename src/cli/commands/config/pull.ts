import type { Command } from 'commander';
import { shellWord } from '../../../base/text/shell-word.js';
import { callCommand } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { markSynced, writeBase } from '../../../terminal/folder/base.js';
import {
  type Change,
  changeJson,
  changeLine,
  takesEffect,
  warn,
  withFolderArguments,
} from '../../../terminal/folder/changes.js';
import { compare, type Differing, type FolderComparison } from '../../../terminal/folder/comparison.js';
import { counted } from '../../../terminal/output/table.js';
import type { DocumentName } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import { hint, type Terminal } from '../../../terminal/terminal.js';

interface PullOptions {
  readonly delete?: boolean;
  readonly dryRun?: boolean;
  readonly overrides?: boolean;
}

export function pullCommand(terminal: Terminal): Command {
  return withFolderArguments(callCommand('pull', 'download documents into a directory, one file per document'))
    .option('--delete', 'also delete the files of deleted documents')
    .addHelpText(
      'after',
      `
Files that you have changed are never overwritten. If the document has also changed, the exit code is 4. To
discard your change, delete the file and pull again. To publish it, use "quorate config push".

Examples:
  quorate config pull conf prod
  quorate config pull everything --delete`,
    )
    .action((directory: string, prefix: DocumentName | undefined, options: PullOptions, self: Command) =>
      withClient(self, terminal, async ({ client, connection, format, printResult, suggestName }) => {
        const comparison = await compare({ client, connection }, directory, prefix, { overrides: options.overrides });
        warn([...comparison.folder.errors, ...comparison.warnings], terminal);
        const changes = comparison.differing.map((each) => ({ ...each, ...decide(each, options) }));
        if (!format) for (const change of changes) terminal.write(`${changeLine(change, terminal)}\n`);
        const pending = changes.filter(takesEffect);
        if (!options.dryRun) await applyChanges(pending, comparison, directory);
        printResult(
          { changes: changes.map(changeJson), applied: !options.dryRun },
          () => `${directory}: ${counted(pending.length, 'file')} ${options.dryRun ? 'would change' : 'changed'}`,
        );
        if (
          !format &&
          !prefix &&
          pending.some(({ name }) => name.startsWith(`${directory}/`)) &&
          comparison.base.prefix === ''
        )
          hint(
            terminal,
            `${directory} was taken as the directory, and receives all namespaces; to pull one namespace: quorate config pull DIRECTORY ${shellWord(directory)}`,
          );
        if (changes.length === 0 && comparison.folder.files.size === 0) await suggestName();
        const conflicts = changes.filter(({ action }) => action === 'conflict').length;
        if (conflicts > 0)
          throw new CommandError(
            `${counted(conflicts, 'document')} changed both locally and in the cluster: move your file away, pull again, and merge the two`,
            CommandExit.PRECONDITION,
          );
      }),
    );
}

function decide(
  { file, document, fileChanged, documentChanged }: Differing,
  options: PullOptions,
): Omit<Change, 'name'> {
  if (!file) return { action: 'add' };
  if (!documentChanged) return { action: 'keep', note: 'not pushed yet' };
  if (fileChanged) return { action: 'conflict', note: 'your file is kept' };
  if (document) return { action: 'change' };
  return options.delete
    ? { action: 'delete' }
    : { action: 'keep', note: 'deleted in the cluster; --delete deletes the file' };
}

async function applyChanges(
  pending: readonly Differing[],
  { folder, base }: FolderComparison,
  directory: string,
): Promise<void> {
  try {
    // Go in reverse order so that `a/b` is written before `a`. The directory then gets the name `a`, and the file is
    // escaped.
    for (const { name, document } of pending.toReversed()) {
      if (document) await folder.write(name, document.value);
      else folder.remove(name);
      markSynced(base, name, document?.sha256);
    }
  } finally {
    await writeBase(directory, base);
  }
}
