/** Header values, bodies and URL passwords of health checks may be credentials, so responses do not show them. */

/** Stands for a value that is not shown. */
export const hiddenValue = '[hidden]';

/** Replaces the user and password of every URL in a text. */
export function withoutLogins(text: string): string {
  return text.includes('@') ? text.replace(/:\/\/[^\s/?#]*@/g, `://${hiddenValue}@`) : text;
}
