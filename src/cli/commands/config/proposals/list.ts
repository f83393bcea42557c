import type { Command } from 'commander';
import { isRevertCanceled } from '../../../../base/documents/temporary-change.js';
import { visibleName } from '../../../../base/text/visible-name.js';
import type { Proposal } from '../../../../client/index.js';
import { callCommand } from '../../../../terminal/call.js';
import { type Cell, table, time } from '../../../../terminal/output/table.js';
import { namespaceName } from '../../../../terminal/parse.js';
import { withClient } from '../../../../terminal/session.js';
import type { Terminal } from '../../../../terminal/terminal.js';
import { documentsText } from './text.js';

const header = ['ID', 'STATE', 'DOCUMENTS', 'APPROVALS', 'AT (UTC)', 'UNTIL (UTC)', 'AUTHOR'];

export function proposalsCommand(terminal: Terminal): Command {
  return callCommand('proposals', 'list proposals (changes waiting for approval or a scheduled time), newest first')
    .argument('[namespace]', 'list only the proposals in this namespace', namespaceName)
    .option('--all', 'include closed proposals')
    .addHelpText(
      'after',
      `
Examples:
  quorate config proposals
  quorate config proposals prod --all`,
    )
    .action((namespace: string | undefined, { all }: { all?: boolean }, self: Command) =>
      withClient(self, terminal, async ({ client, printResult, suggestName }) => {
        const proposals: Proposal[] = [];
        for await (const proposal of client.config.proposals.list({ namespace, all })) proposals.push(proposal);
        printResult({ proposals }, () => tableOf(proposals));
        if (proposals.length === 0) await suggestName();
      }),
    );
}

function tableOf(proposals: readonly Proposal[]): string {
  const hasTokens = proposals.some(({ token }) => token);
  return table(
    [...header, ...(hasTokens ? ['TOKEN'] : []), 'COMMENT'],
    proposals.map((each) => [
      ...rowOf(each),
      ...(hasTokens ? [each.token && visibleName(each.token)] : []),
      each.comment,
    ]),
  );
}

function rowOf(proposal: Proposal): Cell[] {
  const { id, state, approvers, approvalsNeeded, override, atMs = 0, untilMs = 0, author } = proposal;
  const approvals = approvalsNeeded > 0 ? `${approvers.length} of ${approvalsNeeded}` : override && 'override';
  const remark = proposal.held ? 'held' : isRevertCanceled(proposal) && 'revert canceled';
  const status = remark ? `${state} (${remark})` : state;
  return [id, status, documentsText(proposal), approvals, time(atMs), time(untilMs), author];
}
