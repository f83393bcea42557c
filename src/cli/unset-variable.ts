import { usage } from '../terminal/exit-codes.js';

/**
 * `prod/$APP` is `prod/` if the variable is unset, and then selects the documents of every application.
 * @param selectors the arguments as they were typed
 * @param action names what deletes the selected documents
 * @throws CommandError if a selector ends in a slash
 */
export function rejectTrailingSlash(selectors: readonly string[], action: string): void {
  const open = selectors.filter((selector) => selector.endsWith('/'));
  if (open.length === 0) return;
  const fixed = open.map((selector) => selector.replace(/\/+$/, '')).join(' and ');
  throw usage(
    `${open[0]} ends in a slash, as if a shell variable were unset; if ${action} should cover all of it, write ${fixed}`,
  );
}
