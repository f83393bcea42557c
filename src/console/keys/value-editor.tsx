import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { limits } from '../../base/limits.js';
import type { Write } from '../data/use-write.js';
import { type Content, contentOf, formOf, isSame, noContent, withText } from '../documents/content.js';
import { ContentBox } from '../documents/content-box.js';
import { editsOf } from '../documents/edits.js';
import { LoadFile } from '../documents/files.js';
import { formatOf } from '../documents/syntax.js';
import { unresolvedConflict } from '../documents/validation.js';
import { bytesOf, hexOf, isHex } from '../text/bytes.js';
import { number, size } from '../text/words.js';
import { Checkbox } from '../ui/checkbox.js';
import { Notice } from '../ui/notice.js';
import { State } from '../ui/state.js';
import { lockReason } from '../ui/write-form.js';
import type { KeyDraft } from './key-drafts.js';

const bytesPerLine = 16;

interface Props {
  /** The key, whose file extension selects the syntax highlighting. */
  readonly name: string;
  readonly draft: KeyDraft;
  readonly onChange: (draft: KeyDraft) => void;
  /** The value is read-only until the outcome of this write is known. */
  readonly write: Write;
  /** Renders the buttons. `problem` is the reason why the value cannot be saved, if any. */
  readonly actions: (problem: string | undefined) => ComponentChildren;
}

/** The text in the hex editor, and the last value that it stood for. Text that is being typed may be invalid. */
interface HexText {
  readonly digits: Content;
  readonly value: Content;
}

/** Edits a value as text or as hex, or replaces it with a file. */
export function ValueEditor({ name, draft, onChange, write, actions }: Props) {
  const { base, original, content } = draft;
  const [typed, setTyped] = useState<HexText>();
  // An unedited draft follows the stored value. Stale digits would overwrite that change without a conflict.
  const hex = useMemo(
    () => typed && (isSame(typed.value, content) ? typed.digits : hexDump(content)),
    [typed, content],
  );
  const [fileProblem, setFileProblem] = useState<string>();
  const edits = useMemo(() => editsOf(base.content.text ?? '', content.text ?? ''), [base, content]);
  const problem =
    hex && !isHex(digitsOf(hex.text ?? ''))
      ? 'Enter pairs of hex digits'
      : (sizeProblem('The value', content.bytes.length) ?? unresolvedConflict(content.text)?.text);
  const replace = (bytes: Content) => onChange({ base, original: bytes, content: bytes });
  const onText = (text: string) => onChange({ ...draft, content: withText(original, text) });
  const onHex = (text: string) => {
    const value = isHex(digitsOf(text)) ? contentOf(bytesOf({ hex: digitsOf(text) })) : content;
    setTyped({ digits: withText(noContent, text), value });
    replace(value);
  };
  const onFile = (file: Content) => {
    setFileProblem(undefined);
    setTyped(undefined);
    replace(file);
  };
  return (
    <>
      {fileProblem && <Notice reveal tone="bad" title="Cannot load the file">{`${fileProblem}.`}</Notice>}
      {hex ? (
        <ContentBox key="hex" label="Value in hex" content={hex} onInput={write.locked ? undefined : onHex} />
      ) : (
        <ContentBox
          label="Value"
          content={content}
          edits={edits}
          format={formatOf(name, '')}
          onInput={write.locked ? undefined : onText}
        />
      )}
      <div class="under">
        <span class="standing">
          <span role="status">{problem && <State tone="bad">{problem}</State>}</span>
          <span class="quiet">{size(content.bytes.length)}</span>
          {formOf(content) !== formOf(noContent) && <span class="faint">{formOf(content)}</span>}
        </span>
        <span class="actions">
          <Checkbox
            checked={hex !== undefined}
            onChange={(on) => setTyped(on ? { digits: hexDump(content), value: content } : undefined)}
          >
            Edit as hex
          </Checkbox>
          <LoadFile onLoad={onFile} onProblem={setFileProblem} check={sizeProblem} disabled={lockReason(write)} />
          <span class="decide">{actions(problem)}</span>
        </span>
      </div>
    </>
  );
}

function hexDump({ bytes }: Content): Content {
  const lines = Array.from({ length: Math.ceil(bytes.length / bytesPerLine) }, (_, at) =>
    hexOf(bytes.subarray(at * bytesPerLine, (at + 1) * bytesPerLine), ' '),
  );
  return withText(noContent, lines.join('\n'));
}

function digitsOf(text: string): string {
  return text.replace(/\s/g, '');
}

function sizeProblem(what: string, bytes: number): string | undefined {
  if (bytes <= limits.commandBytes) return undefined;
  return `${what} has ${number(bytes)} bytes; the limit for a key and its value is ${size(limits.commandBytes)}`;
}
