const namedItems = 3;

/** Lists the first few names, and counts the others. */
export function someOf(names: readonly string[]): string {
  const others = names.length - namedItems;
  return names.slice(0, namedItems).join(', ') + (others > 0 ? ` and ${others} more` : '');
}
