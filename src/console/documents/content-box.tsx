import { useMemo, useState } from 'preact/hooks';
import { hexOf } from '../text/bytes.js';
import { size } from '../text/words.js';
import type { Content } from './content.js';
import type { Edit } from './edits.js';

/** Must match documents.css. */
const lineHeight = 20;
/** Longer texts scroll, and only the visible line numbers are rendered. */
const maxRows = 60;
const shownBytes = 256;

interface Props {
  readonly label: string;
  readonly content: Content;
  /** The edits whose lines are highlighted. */
  readonly edits?: readonly Edit[];
  readonly errorLine?: number | undefined;
  readonly describedBy?: string;
  /** If omitted, the text is read-only. */
  readonly onInput?: (text: string) => void;
}

/** Shows text with line numbers, or a hex dump of the first bytes of binary content. */
export function ContentBox(props: Props) {
  const { bytes, text, hidden } = props.content;
  if (hidden && !props.onInput) return <Hidden as={hidden} />;
  if (text !== undefined) return <TextBox {...props} />;
  return (
    <>
      <p class="quiet">{size(bytes.length)}, binary or not UTF-8. Hex dump:</p>
      <p class="bytes mono">
        {hexOf(bytes.subarray(0, shownBytes), ' ')}
        {bytes.length > shownBytes && ' …'}
      </p>
    </>
  );
}

export function Hidden({ as }: { as: NonNullable<Content['hidden']> }) {
  return (
    <p class="bytes">
      <span class="mono">({as === 'secret' ? 'secret' : 'redacted'})</span>{' '}
      <span class="quiet">
        {as === 'secret'
          ? 'The value is encrypted, and the console never reads it.'
          : 'The content of this version was erased.'}
      </span>
    </p>
  );
}

function TextBox({ label, content, edits, errorLine, describedBy, onInput }: Props) {
  const [top, setTop] = useState(0);
  const marked = useMemo(() => markedLines(edits ?? []), [edits]);
  const lines = content.endings.length + 1;
  const above = Math.floor(top / lineHeight);
  const numbers = Array.from({ length: Math.min(maxRows + 2, lines - above) }, (_, at) => above + at + 1);
  return (
    <div class="editor">
      <div class="numbers" aria-hidden="true" style={{ width: `${Math.max(2, String(lines).length)}ch` }}>
        <div style={{ marginTop: `${above * lineHeight - top}px` }}>
          {numbers.map((line) => (
            <div key={line} class={line === errorLine ? 'wrong' : marked.has(line) ? 'changed' : undefined}>
              {line}
            </div>
          ))}
        </div>
      </div>
      <textarea
        aria-label={label}
        aria-describedby={describedBy}
        aria-invalid={errorLine !== undefined}
        autocapitalize="none"
        autocomplete="off"
        spellcheck={false}
        wrap="off"
        rows={Math.min(maxRows, lines + 1)}
        readOnly={!onInput}
        value={content.text}
        onInput={(event) => onInput?.(event.currentTarget.value.replaceAll('\0', ''))}
        onScroll={(event) => setTop(Math.max(0, event.currentTarget.scrollTop))}
      />
    </div>
  );
}

/** Returns the changed line numbers in the new text. A removal marks the line after it. */
function markedLines(edits: readonly Edit[]): Set<number> {
  const marked = new Set<number>();
  let shift = 0;
  for (const { from, to, lines } of edits) {
    for (let line = 1; line <= Math.max(1, lines.length); line++) marked.add(from + shift + line);
    shift += lines.length - (to - from);
  }
  return marked;
}
