import { type Command, Option } from 'commander';
import { checkComment, checkLabel } from '../../core/model/validate.js';
import { Apply, type ApplyOptions, type Result } from '../../programs/apply/apply.js';
import { Checkout } from '../../programs/apply/checkout.js';
import { Directory } from '../../programs/apply/directory.js';
import { commentOf } from '../../programs/apply/documents/in-progress.js';
import { NotPublished } from '../../programs/apply/follow.js';
import { directoryCommand, reportingProblems } from '../../programs/apply/options.js';
import type { Plan } from '../../programs/apply/plan.js';
import { changeLine, planJson, planText } from '../../programs/apply/plan-text.js';
import { checkUpToDate, readPlan, savedOptions, toSaved } from '../../programs/apply/saved-plan.js';
import { confirmed } from '../../terminal/auth/prompts.js';
import { startChange } from '../../terminal/change.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { gitCommitOf } from '../../terminal/files/git-commit.js';
import { warn } from '../../terminal/folder/changes.js';
import { counted } from '../../terminal/output/table.js';
import { duration, filePath } from '../../terminal/parse.js';
import { type Session, withClient } from '../../terminal/session.js';
import type { Terminal } from '../../terminal/terminal.js';
import { addAuthorOptions, commitOption } from './config/change-options.js';

interface Options extends Omit<ApplyOptions, 'checkout' | 'signal' | 'lockTimeout'> {
  readonly plan?: string;
  readonly yes?: boolean;
  readonly diff?: boolean;
  readonly lockTimeout?: number;
}

const defaultLockTimeoutMs = 600_000;

export function applyCommand(terminal: Terminal): Command {
  const command = directoryCommand('apply', 'make the cluster match a directory')
    .addOption(
      new Option('--plan <file>', 'make only the changes of a saved plan, with its options')
        .argParser(filePath)
        .conflicts(savedOptions),
    )
    .option('--follow', 'wait for canary releases and reviews, and fail if one is rolled back or withdrawn')
    .option('--yes', 'skip the confirmation prompt')
    .option('--diff', 'show a diff (default in a terminal)')
    .option('--lock-timeout <duration>', 'how long to wait for another apply of the directory (default: 10m)', duration)
    .option('--allow-older-commit', 'apply even if the checkout may lack the Git commit that was last applied');
  return addAuthorOptions(command)
    .addOption(commitOption())
    .addHelpText(
      'after',
      `
Nothing changes unless the whole directory is valid. Documents go through the review and release policy of their
namespace. The exit code is 0 only if the cluster matches the directory, and ${CommandExit.DIFFERENT} while a release or review is
pending. After a failure, run the command again. See docs/guides/git.md.

Examples:
  quorate apply shop
  quorate apply shop --prune --follow --yes
  quorate apply shop --plan plan.json`,
    )
    .action((path: string, options: Options, self: Command) =>
      reportingProblems(self, terminal, () => {
        const directory = new Directory(path, terminal.environment);
        return withClient(self, terminal, (session) => apply(directory, options, session, terminal));
      }),
    );
}

async function apply(directory: Directory, given: Options, session: Session, terminal: Terminal): Promise<void> {
  let approved = given.plan === undefined ? undefined : readPlan(given.plan);
  const [tracked, checkout] = await Promise.all([
    gitCommitOf(directory.path, terminal),
    Checkout.of(directory, terminal),
  ]);
  const interrupt = new AbortController();
  const options = {
    ...given,
    ...approved?.options,
    author: given.author ?? (await session.currentUser()),
    commit: given.commit ?? tracked,
    checkout,
    lockTimeout: given.lockTimeout ?? defaultLockTimeoutMs,
    signal: interrupt.signal,
  };
  checkLabel(options.author, '--author');
  checkComment(commentOf(directory.name, options.comment));
  await startChange(session, directory.path, options, terminal);
  const run = new Apply(session, directory, options);
  await session.announceCluster();
  const first = await run.preview();
  if (approved) checkUpToDate(approved, first, directory);

  const style = { diffs: given.diff ?? terminal.interactive, colours: terminal.colours };
  let shown: Plan | undefined;
  const show = (plan: Plan) => {
    const fingerprints = ({ changes }: Plan) => changes.map(({ fingerprint }) => fingerprint).join();
    if (shown && fingerprints(shown) === fingerprints(plan)) return;
    shown = plan;
    warn(plan.warnings, terminal);
    if (!session.format) terminal.write(`${planText(plan, style)}\n`);
  };
  if (!approved && !given.yes && first.steps.length > 0) {
    show(first);
    const question = `Apply ${counted(first.changes.filter(({ pending }) => !pending).length, 'change')}?`;
    if (await confirmed(question, session)) approved = toSaved(first, directory, options);
  }
  // From here on, Ctrl-C ends the run between two requests, so that it can release its lock.
  terminal.interrupted().addEventListener('abort', () => interrupt.abort());
  const accept = (plan: Plan) => {
    if (approved) checkUpToDate(approved, plan, directory);
    show(plan);
  };
  const result = await run.run(first, accept).catch((error: unknown) => {
    if (run.done.length > 0 && !(error instanceof NotPublished))
      terminal.writeError('the steps marked "done" have taken effect; applying again continues from there');
    throw error;
  });
  const { status } = result;
  const pending = status === 'pending' ? result.pending : [];
  if (session.format) session.printResult({ status, ...planJson(shown ?? first, style), pending }, () => '');
  checkComplete(result, terminal);
  if (status === 'superseded')
    terminal.writeError('the changes have been rolled out, and a newer commit has been applied since');
  else if (!session.format && shown?.changes.length)
    terminal.write('Applied: the cluster has everything in the directory.\n');
}

function checkComplete(result: Result, terminal: Terminal): void {
  if (result.status === 'pending') {
    const names = result.pending.map(({ kind, id }) => `${kind} ${id}`).join(', ');
    throw new CommandError(
      `not finished: waiting for ${names}; apply again later, or wait with --follow`,
      CommandExit.DIFFERENT,
    );
  }
  if (result.status !== 'different') return;
  for (const change of result.changes) terminal.writeError(changeLine(change));
  throw new CommandError(
    'the cluster has changed during the apply, and differs as listed above: apply again',
    CommandExit.DIFFERENT,
  );
}
