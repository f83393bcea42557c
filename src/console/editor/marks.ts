/**
 * Marks the changed lines and the line of an error. @codemirror/lint is not used, because it draws with data: images,
 * which the content security policy blocks.
 */
import { type EditorState, type Line, RangeSet, RangeSetBuilder, StateEffect, StateField } from '@codemirror/state';
import { Decoration, EditorView, GutterMarker, gutterLineClass } from '@codemirror/view';
import type { Edit } from '../documents/edits.js';

interface LineError {
  readonly line: number;
  readonly text: string;
}

export const setEdits = StateEffect.define<readonly Edit[]>();
export const setError = StateEffect.define<LineError | undefined>();

class GutterClass extends GutterMarker {
  constructor(override readonly elementClass: string) {
    super();
  }
}
const changedNumber = new GutterClass('changed');
const errorNumber = new GutterClass('wrong');

const changedLines = StateField.define<RangeSet<GutterMarker>>({
  create: () => RangeSet.empty,
  update(markers, { changes, effects, state }) {
    const edits = effects.find((effect) => effect.is(setEdits));
    return edits ? markersOf(state, edits.value) : markers.map(changes);
  },
  provide: (field) => gutterLineClass.from(field),
});

/** Marks the changed lines of the new text. A removal marks the line after it. */
function markersOf({ doc }: EditorState, edits: readonly Edit[]): RangeSet<GutterMarker> {
  const markers = new RangeSetBuilder<GutterMarker>();
  let shift = 0;
  for (const { from, to, lines } of edits) {
    const last = Math.min(doc.lines, from + shift + Math.max(1, lines.length));
    for (let line = from + shift + 1; line <= last; line++) {
      const start = doc.line(line).from;
      markers.add(start, start, changedNumber);
    }
    shift += lines.length - (to - from);
  }
  return markers.finish();
}

const error = StateField.define<LineError | undefined>({
  create: () => undefined,
  update(current, { effects }) {
    const next = effects.find((effect) => effect.is(setError));
    return next ? next.value : current;
  },
});

export function errorLineOf(state: EditorState): Line | undefined {
  const line = state.field(error)?.line;
  return line === undefined ? undefined : state.doc.line(Math.max(1, Math.min(line, state.doc.lines)));
}

export function goToError(view: EditorView): boolean {
  const line = errorLineOf(view.state);
  if (!line) return false;
  const anchor = line.from + line.text.length - line.text.trimStart().length;
  view.dispatch({ selection: { anchor }, effects: EditorView.scrollIntoView(anchor, { y: 'center' }) });
  view.focus();
  return true;
}

export const marks = [
  changedLines,
  error,
  gutterLineClass.compute([error, 'doc'], (state) => {
    const line = errorLineOf(state);
    return RangeSet.of(line ? errorNumber.range(line.from) : []);
  }),
  EditorView.decorations.compute([error, 'doc'], (state) => {
    const line = errorLineOf(state);
    // The theme draws the message after the line, so it is never part of the editable text.
    const attributes = { 'data-error': state.field(error)?.text ?? '' };
    return Decoration.set(line ? Decoration.line({ attributes }).range(line.from) : []);
  }),
  EditorView.contentAttributes.from(error, (current) => ({ 'aria-invalid': String(current !== undefined) })),
];
