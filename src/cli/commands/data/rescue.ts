import path from 'node:path';
import type { Command } from 'commander';
import { packageVersion } from '../../../base/package.js';
import { shellWord } from '../../../base/text/shell-word.js';
import { losses } from '../../../member/repair/losses.js';
import type { Rescued } from '../../../member/repair/rescue.js';
import { formatOf, localCommand, printResult } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { counted, size } from '../../../terminal/output/table.js';
import { filePath } from '../../../terminal/parse.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { summaryJson, warnOfSurplus } from '../backup/summary.js';

export function rescueCommand(terminal: Terminal): Command {
  return localCommand('rescue', 'salvage the readable data of a corrupt data directory into a snapshot file')
    .argument('<directory>', "a member's data directory, such as data/n1; it is not modified")
    .argument(
      '<file>',
      'snapshot file to write; an existing file is replaced only once the new one is complete',
      filePath,
    )
    .addHelpText(
      'after',
      `
Use this when no member has an intact copy of the data: on a single-member cluster, or on the least damaged of
several corrupt members (see "quorate data check"). The member must be stopped.
Unreadable data is skipped and reported. In that case the revision jumps ahead by 1000000000 and older revisions
are compacted, so that no client mistakes the rescued state for the state it knew.

Examples:
  quorate data rescue data/n1 rescued.snapshot
  quorate backup restore rescued.snapshot --settings new.yml`,
    )
    .action(async (directory: string, file: string, _options: object, command: Command) => {
      if (!path.relative(directory, file).startsWith('..'))
        throw new CommandError(
          `${file} is inside the directory being rescued: choose another location`,
          CommandExit.USAGE,
        );
      const { rescue } = await import('../../../member/repair/rescue.js');
      const rescued = await rescue(directory, file, packageVersion());
      warnOfSurplus(terminal, rescued.surplus);
      printResult(terminal, formatOf(command), rescuedJson(file, rescued), () => rescuedText(file, rescued));
    });
}

function rescuedJson(file: string, rescued: Rescued): object {
  const { isComplete, files, contents, missingEntries, repaired, summary } = rescued;
  const { state, versions, missing } = contents.machine;
  return {
    ...summaryJson(file, summary),
    complete: isComplete,
    surplusVersions: rescued.surplus,
    unreadable: {
      files: files.flatMap(({ name, problem }) => (problem === undefined ? [] : [{ name, problem }])),
      records: contents.damaged,
      revisions: missing,
      versions: state && contents.machine.isCurrent ? Math.max(0, state.versions - versions) : null,
      logEntries: missingEntries,
    },
    mended: repaired.map(({ namespace, key }) => `${namespace}/${key}`),
  };
}

function rescuedText(file: string, rescued: Rescued): string {
  const { isComplete, summary } = rescued;
  const { state, keys, leases, bytes } = summary;
  return [
    `${file}: revision ${state.revision}, ${counted(keys, 'key')}, ${counted(leases, 'lease')}, ${size(bytes)}, verified`,
    ...(isComplete ? ['all data in the directory was recovered'] : lossLines(rescued)),
    'next: stop all members, move the old data directories away, and run',
    `  quorate backup restore ${shellWord(file)}`,
  ].join('\n');
}

function lossLines({ files, contents, missingEntries, repaired }: Rescued): string[] {
  const lines = losses(files, contents);
  if (missingEntries > 0) lines.push(`${counted(missingEntries, 'log entry', 'log entries')} could not be applied`);
  for (const { namespace, key } of repaired) lines.push(`${namespace}/${key} was rebuilt from one of its two records`);
  if (lines.length === 0)
    lines.push('the end of the newest log file: either a write in flight when the member was killed, or corruption');
  return ['unreadable data was skipped:', ...lines.map((line) => `- ${line}`)];
}
