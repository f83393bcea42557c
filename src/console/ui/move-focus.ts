/** For `onKeyDown` of a list that is no table: the arrows move among its controls. */
export function moveFocus(event: KeyboardEvent & { currentTarget: HTMLElement }): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (step === undefined) return;
  event.preventDefault();
  const controls = [...event.currentTarget.querySelectorAll<HTMLElement>('a, button, input, summary')];
  controls[controls.findIndex((control) => control.matches(':focus')) + step]?.focus();
}
