import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { CodeEditor, EditorOptions } from '../editor/code-editor.js';
import { hexOf } from '../text/bytes.js';
import { size } from '../text/words.js';
import { focusEditor, isFocusAtStart } from '../ui/focus.js';
import type { Content } from './content.js';

const shownBytes = 256;
/** How long to wait for the editor's code before offering a plain text field. */
const loadMs = 10_000;

interface Props extends Omit<EditorOptions, 'text'> {
  readonly content: Content;
  /** Focuses the editor once it has loaded, unless the user has moved on. */
  readonly autofocus?: boolean;
}

/** Shows text in the code editor, or a hex dump of the first bytes of binary content. */
export function ContentBox({ content: { bytes, text, hidden }, ...options }: Props) {
  if (hidden && !options.onInput) return <Hidden as={hidden} />;
  if (text !== undefined) return <TextBox {...options} text={text} />;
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

let Editor: typeof CodeEditor | undefined;

function TextBox({ autofocus, ...options }: EditorOptions & Pick<Props, 'autofocus'>) {
  const [state, setState] = useState<'loading' | 'loaded' | 'plain'>(Editor ? 'loaded' : 'loading');
  const host = useRef<HTMLDivElement>(null);
  const editor = useRef<CodeEditor>(null);
  useLayoutEffect(() => {
    if (state === 'loaded') return () => editor.current?.destroy();
    // A plain field stays even if the code arrives later, because the user may be typing in it.
    const settle = (next: 'loaded' | 'plain') => setState((current) => (current === 'loading' ? next : current));
    const timer = setTimeout(() => settle('plain'), loadMs);
    import('../editor/code-editor.js').then(
      (loaded) => {
        Editor = loaded.CodeEditor;
        settle('loaded');
      },
      () => settle('plain'),
    );
    return () => clearTimeout(timer);
  }, [state === 'loaded']);
  useLayoutEffect(() => {
    if (editor.current) editor.current.update(options);
    else if (state === 'loaded' && Editor && host.current) editor.current = new Editor(host.current, options);
  });
  useEffect(() => {
    if (autofocus && state !== 'loading' && isFocusAtStart()) focusEditor();
  }, [state]);
  return state === 'plain' ? (
    <PlainText {...options} />
  ) : (
    <div ref={host} class="editor" aria-busy={state === 'loading'} />
  );
}

/** Replaces an editor that cannot be loaded. Reloading the page instead would discard the drafts. */
function PlainText({ label, text, errorLine, describedBy, onInput }: EditorOptions) {
  return (
    <>
      <textarea
        class="editor"
        aria-label={label}
        aria-describedby={describedBy}
        aria-invalid={errorLine !== undefined}
        autocapitalize="none"
        autocomplete="off"
        spellcheck={false}
        wrap="off"
        rows={20}
        readOnly={!onInput}
        value={text}
        onInput={(event) => onInput?.(event.currentTarget.value.replaceAll('\0', ''))}
      />
      <p class="hint">The code editor could not be loaded, so this is a plain text field.</p>
    </>
  );
}
