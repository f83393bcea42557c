/** Stops a write that would make a temporary change permanent. */
import { Option } from 'commander';
import { temporaryDocuments } from '../../../../base/documents/temporary-change.js';
import { formatInstant } from '../../../../base/text/instant.js';
import type { Proposal, ProposeOptions } from '../../../../client/index.js';
import { fullName } from '../../../../core/model/config-keys.js';
import { CommandError, CommandExit } from '../../../../terminal/exit-codes.js';
import { counted } from '../../../../terminal/output/table.js';
import { type DocumentName, documentName } from '../../../../terminal/parse.js';
import type { Session } from '../../../../terminal/session.js';
import { isDenied } from '../../../optional-read.js';

export interface TemporaryOptions extends Pick<ProposeOptions, 'until'> {
  readonly keepTemporary?: boolean;
}

export function keepTemporaryOption(): Option {
  return new Option('--keep-temporary', 'change a document that has a temporary value, which is then never reverted');
}

/** @throws CommandError if one of the documents has a temporary value that is still due to be reverted */
export async function checkTemporary(
  { client }: Session,
  documents: readonly (DocumentName | string)[],
  { keepTemporary, until }: TemporaryOptions,
): Promise<void> {
  // The member rejects a second temporary change.
  if (keepTemporary || until !== undefined) return;
  const names = new Set(documents.map((each) => (typeof each === 'string' ? each : fullName(each))));
  for (const namespace of new Set([...names].map((name) => documentName(name).namespace)))
    try {
      for await (const proposal of client.config.proposals.list({ namespace })) {
        const name = temporaryDocuments(proposal).find((each) => names.has(each));
        if (name) throw new CommandError(rejection(name, proposal), CommandExit.PRECONDITION);
      }
    } catch (error) {
      if (!isDenied(error)) throw error;
    }
}

function rejection(name: string, proposal: Proposal): string {
  const others = temporaryDocuments(proposal).length - 1;
  const extent = others > 0 ? ` and that of ${counted(others, 'other document')}` : '';
  return `${name} has a temporary value until ${formatInstant(proposal.untilMs ?? 0)}, and this change would cancel its revert${extent}; end it first with "quorate config withdraw ${proposal.id}" and start from the restored content, or add --keep-temporary`;
}
