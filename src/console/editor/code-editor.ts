/**
 * The CodeMirror editor behind ContentBox. This directory is one lazily loaded chunk. It imports only types from the
 * rest of the console, because a shared module would split the first view into more requests.
 */
import { defaultKeymap, history, historyKeymap, indentLess, indentMore } from '@codemirror/commands';
import { bracketMatching, indentOnInput } from '@codemirror/language';
import { search, searchKeymap } from '@codemirror/search';
import { Compartment, EditorState, type Extension, Transaction } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import type { Edit } from '../documents/edits.js';
import type { Format } from '../documents/syntax.js';
import { indentationOf, languageOf, looksLikeJson } from './languages.js';
import { goToError, marks, setEdits, setError } from './marks.js';
import { theme } from './theme.js';
import { tabIndents, toggleTab, toolbar } from './toolbar.js';

export interface EditorOptions {
  readonly label: string;
  /** The text, with "\n" line endings. */
  readonly text: string;
  readonly format?: Format | undefined;
  /** The edits whose lines are highlighted. */
  readonly edits?: readonly Edit[] | undefined;
  readonly errorLine?: number | undefined;
  /** A short message to show on the line of the error. */
  readonly errorText?: string | undefined;
  /** The line to scroll to at first. */
  readonly firstLine?: number | undefined;
  /** The ID of the element that describes the text. */
  readonly describedBy?: string | undefined;
  /** If omitted, the text is read-only. */
  readonly onInput?: ((text: string) => void) | undefined;
}

const keys = keymap.of([
  {
    key: 'Tab',
    run: (view) => view.state.field(tabIndents) && indentMore(view),
    shift: (view) => view.state.field(tabIndents) && indentLess(view),
  },
  { key: 'Ctrl-m', run: toggleTab },
  { key: 'F8', run: goToError },
  // Ctrl+Enter is the console's shortcut for the main button.
  ...defaultKeymap.filter(({ key }) => key !== 'Mod-Enter'),
  ...historyKeymap,
  ...searchKeymap,
]);

/**
 * Replaces a selection with typed text. Chromium would try to keep the old text's color in a style attribute, which
 * violates the content security policy.
 */
const typeOverSelection = EditorView.domEventHandlers({
  beforeinput({ inputType, data }, view) {
    const { state } = view;
    if (inputType !== 'insertText' || !data || state.selection.main.empty || state.readOnly) return false;
    view.dispatch(state.replaceSelection(data), { scrollIntoView: true, userEvent: 'input.type' });
    return true;
  },
});

const phrases = EditorState.phrases.of({
  next: 'Next',
  previous: 'Previous',
  'match case': 'Match case',
  regexp: 'Regular expression',
  'by word': 'Whole words',
  replace: 'Replace',
  'replace all': 'Replace all',
  close: 'Close',
  go: 'Go',
});

export class CodeEditor {
  private readonly view: EditorView;
  private readonly settings = new Compartment();
  private readonly indentation = new Compartment();
  private readonly history = new Compartment();
  /** The view's text, kept because CodeMirror stores it as a tree. */
  private text: string;
  private settingsKey = '';
  private shown: Pick<EditorOptions, 'edits' | 'errorLine' | 'errorText'> = {};

  constructor(
    host: HTMLElement,
    private options: EditorOptions,
  ) {
    this.text = options.text;
    // In a document, CodeMirror adds a <style> element, which the content security policy blocks. In a shadow root, it
    // uses a constructed style sheet.
    const root = host.attachShadow({ mode: 'open' });
    this.view = new EditorView({
      parent: root,
      root,
      doc: options.text,
      extensions: [
        this.settings.of([]),
        this.indentation.of(indentationOf(options.text, options.format)),
        this.history.of(history()),
        lineNumbers(),
        highlightSpecialChars(),
        bracketMatching(),
        indentOnInput(),
        search({ top: true }),
        marks,
        keys,
        typeOverSelection,
        phrases,
        theme,
        tabIndents,
        EditorState.tabSize.of(2),
        // Text with a NUL character would count as binary.
        EditorView.clipboardInputFilter.of((text) => text.replaceAll('\0', '')),
        EditorView.updateListener.of(({ docChanged, state, transactions }) => {
          if (!docChanged || transactions.some((each) => each.annotation(Transaction.remote))) return;
          this.text = state.doc.toString();
          this.options.onInput?.(this.text);
        }),
      ],
    });
    this.update(options);
    const { doc } = this.view.state;
    if (options.firstLine && options.firstLine <= doc.lines) {
      const anchor = doc.line(options.firstLine).from;
      this.view.dispatch({ selection: { anchor }, effects: EditorView.scrollIntoView(anchor, { y: 'center' }) });
    }
  }

  update(options: EditorOptions): void {
    this.options = options;
    if (options.text !== this.text) this.replaceText(options);
    this.configure(options);
    const { edits, errorLine, errorText } = options;
    const effects = [
      ...(edits === this.shown.edits ? [] : [setEdits.of(edits ?? [])]),
      ...(errorLine === this.shown.errorLine && errorText === this.shown.errorText
        ? []
        : [setError.of(errorLine === undefined ? undefined : { line: errorLine, text: errorText ?? '' })]),
    ];
    this.shown = options;
    if (effects.length > 0) this.view.dispatch({ effects });
  }

  destroy(): void {
    this.view.destroy();
  }

  /** Shows text that the user did not type, such as a file or another user's version. */
  private replaceText({ text, format }: EditorOptions): void {
    this.view.dispatch({
      changes: differenceOf(this.text, text),
      annotations: Transaction.remote.of(true),
      effects: [this.history.reconfigure([]), this.indentation.reconfigure(indentationOf(text, format))],
    });
    // Start a new history, because undoing the earlier edits would mix the two texts.
    this.view.dispatch({ effects: this.history.reconfigure(history()) });
    this.text = text;
  }

  private configure({ label, text, format: declared, describedBy, onInput }: EditorOptions): void {
    const format = declared ?? (looksLikeJson(text) ? 'JSON' : undefined);
    const key = JSON.stringify([label, format, describedBy, !onInput]);
    if (key === this.settingsKey) return;
    this.settingsKey = key;
    const settings: Extension = [
      languageOf(format),
      toolbar(format, !onInput),
      EditorState.readOnly.of(!onInput),
      EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0', inputmode: onInput ? 'text' : 'none' }),
    ];
    this.view.dispatch({ effects: this.settings.reconfigure(settings) });
    // An ID in aria-describedby cannot refer to an element outside the shadow root.
    const description = describedBy && document.getElementById(describedBy);
    this.view.contentDOM.ariaDescribedByElements = description ? [description] : null;
  }
}

/** Returns one change that leaves out the common start and end, so that the cursor and scroll position are kept. */
function differenceOf(before: string, after: string) {
  const shorter = Math.min(before.length, after.length);
  let head = 0;
  while (head < shorter && before[head] === after[head]) head++;
  let tail = 0;
  while (tail < shorter - head && before[before.length - 1 - tail] === after[after.length - 1 - tail]) tail++;
  return { from: head, to: before.length - tail, insert: after.slice(head, after.length - tail) };
}
