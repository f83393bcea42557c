/** The editor's styles. Style sheets do not reach into its shadow root, but the variables of tokens.css do. */
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { EditorView } from '@codemirror/view';
import { tags } from '@lezer/highlight';

const highlighting = HighlightStyle.define([
  { tag: [tags.propertyName, tags.variableName, tags.tagName], color: 'var(--code-name)' },
  { tag: [tags.string, tags.quote, tags.attributeValue], color: 'var(--code-string)' },
  {
    tag: [tags.number, tags.keyword, tags.heading, tags.labelName, tags.typeName, tags.attributeName, tags.escape],
    color: 'var(--code-literal)',
  },
  { tag: tags.bool, color: 'var(--code-literal)' },
  { tag: [tags.comment, tags.meta], color: 'var(--ink-3)', fontStyle: 'italic' },
  { tag: tags.invalid, color: 'var(--bad)' },
]);

const control = {
  boxSizing: 'border-box',
  minHeight: 'calc(var(--control) - 4px)',
  margin: '0',
  padding: '0 var(--s-2)',
  border: '1px solid var(--edge)',
  borderRadius: 'var(--r-1)',
  background: 'var(--page)',
  color: 'var(--ink)',
  font: 'inherit',
};

const styles = EditorView.theme({
  '&': { maxHeight: 'max(280px, 100dvh - 330px)', background: 'var(--page)', color: 'var(--ink)' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { font: 'inherit', overflow: 'auto' },
  '.cm-content, .cm-gutter': { minHeight: '206px' },
  '.cm-content': { padding: 'var(--s-3) 0', caretColor: 'var(--ink)' },
  '.cm-line': { padding: '0 var(--s-3)' },
  '.cm-specialChar': { color: 'var(--bad)' },
  '&.cm-focused .cm-matchingBracket': { background: 'var(--accent-soft)', outline: '1px solid var(--works)' },
  '&.cm-focused .cm-nonmatchingBracket': { background: 'none' },
  '.cm-searchMatch': { background: 'var(--warn-soft)', outline: '1px solid var(--warn)' },
  '.cm-searchMatch-selected': { background: 'var(--accent-soft)', outline: '2px solid var(--accent)' },

  '.cm-gutters': { border: '0', background: 'var(--sunk)', color: 'var(--ink-3)' },
  '.cm-lineNumbers .cm-gutterElement': {
    minWidth: 'calc(2ch + 26px)',
    padding: '0 var(--s-2) 0 var(--s-4)',
    borderRight: '2px solid transparent',
  },
  '.cm-lineNumbers .changed': { color: 'var(--accent)', borderColor: 'currentColor', fontWeight: '700' },
  '.cm-lineNumbers .wrong': {
    color: 'var(--bad)',
    borderColor: 'currentColor',
    fontWeight: '700',
    textDecoration: 'underline wavy',
  },
  '[data-error]': { position: 'relative', overflow: 'clip', background: 'var(--bad-soft)' },
  '[data-error]::after': {
    // The empty alternative text keeps screen readers from reading the message as part of the line.
    content: 'attr(data-error) / ""',
    position: 'absolute',
    top: '0',
    marginLeft: '3ch',
    color: 'var(--bad)',
    fontFamily: 'var(--font)',
    pointerEvents: 'none',
  },

  '.cm-panels': { position: 'static', background: 'var(--sunk)', color: 'var(--ink-2)', fontFamily: 'var(--font)' },
  '.cm-panels-top': { borderBottom: '1px solid var(--line)' },
  '.cm-panels-bottom': { borderTop: '1px solid var(--line)' },
  '.cm-panels :focus-visible': { outline: '2px solid var(--accent)', outlineOffset: '-2px' },
  '.cm-panel.cm-search, .cm-dialog form, .toolbar': {
    display: 'flex',
    flexWrap: 'wrap',
    alignItems: 'center',
    gap: 'var(--s-1) var(--s-2)',
  },
  '.cm-panel.cm-search, .cm-dialog': { padding: 'var(--s-2) 40px var(--s-2) var(--s-2)' },
  '.cm-panel.cm-search :is(input, button, label)': { margin: '0' },
  '.cm-panel.cm-search label, .cm-dialog label': {
    display: 'flex',
    alignItems: 'center',
    gap: 'var(--s-1)',
    fontSize: 'inherit',
  },
  '.cm-panel.cm-search [type=checkbox]': { accentColor: 'var(--accent)' },
  // Selecting all matches needs multiple cursors.
  '.cm-panel.cm-search [name=select]': { display: 'none' },
  '.cm-panel.cm-search [name=close], .cm-dialog-close': {
    top: 'var(--s-2)',
    width: '28px',
    height: '28px',
    color: 'inherit',
    fontSize: 'var(--t-4)',
    cursor: 'pointer',
  },
  '.cm-textfield': control,
  '.cm-button, .cm-button:active': { ...control, cursor: 'pointer' },

  '.toolbar': { padding: '2px var(--s-3) 2px var(--s-1)', fontSize: 'var(--t-1)', columnGap: 'var(--s-1)' },
  '.toolbar button': {
    ...control,
    borderColor: 'transparent',
    background: 'none',
    color: 'inherit',
    cursor: 'pointer',
  },
  '.toolbar button:hover': { background: 'var(--hover)', color: 'var(--ink)' },
  '.toolbar button[aria-pressed=true]': { borderColor: 'var(--accent)', background: 'var(--accent-soft)' },
  '.toolbar > :last-child': { marginLeft: 'auto' },
});

export const theme = [styles, syntaxHighlighting(highlighting)];
