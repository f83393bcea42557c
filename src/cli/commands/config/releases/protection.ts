import type { Command } from 'commander';
import { policyText, signalText, subjectText } from '../../../../base/documents/protection-text.js';
import type { ProtectionRow } from '../../../../client/index.js';
import { callCommand } from '../../../../terminal/call.js';
import { type Cell, table } from '../../../../terminal/output/table.js';
import { namespaceName } from '../../../../terminal/parse.js';
import { withClient } from '../../../../terminal/session.js';
import type { Terminal } from '../../../../terminal/terminal.js';

const maxDocuments = 2;

export function protectionCommand(terminal: Terminal): Command {
  return callCommand('protection', 'show how well canary releases protect each service, and what to improve next')
    .argument('[namespace]', "only this namespace's documents and services", namespaceName)
    .addHelpText(
      'after',
      `
The table covers the programs that watch or poll a document now, and jobs after their second run. It cannot show a
program that only gets a document once.

Examples:
  quorate config protection
  quorate config protection prod --json`,
    )
    .action((namespace: string | undefined, _options: unknown, self: Command) =>
      withClient(self, terminal, async ({ client, printResult, suggestName }) => {
        const protection = await client.config.policies.protection(namespace);
        const { rows, silent, truncated } = protection;
        if (silent.length > 0)
          terminal.writeError(
            `warning: no response from ${silent.join(', ')}, so the table omits the readers connected there`,
          );
        if (truncated)
          terminal.writeError(
            'warning: the table is incomplete, because there are too many documents, readers or services',
          );
        printResult(protection, () =>
          table(['SERVICE', 'READERS', 'DOCUMENTS', 'POLICY', 'SIGNALS', 'NEXT STEP'], rows.map(cellsOf)),
        );
        if (rows.length === 0) await suggestName();
      }),
    );
}

function cellsOf(row: ProtectionRow): Cell[] {
  const { readers, documents, documentCount, nextStep } = row;
  const more = documentCount > maxDocuments ? ` and ${documentCount - maxDocuments} more` : '';
  return [
    subjectText(row),
    readers,
    documents.slice(0, maxDocuments).join(', ') + more,
    policyText(row),
    signalText(row),
    nextStep,
  ];
}
