/** The options and the error output that `plan` and `apply` share. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { callCommand, formatOf, printResult } from '../../terminal/call.js';
import { count, filePath } from '../../terminal/parse.js';
import type { Terminal } from '../../terminal/terminal.js';
import { tolerateOption } from '../../terminal/tolerate-option.js';
import { problemsMarkdown } from './plan-text.js';
import { InvalidDirectory, problemLine } from './problems.js';

const maxProblemLines = 100;

export function directoryCommand(name: string, description: string): Command {
  return callCommand(name, description)
    .argument('<directory>', 'directory with a quorate.yaml', filePath)
    .option('--prune', 'delete the resources that the directory owns but no longer declares')
    .option('--max-deletions <n>', 'with --prune: allow this many deletions, even if they look like a mistake', count)
    .addOption(
      new Option('--disown', 'stop owning the resources that are no longer declared, and keep them').conflicts('prune'),
    )
    .option('--take-over', 'claim the resources, or the name, of another directory')
    .option('--overwrite', "undo other people's changes instead of stopping")
    .option('--keep-temporary', 'overwrite part of a temporary change, whose other documents are then never reverted')
    .option('--replace', "abort other people's canary releases of the directory's documents")
    .option('--again', 'allow content that canary analysis has already rolled back')
    .addOption(tolerateOption())
    .option('--force', "change services' health checks without trying them first")
    .option('--override <reason>', 'bypass required approvals and release policies, and record this reason', reason);
}

function reason(text: string): string {
  if (text.trim() === '' || text.length > 256) throw new InvalidArgumentError('Expected 1 to 256 characters.');
  return text;
}

/** Prints the problems of an invalid directory on standard error and, for scripts and pull requests, as the result. */
export async function reportingProblems(
  command: Command,
  terminal: Terminal,
  work: () => Promise<void>,
): Promise<void> {
  terminal.outliveOutput?.();
  try {
    await work();
  } catch (error) {
    if (!(error instanceof InvalidDirectory)) throw error;
    const { problems } = error;
    for (const problem of problems.slice(0, maxProblemLines)) terminal.writeError(problemLine(problem));
    const format = formatOf(command);
    const result = { problems: problems.map(({ file, line, message }) => ({ file, line, message })) };
    if (format || command.opts().markdown) printResult(terminal, format, result, () => problemsMarkdown(problems));
    throw error;
  }
}
