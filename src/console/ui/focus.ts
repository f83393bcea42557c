/** Keeps the keyboard focus where the user is working: at the start of a new view, and near a control that is removed. */

const controls = ':is(a[href], button, input, select, textarea, summary):not([tabindex="-1"])';

/** The ancestors of the last focused element outside a dialog, the nearest first. */
let surroundings: readonly EventTarget[] = [];

export function startFocusTracking(): void {
  document.addEventListener('focusin', (event) => {
    if (event.target instanceof Element && !event.target.closest('dialog')) surroundings = event.composedPath();
  });
  // A write often replaces its button only later, when the view has been refreshed.
  new MutationObserver(() => {
    const [last] = surroundings;
    if (last instanceof Node && !last.isConnected) recoverFocus();
  }).observe(document.body, { childList: true, subtree: true });
}

/** Whether the user has not moved the focus since the view opened. */
export function isFocusAtStart(): boolean {
  return document.activeElement?.matches('body, main, h1') ?? true;
}

/** Focuses the view's heading, which comes after the navigation and the document tree. */
export function focusView(): void {
  (document.querySelector<HTMLElement>('#main h1') ?? document.querySelector('main'))?.focus({ preventScroll: true });
}

/** The code editor's field is in a shadow root, and its substitute is a plain text area. */
export function focusEditor(): void {
  const editor = document.querySelector<HTMLElement>('main .editor');
  (editor?.shadowRoot?.querySelector<HTMLElement>('[role=textbox]') ?? editor)?.focus();
}

/** If the current render removes the focused element, moves the focus to the nearest control. */
export function recoverFocus(): void {
  queueMicrotask(() => {
    if (document.activeElement !== document.body || document.querySelector('dialog[open]')) return;
    for (const each of surroundings) {
      if (!(each instanceof Element && each.isConnected)) continue;
      if (each.matches('main')) break;
      const control = [...each.querySelectorAll<HTMLElement>(controls)].find((one) => one.checkVisibility());
      if (control) return control.focus({ preventScroll: true });
    }
    focusView();
  });
}
