import { withoutFlags } from './advice.js';

export function number(value: number): string {
  return String(Math.round(value)).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** Formats a count with a singular or plural word: "1 instance", "2,000 instances". */
export function count(value: number, one: string, many = `${one}s`): string {
  return `${number(value)} ${value === 1 ? one : many}`;
}

/** Joins words as "a, b and c". Beyond `max` words, ends with "and 7 more". */
export function list(words: readonly string[], max = 7): string {
  const shown = words.length > max ? [...words.slice(0, max), `${number(words.length - max)} more`] : words;
  return shown.length < 2 ? shown.join('') : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`;
}

export function size(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 1024 ** power;
  return `${value < 10 ? Number(value.toFixed(1)) : number(value)} ${units[power]}`;
}

/** Rewords a server message for the console, capitalizes it and adds a period. A leading name such as n1 stays. */
export function sentence(text: string): string {
  const capitalized = withoutFlags(text).replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase());
  return /[.?]$|^$/.test(capitalized) ? capitalized : `${capitalized}.`;
}

/** Formats an optional comment as a suffix, such as `: “new disk”`. */
export function quoted(words: string): string {
  return words === '' ? '' : `: “${words}”`;
}

/** Compares names in the same order as the CLI. */
export function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
