/** Options that turn a change into a proposal. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import type { ProposeOptions, PublishChange } from '../../../../client/index.js';
import type { Session } from '../../../../terminal/session.js';
import { type ChangeOptions, changeOptions } from '../change-options.js';
import { checkForMergeWarnings } from '../layering.js';
import { keepTemporaryOption, type TemporaryOptions } from './keep-temporary.js';
import { proposalJson, proposalText } from './text.js';

export interface ProposalOptions extends Pick<ProposeOptions, 'at' | 'override'>, TemporaryOptions {
  readonly propose?: boolean;
}

/** Adds the proposal options to a command that publishes immediately by default. */
export function addProposingOptions(command: Command): Command {
  return addScheduleOptions(command).addOption(
    new Option('--propose', 'submit the change for approval instead of publishing it').conflicts([
      'wait',
      'replace',
      'override',
    ]),
  );
}

export function addScheduleOptions(command: Command): Command {
  const term = (flags: string, description: string) =>
    new Option(flags, description).argParser(nonEmpty).conflicts(['wait', 'replace']);
  return command
    .addOption(
      term('--at <time>', 'schedule the change: "2027-03-01 09:00 Europe/Paris", RFC 3339 with an offset, or +90m'),
    )
    .addOption(term('--until <time>', 'make the change temporary: restore the previous content at this time'))
    .addOption(term('--override <reason>', 'bypass required approvals and the release policy, and record this reason'))
    .addOption(keepTemporaryOption());
}

function nonEmpty(text: string): string {
  if (text.trim() === '') throw new InvalidArgumentError('The value must not be empty.');
  return text;
}

export function isProposal({ at, until, override, propose }: ProposalOptions): boolean {
  return (at ?? until ?? override ?? propose) !== undefined;
}

export async function propose(
  session: Session,
  changes: readonly PublishChange[],
  options: ProposeOptions & ChangeOptions & ProposalOptions,
): Promise<void> {
  const { client, currentUser, printResult } = session;
  await checkForMergeWarnings(changes, session);
  const proposal = await client.config.proposals.propose(
    changes.map((change) => ({ ifVersion: options.ifVersion, ...change })),
    { approvals: options.propose ? 1 : undefined, ...options, ...(await changeOptions(options, currentUser)) },
  );
  printResult(proposalJson(proposal), () => proposalText(proposal));
}
