/** `config advance`, `promote`, `abort`, `pause` and `resume`. */
import { Argument, type Command, Option } from 'commander';
import { QuorateError } from '../../../../base/errors.js';
import type { MoveReleaseOptions, ReleaseMove } from '../../../../client/index.js';
import { callCommand } from '../../../../terminal/call.js';
import { CommandError, CommandExit, usage } from '../../../../terminal/exit-codes.js';
import { releaseLine } from '../../../../terminal/output/release-text.js';
import { type DocumentName, documentName, positive } from '../../../../terminal/parse.js';
import { type Session, withClient } from '../../../../terminal/session.js';
import type { Terminal } from '../../../../terminal/terminal.js';
import { addAuthorOptions, type ChangeOptions, changeOptions } from '../change-options.js';
import { proposalJson, proposalText } from '../proposals/text.js';

const commands: Readonly<Record<ReleaseMove, readonly [name: string, description: string]>> = {
  NEXT: ['advance', 'skip or approve the current step of a canary release; after the last step, promote it'],
  FINISH: ['promote', 'promote a canary release now: make it the stable version for all consumers'],
  BACK: ['abort', 'abort a canary release and return its consumers to the stable version'],
  HOLD: ['pause', 'stop a canary release from advancing; its analysis can still roll it back'],
  RESUME: ['resume', 'restart the current step of a paused or suspended canary release, or resume a held proposal'],
};

type Options = ChangeOptions & MoveReleaseOptions;

export function moveCommand(move: ReleaseMove): (terminal: Terminal) => Command {
  const [name, description] = commands[move];
  const subject = 'namespace/key of any document in the release';
  const takesProposal = move === 'RESUME';
  const example = `  quorate config ${name} prod/web/limits.json`;
  return (terminal) =>
    addAuthorOptions(callCommand(name, description))
      .addArgument(
        takesProposal
          ? new Argument('<document>', `${subject}, or the ID of a held proposal`).argParser(documentOrId)
          : new Argument('<document>', subject).argParser(documentName),
      )
      .option('--if-step <n>', 'apply only if the release is at this step', positive)
      .addOption(
        new Option(
          '--override <reason>',
          'bypass a release policy that requires a health signal, and record this reason',
        ).hideHelp(move !== 'NEXT' && move !== 'FINISH'),
      )
      .addHelpText(
        'after',
        takesProposal ? `\nExamples:\n${example}\n  quorate config resume 41310` : `\nExample:\n${example}`,
      )
      .action((target: DocumentName | number, options: Options, self: Command) => {
        if (typeof target !== 'number')
          return withClient(self, terminal, (session) => moveRelease(session, target, move, options));
        if (options.ifStep || options.override || options.author || options.comment)
          throw usage('--author, --comment, --if-step and --override apply only to a release');
        return withClient(self, terminal, (session) => resumeProposal(session, target));
      });
}

async function resumeProposal({ client, printResult }: Session, id: number): Promise<void> {
  const proposal = await client.config.proposals.resume(id).catch((error: unknown) => {
    if (!(error instanceof QuorateError) || error.reason !== 'PROPOSAL_NOT_FOUND') throw error;
    // A restore lists the releases by their IDs too.
    const advice = 'to resume a release, specify one of its documents as namespace/key';
    throw new QuorateError(error.reason, `${error.message}; ${advice}`, error.metadata);
  });
  printResult(proposalJson(proposal), () => proposalText(proposal));
}

function documentOrId(text: string): DocumentName | number {
  return /^\d+$/.test(text) ? positive(text) : documentName(text);
}

async function moveRelease(
  { client, currentUser, printResult }: Session,
  { namespace, key }: DocumentName,
  move: ReleaseMove,
  options: Options,
): Promise<void> {
  const { releases } = client.config;
  // Find the document's newest release even if it has ended, so that the server's error can explain how it ended.
  const { value: newest } = await releases.list(namespace, { key }).next();
  if (!newest) throw new CommandError(`${namespace}/${key} is not part of any release`, CommandExit.NOT_FOUND);
  const moved = await releases.move(newest, move, {
    ...(await changeOptions(options, currentUser)),
    ifStep: options.ifStep,
    override: options.override,
  });
  printResult(moved, () => releaseLine(moved));
}
