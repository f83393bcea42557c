/** The bar below the text. It offers the commands that are otherwise only on keys. */
import { openSearchPanel } from '@codemirror/search';
import { type EditorState, type Extension, StateEffect, StateField } from '@codemirror/state';
import { type EditorView, showPanel } from '@codemirror/view';
import type { Format } from '../documents/syntax.js';
import { errorLineOf, goToError } from './marks.js';

const setTabIndents = StateEffect.define<boolean>();
let lastChoice = false;

/** Tab moves the focus, as in any other field, until the user chooses to indent with it. */
export const tabIndents = StateField.define<boolean>({
  create: () => lastChoice,
  update: (current, { effects }) => effects.find((effect) => effect.is(setTabIndents))?.value ?? current,
});

export function toggleTab(view: EditorView): boolean {
  lastChoice = !view.state.field(tabIndents);
  view.dispatch({ effects: setTabIndents.of(lastChoice) });
  return true;
}

export function toolbar(format: Format | undefined, isReadOnly: boolean): Extension {
  return showPanel.of((view) => {
    const button = (textContent: string, title: string, run: (view: EditorView) => void) =>
      Object.assign(document.createElement('button'), { type: 'button', textContent, title, onclick: () => run(view) });
    const tab = Object.assign(button('Indent with Tab', 'Ctrl+M', toggleTab), { hidden: isReadOnly });
    const error = button('Go to error', 'F8', goToError);
    const hint = Object.assign(document.createElement('span'), { role: 'status' });
    const name = Object.assign(document.createElement('span'), { textContent: format ?? 'Text' });
    const dom = Object.assign(document.createElement('div'), { className: 'toolbar' });
    dom.append(button('Find', 'Ctrl+F', openSearchPanel), tab, error, hint, name);
    const show = (state: EditorState) => {
      const indents = state.field(tabIndents) && !isReadOnly;
      error.hidden = !errorLineOf(state);
      if (tab.ariaPressed === String(indents)) return;
      tab.ariaPressed = String(indents);
      hint.textContent = indents ? 'To leave the editor, press Ctrl+M and then Tab.' : '';
    };
    show(view.state);
    return { dom, update: ({ state }) => show(state) };
  });
}
