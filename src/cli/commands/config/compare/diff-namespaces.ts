/** `config diff SOURCE TARGET`. */

import { inOrder } from '../../../../base/async/concurrently.js';
import type { ComparedDocument } from '../../../../client/index.js';
import { writeContent } from '../../../../terminal/output/printable.js';
import { counted, escapeControls, table } from '../../../../terminal/output/table.js';
import type { Session } from '../../../../terminal/session.js';
import type { Terminal } from '../../../../terminal/terminal.js';
import { diffOf, notesOf, patchText, sidesOf } from './document-diffs.js';
import type { Ends } from './ends.js';
import { routeOf } from './route.js';
import { type Differences, hasEmptySide, type Selection, warnIfRestricted } from './selection.js';

export async function diffNamespaces(
  selection: Selection,
  ends: Ends,
  { summary }: { readonly summary?: boolean },
  { format, printResult, suggestName }: Session,
  terminal: Terminal,
): Promise<void> {
  const { source, target } = selection;
  const comparison = await routeOf(ends, selection).compare();
  const withDiff = async (document: ComparedDocument) => {
    // Whole new documents would bury the differences, so they are only listed, as in `diff -r`.
    const part = (['value', 'overrides'] as const).find((each) => document.differences.includes(each));
    const diff = part && !summary ? await diffOf(sidesOf(ends, document), part) : undefined;
    return { document, part, diff };
  };
  const documents: object[] = [];
  for await (const { document, part, diff } of inOrder(comparison.documents, withDiff)) {
    if (format)
      documents.push({ ...document, ...(diff && { diff: { of: part, binary: diff.binary, lines: diff.lines } }) });
    else if (part && diff) writeContent(terminal, `${patchText(sidesOf(ends, document), diff, part, terminal)}\n`);
  }
  printResult({ source, target, ...comparison, documents }, () => summaryText(ends, comparison));
  warnIfRestricted(comparison, terminal);
  if (hasEmptySide(comparison)) await suggestName();
}

function summaryText(ends: Ends, { documents, identical }: Differences): string {
  const [source, target] = [ends.source.label, ends.target.label];
  const words = {
    DIFFERENT: 'different',
    ONLY_IN_SOURCE: `only in ${source}`,
    ONLY_IN_TARGET: `only in ${target}`,
    UNKNOWN: 'unknown',
  };
  if (documents.length === 0) return `no differences in ${counted(identical, 'document')}`;
  const rows = documents.map((each) => [each.key, words[each.state], notesOf(each, sidesOf(ends, each)).join('; ')]);
  const totals = Object.entries(words).flatMap(([state, word]) => {
    const { length } = documents.filter((each) => each.state === state);
    return length > 0 ? `${length} ${word}` : [];
  });
  return `${table(['KEY', 'STATE', 'NOTES'], rows)}\n${escapeControls([...totals, `${identical} identical`].join(', '))}`;
}
