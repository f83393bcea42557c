/** Prefixes each line of a member's output with the member's name. */

import { styled } from '../colors.js';

const colors = [36, 33, 32, 35, 34, 96, 93];

/** Returns a member's prefix, such as `n1 | `, colored in a terminal. */
export function prefixOf(names: readonly string[], position: number, colored: boolean): string {
  const width = names.reduce((widest, name) => Math.max(widest, name.length), 0);
  const text = `${(names[position] ?? '').padEnd(width)} | `;
  return colored ? styled(text, [colors[position % colors.length] ?? 0]) : text;
}
