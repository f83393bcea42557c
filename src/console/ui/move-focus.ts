/** An `onKeyDown` handler that moves the focus through a list's controls with the arrow keys. */
export function moveFocus(event: KeyboardEvent & { currentTarget: HTMLElement }): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step === undefined) return;
  event.preventDefault();
  const controls = [...event.currentTarget.querySelectorAll<HTMLElement>('a, button, input, summary')];
  controls[controls.findIndex((control) => control.matches(':focus')) + step]?.focus();
}
