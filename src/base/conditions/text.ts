export function counted(count: number, one: string, many = `${one}s`): string {
  return `${count.toLocaleString('en-US')} ${count === 1 ? one : many}`;
}

/** Joins up to five names, such as "a, b and c" or "a, b, c, d, e and 2 more". */
export function namesText(names: readonly string[]): string {
  const all = names.length > 5 ? [...names.slice(0, 5), `${names.length - 5} more`] : names;
  return all.length < 2 ? all.join() : `${all.slice(0, -1).join(', ')} and ${all.at(-1)}`;
}
