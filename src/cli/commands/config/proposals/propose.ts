import { type Command, Option } from 'commander';
import { confirmed } from '../../../../terminal/auth/prompts.js';
import { callCommand } from '../../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../../terminal/exit-codes.js';
import { type DocumentName, documentName, positive } from '../../../../terminal/parse.js';
import { type Session, withClient } from '../../../../terminal/session.js';
import type { Terminal } from '../../../../terminal/terminal.js';
import { Risks } from '../../../risks.js';
import { addChangeOptions, type ChangeOptions, commitFor } from '../change-options.js';
import { addContentOptions, type ContentOptions, changeOf, givenContent } from '../content-options.js';
import {
  addRolloutOptions,
  hasRollout,
  rethrowWithFlagNames,
  rolloutOptions,
  type StepOptions,
} from '../releases/rollout-options.js';
import { differences } from './differences.js';
import { checkTemporary } from './keep-temporary.js';
import { addScheduleOptions, type ProposalOptions, propose } from './proposal-options.js';

interface Options extends ContentOptions, ProposalOptions, StepOptions, ChangeOptions {
  readonly delete?: boolean;
  readonly approvals?: number;
  readonly renew?: number;
  readonly yes?: boolean;
}

export function proposeCommand(terminal: Terminal): Command {
  const command = callCommand('propose', 'propose a change for review, schedule it for later, or both').argument(
    '[document]',
    'document name (namespace/key)',
    documentName,
  );
  addContentOptions(command)
    .addOption(new Option('--delete', 'propose deleting the document').conflicts(['file', 'contentType']))
    .option(
      '--approvals <n>',
      "minimum number of approvals (default: the namespace's setting; at least 1 if no time is given)",
      positive,
    )
    .option('--renew <id>', 'supersede this proposal; without a document, propose the same changes again', positive)
    .option('--yes', 'skip the confirmation prompt');
  return addChangeOptions(addRolloutOptions(addScheduleOptions(command)))
    .addHelpText(
      'after',
      `
With --to or another option of "config release", the proposal starts a canary release. The content type is
unchanged unless you specify one. To propose several documents together, use "config push --propose".

Examples:
  quorate config propose prod/web/banner.txt sale --at +2h
  quorate config propose prod/web/limits.json --file limits.json --to 1 --to 25% --comment "raise limits"
  quorate config propose --renew 41310`,
    )
    .action(async (name: DocumentName | undefined, value: string | undefined, options: Options, self: Command) => {
      const problem = usageError(name, value, options);
      if (problem) throw new CommandError(problem, CommandExit.USAGE);
      const content = name && !options.delete ? await givenContent(name, value, options, terminal) : undefined;
      const rollout = hasRollout(options) ? rolloutOptions(options) : undefined;
      const commit = await commitFor(options.file, options, terminal);
      await withClient(self, terminal, async (session) => {
        await checkTemporary(session, name ? [name] : await renewedDocuments(options, session), options);
        if (!name && options.renew) await confirmRenewal(options.renew, options, session, terminal);
        const risks = new Risks(session, terminal);
        const changes = name ? [await changeOf(session.client.config, name, content, terminal, risks)] : [];
        await risks.confirm('Propose it anyway?', options);
        await propose(session, changes, { ...options, commit, rollout, replaces: options.renew });
      }).catch(rethrowWithFlagNames);
    });
}

function usageError(name: DocumentName | undefined, value: string | undefined, options: Options): string | undefined {
  if (options.replace) return 'a proposal cannot replace a release: abort the release first, which needs no approval';
  if (options.delete && value !== undefined) return 'specify either a value or --delete, not both';
  if (name) return undefined;
  if (!options.renew) return 'specify a document, or a proposal with --renew';
  const documentOption = options.file ?? options.delete ?? options.secret ?? options.contentType ?? options.ifVersion;
  return documentOption === undefined ? undefined : 'specify the document that these options apply to';
}

async function renewedDocuments({ renew }: Options, { client }: Session): Promise<DocumentName[]> {
  return renew ? (await client.config.proposals.get(renew)).changes.filter(({ derived }) => !derived) : [];
}

async function confirmRenewal(id: number, { yes }: Options, session: Session, terminal: Terminal): Promise<void> {
  if (session.format) return;
  const { config } = session.client;
  terminal.write(`${await differences(config, await config.proposals.get(id), terminal)}\n\n`);
  await session.announceCluster();
  if (!yes) await confirmed('Propose these changes?', session);
}
