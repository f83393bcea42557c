/** Keeps the keyboard focus in the view if the focused element is removed by the current render. */
export function recoverFocus(): void {
  queueMicrotask(() => {
    if (document.activeElement === document.body) document.querySelector('main')?.focus({ preventScroll: true });
  });
}
