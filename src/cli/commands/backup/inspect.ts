import type { Command } from 'commander';
import { formatOf, offlineCommand, printResult } from '../../../terminal/call.js';
import { filePath } from '../../../terminal/parse.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { summaryJson, summaryText, warnOfSurplus } from './summary.js';

export function inspectCommand(terminal: Terminal): Command {
  return offlineCommand('inspect', 'verify a snapshot file and summarize its contents')
    .argument(
      '<file>',
      'file saved by "quorate backup save", or by "etcdctl snapshot save" from a Quorate cluster',
      filePath,
    )
    .addHelpText(
      'after',
      `
Reads the entire file. No cluster is needed.

Example:
  quorate backup inspect backup.snapshot`,
    )
    .action(async (file: string, _options: object, command: Command) => {
      const { inspectSnapshot } = await import('../../../member/backup/inspect.js');
      const summary = await inspectSnapshot(file);
      warnOfSurplus(terminal, summary.surplus);
      printResult(terminal, formatOf(command), summaryJson(file, summary), () => summaryText(file, summary));
    });
}
