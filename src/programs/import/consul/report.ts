/**
 * Prints the result of an import. "Equal" and exit code 0 tell the operator that it is safe to switch the writers over.
 */
import { type Format, printResult } from '../../../terminal/call.js';
import { CommandError } from '../../../terminal/exit-codes.js';
import { counted } from '../../../terminal/output/table.js';
import type { Terminal } from '../../../terminal/terminal.js';
import type { Findings, SourceComparison } from './findings.js';

interface Summary {
  /** Additional fields of the JSON output. */
  readonly fields: object;
  readonly overwritten: Findings;
  /** Printed if the cluster matches the source. */
  readonly equal: string;
  /** Advice to print if the cluster differs from the source. */
  readonly advice: string;
}

/** @throws CommandError unless the cluster matches the source */
export function report(comparison: SourceComparison, summary: Summary, format: Format, terminal: Terminal): void {
  const { keys, nodes, services, differences, leftAlone, notImported, incomplete } = comparison;
  const same = differences.count === 0 && incomplete.size === 0;
  const verdict =
    differences.count === 0 ? 'only part of the data is visible' : counted(differences.count, 'difference');
  const document = {
    same,
    keys,
    nodes,
    services,
    differing: differences.count,
    ...summary.fields,
    overwritten: summary.overwritten.list(),
    incomplete: [...incomplete],
    differences: differences.list(),
    leftAlone: leftAlone.list(),
    notImported: notImported.list(),
  };
  printResult(terminal, format, document, () =>
    [
      ...summary.overwritten.lines('overwritten'),
      ...notImported.lines('not imported'),
      ...leftAlone.lines('left alone'),
      ...differences.lines('different'),
      `checked: ${same ? summary.equal : verdict}`,
    ].join('\n'),
  );
  if (incomplete.size > 0) throw new CommandError(`the import may be incomplete: ${[...incomplete].join('; ')}`);
  if (!same)
    throw new CommandError(
      `the cluster differs from the source (${counted(differences.count, 'difference')}): ${summary.advice}`,
    );
}
