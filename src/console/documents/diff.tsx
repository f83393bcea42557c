import { useMemo, useState } from 'preact/hooks';
import { count, size } from '../text/words.js';
import { Button } from '../ui/button.js';
import { type Content, formOf, isSame } from './content.js';
import { ContentBox, Hidden } from './content-box.js';
import { type DiffRow, differingPart, diffRows } from './diff-rows.js';
import { type Edit, editsOf } from './edits.js';

const rowsAtOnce = 500;
/** The number of context characters on each side of a difference within a line. Minified JSON is one long line. */
const contextChars = 120;
const signs = { same: '', was: '−', now: '+', gap: '⋯' } as const;

export interface Change {
  readonly before: Content;
  readonly after: Content;
  /** The line edits. Empty if either side is not text. */
  readonly edits: readonly Edit[];
}

export function useChange(before: Content, after: Content, by?: string): Change {
  return useMemo(() => {
    if (before.hidden || after.hidden) return { before, after, edits: [] };
    const edits = before.text === undefined || after.text === undefined ? [] : editsOf(before.text, after.text, by);
    return { before, after, edits };
  }, [before, after, by]);
}

export function Diff({ label, of }: { label: string; of: Change }) {
  const rows = useMemo(() => diffRows(of.before.text ?? '', of.edits), [of.before, of.edits]);
  const [maxRows, setMaxRows] = useState(rowsAtOnce);
  const unseen = unseenChange(of);
  if (of.after.hidden) return <Hidden as={of.after.hidden} />;
  if (of.before.hidden) return <ContentBox label={label} content={of.after.bytes.length > 0 ? of.after : of.before} />;
  return (
    <>
      {rows.length > 0 && (
        <section class="diff" aria-label={label} tabIndex={0}>
          <table role="presentation">
            <tbody>{rows.slice(0, maxRows).map(rowOf)}</tbody>
          </table>
        </section>
      )}
      {rows.length > maxRows && (
        <Button kind="bare" onClick={() => setMaxRows(2 * maxRows)}>
          and {count(rows.length - maxRows, 'more line')}
        </Button>
      )}
      {unseen && <p class="hint">{unseen}</p>}
    </>
  );
}

/** Describes changes that a line diff does not show, such as encoding or binary content. */
function unseenChange({ before, after, edits }: Change): string | undefined {
  if (edits.length === 0 && isSame(before, after)) return 'The content is identical.';
  if (edits.length > 0 && formOf(before) === formOf(after)) return undefined;
  const describe = (content: Content) =>
    content.bytes.length ? `${size(content.bytes.length)} (${formOf(content)})` : 'nothing';
  return `From ${describe(before)} to ${describe(after)}.`;
}

function rowOf({ kind, before, after, text, counterpart, by }: DiffRow) {
  return (
    <tr class={kind}>
      <td class="no">{before}</td>
      <td class="no">{after}</td>
      <td class="sign">{signs[kind]}</td>
      <td>
        {by && <span class="by">{by}</span>}
        {counterpart === undefined ? text : marked(text, counterpart)}
      </td>
    </tr>
  );
}

function marked(text: string, counterpart: string) {
  const [head, differing, tail] = differingPart(text, counterpart);
  return (
    <>
      {head.length > contextChars ? `…${head.slice(-contextChars)}` : head}
      <mark>{differing}</mark>
      {tail.length > contextChars ? `${tail.slice(0, contextChars)}…` : tail}
    </>
  );
}
