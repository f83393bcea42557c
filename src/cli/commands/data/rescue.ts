import path from 'node:path';
import type { Command } from 'commander';
import { packageVersion } from '../../../base/package.js';
import { shellWord } from '../../../base/shell-word.js';
import { losses } from '../../../member/repair/losses.js';
import type { Rescued } from '../../../member/repair/rescue.js';
import { answer, formatOf, localCommand } from '../../call.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { filePath } from '../../parse.js';
import { size } from '../../table.js';
import type { Terminal } from '../../terminal.js';
import { summaryJson } from '../snapshot/summary.js';

export function rescueCommand(terminal: Terminal): Command {
  return localCommand('rescue', 'save what can be read of a data directory in a snapshot')
    .argument('<directory>', 'of one member, such as data/n1; it is only read')
    .argument('<file>', 'the snapshot; one that is there is replaced when the new one is whole', filePath)
    .addHelpText(
      'after',
      `
For a member whose data is damaged and that no other member has: an only member, or the best of several that are all damaged
("quorate data check" tells). The member must be stopped. What cannot be read is left out and told; then revisions go on
1000000000 later, and older ones are compacted, so that no client takes the new state for the one that it knew.

Examples:
  quorate data rescue data/n1 rescued.snapshot
  quorate snapshot restore rescued.snapshot --settings new.yml`,
    )
    .action(async (directory: string, file: string, _options: object, command: Command) => {
      if (!path.relative(directory, file).startsWith('..'))
        throw new CommandError(
          `${file} lies in the directory that is to be saved: name another place`,
          CommandExit.USAGE,
        );
      const { rescue } = await import('../../../member/repair/rescue.js');
      const rescued = await rescue(directory, file, packageVersion());
      answer(terminal, formatOf(command), rescuedJson(file, rescued), () => rescuedText(file, rescued));
    });
}

function rescuedJson(file: string, rescued: Rescued): object {
  const { isComplete, files, contents, missingEntries, mended, summary } = rescued;
  const { state, versions, missing } = contents.machine;
  return {
    ...summaryJson(file, summary),
    complete: isComplete,
    unreadable: {
      files: files.flatMap(({ name, problem }) => (problem === undefined ? [] : [{ name, problem }])),
      records: contents.damaged,
      revisions: missing,
      versions: state && contents.machine.isCurrent ? Math.max(0, state.versions - versions) : null,
      logEntries: missingEntries,
    },
    mended: mended.map(({ namespace, key }) => `${namespace}/${key}`),
  };
}

function rescuedText(file: string, rescued: Rescued): string {
  const { isComplete, summary } = rescued;
  const { state, keys, leases, bytes } = summary;
  return [
    `${file}: revision ${state.revision}, ${keys} keys, ${leases} leases, ${size(bytes)}, verified`,
    ...(isComplete ? ['all that the directory held is there'] : lossLines(rescued)),
    'next: give the new cluster a name of its own ("cluster:" in its settings) and move the old data directories away, then',
    `  quorate snapshot restore ${shellWord(file)}`,
  ].join('\n');
}

function lossLines({ files, contents, missingEntries, mended }: Rescued): string[] {
  const lines = losses(files, contents);
  if (missingEntries > 0) lines.push(`${missingEntries} entries of the log could not be applied`);
  for (const { namespace, key } of mended)
    lines.push(`${namespace}/${key} was put together from one of its two records`);
  if (lines.length === 0)
    lines.push('the end of the newest log: a write that was under way when the member was killed, or damage');
  return ['what could not be read is left out:', ...lines.map((line) => `- ${line}`)];
}
